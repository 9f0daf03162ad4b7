package api

import (
	"context"
	"net/url"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// recordHandlers serve the reads that only a registry node offers, and a resolver does not: the history of a record, the list
// of organisations, and a holder's read of her own non-public data.
type recordHandlers struct{ *localState }

// history answers GET /v1/records/{did}/operations with all accepted operations, the oldest first. It
// includes operations that a key recovery has undone.
func (s recordHandlers) history(c *echo.Context) error {
	r := c.Request()
	id, err := idParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := readQuery(r, wire.ParamAfter, wire.ParamLimit)
	if err != nil {
		return err
	}
	after, limit, err := historyQuery(q)
	if err != nil {
		return err
	}

	at, err := s.readBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	if s.state.Policy() == nil {
		return s.noPolicy()
	}
	return s.page(c, at, limit, func(ctx context.Context, p *page) error { return s.renderHistory(ctx, p, id, after) })
}

func historyQuery(q url.Values) (after *uint64, limit int, err error) {
	if q.Has(wire.ParamAfter) {
		n, err := parseUint(q, wire.ParamAfter)
		if err != nil {
			return nil, 0, err
		}
		after = &n
	}
	limit, err = limitOf(q, wire.DefaultPage, wire.MaxPage)
	return after, limit, err
}

// renderHistory writes wire.History: the operations whose sequence number is above *after, or all if after is nil. It reads
// them in steps of p.next() operations, until the page is full.
func (s recordHandlers) renderHistory(ctx context.Context, p *page, id registry.ID, after *uint64) error {
	p.body = append(p.body, `{"operations":[`...)
	more := true
	first := true
	pageSize := p.left
	defer func() { // charge the client's rate limit for the work, even if the client has disconnected
		written := pageSize - p.left
		s.limits.charge(p.memory.From, written/wire.ScanCost)
	}()

	for more && p.next() > 0 {
		var entries []state.HistoryEntry
		var err error
		if entries, more, err = s.state.History(id, after, p.next()); err != nil {
			return err
		}
		for i := range entries {
			if !first {
				p.body = append(p.body, ',')
			}
			first = false
			p.body = appendJSON(p.body, historyEntry(&entries[i]))
			after = &entries[i].Seq
		}
		if err := p.endStep(ctx, len(entries)); err != nil {
			return err
		}
	}

	p.body = append(p.body, ']')
	if more {
		p.body = appendUint(p.body, "next", *after)
	}
	p.body = append(p.body, '}')
	return nil
}

func historyEntry(e *state.HistoryEntry) *wire.HistoryEntry {
	entry := &wire.HistoryEntry{Op: e.Operation.Name, Seq: e.Seq, Position: e.Position, Time: wire.Time(e.Time), Undone: e.Undone,
		Operation: string(e.Operation.Bytes())}
	if e.Arrival != "" { // the operation moved the passport to another country, and the move is complete
		entry.Closed = wire.Time(e.Move.Closed)
		entry.Arrived = wire.Time(e.Move.Arrived)
		entry.Arrival = e.Arrival
	}
	return entry
}
