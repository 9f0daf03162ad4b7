package auditor

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// missRotation simulates a key rotation while the auditor was down: it restarts the auditor with a trust file that lists only the
// registry's new checkpoint key.
func (f *fixture) missRotation() {
	f.LogKey = testkit.Key()
	f.config.Trust = rogue.Must(proof.ParseLogs([]byte("log " + f.VerifierKey())))
	f.restart()
}

func (f *fixture) expectNoEvidence() {
	f.Helper()
	if paths := rogue.Must(filepath.Glob(f.file("*.evidence"))); paths != nil {
		f.Errorf("the auditor has written %q: want no accusation", paths)
	}
}

// After the rotation, the auditor cannot verify its stored checkpoint, and so cannot use it as evidence. Once it has audited a
// consistent checkpoint that is signed with the new key, it can again report a fork as misbehaviour.
func TestAuditContinuesAfterMissedKeyRotation(t *testing.T) {
	t.Parallel()
	for _, grown := range []int{0, 10} {
		f := newFixture(t)
		fork := f.Fork()
		f.AppendFillerLeaves(tileWidth)
		before := f.SealAndSnapshot()
		f.expectAudit(before, nil, "")
		log := f.captureLog()
		f.missRotation()

		after := before
		after.Note = f.SignNote(before.Text())
		if grown > 0 {
			f.AppendFillerLeaves(grown)
			after = f.SealAndSnapshot()
		}
		f.expectAudit(after, nil, "")
		if log.Len() > 0 {
			t.Errorf("the auditor has logged %q: want no rebuild", log)
		}

		fork.LogKey = f.LogKey
		f.expectAudit(fork.SealAndSnapshot(), registry.Unverifiable, "has forked")
	}
}

// The stored checkpoint is ahead of the audited leaves, as after an interrupted audit. Its root hash cannot be checked against
// the leaves, so only its signature can reveal that the hash is corrupt.
func TestCorruptStoredCheckpointProducesNoEvidence(t *testing.T) {
	t.Parallel()
	for _, rotated := range []bool{false, true} {
		f := newFixture(t)
		audited := f.SealAndSnapshot()
		f.expectAudit(audited, nil, "")
		f.AppendFillerLeaves(10)
		target := f.SealAndSnapshot()
		f.restart()
		if rotated {
			f.missRotation()
		}

		damaged := target.Checkpoint
		damaged.Root[0]++
		text := string(rogue.Must(os.ReadFile(f.file(auditedFile))))
		text = strings.Replace(text, audited.Note, strings.Replace(target.Note, target.Text(), damaged.Text(), 1), 1)
		mustSucceed(os.WriteFile(f.file(auditedFile), []byte(text), 0o600))

		f.expectAudit(f.SealAndSnapshot(), registry.Invalid, "damaged")
		f.expectNoEvidence()
	}
}

// Without the old key, the auditor cannot distinguish a fork from local damage, so it approves nothing and writes no evidence.
// Once the old key is trusted again, it reports the fork.
func TestForkIsRejectedEvenIfAuditorLacksOldKey(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	formerKey := f.VerifierKey()
	fork := f.Fork()
	f.UpdateAlice()
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.missRotation()

	fork.LogKey = f.LogKey
	fork.AppendFillerLeaves(10)
	forked := fork.SealAndSnapshot()
	f.expectAudit(forked, registry.Invalid, "add the former key")
	f.expectNoEvidence()

	f.config.Trust = rogue.Must(proof.ParseLogs([]byte("log " + f.VerifierKey() + "\nlog " + formerKey)))
	f.restart()
	f.expectAudit(forked, registry.Unverifiable, "has forked")
}

// openWitness opens the auditor's witness with a new key.
func (f *fixture) openWitness() (*witness.Witness, error) {
	return witness.Open(witness.Config{
		Data: f.config.Data, Trust: f.config.Trust, Now: time.Now, Log: slog.New(slog.DiscardHandler), Approve: f.AuditCheckpoint,
		Cosigner: rogue.Must(witness.NewCosigner("auditor.example", testkit.Key())),
	})
}

// An auditor whose key has changed fails to start, and advises deleting its checkpoint files. After the files are deleted, the
// auditor must still detect a fork.
func TestAuditorWithNewKeyStillDetectsFork(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	fork := f.Fork()
	f.UpdateAlice()
	honest := f.SealAndSnapshot()
	f.node.SetHandler(honest)
	rogue.Must(rogue.Must(f.openWitness()).AddCheckpoint(t.Context(), honest.WitnessRequest(0)))
	audited := rogue.Must(os.ReadFile(f.file(auditedFile)))

	f.restart()
	pattern := filepath.Join(f.config.Data, "*", "checkpoint")
	if _, err := f.openWitness(); err == nil || !strings.Contains(err.Error(), "delete "+pattern) {
		t.Fatalf("with a new key: got %v, want the advice to delete %s", err, pattern)
	}
	for _, path := range rogue.Must(filepath.Glob(pattern)) {
		mustSucceed(os.Remove(path))
	}

	fork.AppendFillerLeaves(10)
	forked := fork.SealAndSnapshot()
	f.node.SetHandler(forked)
	_, err := rogue.Must(f.openWitness()).AddCheckpoint(t.Context(), forked.WitnessRequest(0))
	if found, ok := errors.AsType[*MisbehaviourError](err); !ok || !found.Final {
		t.Errorf("the first checkpoint for the new key is a fork: got %v, want a final finding", err)
	}
	if !bytes.Equal(rogue.Must(os.ReadFile(f.file(auditedFile))), audited) {
		t.Error("the auditor's position has changed")
	}
}
