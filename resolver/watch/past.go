package watch

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file finds the past journal entries of a few records, without reading those of all others. A record's history has the
// position of each operation.

// shortGap is the number of entries that take about as long to read as another request.
const shortGap = 1000

// Locating costs two requests for each identifier, and tells the registry whom the user watches. So it is only for a few
// identifiers, and for a journal that would take long to read. The help of dcann watch states both numbers.
const (
	maxLocated  = 10
	longJournal = 50_000
)

// span is the journal's positions from first to last, with both ends.
type span struct{ first, last uint64 }

// errUnlisted means that a record has entries whose positions its history does not give.
var errUnlisted = errors.New("the record has moved")

// readPast calls show with the published entries of the records, and with some others. It returns the cursor at which the
// caller goes on. That is the start, if locating the entries is not worthwhile, or is impossible: for a passport that has moved or
// was erased, or without a published log.
func (j Journal) readPast(ctx context.Context, ids []registry.ID, show func(wire.Event) error) (wire.Cursor, error) {
	if len(ids) > maxLocated {
		return wire.Cursor{}, nil
	}

	// The histories must have all entries before the checkpoint, whichever node responds.
	reg, err := j.Linearizable()
	if err != nil {
		return wire.Cursor{}, err
	}
	defer reg.Close()

	about, err := reg.Registry(ctx)
	if err != nil {
		return wire.Cursor{}, err
	}
	if about.LogOrigin == "" || about.Timeline == nil || about.RestorePending != nil && *about.RestorePending {
		return wire.Cursor{}, nil
	}
	spans, end, err := locate(ctx, reg, ids)
	if err != nil || end == 0 {
		return wire.Cursor{}, nil // the whole journal has the same entries, and reading it reports a lasting failure
	}

	for _, part := range joinSpans(spans, end) {
		after := wire.Cursor{Epoch: about.Timeline.Epoch, Next: part.first}
		if err := reg.Events(ctx, client.Follow{After: after, Before: part.last + 1}, show); err != nil {
			return wire.Cursor{}, err
		}
	}
	return wire.Cursor{Epoch: about.Timeline.Epoch, Next: end}, nil
}

// locate returns spans that cover all entries of the records before the position end. That is the size of the published log,
// or 0 if the log is short.
func locate(ctx context.Context, reg *client.Client, ids []registry.ID) (spans []span, end uint64, err error) {
	signed, err := reg.Checkpoint(ctx)
	if err != nil {
		return nil, 0, err
	}
	checkpoint, err := proof.ParseCheckpoint(signed)
	if err != nil || checkpoint.Size <= longJournal {
		return nil, 0, err
	}

	for _, id := range ids {
		own, err := spansOf(ctx, reg, id)
		if err != nil && !errors.Is(err, registry.NotFound) {
			return nil, 0, err
		}
		spans = append(spans, own...)
	}
	return spans, uint64(checkpoint.Size), nil
}

func spansOf(ctx context.Context, reg *client.Client, id registry.ID) (spans []span, err error) {
	record, err := reg.Record(ctx, id)
	if err != nil {
		return nil, err
	}
	if record.Status == registry.Moved {
		return nil, errUnlisted
	}

	for entry, err := range reg.Operations(ctx, id) {
		switch {
		case err != nil:
			return nil, err
		case entry.Arrival != "":
			return nil, errUnlisted
		case record.Kind == registry.Organisation: // its statuses lie anywhere between its create and its last change
			return []span{{entry.Position, record.Position}}, nil
		}
		spans = append(spans, span{entry.Position, entry.Position})
	}
	return spans, nil
}

// joinSpans sorts spans, cuts them off before end, and joins those that overlap or have a short gap.
func joinSpans(spans []span, end uint64) (joined []span) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.first, b.first) })
	for _, next := range spans {
		if next.first >= end {
			break
		}
		next.last = min(next.last, end-1)

		if n := len(joined); n > 0 && next.first <= joined[n-1].last+shortGap {
			joined[n-1].last = max(joined[n-1].last, next.last)
		} else {
			joined = append(joined, next)
		}
	}
	return joined
}
