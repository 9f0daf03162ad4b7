package auditor

// This file finds and repairs damage in the leaves file. An audit reads only the end of the leaves file. However, the auditor
// needs the whole file to rebuild the state, or to write evidence of a rule violation.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/registry/merkle"
)

const (
	// recheckTiles is the number of tiles checked per call. At one call a second, that is 350 million leaves a day.
	recheckTiles = 16
	recheckPause = 24 * time.Hour // between two passes

	// flushEveryTiles is how often a pass's position is flushed to disk. A crash then repeats at most about 15 minutes of work.
	flushEveryTiles = 1024 * recheckTiles
)

var errOtherLeaves = errors.New("they differ from the audited ones")

// RecheckStoredLeaves verifies the next few tiles in a leaves file, and replaces damaged leaves with the registry's copy. It
// works on the most recently audited log. Call it about once a second, after a successful audit. A pass over the file resumes
// after a restart.
func (a *Auditor) RecheckStoredLeaves(ctx context.Context) error {
	return a.exclusively(ctx, func(long context.Context) error {
		m := a.mirrors[a.Progress().Origin]
		if m == nil || !m.loaded {
			return nil
		}
		return a.withState(long, m, func() error {
			return a.fromAnyNode(ctx, func(s source) error { return s.recheck(ctx, m, a.config.Now()) })
		})
	})
}

func (s source) recheck(ctx context.Context, m *mirror, now time.Time) error {
	pass, err := m.state.LeafCheckProgress()
	if err != nil {
		return err
	}
	if pass.NextTile == 0 && now.Sub(time.Unix(pass.Finished, 0)).Abs() < recheckPause {
		return nil
	}

	fullTiles := m.audited.Size / tileWidth // checkTail covers the last, partial tile
	end := min(pass.NextTile+recheckTiles, fullTiles)
	for index := pass.NextTile; index < end; index++ {
		if err := s.recheckTile(ctx, m, index); err != nil {
			return err
		}
	}

	pass.NextTile = end
	if end == fullTiles {
		pass = auditstore.LeafCheckProgress{Finished: now.Unix()}
	}
	m.rechecked = end * tileWidth
	m.publishProgress()

	if err := m.state.SetLeafCheckProgress(pass); err != nil {
		return err
	}
	if end > 0 && end%flushEveryTiles == 0 {
		return m.state.Flush()
	}
	return nil
}

// recheckTile compares one full tile of leaves with its hash in the state, and repairs it if they differ.
func (s source) recheckTile(ctx context.Context, m *mirror, index int64) error {
	want, err := m.tileHash(index)
	if err != nil {
		return err
	}
	leaves, err := readTile(m.file, index, tileWidth)
	if err == nil && hashOfTile(leaves) == want {
		return nil
	}

	leaves, err = s.fetchTile(ctx, m, index, want)
	if err != nil {
		return err
	}
	return m.replaceLeaves(index*tileWidth, leaves)
}

// replaceLeaves overwrites damaged leaves, starting at the given index, and syncs the file.
func (m *mirror) replaceLeaves(first int64, leaves []merkle.Leaf) error {
	writeErr := writeLeaves(m.file, first, leaves)
	syncErr := m.file.Sync()
	if err := errors.Join(writeErr, syncErr); err != nil {
		return err
	}

	m.logger.Warn("replaced damaged log entries by the registry's: check the disk",
		"file", m.dir.FilePath(leavesFile), "first", first, "count", len(leaves))
	return nil
}

// tileHash returns the hash that the state has recorded for a full tile of leaves.
func (m *mirror) tileHash(index int64) (merkle.Hash, error) {
	upper, err := m.state.Tile(merkle.Tile{Level: 1, Index: index / tileWidth, Width: int(index%tileWidth) + 1})
	if err != nil {
		return merkle.Hash{}, err
	}
	return hashIn(upper, index), nil
}

// fetchTile fetches a full tile of leaves, and checks that it has the given hash.
func (s source) fetchTile(ctx context.Context, m *mirror, index int64, want merkle.Hash) ([]merkle.Leaf, error) {
	leaves, err := s.node.Leaves(ctx, m.target, index)
	if err == nil && hashOfTile(leaves) != want {
		err = errOtherLeaves
	}
	if err != nil {
		return nil, errNotReplaced(index*tileWidth, err)
	}
	return leaves, nil
}

// errNotReplaced returns the error for a failed repair: the node did not serve correct leaves from the given index onwards.
func errNotReplaced(first int64, why error) error {
	return errNotServed(fmt.Errorf("the log entries from %d on, whose stored copy is damaged: %w", first, why))
}
