package api

import (
	"context"
	"fmt"
	"strconv"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// Readers keep cursors. After a registry was restored from a backup, or recovered from a node that lacks
// entries, it goes on with other entries under the same numbers. The functions below refuse a cursor that
// lies after the point where the two histories part.

// parseCursor is wire.ParseCursor, but a number alone may have leading zeros, like other numbers in a query.
func parseCursor(text string) (wire.Cursor, error) {
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		text = strconv.FormatUint(n, 10)
	}
	return wire.ParseCursor(text)
}

// certain runs a check that can fail wrongly on a node that lags. Such a node may not know an entry or an
// incarnation yet that another node has already told. So if the check fails, certain waits until this node
// has applied everything that was acknowledged before, and checks again.
func (s *localState) certain(ctx context.Context, check func() error) error {
	if check() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, wire.MaxWait)
	defer cancel()
	if err := s.cluster.ReadIndex(ctx); err != nil {
		return waited(err, "a confirmation of leadership")
	}
	return check()
}

// position checks that the journal holds what a reader has read up to c, and returns c. If c names no
// incarnation, it returns c with the present one. The error's kind is Conflict.
func (s *localState) position(c wire.Cursor) (wire.Cursor, error) {
	history := s.state.Incarnations() // read first: the journal only grows
	return goOn(history, s.state.NextPosition(), c)
}

// checkCursor is the advice on a cursor that this registry's present history never had. A reader must not
// throw away good data because of a typing error.
const checkCursor = "Check the cursor. If it is as a registry told it, that was another registry, or this one was restored " +
	"from a backup or founded anew: then forget all that was read, and go on with after=start"

func goOn(history state.Incarnations, end uint64, c wire.Cursor) (wire.Cursor, error) {
	position, _, known := history.Shared(c.Incarnation)
	switch {
	case c.Next == 0:
		return c, nil
	case !known:
		return c, parted(wire.Cursor{}, "cursor %s: this registry has no incarnation %d. "+checkCursor, c, c.Incarnation)
	case c.Next > position:
		last := wire.Cursor{}
		if position > 0 {
			last = wire.CursorAt(history.Present().Number, position-1)
		}
		return c, parted(last, "cursor %s: the registry was restored or recovered since, "+
			"and its journal has other entries from position %d on. Forget what was read from position %d on, "+
			"and go on with after=%s", c, position, position, last)
	case c.Next > end:
		return c, parted(wire.Cursor{}, "cursor %s: the journal has %d entries, the first at position 0. "+checkCursor, c, end)
	case c.Incarnation == 0:
		c.Incarnation = history.Present().Number
	}
	return c, nil
}

// keeps refuses to wait for index c if the history does not, and never will, contain the entry at c. The
// error's kind is Conflict.
func keeps(history state.Incarnations, c wire.Cursor) error {
	_, index, known := history.Shared(c.Incarnation)
	switch {
	case !known:
		return lost("0", "min_index %s: this registry has no incarnation %d: it was founded anew, "+
			"or the index is of another registry. Ask without min_index", c, c.Incarnation)
	case c.Number() > index:
		kept := wire.CursorAt(history.Present().Number, index)
		return lost(kept.String(), "min_index %s: the registry was restored or recovered since, and what was written after "+
			"index %d is lost. Write again what is missing, and ask with min_index=%s or without", c, index, kept)
	}
	return nil
}

func parted(after wire.Cursor, format string, args ...any) error {
	return &registry.Error{Kind: registry.Conflict, Detail: fmt.Sprintf(format, args...), After: after.String()}
}

func lost(minIndex, format string, args ...any) error {
	return &registry.Error{Kind: registry.Conflict, Detail: fmt.Sprintf(format, args...), MinIndex: minIndex}
}

// shown returns the index and the incarnation of the state that reads see. It reads the incarnation last, so
// that its history contains the index.
func (s *localState) shown() wire.Cursor {
	index := s.cluster.AppliedIndex()
	return wire.CursorAt(s.state.Incarnations().Present().Number, index)
}

// placeOf returns the index from which reads show r.
func placeOf(r state.Result) wire.Cursor { return wire.CursorAt(r.Incarnation, r.Index) }
