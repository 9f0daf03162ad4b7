package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
)

// Check implements storage.HealthChecker. It warns if the bucket keeps deleted objects forever. It needs the GetBucketVersioning
// permission to detect versioning, and GetLifecycleConfiguration to find a rule that expires old versions.
func (s *Store) Check(ctx context.Context) (warnings []string, _ error) {
	if err := s.exists(ctx); err != nil {
		return nil, fmt.Errorf("bucket %s: %w", s.bucket, s.explain(ctx, err))
	}
	if warning := s.versioningWarning(ctx); warning != "" {
		return []string{warning}, nil
	}
	return nil, nil
}

func (s *Store) versioningWarning(ctx context.Context) string {
	versioning, err := s.client.GetBucketVersioning(ctx, s.bucket)
	status := minio.ToErrorResponse(err).StatusCode

	var warning string
	switch {
	case status/100 == 4, status == http.StatusNotImplemented: // the gate may lack the permission, or the server may not support versioning
		return ""
	case err != nil:
		return "the bucket's versioning cannot be checked: " + err.Error()
	case versioning.Enabled():
		warning = "the bucket has versioning, so it keeps the files that customers delete"
	case versioning.Suspended():
		warning = "the bucket's versioning is only suspended, so it still keeps the earlier files that customers delete"
	default:
		return ""
	}
	warning += ": add a lifecycle rule that expires all noncurrent versions (NoncurrentVersionExpiration)"

	rules, err := s.client.GetBucketLifecycle(ctx, s.bucket)
	switch {
	case err == nil && slices.ContainsFunc(rules.Rules, s.expiresVersions):
		return ""
	case err != nil && minio.ToErrorResponse(err).StatusCode != http.StatusNotFound:
		return warning + "; the gate cannot see such a rule, because GetLifecycleConfiguration fails: " + err.Error()
	}
	return warning
}

// expiresVersions reports whether a rule removes the deleted versions of all blobs.
func (s *Store) expiresVersions(r lifecycle.Rule) bool {
	// The rule covers all blobs only if the prefix is the only condition in the rule's filter. A tag, for example, would narrow
	// the rule. To test this, remove the prefix from the filter, and check that nothing is left.
	filter := r.RuleFilter
	expiry := r.NoncurrentVersionExpiration
	prefix := cmp.Or(filter.Prefix, r.Prefix)
	filter.Prefix = ""

	expiresAll := expiry.NoncurrentDays > 0 && expiry.NewerNoncurrentVersions == 0
	coversBlobs := filter.IsNull() && strings.HasPrefix(strings.TrimPrefix(s.prefix+"/", "/"), prefix)
	return r.Status == "Enabled" && expiresAll && coversBlobs
}

func (s *Store) exists(ctx context.Context) error {
	exists, err := s.client.BucketExists(ctx, s.bucket)
	if err == nil && !exists {
		return errors.New("the bucket does not exist: create it first")
	}
	return err
}

// explain adds the likely cause to an error returned by s.exists.
func (s *Store) explain(ctx context.Context, err error) error {
	// A HEAD response has no body, so a wrong key, clock skew and a missing permission look alike. The error from a list request
	// distinguishes them.
	status := minio.ToErrorResponse(err).StatusCode
	detailed := err
	if status == http.StatusBadRequest || status == http.StatusForbidden {
		options := minio.ListObjectsOptions{Prefix: strings.TrimPrefix(s.prefix+"/", "/"), MaxKeys: 1}
		for first := range s.client.ListObjectsIter(ctx, s.bucket, options) {
			detailed = cmp.Or(first.Err, err)
			break
		}
	}
	return asStorageError(s.client.DiagnoseRejectedRequest(err, detailed))
}
