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

// Numbers of concurrent tile requests. The first attempt uses manyFetchers: that many requests fit into one HTTP/2 connection,
// and fetch a batch in four round trips. If some requests time out on a slow link, or exceed a low rate limit, a second attempt
// fetches the missing tiles with fewFetchers.
const (
	manyFetchers = 64
	fewFetchers  = 8
)

// A download fetches the leaves of one checkpoint from one node. Verifying them is left to mirror.extend.
type download struct {
	node   *client.Client
	target proof.Checkpoint
	former storedLog // the log from before a restore; zero if there is no such log
}

// A batch holds consecutive leaves, and the log's proven size and root hash after the last of them.
type batch struct {
	leaves []merkle.Leaf
	end    proof.Prefix
}

// The method run sends the leaves to the channel in order, starting at the given index. It fetches the next batch while the
// receiver validates the previous one.
func (d download) run(ctx context.Context, from int64, batches chan<- batch) error {
	hashes := d.node.Tiles(ctx, d.target)
	for from < d.target.Size {
		to := d.target.Size
		if to-from > batchLeaves {
			// End the batch at a multiple of batchLeaves, because the proofs for such sizes share tiles.
			to = from - from%batchLeaves + batchLeaves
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

// leafTile is one tile of leaves. Its "leaves" field is nil until the tile has been fetched or reused.
type leafTile struct {
	index  int64
	leaves []merkle.Leaf
}

// The method leaves returns the leaves whose indexes are in [from, to). The range must end where a tile or the log ends.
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

// The method fetch downloads the tiles whose leaves are still nil. On an error, the tiles that were fetched keep their leaves.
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

// The method reuse saves downloads after a restore. The restored registry's log begins with the leaves in the backup, which the
// auditor has already stored for the former log. The method copies each full tile from there that has the same hash in the target
// log. This matters if the former log's state could not be rewound, so that the new log is audited from its first leaf.
func (d download) reuse(ctx context.Context, tiles []*leafTile) error {
	fullTiles := min(d.former.size, d.target.Size) / tileWidth
	upper := d.node.Tiles(ctx, d.target)

	for _, t := range tiles {
		if t.index >= fullTiles {
			break
		}
		stored, err := d.former.tile(t.index)
		if err != nil {
			continue // the stored tile is damaged or deleted, so it will be downloaded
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

// The method tile reads one full tile of leaves.
func (l storedLog) tile(index int64) ([]merkle.Leaf, error) {
	file, err := os.Open(l.dir.FilePath(leavesFile))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readTile(file, index, tileWidth)
}
