package raftlog

import (
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// logAfterInstall returns the log of a node that has just installed a snapshot of the given term. The given entries are left over
// from before the snapshot.
func logAfterInstall(t *testing.T, term uint64, logs ...*raft.Log) *Log {
	t.Helper()
	l := openLog(t, filepath.Join(t.TempDir(), FileName))
	if err := l.StoreLogs(logs); err != nil {
		t.Fatal(err)
	}
	if err := l.SetUint64(CurrentTermStoreKey, term); err != nil {
		t.Fatal(err)
	}
	return l
}

// AlignWithSnapshot skips a gap in the indexes in one step. Here the log has the entries 1 to 10, and five more after the
// snapshot at index 1,000,000. Deleting the gap in batches would delay startup.
func TestLargeIndexGapIsSkippedInOneTransaction(t *testing.T) {
	t.Parallel()
	const index, term = 1_000_000, 2
	l := logAfterInstall(t, term, append(entries(1, 10, 1), entries(index+1, index+5, term)...)...)
	file := &countingFile{File: l.file}
	l.file = file
	if err := l.AlignWithSnapshot(index, term); err != nil {
		t.Fatal(err)
	}
	if file.deletions != 1 {
		t.Errorf("%d transactions to delete ten entries, want 1", file.deletions)
	}
	if first, last := bounds(t, l); first != index+1 || last != index+5 {
		t.Errorf("the log holds %d to %d, want what follows the state at %d", first, last, index)
	}

	if err := l.CheckMatchesState(index, term); err != nil {
		t.Errorf("CheckMatchesState: got %v, want nil", err)
	}
}

// countingFile counts the transactions that delete entries.
type countingFile struct {
	File
	deletions int
}

func (f *countingFile) DeleteRange(first, last uint64) error {
	f.deletions++
	return f.File.DeleteRange(first, last)
}

// AlignWithSnapshot can be interrupted at any point while it deletes entries that conflict with an installed snapshot. If the
// oldest entries were deleted first, a crash would leave a gap between the state and the log, and the node would not start.
func TestAligningLogWithSnapshotSurvivesCrashes(t *testing.T) {
	t.Parallel()
	const index, term, last = 600, 2, 10_000

	// All entries have term 1, so they contradict the snapshot, which has term 2 at index 600.
	l := logAfterInstall(t, term, entries(1, last, 1)...)
	crashes := 0
	for !l.alignAndCrash(t, index, term) {
		crashes++
		l = openLog(t, l.path)
	}

	if crashes == 0 {
		t.Fatal("precondition not met: nothing was interrupted")
	}
	if err := l.CheckMatchesState(index, term); err != nil {
		t.Errorf("CheckMatchesState after %d crashes: got %v, want nil", crashes, err)
	}
	if first, last := bounds(t, l); first != 0 || last != 0 {
		t.Errorf("the log holds %d to %d, want nothing, all was overruled or is in the state", first, last)
	}
}

// alignAndCrash calls AlignWithSnapshot, and simulates a crash after its first deletion. It returns true if there was nothing
// left to delete.
func (l *Log) alignAndCrash(t *testing.T, index, term uint64) (done bool) {
	t.Helper()
	file := &crashingFile{File: l.file}
	l.file = file
	err := l.AlignWithSnapshot(index, term)
	if err != nil && !file.dead {
		t.Fatal(err)
	}
	return !file.dead
}

// crashingFile closes itself after its first deletion, to simulate a crash.
type crashingFile struct {
	File
	dead bool
}

func (f *crashingFile) DeleteRange(first, last uint64) error {
	err := f.File.DeleteRange(first, last)
	if err == nil {
		f.dead = true
		err = f.Close()
	}
	return err
}
