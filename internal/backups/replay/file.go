package replay

import (
	"encoding/hex"
	"fmt"
	"io"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// This file verifies and applies one change file.

const (
	// groupBytes is about how many bytes of entries are applied together.
	groupBytes = 1 << 20

	// minFree is the disk space that the state needs for a flush. On a full disk, applying entries would block forever.
	minFree = 64 << 20
)

// verify checks that a file is intact and matches its name.
func (r *replayer) verify(in io.Reader, f backups.ChangeFile) error {
	h, err := archive.ReadChanges(in, nil)
	if err != nil {
		return err
	}

	if TimelineOf(h.Incarnation) != f.Timeline {
		return fmt.Errorf("it is of another registry, or of another restore: node %.40q of country %.8q made it", h.Node, h.Country)
	}
	if h.After != f.After || h.Index != f.Last {
		return fmt.Errorf("it has the Raft entries %d to %d, which its name does not say: it was renamed", h.After+1, h.Index)
	}
	return nil
}

// apply applies the entries of a file that the state lacks, and compares the state's hash with the file's.
func (r *replayer) apply(in io.Reader) error {
	before := r.applied()
	reached := registry.Millis(r.result.Reached)
	pending := entryGroup{store: r.store}

	h, err := archive.ReadChanges(in, func(e state.Entry) error {
		if e.Index <= before || r.stopped {
			return nil
		}
		if e.Configuration {
			return pending.add(e)
		}

		batch, err := state.DecodeBatch(e.Data)
		if err != nil {
			return err
		}
		if r.isTooLate(batch.Time) {
			r.stopped = true
			return nil
		}
		reached = max(reached, batch.Time)
		return pending.add(e)
	})
	if err != nil {
		return err
	}
	if err := pending.apply(); err != nil {
		return err
	}

	index, hash := r.store.StateHash()
	switch {
	case index == before:
		return nil
	case r.stopped:
		r.warn("--until lies within a file, which has a hash only for its end: the state after Raft entry %d is not compared", before)
	case hex.EncodeToString(hash[:]) != h.StateHash:
		return fmt.Errorf("after it, the state has the hash %x, but node %.40q had %.64s: the file does not continue this backup",
			hash, h.Node, h.StateHash)
	}

	r.last = h
	r.result.Files++
	r.result.Reached = wire.Time(reached)
	return nil
}

// entryGroup collects entries, because each call of ApplyBatch costs a commit.
type entryGroup struct {
	store   *state.Store
	entries []state.Entry
	bytes   int
}

func (g *entryGroup) add(e state.Entry) error {
	g.entries = append(g.entries, e)
	g.bytes += len(e.Data)
	if g.bytes < groupBytes {
		return nil
	}
	return g.apply()
}

func (g *entryGroup) apply() error {
	if err := g.store.DiskError(); err != nil {
		return registry.Errorf(registry.Unavailable, "cannot write the state: %v", err)
	}
	if free := g.store.Metrics().DiskAvailable; 0 < free && free < minFree { // 0: unknown
		return registry.Errorf(registry.Unavailable, "the disk of the data directory has only %d bytes free: free some space", free)
	}

	_, err := g.store.ApplyBatch(g.entries)
	g.entries = nil
	g.bytes = 0
	return err
}
