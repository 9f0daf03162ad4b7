package ownership

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// Heartbeat is the object that running gates periodically rewrite in their bucket. It has no timestamp: a reader detects a
// running gate by watching the object change.
type Heartbeat struct {
	store    string // rows.StoreInfo.StoreID; empty if the bucket has no heartbeat
	nonce    string
	ReadOnly bool

	// These fields hold the journal ID and the rollback.Guard.LastCommitStamp of the gate that wrote the heartbeat. Earlier
	// releases neither write nor read them.
	journal string
	stamp   int64
}

// ReadHeartbeat reads the heartbeat of a provider's gates from the bucket. It returns a zero Heartbeat if there is none.
func ReadHeartbeat(ctx context.Context, bucket storage.HeartbeatStore, provider registry.ID) (Heartbeat, error) {
	text, err := bucket.ReadHeartbeat(ctx, rows.PassportAlias(provider))
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return Heartbeat{}, err
	}

	fields := strings.Fields(text)
	if len(fields) < 3 {
		return Heartbeat{}, nil
	}

	m := Heartbeat{store: fields[0], nonce: fields[1], ReadOnly: fields[2] == "true"}
	if len(fields) >= 5 {
		m.journal = fields[3]
		m.stamp, _ = strconv.ParseInt(fields[4], 10, 64) // a malformed stamp is treated as absent
	}
	return m, nil
}

// CheckBucketNotInUse watches the bucket's heartbeat for the duration heartbeatWatch. It returns ErrBucketInUse if a gate renews
// the heartbeat. It returns nil early if the isHarmless callback accepts a heartbeat.
func CheckBucketNotInUse(ctx context.Context, blobs storage.Blobs, provider registry.ID, isHarmless func(Heartbeat) bool) error {
	bucket, ok := blobs.(storage.HeartbeatStore)
	if !ok {
		return nil
	}
	first, err := ReadHeartbeat(ctx, bucket, provider)
	if err != nil || first.store == "" || isHarmless(first) {
		return err
	}

	for range heartbeatWatch / time.Second {
		if !timeutil.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
		latest, err := ReadHeartbeat(ctx, bucket, provider)
		if err != nil || isHarmless(latest) {
			return err
		}
		if latest != first {
			return ErrBucketInUse
		}
	}
	return nil
}

// heartbeatPruner is implemented by buckets that may keep old versions of the heartbeat object, such as a versioned bucket.
type heartbeatPruner interface {
	DeleteOldHeartbeats(ctx context.Context, owner string) (removed int, _ error)
}

// PruneOldHeartbeats removes old versions of the heartbeat object until ctx is cancelled. If its attempts remove nothing, it
// backs off to one attempt an hour. That happens if the bucket is unversioned or denies the request, for example.
func (o *DeletionGuard) PruneOldHeartbeats(ctx context.Context) {
	bucket, ok := o.Blobs.(heartbeatPruner)
	if !ok {
		return
	}

	pause := heartbeatInterval
	for timeutil.Sleep(ctx, pause) {
		if !o.hasWrittenHeartbeat() { // a gate on a copied store must not modify the bucket
			continue
		}

		// Errors are ignored: the bucket's health check warns if no lifecycle rule removes old versions.
		removed, _ := bucket.DeleteOldHeartbeats(ctx, rows.PassportAlias(o.Provider))
		if removed > 0 {
			pause = heartbeatInterval
		} else {
			pause = min(2*pause, time.Hour)
		}
	}
}
