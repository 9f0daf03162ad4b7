package client

import (
	"context"
	"errors"
	"iter"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Record fetches a record. A deactivated or erased record is returned as a tombstone, not as an error. The error's kind is
// NotFound, Misdirected, or one of the kinds common to all reads. The common kinds are Unavailable, Quota, Unverifiable, Internal
// and Conflict. New explains when a read fails with Conflict.
func (c *Client) Record(ctx context.Context, id registry.ID) (wire.Record, error) {
	var r wire.Record
	if _, err := c.do(ctx, c.read(wire.RecordPath(id)).expecting(formRecord, maxAnswer), &r); err != nil {
		if next := c.Follow(err); next != nil {
			return next.Record(ctx, id)
		}
		return wire.Record{}, err
	}
	if r.ID != id {
		return wire.Record{}, registry.Errorf(registry.Unverifiable, "the registry returned the wrong record: asked for %s, "+
			"but it answered with %.80q", id, r.ID)
	}

	if r.Status == registry.Moved && c.options.Abroad != nil {
		if home, err := c.Home(ctx, id); home != c && !errors.Is(err, registry.Misdirected) {
			return home.Record(ctx, id)
		}
	}
	return r, nil
}

// History fetches one page of a record's operations. The page has at most maxEntries operations, or the registry's default number if
// maxEntries is 0. It begins after the operation whose seq is *afterSeq. If that pointer is nil, it begins with the first operation.
func (c *Client) History(ctx context.Context, id registry.ID, afterSeq *uint64, maxEntries int) (wire.History, error) {
	var h wire.History
	_, err := c.do(ctx, c.read(wire.HistoryPath(id, afterSeq, maxEntries)).expecting(formHistory, maxPage), &h)
	return h, err
}

// Operations yields all operations of a record, oldest first, and fetches them page by page. It ends after the first error.
func (c *Client) Operations(ctx context.Context, id registry.ID) iter.Seq2[wire.HistoryEntry, error] {
	return func(yield func(wire.HistoryEntry, error) bool) {
		var after *uint64
		for {
			page, err := c.History(ctx, id, after, 0)
			if err != nil {
				yield(wire.HistoryEntry{}, err)
				return
			}
			for _, e := range page.Operations {
				if !yield(e, nil) {
					return
				}
			}

			if page.Next == nil {
				return
			}
			if after != nil && *page.Next <= *after {
				yield(wire.HistoryEntry{}, registry.Errorf(registry.Unverifiable, "history of %s: the registry's paging is "+
					"inconsistent: the page after operation %d points to operation %d", id, *after, *page.Next))
				return
			}
			after = page.Next
		}
	}
}

// ResolveDID resolves a DID as specified by W3C DID Resolution. A deactivated DID is not an error, and is flagged in the result's
// metadata. If the result contains an error, ResolveDID also returns it as a Go error, whose kind is NotFound, Invalid or
// Internal.
func (c *Client) ResolveDID(ctx context.Context, did string) (wire.Resolution, error) {
	var result wire.Resolution
	r := c.read(wire.PathIdentifiers+did).expecting(formResolution, maxAnswer)
	r.accept = wire.TypeResolution
	_, err := c.do(ctx, r, &result)
	if next := c.Follow(err); next != nil {
		return next.ResolveDID(ctx, did)
	}
	if err == nil && result.Metadata.Error != nil {
		return result, resolutionError(result.Metadata.Error)
	}
	return result, err
}

func resolutionError(e *wire.ResolutionError) error {
	code := wire.ResolutionCode(strings.TrimPrefix(e.Type, wire.ResolutionBase))
	detail := e.Detail
	if detail == "" {
		detail = e.Title
	}
	return registry.Errorf(code.Kind(), "%s", detail)
}
