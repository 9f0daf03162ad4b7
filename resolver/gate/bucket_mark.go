package gate

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
	"github.com/dcann/dcann/resolver/gate/internal/tasks"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// mark is what running gates write into their bucket. It has no time: a reader looks whether it changes.
type mark struct {
	store    string // rows.Gate.StoreID; empty if the bucket has no mark
	nonce    string
	readOnly bool

	// The writer's journal, and its last committed stamp in rollback.guardSlot. Earlier releases neither write nor read them.
	journal string
	stamp   int64
}

// readMark returns the mark of a provider's gates.
func readMark(ctx context.Context, bucket storage.Marker, provider registry.ID) (mark, error) {
	text, err := bucket.ReadMark(ctx, rows.PassportAlias(provider))
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return mark{}, err
	}

	fields := strings.Fields(text)
	if len(fields) < 3 {
		return mark{}, nil
	}

	m := mark{store: fields[0], nonce: fields[1], readOnly: fields[2] == "true"}
	if len(fields) >= 5 {
		m.journal = fields[3]
		m.stamp, _ = strconv.ParseInt(fields[4], 10, 64) // a malformed stamp counts as none
	}
	return m, nil
}

// watchMark returns errBucketInUse if a gate renews its mark within markWatch. It returns nil as soon as it sees a mark for
// which harmless is true.
func watchMark(ctx context.Context, blobs storage.Blobs, provider registry.ID, harmless func(mark) bool) error {
	bucket, ok := blobs.(storage.Marker)
	if !ok {
		return nil
	}
	first, err := readMark(ctx, bucket, provider)
	if err != nil || first.store == "" || harmless(first) {
		return err
	}

	for range markWatch / time.Second {
		if !tasks.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
		latest, err := readMark(ctx, bucket, provider)
		if err != nil || harmless(latest) {
			return err
		}
		if latest != first {
			return errBucketInUse
		}
	}
	return nil
}

// markPruner is a storage.Marker that may keep each version of a mark, as a bucket with versioning does.
type markPruner interface {
	PruneMark(ctx context.Context, owner string) (removed int, _ error)
}

// keepPruning removes old versions of the mark until ctx is cancelled. While it removes none, as without versioning or
// without the permission, it slows down to one attempt an hour.
func (o *ownership) keepPruning(ctx context.Context) {
	bucket, ok := o.blobs.(markPruner)
	if !ok {
		return
	}

	pause := markInterval
	for tasks.Sleep(ctx, pause) {
		if !o.hasMarked() { // a copy leaves the bucket alone
			continue
		}

		// A refusal is no fault. The bucket's own check warns if no lifecycle rule removes old versions.
		removed, _ := bucket.PruneMark(ctx, rows.PassportAlias(o.provider))
		if removed > 0 {
			pause = markInterval
		} else {
			pause = min(2*pause, time.Hour)
		}
	}
}
