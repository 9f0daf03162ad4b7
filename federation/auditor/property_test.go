package auditor

import (
	"bytes"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

var seeds = flag.Int("seeds", 6, "how many histories TestAuditorAgreesWithSimpleReplayDespiteFaults tries")

// The on-disk auditor and the in-memory audit.Replay process the same logs. The auditor also suffers crashes, restores, a full
// disk and corrupt rows. It must approve every honest checkpoint. The checkpoints' map roots come from an independent
// InMemoryMap. Each history ends in misbehaviour, which the auditor and audit.Replay must report with the same message.
func TestAuditorAgreesWithSimpleReplayDespiteFaults(t *testing.T) {
	t.Parallel()
	for seed := range *seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, uint64(seed))
			faults := []func(){h.crash, h.crash, h.fillDisk, h.alterRow, h.alterRow, h.restore, h.restoreAndCrash, h.reopen}
			h.random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })

			h.grow()
			h.expectApproval()
			for _, fault := range faults {
				h.grow()
				fault()
				h.expectApproval()
			}

			h.grow()
			h.misbehave(seed)
			faults = []func(){h.crash, h.fillDisk, h.alterRow, h.reopen}
			faults[h.random.IntN(len(faults))]()
			h.expectFinding()
		})
	}
}

// The type history is a fixture whose log comes from a ledger, and whose auditor has a faulty disk.
type history struct {
	*fixture
	*ledger
	disk *faultyDisk
}

func newHistory(t *testing.T, seed uint64) *history {
	h := &history{fixture: newFixture(t), disk: new(faultyDisk)}
	h.ledger = &ledger{random: rand.New(rand.NewPCG(seed, 0)), timeline: h.TimelineNumber, now: time.Now().UnixMilli()}
	h.config.Now = func() time.Time { return time.UnixMilli(h.now) }
	h.reopen()
	return h
}

// reopen restarts the auditor cleanly, on the faulty disk.
func (h *history) reopen() {
	h.restart()
	h.fs = errorfs.Wrap(vfs.Default, h.disk)
}

func (h *history) grow() {
	h.addRandom(100 + h.random.IntN(3*tileWidth))
	h.seal()
}

func (h *history) audit() error {
	h.node.SetHandler(h.SealAndSnapshot().WithReplacedLog(h.leaves))
	return h.AuditPublishedCheckpoints(h.Context())
}

func (h *history) expectApproval() {
	h.Helper()
	oracle := audit.NewReplay(h.Origin)
	if err := errors.Join(oracle.Add(h.leaves...), oracle.End()); err != nil {
		h.Fatalf("the test's log is not honest: %v", err)
	}

	if err := h.audit(); err != nil {
		h.Fatalf("an honest log of %d leaves: %v", len(h.leaves), err)
	}
	if p := h.Progress(); p.Audited != int64(len(h.leaves)) || p.Subjects != oracle.Subjects() || p.Activity != 0 {
		h.Fatalf("got the progress %+v, want %d leaves and %d subjects", p, len(h.leaves), oracle.Subjects())
	}
}

// misbehave breaks one rule. To detect most of these violations, the auditor needs its stored state of an old subject.
func (h *history) misbehave(kind int) {
	var old merkle.Leaf // the last leaf of some passport
	first := slices.IndexFunc(h.leaves, func(leaf merkle.Leaf) bool { return leaf.Type() == merkle.TypeCreate })
	for _, leaf := range h.leaves {
		if leaf.Subject() == h.leaves[first].Subject() {
			old = leaf
		}
	}

	switch kind % 6 {
	case 0:
		h.add(merkle.TypeUpdate, old.Subject(), old.Seq()+2)
	case 1:
		h.add(merkle.TypeCreate, old.Subject(), 0)
	case 2:
		h.add(merkle.TypeAccepted, old.Subject(), old.Seq()+1)
	case 3:
		opening, _ := h.whole.Edit(old.Subject())
		opening.Count++
	case 4:
		k := h.newKey()
		h.add(merkle.TypeCreate, k, 0)
		h.add(merkle.TypeDeactivate, k, 1)
		h.add(merkle.TypeErase, k, 2)
	case 5:
		h.add(merkle.TypeCreate, h.newKey(), 0)
		return // the violation is the missing seal
	}
	h.seal()
}

func (h *history) expectFinding() {
	h.Helper()
	oracle := audit.NewReplay(h.Origin)
	want := oracle.Add(h.leaves...)
	if want == nil {
		want = oracle.End()
	}

	found, ok := errors.AsType[*MisbehaviourError](h.audit())
	if !ok || !found.Final {
		h.Fatalf("got %v, want a final finding: %v", h.audit(), want)
	}
	proved, err := audit.Check(bytes.NewReader(rogue.Must(os.ReadFile(found.Evidence))), h.config.Trust)
	if err != nil || proved.Detail != want.Error() {
		h.Errorf("the evidence proves %v, %v, want %v", proved, err, want)
	}
}

// crash simulates a crash. It runs an audit and a shutdown, and copies the auditor's files just before a random write. It then
// restarts the auditor on that copy.
func (h *history) crash() {
	data := h.config.Data
	var images []string
	h.disk.setBeforeWrite(func() {
		if h.random.IntN(len(images)+1) == 0 { // sample both early and late writes
			images = append(images, copyTree(data, h.TempDir()))
		}
	})
	_ = h.audit()
	h.restart()
	h.disk.setBeforeWrite(nil)

	h.config.Data = images[h.random.IntN(len(images))]
	h.reopen()
}

// fillDisk lets an audit run out of space after some writes. The auditor must recover without a restart.
func (h *history) fillDisk() {
	if h.random.IntN(2) == 0 {
		h.reopen() // so that opening the state can also hit the full disk
	}
	h.disk.fillAfter(h.random.IntN(8))
	err := h.audit()
	if _, found := errors.AsType[*MisbehaviourError](err); err != nil && !found && !errors.Is(err, syscall.ENOSPC) {
		h.Fatalf("on a full disk: got %v, want ENOSPC", err)
	}

	h.disk.free()
	testkit.Eventually(h, "the end of the disk error", func() bool { return !errors.Is(h.audit(), syscall.ENOSPC) })
}

// alterRow corrupts or deletes one row of the state. Some corrupted subject rows get a valid checksum.
func (h *history) alterRow() {
	h.reopen()
	editState(h.file(stateDir), func(db *pebble.DB, keys [][]byte) {
		prefix := "bhssst"[h.random.IntN(6)]
		keys = slices.DeleteFunc(keys, func(key []byte) bool { return key[0] != prefix })
		if len(keys) == 0 {
			return
		}
		key := keys[h.random.IntN(len(keys))]

		switch h.random.IntN(4) {
		case 0:
			mustSucceed(db.Delete(key, pebble.NoSync))
		case 1:
			alter(db, key, false, func(value []byte) { value[h.random.IntN(len(value))] ^= 1 })
		default:
			alter(db, key, prefix == 's', func(value []byte) { value[h.random.IntN(len(value))] ^= 1 })
		}
	})
}

// restore restores the registry from a backup that lacks up to two thirds of the log.
func (h *history) restore() { h.restoreTo(len(h.leaves) - h.random.IntN(2*len(h.leaves)/3)) }

func (h *history) restoreTo(size int) {
	h.expectApproval()
	h.ledger = h.restored(size)
	h.Registry = h.RestoreFromBackup(h.Registry)
	h.config.Trust = rogue.Must(proof.ParseLogs([]byte("log " + h.VerifierKey())))
	h.SetTrustAndNodes(h.config.Trust, h.config.Nodes)
	h.seal()
	h.grow()
}

func (h *history) restoreAndCrash() {
	h.restore()
	h.crash()
}

// faultyDisk is an errorfs.Injector that can call a hook before each write, and simulate a full disk.
type faultyDisk struct {
	mu          sync.Mutex
	beforeWrite func() // no other write begins while this hook runs
	filling     bool
	writesLeft  int
}

func (d *faultyDisk) String() string { return "faulty disk" }

func (d *faultyDisk) MaybeError(op errorfs.Op) error {
	if op.Kind.ReadOrWrite() != errorfs.OpIsWrite {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.beforeWrite != nil {
		d.beforeWrite()
	}

	needsSpace := slices.Contains([]errorfs.OpKind{errorfs.OpCreate, errorfs.OpFileWrite, errorfs.OpFileWriteAt, errorfs.OpLink}, op.Kind)
	if !d.filling || !needsSpace {
		return nil
	}
	d.writesLeft--
	if d.writesLeft < 0 {
		return &fs.PathError{Op: "write", Path: op.Path, Err: syscall.ENOSPC}
	}
	return nil
}

func (d *faultyDisk) setBeforeWrite(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.beforeWrite = f
}

func (d *faultyDisk) fillAfter(writes int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.filling = true
	d.writesLeft = writes
}

func (d *faultyDisk) free() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.filling = false
}

// copyTree copies a directory, and returns the destination. It tolerates files that vanish during the copy.
func copyTree(from, to string) string {
	_ = filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		target := filepath.Join(to, path[len(from):])
		if err == nil && entry.IsDir() {
			mustSucceed(os.MkdirAll(target, 0o700))
		} else if content, err := os.ReadFile(path); err == nil {
			mustSucceed(os.WriteFile(target, content, 0o600))
		}
		return nil
	})
	return to
}

// editState opens the state database in dir, which must not be in use. It passes the database and its sorted keys to the "edit"
// function.
func editState(dir string, edit func(db *pebble.DB, keys [][]byte)) {
	db := rogue.Must(pebble.Open(dir, &pebble.Options{DisableWAL: true, Logger: quietLogger{pebble.DefaultLogger}}))
	it := rogue.Must(db.NewIter(nil))
	var keys [][]byte
	for it.First(); it.Valid(); it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	mustSucceed(it.Close())

	edit(db, keys)
	mustSucceed(db.Flush())
	mustSucceed(db.Close())
}

// alter passes a row's value, without the trailing checksum, to a callback that modifies it. With fixChecksum, alter recomputes
// the checksum, so the row looks as if a bug had written it.
func alter(db *pebble.DB, key []byte, fixChecksum bool, change func(value []byte)) {
	stored, closer, err := db.Get(key)
	mustSucceed(err)
	row := bytes.Clone(stored)
	mustSucceed(closer.Close())

	value := row[:len(row)-crc32.Size]
	change(value)
	if fixChecksum {
		binary.BigEndian.PutUint32(row[len(value):], crc32.Checksum(slices.Concat(key, value), crc32.MakeTable(crc32.Castagnoli)))
	}
	mustSucceed(db.Set(key, row, pebble.NoSync))
}

// quietLogger drops Pebble's routine messages.
type quietLogger struct{ pebble.Logger }

func (quietLogger) Infof(string, ...any) {}
