package fsm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/node/state"
)

// This file tracks the snapshots in a Dir. A snapshot holds hard links to the state's SSTables, so it keeps erased data on disk
// after the state has deleted those files.

// errExpired is the error that a snapshot's reader gets after ExpireSnapshots has removed the snapshot.
var errExpired = errors.New("the snapshot of the state kept erased data for too long, and was removed: " +
	"read it faster, or raise the node's setting erase-within")

// SnapshotInfo describes a snapshot on disk. It was taken for another node, a backup or a check, or it is being received.
type SnapshotInfo struct {
	Name          string // directory name
	Purpose       string // "a backup", for example
	Created       time.Time
	ScrubbedIndex uint64 // any data erased at or before this Raft index is absent from the snapshot
}

const purposeBackup = "a backup"

// IsBackup reports whether the snapshot is for a backup.
func (s SnapshotInfo) IsBackup() bool { return s.Purpose == purposeBackup }

// String describes the snapshot for operator messages.
func (s SnapshotInfo) String() string {
	return fmt.Sprintf("%s (for %s, since %s)", s.Name, s.Purpose, s.Created.UTC().Format(time.RFC3339))
}

type snapshotSet struct {
	mu  sync.Mutex
	all map[*trackedSnapshot]bool
}

type trackedSnapshot struct {
	SnapshotInfo
	path   string
	expire context.CancelCauseFunc // nil for an incoming snapshot, which cannot be expired
	// The flag "unused" is set if the snapshot's reader has finished, but the snapshot could not be removed. snapshotSet.mu
	// guards the flag.
	unused bool
}

// takeSnapshot hard-links the files of st into a new directory. The returned context is cancelled when the snapshot expires. The
// caller must call removeSnapshot once it has finished with the snapshot. If the snapshot expires first, the caller must do so
// promptly.
func (d *Dir) takeSnapshot(st *state.Store, purpose string) (*trackedSnapshot, context.Context, error) {
	path := d.snapshotPath()
	expiry, expire := context.WithCancelCause(context.Background())
	snapshot := &trackedSnapshot{path: path, expire: expire}

	// Track the snapshot before creating it, so that an erasure scrub cannot miss it.
	d.tracked.mu.Lock()
	snapshot.SnapshotInfo = SnapshotInfo{Name: d.fs.PathBase(path), Purpose: purpose, Created: time.Now(), ScrubbedIndex: st.ScrubStatus().ScrubbedIndex}
	d.tracked.all[snapshot] = true
	d.tracked.mu.Unlock()

	if err := st.SnapshotTo(path); err != nil {
		return nil, nil, errors.Join(err, d.removeSnapshot(snapshot))
	}
	return snapshot, expiry, nil
}

// trackIncoming starts tracking the directory of a snapshot from another node. Such a snapshot may hold any erased data.
func (d *Dir) trackIncoming(name string) *trackedSnapshot {
	snapshot := &trackedSnapshot{
		SnapshotInfo: SnapshotInfo{Name: name, Purpose: "this node to catch up", Created: time.Now()},
		path:         d.fs.PathJoin(d.dir, name),
	}

	d.tracked.mu.Lock()
	defer d.tracked.mu.Unlock()
	d.tracked.all[snapshot] = true
	return snapshot
}

// removeSnapshot removes a snapshot from the disk. It may be called more than once. After an error, the snapshot stays tracked.
func (d *Dir) removeSnapshot(snapshot *trackedSnapshot) error {
	err := d.fs.RemoveAll(snapshot.path)

	d.tracked.mu.Lock()
	defer d.tracked.mu.Unlock()
	snapshot.unused = true
	if err == nil {
		delete(d.tracked.all, snapshot)
	}
	return err
}

// Snapshots lists the snapshots that are on the disk, oldest first. d may be nil.
func (d *Dir) Snapshots() (all []SnapshotInfo) {
	for _, snapshot := range d.selectSnapshots(func(*trackedSnapshot) bool { return true }) {
		all = append(all, snapshot.SnapshotInfo)
	}
	slices.SortFunc(all, func(a, b SnapshotInfo) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// ExpireSnapshots expires each snapshot that is older than maxAge and may hold data that was erased at or before the Raft index
// erasureIndex. The snapshot's reader gets an error, and the files are removed soon after. ExpireSnapshots returns the expired
// snapshots.
//
// It also retries failed removals, and returns their errors. d may be nil.
func (d *Dir) ExpireSnapshots(erasureIndex uint64, maxAge time.Duration) (expired []SnapshotInfo, err error) {
	isOverdue := func(s *trackedSnapshot) bool {
		beingRead := s.expire != nil && !s.unused
		return beingRead && s.ScrubbedIndex < erasureIndex && time.Since(s.Created) > maxAge
	}
	for _, snapshot := range d.selectSnapshots(isOverdue) {
		snapshot.expire(errExpired)
		expired = append(expired, snapshot.SnapshotInfo)
	}

	for _, snapshot := range d.selectSnapshots(func(s *trackedSnapshot) bool { return s.unused }) {
		err = errors.Join(err, d.removeSnapshot(snapshot))
	}
	return expired, err
}

func (d *Dir) selectSnapshots(matches func(*trackedSnapshot) bool) (selected []*trackedSnapshot) {
	if d == nil {
		return nil
	}

	d.tracked.mu.Lock()
	defer d.tracked.mu.Unlock()
	for snapshot := range d.tracked.all {
		if matches(snapshot) {
			selected = append(selected, snapshot)
		}
	}
	return selected
}

// The method inspect opens a snapshot as a database, and passes that database to the callback "read". The callback's context ends
// when either of the two given contexts does.
func (d *Dir) inspect(ctx, expiry context.Context, snapshot *trackedSnapshot, read func(context.Context, *state.Store) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(expiry, cancel)
	defer stop()

	st, err := state.Open(snapshot.path, state.Options{FS: d.fs, ReadOnly: true, CacheBytes: 1 << 20})
	if err != nil {
		return err
	}

	err = read(ctx, st)
	if expiry.Err() != nil {
		err = context.Cause(expiry)
	}
	return errors.Join(err, st.Close())
}
