package bucket

import (
	"context"
	"io"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
)

const (
	heartbeatPrefix   = "dcann-gate-mark-" // cannot collide with a blob name
	maxHeartbeatBytes = 1 << 10
	maxPruned         = 100 // the most versions that one DeleteOldHeartbeats call removes
)

// ReadHeartbeat implements storage.HeartbeatStore.
func (s *Store) ReadHeartbeat(ctx context.Context, owner string) (string, error) {
	name := heartbeatPrefix + owner
	body, _, _, err := s.client.GetObject(ctx, s.bucket, path.Join(s.prefix, name), minio.GetObjectOptions{})
	if err != nil {
		return "", wrapError("read", name, err)
	}
	defer body.Close()

	text, err := io.ReadAll(io.LimitReader(body, maxHeartbeatBytes))
	return string(text), wrapError("read", name, err)
}

// WriteHeartbeat implements storage.HeartbeatStore.
func (s *Store) WriteHeartbeat(ctx context.Context, owner, heartbeat string) error {
	return s.put(ctx, heartbeatPrefix+owner, strings.NewReader(heartbeat))
}

// DeleteOldHeartbeats removes up to 100 old versions of the heartbeat object from a versioned bucket, and stops at the first
// failure. It needs the ListBucketVersions and DeleteObjectVersion permissions. Several gates may call it while they write
// heartbeats.
func (s *Store) DeleteOldHeartbeats(ctx context.Context, owner string) (removedVersions int, _ error) {
	name := heartbeatPrefix + owner
	key := path.Join(s.prefix, name)
	options := minio.ListObjectsOptions{Prefix: key, WithVersions: true, MaxKeys: maxPruned + 1}

	for version := range s.client.ListObjectsIter(ctx, s.bucket, options) {
		if version.Err != nil {
			return removedVersions, wrapError("list the versions of", name, version.Err)
		}

		// Skip the version ID "null". While versioning is off or suspended, every write reuses that ID, so deleting it could
		// remove the current heartbeat.
		hasOwnID := version.VersionID != "" && version.VersionID != "null"
		if version.Key != key || version.IsLatest || !hasOwnID {
			continue
		}

		err := s.client.RemoveObject(ctx, s.bucket, key, minio.RemoveObjectOptions{VersionID: version.VersionID})
		if err != nil {
			return removedVersions, wrapError("delete a version of", name, err)
		}
		removedVersions++
		if removedVersions == maxPruned {
			break
		}
	}
	return removedVersions, ctx.Err()
}
