package api

import (
	"context"
	"net/url"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// recordHandlers serve a record's history, the list of organisations, and a holder's private data. Only a registry node offers
// these reads. A resolver does not.
type recordHandlers struct{ *localState }

// The method history handles GET /v1/records/{did}/operations. It returns all accepted operations, oldest first, including those
// that a key recovery has undone.
func (s recordHandlers) history(c *echo.Context) error {
	r := c.Request()
	id, err := lookup.ParseIDParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := lookup.ParseReadQuery(r, wire.ParamAfter, wire.ParamLimit)
	if err != nil {
		return err
	}
	after, limit, err := historyQuery(q)
	if err != nil {
		return err
	}

	at, err := s.ReadBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	if s.state.Policy() == nil {
		return s.noPolicy()
	}
	return s.ServePage(c, at, limit, func(ctx context.Context, p *lookup.ThrottledPage) error { return s.renderHistory(ctx, p, id, after) })
}

func historyQuery(q url.Values) (after *uint64, limit int, err error) {
	if q.Has(wire.ParamAfter) {
		n, err := lookup.ParseUint(q, wire.ParamAfter)
		if err != nil {
			return nil, 0, err
		}
		after = &n
	}
	limit, err = lookup.ParseLimit(q, wire.DefaultPage, wire.MaxPage)
	return after, limit, err
}

// renderHistory writes a wire.History with the operations whose sequence number is greater than *after, or with all operations if
// that pointer is nil. It reads p.NextRenderStepSize() operations at a time, until the page is full.
func (s recordHandlers) renderHistory(ctx context.Context, p *lookup.ThrottledPage, id registry.ID, after *uint64) error {
	p.Body = append(p.Body, `{"operations":[`...)
	more := true
	first := true
	pageSize := p.Left
	defer func() { // charge the client's rate limit for the work, even if the client has disconnected
		written := pageSize - p.Left
		s.Limits.ChargeForExtraWork(p.Memory.From, written/wire.ScanCost)
	}()

	for more && p.NextRenderStepSize() > 0 {
		var entries []state.HistoryEntry
		var err error
		if entries, more, err = s.state.RecordHistory(id, after, p.NextRenderStepSize()); err != nil {
			return err
		}
		for i := range entries {
			if !first {
				p.Body = append(p.Body, ',')
			}
			first = false
			p.Body = lookup.AppendJSON(p.Body, historyEntry(&entries[i]))
			after = &entries[i].Seq
		}
		if err := p.FinishRenderStep(ctx, len(entries)); err != nil {
			return err
		}
	}

	p.Body = append(p.Body, ']')
	if more {
		p.Body = lookup.AppendUintMember(p.Body, "next", *after)
	}
	p.Body = append(p.Body, '}')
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
