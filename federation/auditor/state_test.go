package auditor

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
)

// damageLeaf changes the last byte of a stored leaf, which is part of the leaf's commitment.
func (f *fixture) damageLeaf(index int) {
	leaves := rogue.Must(os.ReadFile(f.file(leavesFile)))
	leaves[(index+1)*merkle.LeafSize-1]++
	mustSucceed(os.WriteFile(f.file(leavesFile), leaves, 0o600))
}

// captureLog restarts the auditor with a logger that writes to the returned buffer.
func (f *fixture) captureLog() *bytes.Buffer {
	var log bytes.Buffer
	f.config.Log = slog.New(slog.NewTextHandler(&log, nil))
	f.restart()
	return &log
}

// lastByteOfSeq is the offset, in a subject's row, of the last byte of the next sequence number. That 4-byte number follows the
// opening (41 bytes) and the time of the last change (8 bytes).
const lastByteOfSeq = 41 + 8 + 3

func (f *fixture) alterAlice(fixChecksum bool, change func(value []byte)) {
	f.restart()
	alice := merkle.RecordKey(string(f.Alice))
	editState(f.file(stateDir), func(db *pebble.DB, _ [][]byte) { alter(db, append([]byte{'s'}, alice[:]...), fixChecksum, change) })
}

// The state is behind the audited leaves, as after a crash or after running an earlier release. The test damages an early leaf,
// so that a full replay at startup would fail.
func TestStartupReplaysOnlyLeavesMissingFromState(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.AppendFillerLeaves(2 * tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.restart()
	older := copyTree(f.file(stateDir), t.TempDir())

	f.UpdateAlice()
	f.AppendFillerLeaves(tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.restart()
	mustSucceed(os.RemoveAll(f.file(stateDir)))
	mustSucceed(os.Rename(older, f.file(stateDir)))
	f.damageLeaf(100)

	f.UpdateAlice()
	f.expectAudit(f.SealAndSnapshot(), nil, "")
}

// Earlier releases wrote no state database. The auditor builds it from its stored leaves, and checks them against the signed
// root.
func TestMissingStateIsBuiltFromTheLeaves(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.AppendFillerLeaves(2 * tileWidth)
	v := f.SealAndSnapshot()
	f.expectAudit(v, nil, "")
	withoutTiles := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/tile/") {
			v.ServeHTTP(w, r)
		}
	})

	f.restart()
	mustSucceed(os.RemoveAll(f.file(stateDir)))
	f.expectAudit(withoutTiles, nil, "")

	f.restart()
	mustSucceed(os.RemoveAll(f.file(stateDir)))
	f.damageLeaf(100)
	f.expectAudit(withoutTiles, registry.Invalid, "damaged")
}

// Deleting auditedFile is the documented way to restart an audit. The state is then ahead of the audit, which must not be
// reported as damage.
func TestManualAuditResetIsNotReportedAsDamage(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.AppendFillerLeaves(2 * tileWidth)
	v := f.SealAndSnapshot()
	f.expectAudit(v, nil, "")

	log := f.captureLog()
	mustSucceed(os.Remove(f.file(auditedFile)))
	f.expectAudit(v, nil, "")
	if log.Len() > 0 {
		t.Errorf("the auditor has logged %q: want no report of damage", log)
	}
}

func TestDamagedStateFilesAreRebuilt(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"*.sst", "MANIFEST-*"} {
		f := newFixture(t)
		f.AppendFillerLeaves(tileWidth)
		f.expectAudit(f.SealAndSnapshot(), nil, "")
		log := f.captureLog()

		for _, path := range rogue.Must(filepath.Glob(filepath.Join(f.file(stateDir), pattern))) {
			content := rogue.Must(os.ReadFile(path))
			content[10]++
			mustSucceed(os.WriteFile(path, content, 0o600))
		}
		f.UpdateAlice()
		f.expectAudit(f.SealAndSnapshot(), nil, "")
		if !strings.Contains(log.String(), "rebuilding") {
			t.Errorf("%s: the log has %q, want a warning about the rebuild", pattern, log)
		}
	}
}

// No Merkle hash covers the sequence numbers in the state. If a stored number is wrong, an honest update seems to break a rule.
func TestCorruptLocalStateIsNotBlamedOnRegistry(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.alterAlice(true, func(value []byte) { value[lastByteOfSeq]++ })
	log := f.captureLog()

	f.UpdateAlice()
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	if !strings.Contains(log.String(), "the log keeps the rules") {
		t.Errorf("the log has %q, want a warning about the dropped suspicion", log)
	}
	if _, err := os.Stat(f.file(suspicionFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the file of the suspicion: got %v, want it removed", err)
	}
}

// If the auditor trusted the corrupt row, it would miss the gap in the sequence numbers.
func TestCorruptStateRowDoesNotHideRuleViolation(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.alterAlice(false, func(value []byte) { value[lastByteOfSeq]++ })

	f.AppendLeaf(merkle.TypeUpdate, merkle.RecordKey(string(f.Alice)), 2, "")
	f.expectAudit(f.SealAndSnapshot(), registry.Unverifiable, "sequence number 2: expected 1")
}

// The method suspect makes the registry break a rule. It then restarts the auditor as if the auditor had crashed just after
// storing its suspicion.
func (f *fixture) suspect() {
	f.AppendFillerLeaves(tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.restart()

	data, suspicion, image := f.config.Data, f.file(suspicionFile), f.TempDir()
	copyOnce := sync.OnceFunc(func() { copyTree(data, image) })
	f.fs = errorfs.Wrap(vfs.Default, &faultyDisk{beforeWrite: func() {
		if _, err := os.Stat(suspicion); err == nil {
			copyOnce()
		}
	}})
	f.EraseAlice()
	f.expectAudit(f.SealAndSnapshot(), registry.Unverifiable, "was not deactivated")

	f.config.Data = image
	f.restart()
}

// A registry cannot hide a violation by going offline or by starting a new log while the auditor restarts.
func TestSuspectedViolationIsConfirmedAfterRestart(t *testing.T) {
	t.Parallel()
	for _, newLog := range []bool{false, true} {
		f := newFixture(t)
		backup, trust := f.Fork(), f.config.Trust
		f.suspect()
		if newLog {
			f.continueFrom(backup)
		}

		found := f.expectAudit(http.NotFoundHandler(), registry.Unverifiable, "was not deactivated").(*MisbehaviourError)
		if _, err := audit.Check(bytes.NewReader(rogue.Must(os.ReadFile(found.Evidence))), trust); err != nil {
			t.Errorf("the evidence: %v", err)
		}
		if newLog {
			f.expectAudit(f.SealAndSnapshot(), nil, "")
		}
	}
}

// A stored leaf is damaged while a suspicion is pending. The leaf lies before or among the leaves that seem to break a rule.
func TestLocalDamageIsNotEvidenceOfViolation(t *testing.T) {
	t.Parallel()
	for _, damaged := range []int{100, tileWidth + 7} {
		f := newFixture(t)
		f.suspect()
		f.damageLeaf(damaged)

		f.expectAudit(f.SealAndSnapshot(), registry.Invalid, "move "+f.file(suspicionFile)+" away")
		if _, err := os.Stat(f.file("rule.evidence")); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("with leaf %d damaged, the evidence file: got %v, want none", damaged, err)
		}
	}
}

// The background check repairs leaves, keeps its position across a restart, and pauses between two passes.
func TestBackgroundCheckRestoresDamagedLeaves(t *testing.T) {
	t.Parallel()
	const tiles = recheckTiles + 2
	f := newFixture(t)
	f.AppendFillerLeaves(tiles * tileWidth)
	v := f.SealAndSnapshot()
	f.expectAudit(v, nil, "")
	intact := rogue.Must(os.ReadFile(f.file(leavesFile)))
	isIntact := func() bool { return bytes.Equal(rogue.Must(os.ReadFile(f.file(leavesFile))), intact) }

	f.damageLeaf(100)
	f.damageLeaf((tiles - 1) * tileWidth)
	f.node.RejectAllRequests(registry.NotFound)
	if err := f.RecheckStoredLeaves(t.Context()); !errors.Is(err, registry.Unavailable) {
		t.Errorf("while the registry is down: got %v, want Unavailable", err)
	}
	f.node.SetHandler(v)
	mustSucceed(f.RecheckStoredLeaves(t.Context()))

	f.restart()
	f.expectAudit(v, nil, "")
	mustSucceed(f.RecheckStoredLeaves(t.Context()))
	if got := f.Progress().Rechecked; got != tiles*tileWidth || !isIntact() {
		t.Fatalf("after two steps: %d leaves are checked, want %d, all intact", got, tiles*tileWidth)
	}

	f.damageLeaf(100)
	mustSucceed(f.RecheckStoredLeaves(t.Context()))
	if isIntact() {
		t.Error("the next pass has begun without a pause")
	}
	f.config.Now = func() time.Time { return time.Now().Add(recheckPause + time.Minute) }
	mustSucceed(f.RecheckStoredLeaves(t.Context()))
	if !isIntact() {
		t.Error("the next pass has not begun after the pause")
	}
}

func TestRepairAcceptsOnlyLeavesThatWereAudited(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.AppendFillerLeaves(2 * tileWidth)
	v := f.SealAndSnapshot()
	f.expectAudit(v, nil, "")
	f.damageLeaf(100)
	before := rogue.Must(os.ReadFile(f.file(leavesFile)))

	swapped := slices.Clone(v.Leaves)
	slices.Reverse(swapped[10:20])
	f.node.SetHandler(v.WithReplacedLog(swapped))

	err := f.RecheckStoredLeaves(t.Context())
	if !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), "differ from the audited ones") {
		t.Errorf("got %v, want Unavailable because the entries differ", err)
	}
	if !bytes.Equal(rogue.Must(os.ReadFile(f.file(leavesFile))), before) {
		t.Error("the auditor has stored entries that it never audited")
	}
}
