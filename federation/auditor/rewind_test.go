package auditor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// After a restore, the auditor must finish rewinding its state, and close the former log. It must do so even if the request that
// triggered the rewind is cancelled. In this test, the restore loses some new passports and a change to an old passport.
func TestStateRewindContinuesAfterRequestIsCancelled(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	log := f.captureLog()
	f.AppendFillerLeaves(4 * tileWidth)
	backup := f.Fork()
	f.DeactivateAlice()
	f.AppendFillerLeaves(2 * tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")

	f.Registry = f.RestoreFromBackup(backup)
	f.SetTrustAndNodes(rogue.Must(proof.ParseLogs([]byte("log "+f.VerifierKey()))), f.config.Nodes)
	f.UpdateAlice()
	restored := f.SealAndSnapshot()

	request, endRequest := context.WithCancel(t.Context())
	f.node.SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		endRequest()
		restored.ServeHTTP(w, r)
	})
	if err := f.AuditCheckpoint(request, restored.Note); !errors.Is(err, registry.Unavailable) {
		t.Fatalf("got %v, want Unavailable", err)
	}
	testkit.Eventually(t, "the rewind", func() bool {
		p := f.Progress()
		return p.Origin == f.Origin && p.Audited == 4*tileWidth && p.Activity == 0
	})

	f.expectAudit(restored, nil, "")
	if len(f.mirrors) != 1 || log.Len() > 0 {
		t.Errorf("%d logs are open, and the auditor has logged %q: want one log, and no rebuild", len(f.mirrors), log)
	}
}

// If a restore affects many subjects, the rewind recomputes them in several passes. It must not fall back to a full audit. The
// test changes minPassSubjects, so it cannot run in parallel.
func TestLargeRewindRunsInSeveralPasses(t *testing.T) {
	defer func(usual int64) { minPassSubjects = usual }(minPassSubjects)
	minPassSubjects = 50

	h := newHistory(t, 1)
	log := h.captureLog()
	h.addRandom(6 * tileWidth)
	h.seal()
	h.restoreTo(4*tileWidth + 10)
	h.expectApproval()

	if log.Len() > 0 {
		t.Errorf("the auditor has logged %q: want no rebuild", log)
	}
}

func TestStateRewindRefetchesCorruptLeafFromRegistry(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	log := f.captureLog()
	f.AppendFillerLeaves(4 * tileWidth)
	backup := f.Fork()
	f.AppendFillerLeaves(tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")

	const sharedBytes = 4 * tileWidth * merkle.LeafSize
	intact := rogue.Must(os.ReadFile(f.file(leavesFile)))[:sharedBytes]
	f.damageLeaf(100)

	f.continueFrom(backup)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	if !bytes.HasPrefix(rogue.Must(os.ReadFile(f.file(leavesFile))), intact) {
		t.Error("the new log's file has the former log's damage")
	}
	if log.Len() > 0 {
		t.Errorf("the auditor has logged %q: want no rebuild", log)
	}
}

// The registry cannot serve the leaves that a restore has lost. If the local copy of such a leaf is damaged, the auditor cannot
// know which subjects to rewind.
func TestRewindFallsBackToFullAuditIfLeafIsCorrupt(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	log := f.captureLog()
	f.AppendFillerLeaves(4 * tileWidth)
	backup := f.Fork()
	f.AppendFillerLeaves(2 * tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.damageLeaf(5 * tileWidth)

	f.continueFrom(backup)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	if !strings.Contains(log.String(), "auditing a restored log from its first entry") {
		t.Errorf("the log has %q, want a message about the full audit", log)
	}
}

// The disk fills up at each stage of a rewind, from opening the former state to recording the result.
func TestStateRewindRecoversFromFullDisk(t *testing.T) {
	t.Parallel()
	for _, writes := range []int{0, 3, 8, 13, 21, 34} {
		t.Run(fmt.Sprint(writes, " writes"), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, 1)
			log := h.captureLog()
			h.reopen()
			h.addRandom(3 * tileWidth)
			h.seal()
			h.restoreTo(2*tileWidth + 10)

			// Make the auditor create the new log's files first, by serving the checkpoint but no tiles.
			h.node.SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == wire.PathCheckpoint {
					h.SealAndSnapshot().WithReplacedLog(h.leaves).ServeHTTP(w, r)
				}
			})
			if err := h.AuditPublishedCheckpoints(t.Context()); !errors.Is(err, registry.Unavailable) {
				t.Fatalf("without tiles: got %v, want Unavailable", err)
			}

			h.disk.fillAfter(writes)
			for range 2 { // the second audit uses the stores that the first audit left open
				if err := h.audit(); err != nil && !strings.Contains(err.Error(), "space") {
					t.Errorf("on a full disk: got %v, want an error that says so", err)
				}
			}

			h.disk.free()
			testkit.Eventually(t, "the audit of the new log", func() bool { return h.audit() == nil })
			if log.Len() > 0 {
				t.Errorf("the auditor has logged %q: want no audit from the first entry", log)
			}
		})
	}
}

// An OS error may be transient, so the rewind is retried. A missing file is permanent, so the auditor falls back to a full audit.
func TestRewindIsRetriedOnlyAfterTransientError(t *testing.T) {
	t.Parallel()
	for _, name := range []string{leavesFile, stateDir, auditedFile} {
		for _, returns := range []bool{true, false} {
			f := newFixture(t)
			log := f.captureLog()
			f.AppendFillerLeaves(2 * tileWidth)
			backup := f.Fork()
			f.AppendFillerLeaves(10)
			f.expectAudit(f.SealAndSnapshot(), nil, "")
			path := f.file(name)
			f.continueFrom(backup)

			mustSucceed(os.Rename(path, path+".away"))
			mustSucceed(os.Symlink(path, path)) // even root cannot open a symlink loop
			f.expectAudit(f.SealAndSnapshot(), syscall.ELOOP, path)
			f.expectAudit(f.SealAndSnapshot(), syscall.ELOOP, "stop the auditor, and move")

			mustSucceed(os.Remove(path))
			if returns {
				mustSucceed(os.Rename(path+".away", path))
			}
			f.expectAudit(f.SealAndSnapshot(), nil, "")
			if returns && log.Len() > 0 {
				t.Errorf("%s: the auditor has logged %q: want no audit from the first entry", name, log)
			}
		}
	}
}

func TestTransientRewindErrorOmitsRecoveryAdvice(t *testing.T) {
	t.Parallel()
	for _, err := range []error{errFormerFile(syscall.EMFILE), syscall.ENOSPC} {
		if got := adviseOnFormer(err, "data/former"); got.Error() != err.Error() {
			t.Errorf("got %v, want no advice", got)
		}
	}
}

// An auditor of the whole zone keeps all countries' logs in one data directory, so the corrupt log may be another country's.
func TestPreRestoreLogIsFoundDespiteUnrelatedCorruptLog(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	other := filepath.Join(f.config.Data, strings.Repeat("0", len(wire.OriginHash(""))))
	mustSucceed(os.Mkdir(other, 0o700))
	mustSucceed(os.WriteFile(filepath.Join(other, auditedFile), []byte("damaged"), 0o600))

	want := f.Origin
	f.restore(f.Fork())
	if got := f.mirrors[f.Origin].former.origin; got != want {
		t.Errorf("got the former log %q, want %q", got, want)
	}
}
