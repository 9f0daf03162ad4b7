package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Checkpoint fetches the published checkpoint, as a signed note, without verifying it. The errors are those common to all reads
// (see Record).
func (c *Client) Checkpoint(ctx context.Context) (string, error) {
	r := c.read(wire.PathCheckpoint)
	r.accept = wire.TypeCheckpoint
	a, err := c.fetch(ctx, r.expecting(formCheckpoint, proof.MaxCheckpoint))
	return string(a.body), err
}

// CheckConsistency checks that the newer of two verified checkpoints extends the older. It fetches the few tiles that the check
// needs. The error's kind is Unverifiable if the log has shrunk or forked, or if a tile is wrong. If a fetch fails, the kind is
// NotFound, or one of those common to all reads (see Record).
func (c *Client) CheckConsistency(ctx context.Context, older, newer proof.Checkpoint) error {
	tiles, err := c.FetchTiles(ctx, newer, func(blank merkle.Tiles) { _ = newer.Extends(older, blank) })
	if err != nil {
		return err
	}
	return newer.Extends(older, tiles)
}

// FetchTiles fetches the tiles that a Merkle proof needs from a checkpoint's log, in one round trip. To learn which tiles are
// needed, it calls computeProof with zero-filled tiles and records which ones are read. computeProof must compute the proof from
// those tiles. This works because the set of tiles depends only on tree sizes. FetchTiles returns the same errors as Leaves.
func (c *Client) FetchTiles(ctx context.Context, checkpoint proof.Checkpoint, computeProof func(blank merkle.Tiles)) (merkle.Tiles, error) {
	set := new(tileSet)
	computeProof(set)

	errs := make([]error, len(set.names))
	var work sync.WaitGroup
	for i, name := range set.names {
		work.Go(func() { set.hashes[i], errs[i] = c.tile(ctx, checkpoint, name, len(merkle.Hash{})) })
	}
	work.Wait()

	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return set, nil
}

// tileSet is a merkle.Tiles that records the requested tiles. It returns zeros for a tile that has not been fetched.
type tileSet struct {
	names  []merkle.Tile // the requested tiles, with Width set to 0 so that all widths of a tile share an entry
	hashes [][]byte
}

func (s *tileSet) Tile(name merkle.Tile) ([]byte, error) {
	name.Width = 0
	if !slices.Contains(s.names, name) {
		s.names = append(s.names, name)
		s.hashes = append(s.hashes, make([]byte, 256*len(merkle.Hash{})))
	}
	return s.hashes[slices.Index(s.names, name)], nil
}

// Tiles returns the hash tiles of a checkpoint's log. The checkpoint need not be published yet. The returned merkle.Tiles fetches
// each tile on first use, and is not safe for concurrent use.
func (c *Client) Tiles(ctx context.Context, checkpoint proof.Checkpoint) merkle.Tiles {
	fetched := make(map[merkle.Tile][]byte)
	return tilesFunc(func(t merkle.Tile) (_ []byte, err error) {
		t.Width = 0
		if fetched[t] == nil {
			fetched[t], err = c.tile(ctx, checkpoint, t, len(merkle.Hash{}))
		}
		return fetched[t], err
	})
}

// Leaves fetches up to 256 leaves of a checkpoint's log, starting at leaf 256·tileIndex. It does not verify them against the
// root. The error's kind is NotFound, or one of those common to all reads (see Record).
func (c *Client) Leaves(ctx context.Context, checkpoint proof.Checkpoint, tileIndex int64) ([]merkle.Leaf, error) {
	raw, err := c.tile(ctx, checkpoint, merkle.Tile{Level: merkle.EntriesLevel, Index: tileIndex}, 2+merkle.LeafSize)
	if err != nil {
		return nil, err
	}
	leaves, err := merkle.ParseEntryBundle(raw)
	if err != nil {
		return nil, registry.Errorf(registry.Unverifiable, "cannot read the log entries from %d on: %v: "+
			"does the registry run a later release?",
			256*tileIndex, err)
	}
	return leaves, nil
}

// tile fetches a tile at the width that it has in a checkpoint's log. The argument "item" is the size of one hash or leaf, in
// bytes.
func (c *Client) tile(ctx context.Context, of proof.Checkpoint, t merkle.Tile, item int) ([]byte, error) {
	t.Width = int(min(256, of.Size>>(8*max(t.Level, 0))-256*t.Index))
	r := get(fmt.Sprintf("/%s?%s=%d&%s=true", t.Path(), wire.ParamEpoch, of.Epoch, wire.ParamPending))
	r.accept = wire.TypeTile
	a, err := c.fetch(ctx, r.expecting(nil, int64(t.Width*item)))
	raw := a.body
	if err == nil && len(raw) != t.Width*item {
		err = registry.Errorf(registry.Unverifiable, "the registry sent a part of its log with the wrong size: %s has %d bytes: "+
			"expected %d", t.Path(), len(raw), t.Width*item)
	}
	if err != nil {
		return nil, err
	}
	return raw, nil
}

// tilesFunc adapts a function to merkle.Tiles.
type tilesFunc func(merkle.Tile) ([]byte, error)

func (f tilesFunc) Tile(t merkle.Tile) ([]byte, error) { return f(t) }
