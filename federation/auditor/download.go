package auditor

import (
	"context"
	"os"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// batchLeaves is how many leaves are fetched, validated and stored at a time.
const batchLeaves = tileWidth * tileWidth

// The number of parallel requests for tiles. manyFetchers fit into one HTTP/2 connection to a node, and bring a batch in four
// round trips. On a narrow line they can time out together, and a low rate limit refuses them. fewFetchers then do the rest.
const (
	manyFetchers = 64
	fewFetchers  = 8
)

// download gets the leaves of one checkpoint from one node. It does not check them: mirror.extend does.
type download struct {
	node   *client.Client
	target proof.Checkpoint
	former storedLog // the log before a restore; zero if there is none
}

// batch is a run of leaves, with the proved size and root hash that the log has at its end.
type batch struct {
	leaves []merkle.Leaf
	end    proof.Prefix
}

// run sends the leaves from an index on, in order. It fetches the next batch while the receiver validates the last.
func (d download) run(ctx context.Context, from int64, batches chan<- batch) error {
	hashes := d.node.Tiles(ctx, d.target)
	for from < d.target.Size {
		to := d.target.Size
		if to-from > batchLeaves {
			to = from - from%batchLeaves + batchLeaves // the proofs of such round sizes share their tiles
		}

		var b batch
		var work errgroup.Group
		work.Go(func() (err error) {
			b.end, err = d.target.Prefix(to, hashes)
			return err
		})
		work.Go(func() (err error) {
			b.leaves, err = d.leaves(ctx, from, to)
			return err
		})
		if err := work.Wait(); err != nil {
			return err
		}

		select {
		case batches <- b:
			from = to
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// leafTile is one tile of leaves. leaves is nil while it is missing.
type leafTile struct {
	index  int64
	leaves []merkle.Leaf
}

// leaves returns the leaves with the indexes from..to-1. to is the end of a tile, or of the log.
func (d download) leaves(ctx context.Context, from, to int64) ([]merkle.Leaf, error) {
	var tiles []*leafTile
	for index := from / tileWidth; index*tileWidth < to; index++ {
		tiles = append(tiles, &leafTile{index: index})
	}

	if err := d.reuse(ctx, tiles); err != nil {
		return nil, err
	}
	err := d.fetch(ctx, tiles, manyFetchers)
	if err != nil && len(tiles) > fewFetchers {
		err = d.fetch(ctx, tiles, fewFetchers)
	}
	if err != nil {
		return nil, err
	}

	leaves := make([]merkle.Leaf, 0, len(tiles)*tileWidth)
	for _, t := range tiles {
		leaves = append(leaves, t.leaves...)
	}
	return leaves[from%tileWidth:], nil
}

// fetch requests the missing tiles. After an error, those that have arrived stay.
func (d download) fetch(ctx context.Context, tiles []*leafTile, fetchers int) error {
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(fetchers)
	for _, t := range tiles {
		if t.leaves != nil {
			continue
		}
		work.Go(func() (err error) {
			t.leaves, err = d.node.Leaves(ctx, d.target, t.index)
			return err
		})
	}
	return work.Wait()
}

// reuse takes from the former log each full tile that has the same hash in the target. A restored registry begins with the
// leaves of its backup, so this saves most downloads if the former state could not be rewound.
func (d download) reuse(ctx context.Context, tiles []*leafTile) error {
	fullTiles := min(d.former.size, d.target.Size) / tileWidth
	upper := d.node.Tiles(ctx, d.target)

	for _, t := range tiles {
		if t.index >= fullTiles {
			break
		}
		stored, err := d.former.tile(t.index)
		if err != nil {
			continue // a damaged or deleted copy only costs a download
		}
		hashes, err := upper.Tile(merkle.Tile{Level: 1, Index: t.index / tileWidth})
		if err != nil {
			return err
		}

		if hashOfTile(stored) == hashIn(hashes, t.index) {
			t.leaves = stored
		}
	}
	return nil
}

// tile reads one full tile of leaves.
func (l storedLog) tile(index int64) ([]merkle.Leaf, error) {
	file, err := os.Open(l.dir.File(leavesFile))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readTile(file, index, tileWidth)
}
