package resolver

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/follow"
)

// This file reads a log's leaves from one node, for a follower. The results are stored in lookup.found.

// readNewLeaves verifies the node's checkpoint, and reads the leaves that follow the follower's last state, up to the given
// limit.
func (l *lookup) readNewLeaves(ctx context.Context, last *followed, trusted trustVersion, limit int64) error {
	known := l.cache.knownSize() // a lookup may have seen a larger checkpoint than the last poll did
	l.beginZoneCheck()
	a, err := l.proveSubject(ctx, merkle.ZoneKey()) // the zone is the subject with the smallest bundle
	if err != nil {
		return err
	}
	l.found.checkpoint = a.Checkpoint
	l.found.proof = l.proofOf(a)

	switch {
	case !last.continuesAt(a.Checkpoint, trusted):
		lastTile := (a.Size - 1) / tileWidth * tileWidth
		return l.readLeavesAt(ctx, a.Checkpoint, lastTile, a.Size)
	case a.Size < max(known, last.head.Size):
		return errBehind
	}
	return l.readLeaves(ctx, a.Checkpoint, last.end, min(a.Size, last.end.Size()+limit))
}

// readLeavesAt reads the leaves at positions [from, to), and verifies them against the given proved checkpoint.
func (l *lookup) readLeavesAt(ctx context.Context, under proof.Checkpoint, from, to int64) error {
	start, err := withTiles(ctx, l, under, func(tiles merkle.Tiles) (merkle.Log, error) { return merkle.OpenLog(from, tiles) })
	if err != nil {
		return err
	}
	return l.readLeaves(ctx, under, start, to)
}

// readLeaves reads and verifies the leaves that follow the log "start", up to position "to". If that position is the end of the
// checkpoint, the read takes only one round trip.
func (l *lookup) readLeaves(ctx context.Context, under proof.Checkpoint, start merkle.Log, to int64) error {
	end, err := withTiles(ctx, l, under, func(tiles merkle.Tiles) (proof.Prefix, error) { return under.Prefix(to, tiles) })
	if err != nil {
		return err
	}
	leaves, err := l.fetchLeaves(ctx, under, start.Size(), to)
	if err != nil {
		return err
	}

	l.found.leaves, err = follow.VerifyRange(start, leaves, end.Size, end.Root)
	return err
}

// fetchLeaves fetches the leaves at positions [from, to), requesting all tiles concurrently. It verifies nothing.
func (l *lookup) fetchLeaves(ctx context.Context, under proof.Checkpoint, from, to int64) ([]merkle.Leaf, error) {
	if from == to {
		return nil, nil
	}

	first := from / tileWidth
	tiles := make([][]merkle.Leaf, (to-1)/tileWidth-first+1)
	errs := make([]error, len(tiles))
	var work sync.WaitGroup
	for i := range tiles {
		work.Go(func() { tiles[i], errs[i] = l.node.Leaves(ctx, under, first+int64(i)) })
	}
	work.Wait()

	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	offset := first * tileWidth
	return slices.Concat(tiles...)[from-offset : to-offset], nil
}
