package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// Timeline is one continuous history of the registry's log. A restore from a backup begins a new timeline, and so does a quorum
// recovery that may have lost entries. From Position on, the log may then differ from what readers saw before. Readers can detect
// that by the new Number.
//
// The first timeline begins when the cluster version is raised to 2. At version 1 there is none.
type Timeline struct {
	Number     uint64   // rises with each timeline
	Name       [16]byte // random
	Position   uint64   // log entries before this position are shared with the previous timeline
	Index      uint64   // Raft entries up to this index are shared with the previous timeline
	StartIndex uint64   // Raft index of the entry that began this timeline
}

// Timelines lists all timelines of a registry, oldest first. It must not be modified.
type Timelines []Timeline

// Current returns the newest timeline. At cluster version 1 this is the zero Timeline, whose Number is 0.
func (l Timelines) Current() Timeline {
	if len(l) == 0 {
		return Timeline{}
	}
	return l[len(l)-1]
}

// SharedHistoryEnd returns where the given timeline diverges from the current one. The two share the log entries before the
// returned position, and the Raft entries up to the returned index. For the current timeline, position and index are
// math.MaxUint64. A timelineNumber of 0 also means the current timeline. The last result is false if there is no timeline with
// this number.
func (l Timelines) SharedHistoryEnd(timelineNumber uint64) (logPosition, raftIndex uint64, known bool) {
	logPosition = math.MaxUint64
	raftIndex = math.MaxUint64
	if timelineNumber == 0 {
		return logPosition, raftIndex, true
	}

	for _, i := range slices.Backward(l) {
		if i.Number == timelineNumber {
			return logPosition, raftIndex, true
		}
		logPosition = min(logPosition, i.Position)
		raftIndex = min(raftIndex, i.Index)
	}
	return 0, 0, false
}

// Timelines returns the registry's timelines as of the last commit.
func (s *Store) Timelines() Timelines { return s.visible.Load().timelines }

// RegistryID returns the registry's random ID, which is the Name of its first timeline. It is the same on all nodes and in all
// backups, and never changes. ok is false at cluster version 1.
func (s *Store) RegistryID() (id [16]byte, ok bool) {
	l := s.Timelines()
	if len(l) == 0 {
		return id, false
	}
	return l[0].Name, true
}

// TimelineProposal returns a proposal to begin a new timeline. The proposal needs cluster version 2. The new and the current
// timeline share the log entries before forkPosition, and the Raft entries up to forkIndex.
func TimelineProposal(forkPosition, forkIndex uint64) Proposal {
	return Proposal{Command{Type: TimelineCommand, Bytes: append(be64(forkPosition), be64(forkIndex)...)}}
}

func (a *applier) applyTimeline(c *Command) (Result, error) {
	if len(c.Bytes) != 16 {
		return Result{}, c.unreadable(fmt.Errorf("the id of this restore or recovery has %d bytes: expected 16",
			len(c.Bytes)))
	}

	position := binary.BigEndian.Uint64(c.Bytes)
	index := binary.BigEndian.Uint64(c.Bytes[8:])
	next := a.counters.NextPosition
	applied := a.w.applied.Index
	if position > next || index >= applied {
		return Result{}, registry.Errorf(registry.Invalid,
			"the restore point (log position %d, Raft index %d) is ahead of this node's data: "+
				"expected at most position %d and an index before %d",
			position, index, next, applied)
	}
	return a.beginTimeline(position, index)
}

// beginTimeline adds a timeline. The timeline's number is not a simple count: it is at least the current time in milliseconds.
// Two restores of the same backup therefore get different numbers, and a registry that is bootstrapped again does not reuse its
// old numbers.
func (a *applier) beginTimeline(position, index uint64) (Result, error) {
	salt := a.salt(0) // random bytes that are the same on all nodes
	i := Timeline{
		Number: max(a.pending.timelines.Current().Number+1, uint64(a.now)), Name: [16]byte(salt[:16]),
		Position: position, Index: index, StartIndex: a.w.applied.Index,
	}

	// If the leader's clock is behind the times in the backup, the number above depends only on the backup. Two restores of that
	// backup would then get the same number, and would sign different logs under the same origin. A random offset prevents that.
	if a.counters.ClusterVersion >= VersionWithLog && len(a.pending.timelines) > 0 && i.Number > uint64(a.batch.Time) {
		i.Number += uint64(binary.BigEndian.Uint32(salt[16:]))
	}

	a.pending.endPublication() // the last signed root of the log belongs to the old timeline
	a.pending.timelines = append(slices.Clip(a.pending.timelines), i)
	return Result{Seq: i.Number}, a.w.setRow(timelineKey(i.Number), &timelineRow{
		Name: i.Name, Position: i.Position, Index: i.Index, Began: i.StartIndex})
}

// loadTimelines reads all timelines. There are few: the first, and one for each restore or recovery.
func loadTimelines(db *pebble.DB) (l Timelines, err error) {
	prefix := keyTimeline
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: prefixEnd(prefix)})
	if err != nil {
		return nil, fmt.Errorf("cannot read the registry's list of restores and recoveries: %w", err)
	}

	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var row timelineRow
		err = decodeRow(it.Value(), &row)
		l = append(l, Timeline{Number: binary.BigEndian.Uint64(it.Key()[len(prefix):]),
			Name: row.Name, Position: row.Position, Index: row.Index, StartIndex: row.Began})
	}
	if err := errors.Join(err, pebbledisk.WrapFileError(it.Close())); err != nil {
		return nil, fmt.Errorf("cannot read the registry's list of restores and recoveries: %w", err)
	}
	return l, nil
}
