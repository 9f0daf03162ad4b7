package auditor

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// After a restore the auditor rewinds its state, although the request that has started this ends, and closes the former log.
// The lost entries include a change of an old passport, and new passports.
func TestRewindOutlivesItsRequest(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	log := f.captureLog()
	f.Grow(4 * tileWidth)
	backup := f.Fork()
	f.Deactivate()
	f.Grow(2 * tileWidth)
	f.expectAudit(f.Seal(), nil, "")

	f.Registry = f.Restore(backup)
	f.SetRegistry(rogue.Must(proof.ParseLogs([]byte("log "+f.Key()))), f.config.Nodes)
	f.Update()
	restored := f.Seal()

	request, endRequest := context.WithCancel(t.Context())
	f.node.Answer(func(w http.ResponseWriter, r *http.Request) {
		endRequest()
		restored.ServeHTTP(w, r)
	})
	if err := f.Audit(request, restored.Note); !errors.Is(err, registry.Unavailable) {
		t.Fatalf("got %v, want Unavailable", err)
	}
	testkit.Eventually(t, "the rewind", func() bool {
		p := f.Progress()
		return p.Origin == f.Origin && p.Audited == 4*tileWidth && p.Activity == 0
	})

	f.expectAudit(restored, nil, "")
	if len(f.replicas) != 1 || log.Len() > 0 {
		t.Errorf("%d logs are open, and the auditor has logged %q: want one log, and no rebuild", len(f.replicas), log)
	}
}

// If a restore loses many subjects, the rewind takes a part of them at a time. It must not fall back to a full audit.
// This test changes a variable, and so does not run in parallel.
func TestRewindInSeveralPasses(t *testing.T) {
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

// A damaged leaf that both logs share is fetched from the registry, and the rewind goes on.
func TestRewindReplacesDamagedSharedLeaf(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	log := f.captureLog()
	f.Grow(4 * tileWidth)
	backup := f.Fork()
	f.Grow(tileWidth)
	f.expectAudit(f.Seal(), nil, "")

	const sharedBytes = 4 * tileWidth * merkle.LeafSize
	intact := rogue.Must(os.ReadFile(f.file(leavesFile)))[:sharedBytes]
	f.damageLeaf(100)

	f.continueFrom(backup)
	f.expectAudit(f.Seal(), nil, "")
	if !bytes.HasPrefix(rogue.Must(os.ReadFile(f.file(leavesFile))), intact) {
		t.Error("the new log's file has the former log's damage")
	}
	if log.Len() > 0 {
		t.Errorf("the auditor has logged %q: want no rebuild", log)
	}
}

// Nobody can serve a lost leaf again. If one is damaged, the auditor cannot know which subjects to take out of its state.
func TestDamagedLostLeafLeadsToFullAudit(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	log := f.captureLog()
	f.Grow(4 * tileWidth)
	backup := f.Fork()
	f.Grow(2 * tileWidth)
	f.expectAudit(f.Seal(), nil, "")
	f.damageLeaf(5 * tileWidth)

	f.continueFrom(backup)
	f.expectAudit(f.Seal(), nil, "")
	if !strings.Contains(log.String(), "auditing a restored log from its first entry") {
		t.Errorf("the log has %q, want a message about the full audit", log)
	}
}
