package resolver

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// sharedTiles fetches, in one round trip, the tiles for a consistency proof from the given size to the checkpoint. Each tile is
// fetched in a shared step. At a slow node, lookups compute several proofs at once, mostly from the same tiles. If each lookup
// fetched its own copies, the node's queue would never drain.
func (l *lookup) sharedTiles(ctx context.Context, of proof.Checkpoint, size int64) (tileSet, error) {
	tiles := tileSet{}
	_, _ = of.Prefix(size, tiles) // a dry run, to find out which tiles are needed

	steps := map[merkle.Tile]*sharedStep{}
	for tile := range tiles {
		width := min(tileWidth, of.Size>>(8*tile.Level)-tileWidth*tile.Index)
		name := fmt.Sprintf("tile %s %d %d %d %d", of.Origin, of.Epoch, tile.Level, tile.Index, width)
		steps[tile] = l.share(name, func(ctx context.Context, l *lookup) (err error) {
			l.found.tile, err = l.node.Tiles(ctx, of).Tile(tile)
			return err
		})
	}

	for tile, step := range steps {
		done, err := l.await(ctx, step)
		if err != nil {
			return nil, err
		}
		tiles[tile] = done.found.tile
	}
	return tiles, nil
}

// tileSet implements merkle.Tiles. Reading a missing tile adds a blank one to the set. After a dry run of a proof, the set
// therefore lists the tiles that the proof needs. The map's keys have Width 0.
type tileSet map[merkle.Tile][]byte

func (s tileSet) Tile(name merkle.Tile) ([]byte, error) {
	name.Width = 0
	if s[name] == nil {
		s[name] = make([]byte, tileWidth*len(merkle.Hash{}))
	}
	return s[name], nil
}

// tileSetsKept is the number of cached tile sets. It covers the checkpoints that a busy log signs during a few slow responses.
const tileSetsKept = 8

// checkpointTiles holds the tiles of one consistency proof. It is immutable.
type checkpointTiles struct {
	proof.Checkpoint
	tiles tileSet
}

func (c *proofCache) addTiles(of proof.Checkpoint, tiles tileSet) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if len(c.recentTiles) == tileSetsKept {
		c.recentTiles = slices.Delete(c.recentTiles, 0, 1)
	}
	c.recentTiles = append(c.recentTiles, checkpointTiles{of, tiles})
}

// extendsByTiles reports whether cached tiles prove that the larger log extends the smaller one. It looks for an intermediate
// checkpoint that the larger log is known to extend, and whose cached tiles show that it extends the smaller log.
//
// While a lookup waits for tiles, another lookup may store a new checkpoint. The first lookup must then compare its own
// checkpoint with the new one too. With extendsByTiles, that comparison needs no further round trip.
func (c *proofCache) extendsByTiles(large, small treeHead) bool {
	c.mu.Lock()
	recent := slices.Clone(c.recentTiles)
	c.mu.Unlock()

	for _, between := range recent {
		if between.Size <= small.size || !c.extends(large, headOf(between.Checkpoint)) {
			continue
		}

		p, err := between.Prefix(small.size, maps.Clone(between.tiles)) // fails if the proof needs a tile that is not cached
		if err == nil && p.Root == small.root {
			c.add(wire.ConsistencyProof{Size: between.Size, Root: between.Root, From: p})
			return true
		}
	}
	return false
}
