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

// This file finds the past log entries of a few records without reading the whole log. It uses each record's history, which gives
// the log position of each operation.

// shortGap is the number of log entries that can be read in about the time of one extra request.
const shortGap = 1000

// Locating a record's entries costs two requests per identifier, and tells the registry which records the user watches. A
// LogReader therefore locates entries only for a few identifiers, and only if the whole log would take long to read. The help
// text of "dcann watch" states both limits.
const (
	maxLocated = 10
	longLog    = 50_000
)

// span is an inclusive range of log positions.
type span struct{ first, last uint64 }

// errUnlisted means that a record has moved to or from another country. Its history then does not locate all its log entries.
var errUnlisted = errors.New("the record has moved")

// readPast calls the callback for the records' published log entries, and for some unrelated entries in between. It returns the
// cursor from which the caller must continue. That cursor is the start of the log in three cases: locating the entries is not
// worthwhile, a passport has moved or was erased, or there is no published log.
func (j LogReader) readPast(ctx context.Context, ids []registry.ID, show func(wire.Event) error) (wire.Cursor, error) {
	if len(ids) > maxLocated {
		return wire.Cursor{}, nil
	}

	// Use linearizable reads, so that the histories include all entries before the checkpoint, whichever node responds.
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
		return wire.Cursor{}, nil // the caller then reads the whole log, and reports the failure if it persists
	}

	for _, part := range joinSpans(spans, end) {
		after := wire.Cursor{Epoch: about.Timeline.Epoch, Next: part.first}
		if err := reg.Events(ctx, client.Follow{After: after, Before: part.last + 1}, show); err != nil {
			return wire.Cursor{}, err
		}
	}
	return wire.Cursor{Epoch: about.Timeline.Epoch, Next: end}, nil
}

// locate returns an end position and a list of spans. The spans cover all of the records' log entries before that position. The
// end position is the size of the published log, or 0 if the log is short enough to read whole.
func locate(ctx context.Context, reg *client.Client, ids []registry.ID) (spans []span, end uint64, err error) {
	signed, err := reg.Checkpoint(ctx)
	if err != nil {
		return nil, 0, err
	}
	checkpoint, err := proof.ParseCheckpoint(signed)
	if err != nil || checkpoint.Size <= longLog {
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
		case record.Kind == registry.Organisation: // status entries can be anywhere between creation and the last change
			return []span{{entry.Position, record.Position}}, nil
		}
		spans = append(spans, span{entry.Position, entry.Position})
	}
	return spans, nil
}

// joinSpans sorts the spans, cuts them off before the end position, and merges those that overlap or are at most shortGap apart.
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
