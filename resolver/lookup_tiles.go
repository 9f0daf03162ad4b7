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

// sharedTiles fetches the tiles that prove how a checkpoint's log begins at a size, in one round trip. Each tile is a shared step.
// A slow node has several proofs under way, which mostly need the same tiles. Fetching them for each would keep its queue from draining.
func (l *lookup) sharedTiles(ctx context.Context, of proof.Checkpoint, size int64) (tileSet, error) {
	tiles := tileSet{}
	_, _ = of.Prefix(size, tiles) // a dry run, which lists the tiles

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

// tileSet is a merkle.Tiles that adds a blank tile for each one that it lacks. Its keys have no width.
type tileSet map[merkle.Tile][]byte

func (s tileSet) Tile(name merkle.Tile) ([]byte, error) {
	name.Width = 0
	if s[name] == nil {
		s[name] = make([]byte, tileWidth*len(merkle.Hash{}))
	}
	return s[name], nil
}

// tileSetsKept covers the checkpoints that a busy log signs during a few slow responses.
const tileSetsKept = 8

// checkpointTiles has the tiles of one consistency proof. They are never changed.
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

// extendsByTiles reports whether recent tiles lead from small to a checkpoint that large is known to extend. While a lookup waits
// for tiles, others may store a checkpoint, and it must then compare with that one. This saves a round trip each time.
func (c *proofCache) extendsByTiles(large, small treeHead) bool {
	c.mu.Lock()
	recent := slices.Clone(c.recentTiles)
	c.mu.Unlock()

	for _, between := range recent {
		if between.Size <= small.size || !c.extends(large, headOf(between.Checkpoint)) {
			continue
		}

		p, err := between.Prefix(small.size, maps.Clone(between.tiles)) // it fails if it needs another tile
		if err == nil && p.Root == small.root {
			c.add(wire.ConsistencyProof{Size: between.Size, Root: between.Root, From: p})
			return true
		}
	}
	return false
}
