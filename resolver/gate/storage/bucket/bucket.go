// Package bucket keeps a gate's blobs in an S3 bucket, where several gates of one provider can share them. Each blob
// is one object, named prefix/name.
//
// A gate that is killed during a large upload leaves its parts behind. They belong to no object, and a lifecycle
// rule of the bucket (AbortIncompleteMultipartUpload) removes them.
package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/plumbing/cause"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// Options says where the bucket is. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or else from
// the shared file of credentials (AWS_SHARED_CREDENTIALS_FILE, AWS_PROFILE).
type Options struct {
	// Endpoint is the server's URL, such as https://s3.example. The default is AWS_ENDPOINT_URL_S3, then
	// AWS_ENDPOINT_URL, then Amazon S3.
	Endpoint string
	// Region defaults to AWS_REGION, then AWS_DEFAULT_REGION, then the region that the server reports.
	Region string
	// InstanceCredentials allows, as a last resort, the role of this machine, container or pod. That asks the
	// cloud's metadata service.
	InstanceCredentials bool
	// TempDir is where an upload buffers its current part of up to 8 MiB, when other uploads use all 64 MiB of the memory
	// buffers. The default is os.TempDir.
	TempDir string
}

// Store is a storage.Blobs.
type Store struct {
	client         minio.Core
	transport      *http.Transport
	failover       http.RoundTripper // wraps transport
	credentials    *credentials.Credentials
	region         string // empty if the client finds it
	bucket, prefix string
	tempDir        string
	memory         chan []byte // the free buffers for parts; a nil one is not yet allocated
}

func newStore(bucket, prefix, tempDir string) *Store {
	s := &Store{bucket: bucket, prefix: prefix, tempDir: tempDir, memory: make(chan []byte, partsInMemory)}
	for range partsInMemory {
		s.memory <- nil
	}
	return s
}

// Open checks that the bucket of location, s3://bucket or s3://bucket/prefix, exists. The credentials must allow
// ListBucket, GetObject, PutObject, DeleteObject and AbortMultipartUpload.
func Open(ctx context.Context, location string, o Options) (*Store, error) {
	u, err := url.Parse(strings.TrimSpace(location))
	valid := err == nil && u.Scheme == "s3" && isPlainURL(u)
	if !valid || u.Port() != "" {
		return nil, storage.SettingError("write the bucket as s3://BUCKET or s3://BUCKET/PREFIX, " +
			"without credentials, server or parameters")
	}

	s := newStore(u.Host, path.Clean("/" + u.Path)[1:], o.TempDir)
	if err := s.connect(o); err != nil {
		return nil, fmt.Errorf("cannot open bucket %s: %w", s.bucket, err)
	}

	// Without the permission GetBucketLocation, the client assumes us-east-1. The refusal names the right region.
	err = s.exists(ctx)
	if region := s.otherRegion(err); region != "" && s.region == "" {
		outbound.CloseIdle(s.failover)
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

// isPlainURL reports whether u has only a host and a path. An @ in the path counts as credentials: if the secret in
// KEY:SECRET@HOST contains a slash, the URL parser takes everything from that slash on for the path.
func isPlainURL(u *url.URL) bool {
	hasCredentials := u.User != nil || strings.Contains(u.Path, "@")
	hasExtras := u.RawQuery != "" || u.Fragment != ""
	return u.Host != "" && !hasCredentials && !hasExtras
}

// connect creates the S3 client.
func (s *Store) connect(o Options) error {
	address := cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com")
	endpoint, err := url.Parse(strings.TrimSpace(address))
	isHTTP := err == nil && (endpoint.Scheme == "https" || endpoint.Scheme == "http")
	if !isHTTP || !isPlainURL(endpoint) || len(endpoint.Path) > 1 {
		return storage.SettingError("write its endpoint as https://HOST or http://HOST:PORT, without credentials or a path")
	}

	s.credentials = credentials.NewChainCredentials(credentialSources(o))
	if err := s.checkCredentials(); err != nil {
		return err
	}

	secure := endpoint.Scheme == "https"
	// S3 speaks HTTP/1.1. Compression is off, because an object must arrive exactly as it was stored.
	s.transport = outbound.New(nil)
	s.transport.ForceAttemptHTTP2 = false
	s.transport.DisableCompression = true
	s.transport.MaxIdleConnsPerHost = 256
	s.transport.ResponseHeaderTimeout = time.Minute
	s.failover = outbound.Failover(s.transport)

	s.region = cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	s.client.Client, err = minio.New(endpoint.Host, &minio.Options{
		Creds: s.credentials, Secure: secure, Transport: s.failover, MaxRetries: 4, Region: s.region,
	})
	return err
}

// checkCredentials returns an error if no source has keys now. The client then sends anonymous requests.
func (s *Store) checkCredentials() error {
	if found, err := s.credentials.GetWithContext(nil); err == nil && found.AccessKeyID != "" {
		return nil
	}

	if os.Getenv("AWS_SHARED_CREDENTIALS_FILE") == "" {
		return errors.New("there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}

	// The chain of sources discards their errors. The parser's own text may quote a key.
	_, err := new(credentials.FileAWSCredentials).RetrieveWithCredContext(nil)
	return fmt.Errorf("there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "+
		"or check AWS_SHARED_CREDENTIALS_FILE: %s", cmp.Or(cause.Of(err), "it has no keys for the profile"))
}

func credentialSources(o Options) []credentials.Provider {
	list := []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}
	if o.InstanceCredentials {
		list = append(list, &credentials.IAM{})
	}
	return list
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
		return body, info.Size, wrapError("read", name, err)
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

	err := s.client.RemoveObject(ctx, s.bucket, path.Join(s.prefix, name), minio.RemoveObjectOptions{})
	err = wrapError("delete", name, err)
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	}
	return err
}

// List implements storage.Lister. It skips objects in subfolders of the prefix.
func (s *Store) List(ctx context.Context, fn func(name string) error) error {
	return s.ListFrom(ctx, "", func(name, _ string) error { return fn(name) })
}

// ListFrom implements storage.ResumableLister. A position is a name.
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
		if name := strings.TrimPrefix(object.Key, prefix); storage.CheckName(name) == nil {
			if err := fn(name, name); err != nil {
				return err
			}
		}
	}
	return ctx.Err() // a cancelled listing ends without an error of its own
}

// Close closes the idle connections.
func (s *Store) Close() error {
	outbound.CloseIdle(s.failover)
	return nil
}

// wrapError maps an S3 error to the errors of package storage, and adds what was being done.
func wrapError(doing, name string, err error) error {
	if err == nil {
		return nil
	}
	_, unanswered := errors.AsType[net.Error](err)
	switch refusal := minio.ToErrorResponse(err); {
	case refusal.Code == minio.NoSuchKey:
		err = storage.ErrNotFound
	case refusal.StatusCode == http.StatusInsufficientStorage, strings.HasSuffix(refusal.Code, "QuotaExceeded"):
		err = fmt.Errorf("%w: %w", storage.ErrFull, err)
	case unanswered, refusal.StatusCode >= 500, refusal.StatusCode == http.StatusTooManyRequests:
		err = fmt.Errorf("%w: %w", storage.ErrUnavailable, err)
	}
	return fmt.Errorf("%s blob %s: %w", doing, name, err)
}
