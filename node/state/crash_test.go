package state

import (
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/dcann/dcann/internal/view"
)

// A node that crashes at any point restarts with a prefix of the entries that it applied, and never with a partial entry. After
// replaying the rest of the Raft log, it equals a node that never crashed, byte for byte.
func TestCrashRecoveryReachesSameState(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		a := newActor(rt, vfs.NewMem())
		defer a.store.Close()
		a.runRandomHistory()
		a.sweepUntilDone()
		want := dump(rt, a.store)

		// A second store applies the same log in random batches, with random flushes and up to five crashes.
		fs := vfs.NewCrashableMem()
		s := a.openReplica(fs)
		for crashes, next := 0, 0; next < len(a.log); {
			n := rapid.IntRange(1, len(a.log)-next).Draw(rt, "cut")
			_, err := s.ApplyBatch(a.log[next : next+n])
			must(rt, err)
			next += n
			if rapid.Bool().Draw(rt, "flush") {
				must(rt, s.Flush())
				if d, err := s.DurableIndex(); err != nil || d != uint64(next) {
					rt.Fatalf("durable index %d after a flush at %d, %v", d, next, err)
				}
			}
			if crashes > 4 || !rapid.Bool().Draw(rt, "crash") {
				continue
			}

			crashes++
			durable, err := s.DurableIndex()
			must(rt, err)

			crashed := fs.CrashClone(vfs.CrashCloneCfg{
				UnsyncedDataPercent: rapid.IntRange(0, 100).Draw(rt, "unsynced"),
				RNG:                 rand.New(rand.NewPCG(uint64(crashes), uint64(next))),
			})

			must(rt, s.Close())
			fs = crashed
			s = a.openReplica(fs)
			index, _ := s.AppliedIndexAndTerm()
			d, err := s.DurableIndex()
			must(rt, err)
			if d != index || index > uint64(next) || index < durable {
				rt.Fatalf("reopened at index %d with durable index %d, want both equal, at most %d and at least %d",
					index, d, next, durable)
			}

			must(rt, s.VerifyContent(t.Context()))
			checkCounts(rt, s)
			next = int(index)
		}

		wantSameDump(rt, "after crashes", dump(rt, s), want)
		wantSameTrees(rt, s, a.store)
		a.m.compare(rt, s)
		must(rt, s.Close())
	})
}

// A crash during CompactErased loses nothing, and the erasure is resumed.
func TestErasureScrubResumesAfterCrash(t *testing.T) {
	t.Parallel()
	fs := vfs.NewCrashableMem()
	s := openMem(t, fs)
	fx := fixtureOn(t, s)
	p, _, _ := fx.createDeactivatedPassport(fx.createProvider("Vault"))

	fx.now += window + 10 // the deactivation is final now
	fx.mustErase(p)
	must(t, s.Flush())
	want := dump(t, s)
	before, err := allQueuedKeys(s)
	must(t, err)

	// CrashClone copies the disk as a power cut would leave it. Here it races with the compaction.
	crashed := make(chan *vfs.MemFS, 1)
	go func() {
		crashed <- fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(1, 2))})
	}()

	must(t, s.CompactErased(t.Context()))
	again := openMem(t, <-crashed)
	defer again.Close()
	must(t, s.Close())
	wantSameDump(t, "after the crash", dump(t, again), want)

	rows, err := allQueuedKeys(again)
	must(t, err)
	if len(rows) != 0 && len(rows) != len(before) {
		t.Errorf("%d rows are queued for the scrub, want none or all %d", len(rows), len(before))
	}

	must(t, again.CompactErased(t.Context()))
	must(t, again.VerifyContent(t.Context()))
}

// Readers run concurrently with ApplyBatch. No reader sees a partial record, and a read after a write shows the write.
func TestReadsAreConsistentDuringApply(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	fx.mustAccept(o, p.id, d.Digest)
	id := p.id
	stop := make(chan struct{})

	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			var v *view.Record
			for {
				select {
				case <-stop:
					return
				default:
				}

				if v == nil || !fx.store.IsStampCurrent(v.Stamp) {
					var err error
					if v, err = fx.store.Record(id); err != nil {
						t.Errorf("Record: %v", err)
						return
					}
				}
				if len(v.Rotation) != 2 || len(v.Strands) != 1 || v.Updated < v.Created {
					t.Errorf("torn read: got %+v, want 2 rotation keys, 1 strand and ordered times", v)
				}

				// These reads only have to run without a data race or a panic.
				_, _, _ = fx.store.RecordHistory(id, nil, 5)
				_, _ = fx.store.LogEntries(0, 10)
				_, _, _ = fx.store.SearchOrganisations(OrganisationQuery{Name: "va"})
				_, _ = fx.store.RecordAtTime(id, fx.store.LastLogEntryTime())
			}
		})
	}

	// Meanwhile, update the passport. Every tenth write changes the provider's endpoint instead.
	for i := range 50 {
		fx.now += 3 * hourMillis
		if i%10 == 9 {
			o.url = "https://v" + string(rune('a'+i/10)) + ".example/"
			fx.mustUpdate(&o.person, firstKey, o.orgRecord())
		} else {
			fx.mustUpdate(p, firstKey, p.record(d.Digest))
		}

		v := fx.record(p.id)
		if v.Seq != p.seq || len(v.Strands[0].Endpoints) != 1 || v.Strands[0].Endpoints[0].URL != o.url {
			t.Fatalf("read after the write: got seq %d and endpoints %v, want %d and %s",
				v.Seq, v.Strands[0].Endpoints, p.seq, o.url)
		}
	}

	close(stop)
	readers.Wait()
}

func TestSnapshotIsCompleteAndOpensReadOnly(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	s := openMem(t, fs)
	defer s.Close()
	fx := fixtureOn(t, s)
	p := fx.createPassport()
	want := dump(t, s)
	must(t, s.SnapshotTo("copy"))

	// This update, seq 1, comes after the snapshot and must not be in it.
	fx.mustUpdate(p, firstKey, p.record())
	c, err := Open("copy", Options{FS: fs, ReadOnly: true, CacheBytes: 1 << 20})
	must(t, err)
	defer c.Close()

	wantSameDump(t, "snapshot", dump(t, c), want)
	must(t, c.VerifyContent(t.Context()))
	if v, err := c.Record(p.id); err != nil || v.Seq != 0 {
		t.Errorf("record in the snapshot: got %v, %v, want seq 0", v, err)
	}
	if _, err := c.ApplyBatch(fx.log); err == nil {
		t.Error("a state open for reading was written")
	}
	if err := s.SnapshotTo("copy"); err == nil {
		t.Error("a snapshot was written over another")
	}
	if _, err := Open("nowhere", Options{FS: fs, ReadOnly: true}); err == nil {
		t.Error("a state that is not there was opened for reading")
	}
}

func TestCloseMakesStateDurable(t *testing.T) {
	t.Parallel()
	fs := vfs.NewCrashableMem()
	s := openMem(t, fs)
	fx := fixtureOn(t, s)
	fx.createPassport()
	want := dump(t, s)
	must(t, s.Close())
	again := openMem(t, fs.CrashClone(vfs.CrashCloneCfg{})) // the clone has only what was synced
	defer again.Close()
	wantSameDump(t, "after closing", dump(t, again), want)
}

func TestVerifyContentDetectsAddedAndDeletedRows(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.createPassport()
	fx.checkIntegrity()
	ref, _ := refOf(p.id)

	// Add a row for an operation that never happened.
	must(t, fx.store.db.Set(ref.operation(7), []byte{1}, pebble.NoSync))
	if err := fx.store.VerifyContent(t.Context()); err == nil {
		t.Error("VerifyContent with an extra row = nil, want an error")
	}

	must(t, fx.store.db.Delete(ref.operation(7), pebble.NoSync))
	fx.checkIntegrity()

	// Delete the row of the record itself.
	must(t, fx.store.db.Delete(ref.key(), pebble.NoSync))
	if err := fx.store.VerifyContent(t.Context()); err == nil {
		t.Error("VerifyContent with a missing row = nil, want an error")
	}
}
