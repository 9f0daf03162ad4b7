package resolver

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// sharedTiles fetches the tiles that prove how a checkpoint's log begins at a size, in one round trip. Each tile is a shared step.
// A slow node has several proofs under way, which mostly need the same tiles. Fetching them for each would keep its queue from draining.
func (l *lookup) sharedTiles(ctx context.Context, of proof.Checkpoint, size int64) (merkle.Tiles, error) {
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
