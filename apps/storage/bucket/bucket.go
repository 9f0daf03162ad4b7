// Package bucket keeps a gate's blobs in an S3 bucket, where several gates of one provider can share them. Each blob is one
// object, named prefix/name.
//
// If a gate is killed during a multipart upload, the uploaded parts stay in the bucket. Give the bucket a lifecycle rule
// (AbortIncompleteMultipartUpload) that removes them.
package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/s3"
)

// Options configures the connection to the bucket. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or else
// from the shared credentials file (AWS_SHARED_CREDENTIALS_FILE, AWS_PROFILE).
type Options struct {
	// Endpoint is the server's URL, such as https://s3.example. The default is AWS_ENDPOINT_URL_S3, then
	// AWS_ENDPOINT_URL, then Amazon S3.
	Endpoint string `flag:"bucket-endpoint" help:"URL of the bucket's S3 server (default AWS_ENDPOINT_URL, or Amazon S3)"`
	// Region defaults to AWS_REGION, then AWS_DEFAULT_REGION, then the region that the server reports.
	Region string `flag:"bucket-region" help:"region of the bucket (default AWS_REGION)"`
	// InstanceCredentials allows falling back to the role of this machine, container or pod, which requires a request to the
	// cloud's metadata service.
	InstanceCredentials bool `flag:"bucket-instance-role" help:"if no credentials are set, get this machine's from the cloud metadata service"`
	// TempDir is the directory in which an upload buffers its current part, of up to 8 MiB. It is used only while other uploads
	// occupy all 64 MiB of memory buffers. The default is os.TempDir.
	TempDir string
}

// Store implements storage.Blobs on an S3 bucket.
type Store struct {
	client         *s3.Client
	bucket, prefix string
	tempDir        string
	// The "memory" channel is the pool of free buffers for upload parts. A nil entry stands for a buffer that is allocated on
	// first use.
	memory chan []byte
}

func newStore(bucket, prefix, tempDir string) *Store {
	s := &Store{bucket: bucket, prefix: prefix, tempDir: tempDir, memory: make(chan []byte, partsInMemory)}
	for range partsInMemory {
		s.memory <- nil
	}
	return s
}

// Open connects to the bucket at s3URL, and checks that the bucket exists. The URL has the form s3://bucket or
// s3://bucket/prefix. The credentials must allow ListBucket, GetObject, PutObject, DeleteObject and AbortMultipartUpload.
func Open(ctx context.Context, s3URL string, o Options) (*Store, error) {
	bucket, prefix, err := s3.ParseLocation(s3URL)
	if err != nil {
		return nil, asStorageError(err)
	}

	s := newStore(bucket, prefix, o.TempDir)
	if err := s.connect(o); err != nil {
		return nil, fmt.Errorf("cannot open bucket %s: %w", s.bucket, err)
	}

	// Without the GetBucketLocation permission, the client assumes us-east-1. If that is wrong, the error response names the
	// correct region, so reconnect using that region.
	err = s.exists(ctx)
	if region := s.client.RegionFromError(err); region != "" && s.client.Region == "" {
		s.client.CloseIdleConnections()
		o.Region = region
		if err := s.connect(o); err != nil {
			return nil, fmt.Errorf("cannot open bucket %s: %w", s.bucket, err)
		}
		err = s.exists(ctx)
	}

	if err != nil {
		err = s.explain(ctx, err)
		return nil, errors.Join(fmt.Errorf("cannot open bucket %s at %s: %w", s.bucket, s.client.EndpointURL(), err), s.Close())
	}
	return s, nil
}

func (s *Store) connect(o Options) (err error) {
	s.client, err = s3.NewClient(s3.Options{Endpoint: o.Endpoint, Region: o.Region, InstanceCredentials: o.InstanceCredentials,
		Setting: "bucket", Owner: "the gate"})
	return asStorageError(err)
}

// asStorageError converts an s3.SettingError to the storage.SettingError that callers check for. Other errors are returned
// unchanged.
func asStorageError(err error) error {
	if wrong, ok := err.(s3.SettingError); ok {
		return storage.SettingError(wrong)
	}
	return err
}

// Open sends the GET request for the blob, so reading it from the start needs no further request.
func (s *Store) Open(ctx context.Context, blobName string) (io.ReadSeekCloser, error) {
	if err := storage.CheckBlobName(blobName); err != nil {
		return nil, err
	}

	fetch := func(from int64) (io.ReadCloser, int64, error) {
		var o minio.GetObjectOptions
		if from > 0 {
			o.Set("Range", fmt.Sprintf("bytes=%d-", from))
		}
		body, info, _, err := s.client.GetObject(ctx, s.bucket, path.Join(s.prefix, blobName), o)
		return body, info.Size, wrapError("read", blobName, err)
	}

	body, size, err := fetch(0)
	if err != nil {
		return nil, err
	}
	return &object{fetch: fetch, size: size, body: body}, nil
}

// Delete removes the object. If the bucket has versioning, the content remains as a noncurrent version.
func (s *Store) Delete(ctx context.Context, blobName string) error {
	if err := storage.CheckBlobName(blobName); err != nil {
		return err
	}

	err := s.client.RemoveObject(ctx, s.bucket, path.Join(s.prefix, blobName), minio.RemoveObjectOptions{})
	err = wrapError("delete", blobName, err)
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	}
	return err
}

// ListFrom implements storage.Blobs, using blob names as positions. It skips objects in subfolders of the prefix.
func (s *Store) ListFrom(ctx context.Context, position string, fn func(name, position string) error) error {
	prefix := strings.TrimPrefix(s.prefix+"/", "/")
	options := minio.ListObjectsOptions{Prefix: prefix}
	if position != "" {
		options.StartAfter = prefix + position
	}

	for object := range s.client.ListObjectsIter(ctx, s.bucket, options) {
		if object.Err != nil {
			return wrapError("list", "names", object.Err)
		}
		if name := strings.TrimPrefix(object.Key, prefix); storage.CheckBlobName(name) == nil {
			if err := fn(name, name); err != nil {
				return err
			}
		}
	}
	return ctx.Err() // the client ends a cancelled listing without reporting an error
}

// Close closes the idle connections.
func (s *Store) Close() error {
	s.client.CloseIdleConnections()
	return nil
}

// wrapError maps an S3 error to the errors of package storage, and prefixes it with the operation and the blob's name.
func wrapError(doing, name string, err error) error {
	if err == nil {
		return nil
	}
	switch refusal := minio.ToErrorResponse(err); {
	case refusal.Code == minio.NoSuchKey:
		err = storage.ErrNotFound
	case refusal.StatusCode == http.StatusInsufficientStorage, strings.HasSuffix(refusal.Code, "QuotaExceeded"):
		err = fmt.Errorf("%w: %w", storage.ErrFull, err)
	case s3.IsUnavailable(err):
		err = fmt.Errorf("%w: %w", storage.ErrUnavailable, err)
	}
	return fmt.Errorf("%s blob %s: %w", doing, name, err)
}
