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

// Mark is what running gates write into their bucket. It has no time: a reader looks whether it changes.
type Mark struct {
	store    string // rows.Gate.StoreID; empty if the bucket has no mark
	nonce    string
	ReadOnly bool

	// The writer's journal, and its rollback.Guard.OwnStamp. Earlier releases neither write nor read them.
	journal string
	stamp   int64
}

// ReadMark returns the mark of a provider's gates.
func ReadMark(ctx context.Context, bucket storage.Marker, provider registry.ID) (Mark, error) {
	text, err := bucket.ReadMark(ctx, rows.PassportAlias(provider))
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return Mark{}, err
	}

	fields := strings.Fields(text)
	if len(fields) < 3 {
		return Mark{}, nil
	}

	m := Mark{store: fields[0], nonce: fields[1], ReadOnly: fields[2] == "true"}
	if len(fields) >= 5 {
		m.journal = fields[3]
		m.stamp, _ = strconv.ParseInt(fields[4], 10, 64) // a malformed stamp counts as none
	}
	return m, nil
}

// WatchMark returns ErrBucketInUse if a gate renews its mark within markWatch. It returns nil as soon as it sees a mark for
// which harmless is true.
func WatchMark(ctx context.Context, blobs storage.Blobs, provider registry.ID, harmless func(Mark) bool) error {
	bucket, ok := blobs.(storage.Marker)
	if !ok {
		return nil
	}
	first, err := ReadMark(ctx, bucket, provider)
	if err != nil || first.store == "" || harmless(first) {
		return err
	}

	for range markWatch / time.Second {
		if !timeutil.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
		latest, err := ReadMark(ctx, bucket, provider)
		if err != nil || harmless(latest) {
			return err
		}
		if latest != first {
			return ErrBucketInUse
		}
	}
	return nil
}

// markPruner is a storage.Marker that may keep each version of a mark, as a bucket with versioning does.
type markPruner interface {
	PruneMark(ctx context.Context, owner string) (removed int, _ error)
}

// KeepPruning removes old versions of the mark until ctx is cancelled. While it removes none, as without versioning or
// without the permission, it slows down to one attempt an hour.
func (o *Claim) KeepPruning(ctx context.Context) {
	bucket, ok := o.Blobs.(markPruner)
	if !ok {
		return
	}

	pause := markInterval
	for timeutil.Sleep(ctx, pause) {
		if !o.hasMarked() { // a copy leaves the bucket alone
			continue
		}

		// A refusal is no fault. The bucket's own check warns if no lifecycle rule removes old versions.
		removed, _ := bucket.PruneMark(ctx, rows.PassportAlias(o.Provider))
		if removed > 0 {
			pause = markInterval
		} else {
			pause = min(2*pause, time.Hour)
		}
	}
}
