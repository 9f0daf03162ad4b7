package client

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Bundle fetches all pages of the proof of a record, or of its absence, and joins them. With sealed, the node
// first waits until all that it shows is published, this client's writes included. text has the pages, one a
// line, for proof.ParsePages. Nothing is proved before proof.Verify accepts the bundle.
//
// The error's kind is Misdirected, NotFound for an unknown version, or one that every read can have.
func (c *Client) Bundle(ctx context.Context, id registry.ID, q proof.Query, sealed bool) (joined *proof.Bundle, text []byte, err error) {
	for range proof.MaxPages {
		body, err := c.fetch(ctx, c.read(wire.BundlePath(id, q, sealed && joined == nil)), proof.MaxBundle)
		if err != nil {
			return nil, nil, err
		}
		page, err := proof.ParseBundle(body)
		if err == nil && (page.Record == nil || page.Record.ID != id || !showsVersion(page, q.Version)) {
			err = registry.Errorf(registry.Unverifiable, "asked for the proof of %s: the registry answered about something else", id)
		}
		if err == nil && joined != nil {
			page, err = proof.Join(joined, page)
		}
		if err != nil {
			return nil, nil, err
		}
		joined, text = page, append(append(text, body...), '\n')
		from, more := joined.Next()
		if !more {
			return joined, text, nil
		}
		if from <= q.From {
			return nil, nil, registry.Errorf(registry.Unverifiable, "proof of %s: the page after %d entries repeats an earlier one", id, q.From)
		}
		if q.From = from; len(text) > proof.MaxPagesBytes {
			break
		}
	}
	return nil, nil, registry.Errorf(registry.Unverifiable, "proof of %s: expected at most %d pages and %d bytes", id, proof.MaxPages, proof.MaxPagesBytes)
}

// showsVersion reports whether a page names the version that was asked for. Only the last page names one, and
// a record that is absent or erased has none.
func showsVersion(page *proof.Bundle, version registry.OpID) bool {
	return page.Version == version || page.Version == "" && (page.Record.More || len(page.Record.Entries)+len(page.Strands) == 0)
}

// ErrNoLog says that a registry has published no checkpoint. Its kind is Unavailable.
var ErrNoLog error = registry.Errorf(registry.Unavailable, "this registry publishes no log, or not yet, so it can prove nothing")

// CheckpointKey returns the note verifier key of the log, as the registry itself states it. The error is
// ErrNoLog, or one that every read can have.
func (c *Client) CheckpointKey(ctx context.Context) (string, error) {
	var who wire.Registry
	err := c.retry(ctx, func() error {
		r := get(wire.PathRegistry)
		r.base = c.Base()
		body, res, err := c.once(ctx, r, maxAnswer)
		if err == nil {
			err = misread(r, res, wire.Decode(body, &who))
		}
		if err == nil && who.CheckpointKey == "" {
			return ErrNoLog
		}
		return err
	})
	return who.CheckpointKey, err
}

// fetch is like do, but returns the answer as it came.
func (c *Client) fetch(ctx context.Context, r call, limit int64) (body []byte, err error) {
	err = c.retry(ctx, func() (err error) {
		r.base = c.Base()
		body, _, err = c.once(ctx, r, limit)
		return err
	})
	return body, err
}

// CheckGrowth checks that the log of a verified checkpoint begins with all entries of an older one. It
// fetches the few tiles that this takes. The error's kind is Unverifiable if the log has shrunk or forked, or
// if a tile is wrong. Otherwise it is NotFound, or one that every read can have.
func (c *Client) CheckGrowth(ctx context.Context, older, newer proof.Checkpoint) error {
	fetched := make(map[merkle.Tile][]byte)
	return newer.Extends(older, tiles(func(t merkle.Tile) (_ []byte, err error) {
		t.Width = int(min(256, newer.Size>>(8*t.Level)-256*t.Index)) // as wide as it is under this checkpoint
		if fetched[t] == nil {
			r := get(fmt.Sprintf("/%s?%s=%d", t.Path(), wire.ParamEpoch, newer.Epoch))
			r.accept = wire.TypeTile
			fetched[t], err = c.fetch(ctx, r, int64(t.Width*len(merkle.Hash{})))
		}
		return fetched[t], err
	}))
}

// tiles makes a merkle.Tiles of a function.
type tiles func(merkle.Tile) ([]byte, error)

func (f tiles) Tile(t merkle.Tile) ([]byte, error) { return f(t) }
