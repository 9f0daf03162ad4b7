package backups

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/registry"
)

// The type bucket implements the store interface on an S3 bucket. It never deletes an object version, so it works under Object
// Lock.
type bucket struct {
	client *s3.Client
	name   string
	prefix string // empty, or ends with a slash
	env    Env

	retryFor time.Duration // how long an outage may last before a request fails
}

func openBucket(env Env, location string) (*bucket, error) {
	name, prefix, err := s3.ParseLocation(location)
	if err != nil {
		return nil, Usagef("the backup location is neither a directory nor a bucket: %w", err)
	}

	b := &bucket{name: name, prefix: strings.TrimPrefix(prefix+"/", "/"), env: env}
	b.retryFor = max(*env.WithDefaultRetryPeriod(minRetry).Retry, minRetry)
	b.client, err = s3.NewClient(env.Bucket)
	if err != nil {
		return nil, Usagef("cannot open %s: %w. See the settings backup-endpoint and backup-credentials", b.path(""), err)
	}
	return b, nil
}

func (b *bucket) path(name string) string {
	return strings.TrimSuffix("s3://"+b.name+"/"+b.prefix+name, "/")
}

func (b *bucket) hasRoom(context.Context, int64) bool { return true }
func (b *bucket) close()                              { b.client.CloseIdleConnections() }

func (b *bucket) list(ctx context.Context, prefix, after string) ([]File, error) {
	options := minio.ListObjectsOptions{Prefix: b.prefix + prefix}
	if after != "" {
		options.StartAfter = b.prefix + after
	}

	files, err := b.listWith(ctx, options)
	return files, b.explain("ListBucket", "", err)
}

// listOriginals lists the first version of each object. An intruder with the server's credentials can overwrite an object or
// add a delete marker, but that leaves the first version intact.
func (b *bucket) listOriginals(ctx context.Context, prefix string) ([]File, error) {
	files, err := b.listWith(ctx, minio.ListObjectsOptions{Prefix: b.prefix + prefix, WithVersions: true})
	status := minio.ToErrorResponse(err).StatusCode
	if err == nil || isTransient(err) {
		return files, b.explain("ListBucketVersions", "", err)
	}

	refusal := b.explain("ListBucketVersions", "", err)
	files, err = b.list(ctx, prefix, "")
	if err == nil && status != http.StatusNotImplemented { // 501 means that the service has no versioning
		b.env.Say("WARNING: files that were deleted or overwritten go unnoticed, because %v", refusal)
	}
	return files, err
}

// listWith returns the oldest listed version of each object. S3 lists an object's versions newest first.
//
// After a failure, the listing resumes at the last object seen, because that object's older versions may be on the failed page.
// The listing may also resume just after a subfolder. Doing so skips no object, because each page from S3 lists its objects
// before its subfolders.
func (b *bucket) listWith(ctx context.Context, options minio.ListObjectsOptions) (files []File, err error) {
	lastKey := options.StartAfter
	wait := outage{bucket: b}

	err = wait.retry(ctx, b.stallTimeout(), func(ctx context.Context, alive func()) error {
		startAfter := options.StartAfter
		for object := range b.client.ListObjectsIter(ctx, b.name, options) {
			if object.Err != nil {
				return object.Err
			}
			alive()

			if object.Key <= startAfter {
				continue
			}
			if object.Key > lastKey {
				options.StartAfter = lastKey
				lastKey = object.Key
				wait.end()
			}

			name := strings.TrimPrefix(object.Key, b.prefix)
			if object.IsDeleteMarker || strings.Contains(name, "/") {
				continue
			}

			f := File{Name: name, Size: object.Size, Modified: object.LastModified.UTC(), store: b}
			if options.WithVersions && !object.IsLatest {
				f.version = object.VersionID
			}
			if len(files) > 0 && files[len(files)-1].Name == name {
				files = files[:len(files)-1]
			}
			files = append(files, f)
		}
		return ctx.Err() // the iterator ends silently when cancelled
	})
	return files, err
}

func (b *bucket) remove(ctx context.Context, name string) error {
	err := b.retry(ctx, b.stallTimeout(), func(ctx context.Context, _ func()) error {
		return b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})
	})

	switch minio.ToErrorResponse(err).Code {
	case minio.NoSuchKey:
		return nil
	case minio.AccessDenied:
		return fmt.Errorf("%w, or back up with --keep 0 and let the bucket expire old files", b.explain("DeleteObject", name, err))
	}
	return b.explain("DeleteObject", name, err)
}

// explain turns a failed request for a file into an error with advice for the operator. The action is the S3 permission that the
// request needs.
func (b *bucket) explain(action, name string, err error) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}

	failed := fmt.Sprintf("%s of %s at %s failed: %s", action, b.path(name), b.client.EndpointURL(), reasonOf(err))
	_, unknownAuthority := errors.AsType[x509.UnknownAuthorityError](err)

	switch code := minio.ToErrorResponse(err).Code; {
	case isTransient(err):
		return registry.Errorf(registry.Unavailable, "%s", failed)
	case unknownAuthority:
		return fmt.Errorf("%s. If a private authority has signed that certificate, name the authority's file in the setting backup-ca", failed)
	// A spending cap, an object lock or a server-side key can also cause AccessDenied.
	case code == minio.AccessDenied:
		return fmt.Errorf("%s. If access is denied for no other reason, give the credentials the permission s3:%s", failed, action)
	case code == minio.NoSuchBucket:
		return fmt.Errorf("%s. The bucket does not exist: check backup-dir and backup-endpoint, or create it", failed)
	}

	if advice := b.client.DiagnoseRejectedRequest(err, err); advice.Error() != err.Error() {
		return fmt.Errorf("%s: %w", failed, advice)
	}
	return errors.New(failed)
}

// reasonOf returns the service's error message if the service responded, and the text of err otherwise.
func reasonOf(err error) string {
	if refusal := minio.ToErrorResponse(err); refusal.Code != "" {
		return fmt.Sprintf("the service says %.300q (%.50s)", refusal.Error(), refusal.Code)
	}
	return err.Error()
}
