// Package bucket keeps a gate's blobs in an S3 bucket, where several gates of one provider can share them. Each blob
// is one object, named prefix/name.
//
// A gate that is killed during a large upload leaves its parts behind. They belong to no object, and a lifecycle
// rule of the bucket (AbortIncompleteMultipartUpload) removes them.
package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/resolver/gate/storage"
)

const (
	// A blob below this size takes one request, and only as much memory as it has bytes.
	small = 1 << 20
	// A larger one takes the memory of one part. S3 allows 10,000 parts, so a blob has at most 78 GiB.
	partSize = 8 << 20
)

// Options says where the bucket is. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or else from
// the shared file of credentials (AWS_SHARED_CREDENTIALS_FILE, AWS_PROFILE).
type Options struct {
	// Endpoint is the server's URL, such as https://s3.example. The default is AWS_ENDPOINT_URL_S3, then
	// AWS_ENDPOINT_URL, then Amazon S3.
	Endpoint string
	// Region is by default AWS_REGION, then AWS_DEFAULT_REGION, then what the server says.
	Region string
	// InstanceCredentials allows, as a last resort, the role of this machine, container or pod. That asks the
	// cloud's metadata service.
	InstanceCredentials bool
}

// Store is a storage.Blobs.
type Store struct {
	client         minio.Core
	transport      *http.Transport
	bucket, prefix string
}

// Open checks that the bucket of location, s3://bucket or s3://bucket/prefix, exists. The credentials must allow
// ListBucket, GetObject, PutObject, DeleteObject and AbortMultipartUpload.
func Open(ctx context.Context, location string, o Options) (*Store, error) {
	u, err := url.Parse(strings.TrimSpace(location))
	if err != nil || u.Scheme != "s3" || !plain(u) || u.Port() != "" {
		return nil, storage.SettingError("write the bucket as s3://BUCKET or s3://BUCKET/PREFIX, without credentials, server or parameters")
	}
	s := &Store{bucket: u.Host, prefix: path.Clean("/" + u.Path)[1:]}
	if err := s.connect(o); err != nil {
		return nil, fmt.Errorf("open bucket %s: %w", s.bucket, err)
	}
	exists, err := s.client.BucketExists(ctx, s.bucket)
	if err == nil && !exists {
		err = errors.New("it does not exist: create it first")
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open bucket %s at %s: %w", s.bucket, s.client.EndpointURL(), err), s.Close())
	}
	return s, nil
}

// plain reports whether u is a host and a path, and nothing else. An @ in the path is the end of a secret with a slash.
func plain(u *url.URL) bool {
	return u.Host != "" && u.User == nil && u.RawQuery == "" && u.Fragment == "" && !strings.Contains(u.Path, "@")
}

func (s *Store) connect(o Options) error {
	endpoint, err := url.Parse(strings.TrimSpace(
		cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com")))
	if err != nil || endpoint.Scheme != "https" && endpoint.Scheme != "http" || !plain(endpoint) || len(endpoint.Path) > 1 {
		return storage.SettingError("write its endpoint as https://HOST or http://HOST:PORT, without credentials or a path")
	}
	creds := credentials.NewChainCredentials(sources(o))
	if found, err := creds.GetWithContext(nil); err != nil || found.AccessKeyID == "" {
		return errors.New("there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	secure := endpoint.Scheme == "https"
	// S3 speaks HTTP/1.1, and an object must arrive as it was stored.
	s.transport = outbound.New(nil)
	s.transport.ForceAttemptHTTP2, s.transport.DisableCompression = false, true
	s.transport.MaxIdleConnsPerHost, s.transport.ResponseHeaderTimeout = 256, time.Minute
	s.client.Client, err = minio.New(endpoint.Host, &minio.Options{
		Creds: creds, Secure: secure, Transport: s.transport, MaxRetries: 4,
		Region: cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
	})
	return err
}

func sources(o Options) []credentials.Provider {
	list := []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}
	if o.InstanceCredentials {
		list = append(list, &credentials.IAM{})
	}
	return list
}

// Put sends the blob with checksums, in parts if it is large.
func (s *Store) Put(ctx context.Context, name string, r io.Reader) error {
	if err := storage.CheckName(name); err != nil {
		return err
	}
	r = wrappedErrors{r}
	head, err := io.ReadAll(io.LimitReader(r, small))
	if err != nil {
		return describe("write", name, err)
	}
	content, size := io.Reader(bytes.NewReader(head)), int64(len(head))
	if size == small {
		content, size = io.MultiReader(content, r), -1
	}
	_, err = s.client.Client.PutObject(ctx, s.bucket, path.Join(s.prefix, name), content, size,
		minio.PutObjectOptions{PartSize: partSize, SendContentMd5: true, DisableContentSha256: true})
	return describe("write", name, err)
}

// wrappedErrors hides io.ErrUnexpectedEOF, the error of an upload that was cut off, from the S3 client. That would
// take it for the end, and store the beginning as a whole blob.
type wrappedErrors struct{ io.Reader }

func (r wrappedErrors) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		return 0, fmt.Errorf("read its content: %w", err)
	}
	return n, err
}

// Open begins to fetch the blob. Reading it from the start takes no further request.
func (s *Store) Open(ctx context.Context, name string) (io.ReadSeekCloser, error) {
	if err := storage.CheckName(name); err != nil {
		return nil, err
	}
	fetch := func(from int64) (io.ReadCloser, int64, error) {
		var o minio.GetObjectOptions
		if from > 0 {
			o.Set("Range", fmt.Sprintf("bytes=%d-", from))
		}
		body, info, _, err := s.client.GetObject(ctx, s.bucket, path.Join(s.prefix, name), o)
		return body, info.Size, describe("read", name, err)
	}
	body, size, err := fetch(0)
	if err != nil {
		return nil, err
	}
	return &object{fetch: fetch, size: size, body: body}, nil
}

// Delete removes the object. A bucket with versioning keeps its content.
func (s *Store) Delete(ctx context.Context, name string) error {
	if err := storage.CheckName(name); err != nil {
		return err
	}
	err := describe("delete", name, s.client.RemoveObject(ctx, s.bucket, path.Join(s.prefix, name), minio.RemoveObjectOptions{}))
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	}
	return err
}

// Close closes the idle connections.
func (s *Store) Close() error {
	s.transport.CloseIdleConnections()
	return nil
}

func describe(doing, name string, err error) error {
	if err == nil {
		return nil
	}
	switch refusal := minio.ToErrorResponse(err); {
	case refusal.Code == minio.NoSuchKey:
		err = storage.ErrNotFound
	case refusal.StatusCode == http.StatusInsufficientStorage, strings.HasSuffix(refusal.Code, "QuotaExceeded"):
		err = fmt.Errorf("%w: %w", storage.ErrFull, err)
	}
	return fmt.Errorf("%s blob %s: %w", doing, name, err)
}
