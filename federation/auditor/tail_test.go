package auditor

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// expectRepair audits v, and checks that the auditor has repaired its leaves file without rebuilding its state.
func (f *fixture) expectRepair(v rogue.Snapshot, log *bytes.Buffer, intact []byte) {
	f.Helper()
	f.expectAudit(v, nil, "")
	if !bytes.Equal(rogue.Must(os.ReadFile(f.file(leavesFile))), intact) {
		f.Error("the file of leaves is still damaged")
	}
	if text := log.String(); !strings.Contains(text, "replaced damaged log entries") || strings.Contains(text, "rebuilding") {
		f.Errorf("the log has %q, want a repair and no rebuild", text)
	}
}

func TestDamagedNewestLeafIsFetchedAgain(t *testing.T) {
	t.Parallel()
	const fixtureLeaves = 7 // including the seal
	for _, c := range []struct {
		name   string
		size   int
		damage func(f *fixture, last int)
	}{
		{"at a start", tileWidth + 50, func(f *fixture, last int) {
			f.restart()
			f.damageLeaf(last - 3)
		}},
		{"while running", tileWidth + 50, (*fixture).damageLeaf},
		{"in a full tile", 2 * tileWidth, (*fixture).damageLeaf},
		{"truncated", tileWidth + 50, func(f *fixture, last int) {
			f.restart()
			mustSucceed(os.Truncate(f.file(leavesFile), int64(last)*merkle.LeafSize))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			log := f.captureLog()
			f.AppendFillerLeaves(c.size - fixtureLeaves)
			v := f.SealAndSnapshot()
			f.expectAudit(v, nil, "")
			intact := rogue.Must(os.ReadFile(f.file(leavesFile)))

			c.damage(f, c.size-1)
			f.expectRepair(v, log, intact)
		})
	}
}

// After a crash, the state is behind the audited leaves. Replaying a damaged leaf would corrupt the state.
func TestDamagedLeafIsRepairedBeforeItIsReplayed(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.AppendFillerLeaves(tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.restart()
	older := copyTree(f.file(stateDir), t.TempDir())

	f.AppendFillerLeaves(3 * tileWidth)
	v := f.SealAndSnapshot()
	f.expectAudit(v, nil, "")
	intact := rogue.Must(os.ReadFile(f.file(leavesFile)))
	log := f.captureLog()
	mustSucceed(os.RemoveAll(f.file(stateDir)))
	mustSucceed(os.Rename(older, f.file(stateDir)))

	f.damageLeaf(2*tileWidth + 5)
	f.expectRepair(v, log, intact)
}

func TestLeafRepairRejectsForgedNewestLeaves(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.AppendFillerLeaves(tileWidth + 50)
	v := f.SealAndSnapshot()
	f.expectAudit(v, nil, "")
	intact := rogue.Must(os.ReadFile(f.file(leavesFile)))
	log := f.captureLog()
	f.damageLeaf(tileWidth + 5)
	damaged := rogue.Must(os.ReadFile(f.file(leavesFile)))

	forged := v
	forged.Leaves = slices.Clone(v.Leaves)
	slices.Reverse(forged.Leaves[tileWidth+10 : tileWidth+20])
	f.expectAudit(forged, registry.Unavailable, "whose stored copy is damaged")
	if !bytes.Equal(rogue.Must(os.ReadFile(f.file(leavesFile))), damaged) {
		t.Error("the auditor has stored entries that it never audited")
	}

	f.expectRepair(v, log, intact)
}

// The test replaces the state with another registry's state, which has valid checksums. The registry's proofs show that the state
// is wrong, and that the leaves are correct.
func TestStateFromAnotherRegistryIsRebuilt(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	other := newFixture(t)
	for _, each := range []*fixture{f, other} {
		each.AppendFillerLeaves(tileWidth + 50)
		each.expectAudit(each.SealAndSnapshot(), nil, "")
		each.restart()
	}
	log := f.captureLog()
	mustSucceed(os.RemoveAll(f.file(stateDir)))
	mustSucceed(os.Rename(other.file(stateDir), f.file(stateDir)))

	f.expectAudit(f.SealAndSnapshot(), nil, "")
	if !strings.Contains(log.String(), "rebuilding") {
		t.Errorf("the log has %q, want a warning about the rebuild", log)
	}
}
