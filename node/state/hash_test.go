package state

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
)

// StateHashAt returns the StateHash as of each applied entry, however the entries were batched, and no hash for any other index.
func TestEachAppliedEntryHasStateHash(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	want := make(map[uint64][32]byte)

	recordHash := func() {
		index, hash := fx.store.StateHash()
		want[index] = hash
	}

	first := fx.index
	recordHash()
	for range 20 {
		fx.index += 3 // skip some indexes, as Raft's internal entries do
		fx.createPassport()
		recordHash()
	}

	fx.index++
	configuration := Entry{Index: fx.index, Term: 1, Configuration: true, Data: []byte("members")}
	_, err := fx.store.ApplyBatch([]Entry{configuration})
	must(t, err)
	fx.log = append(fx.log, configuration)
	recordHash()

	// A second store applies the same log in one call.
	for _, limit := range []int{maxOverlay, 0} { // first commit all entries together, then commit each one separately
		fs := vfs.NewMem()
		s := openMem(t, fs)
		if _, ok := s.StateHashAt(0); !ok {
			t.Error("the empty state has no hash")
		}

		s.writer.limit = limit
		_, err = s.ApplyBatch(fx.log)
		must(t, err)

		for index := range fx.index + 5 {
			hash, ok := s.StateHashAt(index)
			expected, wantOK := want[index]
			switch {
			case index < first: // the test recorded no hash for this index
			case ok != wantOK:
				t.Errorf("HashAt(%d): found = %t, want %t", index, ok, wantOK)
			case hash != expected:
				t.Errorf("HashAt(%d) = %x, want %x", index, hash, expected)
			}
		}

		// After a restart, only the hash of the last entry is known.
		must(t, s.Close())
		again := openMem(t, fs)
		for index := range fx.index + 5 {
			hash, ok := again.StateHashAt(index)
			if ok != (index == fx.index) || ok && hash != want[index] {
				t.Errorf("after reopening: HashAt(%d) = %x, %t, want only index %d, with %x",
					index, hash, ok, fx.index, want[fx.index])
			}
		}
		must(t, again.Close())
	}
}

// StateHashAt evicts the oldest entries. For an evicted index, it never returns the hash of the newer entry that reused the slot.
func TestOldestStateHashesAreEvicted(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	first := fx.index

	var entries []Entry
	for range hashedEntries + 10 {
		fx.index++
		entries = append(entries, Entry{Index: fx.index, Term: 1, Configuration: true, Data: []byte("members")})
	}

	_, err := fx.store.ApplyBatch(entries)
	must(t, err)
	for index := first; index <= fx.index; index++ {
		if _, ok := fx.store.StateHashAt(index); ok != (index > fx.index-hashedEntries) {
			t.Fatalf("at index %d: HashAt(%d) found = %t, want %t", fx.index, index, ok, !ok)
		}
	}
}

// An entry that fails to apply has no state hash. Neither has an earlier entry of the same call that was never committed.
func TestFailedBatchHasNoStateHash(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	index, hash := fx.store.StateHash()
	good := fx.log[len(fx.log)-1]
	good.Index = index + 1
	if _, err := fx.store.ApplyBatch([]Entry{good, {Index: index + 2, Term: 1, Data: []byte("damaged")}}); err == nil {
		t.Fatal("a damaged entry is applied")
	}

	for i := index; i < index+3; i++ {
		if got, ok := fx.store.StateHashAt(i); ok != (i == index) || ok && got != hash {
			t.Errorf("HashAt(%d) = %x, %t, want only index %d, with %x", i, got, ok, index, hash)
		}
	}
}

// A reader that sees an index as applied can get its hash at once, even while ApplyBatch runs.
func TestStateHashIsAvailableOnceEntryIsApplied(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	stop := make(chan struct{})

	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}

				index, hash := fx.store.StateHash()
				if got, ok := fx.store.StateHashAt(index); !ok || got != hash {
					t.Errorf("HashAt(%d) = %x, %t, want %x", index, got, ok, hash)
					return
				}
			}
		})
	}

	for range 200 {
		fx.propose(TickProposal().Command())
	}

	close(stop)
	readers.Wait()
}

// Result.Index is normally the Raft index of the command's entry. If ValidateAndBuildProposal finds a duplicate, Result.Index is
// the store's applied index.
func TestResultIncludesRaftIndex(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := newPerson(t)
	create := fx.signOp(p, registry.Create, firstKey, noUndo, p.record())
	if r := fx.mustApply(p, create); r.Index != fx.index || r.Index == 0 {
		t.Errorf("create: Index = %d, want %d", r.Index, fx.index)
	}

	update := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	// Advance the time, so that the "late" operation differs from "update". Both extend the same previous operation.
	fx.now += 1000
	late := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	fx.mustApply(p, update)

	// Repeated and rejected operations get the index of the new entry.
	results := fx.propose(
		Command{Type: OperationCommand, Bytes: create.Bytes()},
		Command{Type: OperationCommand, Bytes: update.Bytes()},
		Command{Type: OperationCommand, Bytes: late.Bytes()},
	)
	for _, r := range results[:2] {
		if !r.Duplicate || r.Index != fx.index {
			t.Errorf("repeated operation: got %+v, want it known at index %d", r, fx.index)
		}
	}
	if r := results[2]; r.Err == nil || r.Index != fx.index {
		t.Errorf("operation on an outdated head: got %+v, want an error and index %d", r, fx.index)
	}

	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	fx.mustUpdate(p, firstKey, p.record(d.Digest), d)
	a := fx.signAcceptance(o, p.id, d.Digest, true)
	_, err := fx.submit(fx.store.ValidateAndBuildProposal(a, fx.now))
	must(t, err)

	// For a duplicate of any kind, ValidateAndBuildProposal reports the store's current index.
	fx.propose(TickProposal().Command())
	cases := map[string]func() (Proposal, *Result, error){
		"create":     func() (Proposal, *Result, error) { return fx.store.ValidateAndBuildProposal(create, fx.now) },
		"update":     func() (Proposal, *Result, error) { return fx.store.ValidateAndBuildProposal(update, fx.now) },
		"acceptance": func() (Proposal, *Result, error) { return fx.store.ValidateAndBuildProposal(a, fx.now) },
		"policy":     func() (Proposal, *Result, error) { return checkPolicy(fx.store, fx.policyText()) },
	}

	for name, check := range cases {
		_, known, err := check()
		must(t, err)
		if known == nil || !known.Duplicate || known.Index != fx.index {
			t.Errorf("%s: got %+v, want it known at index %d", name, known, fx.index)
		}
	}

	// An entry that was already applied is skipped, and its result has the entry's original index.
	again, err := fx.store.ApplyBatch(fx.log[:1])
	must(t, err)
	if r := again[0][0]; r.Index != fx.log[0].Index || r.Err == nil {
		t.Errorf("entry applied twice: got %+v, want an error and index %d", r, fx.log[0].Index)
	}
}

// policyText returns the signed policy in the fixture's first Raft entry.
func (fx *fixture) policyText() []byte {
	fx.t.Helper()
	b, err := DecodeBatch(fx.log[0].Data)
	must(fx.t, err)
	return b.Commands[0].Bytes
}

func TestDuplicateStatementReturnsCurrentRaftIndex(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createOrganisation("Vault")

	msg, err := registry.StatusContent{
		Sub:    o.id,
		Head:   o.head,
		Status: registry.OrgActive,
		Epoch:  1,
		Iat:    fx.now.Unix(),
		Reason: "as asked",
	}.Sign(fx.accreditationKey)
	must(t, err)

	st, err := registry.ParseStatus([]byte(msg.Compact()))
	must(t, err)
	r := fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(st, fx.now)))
	fx.createPassport()
	_, known, err := fx.store.ValidateAndBuildProposal(st, fx.now)
	must(t, err)
	if known == nil || known.Index != fx.index || r.Index >= known.Index {
		t.Errorf("status applied at %d: got %+v, want it known at the later index %d", r.Index, known, fx.index)
	}
}

// VerifyContent detects altered, missing and added rows in a snapshot, and does not modify the snapshot.
func TestVerifyContentDetectsChangedSnapshotRows(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	s := openMem(t, fs)
	defer s.Close()
	fx := fixtureOn(t, s)
	p := fx.createPassport()

	verify := func(dir string) error {
		c, err := Open(dir, Options{FS: fs, ReadOnly: true, CacheBytes: 1 << 20})
		must(t, err)
		defer c.Close()
		index, want := s.StateHash()
		if hash, ok := c.StateHashAt(index); !ok || hash != want {
			t.Errorf("snapshot %s: HashAt(%d) = %x, %t, want %x", dir, index, hash, ok, want)
		}
		return c.VerifyContent(context.Background())
	}

	ref, _ := refOf(p.id)
	cases := map[string]func(db *pebble.DB) error{
		"nothing": func(*pebble.DB) error { return nil },
		"altered": func(db *pebble.DB) error {
			value, closer, err := db.Get(ref.key())
			must(t, err)
			value = append([]byte(nil), value...)
			must(t, closer.Close())
			value[len(value)/2] ^= 1
			return db.Set(ref.key(), value, pebble.Sync)
		},
		"missing": func(db *pebble.DB) error { return db.Delete(ref.key(), pebble.Sync) },
		"added":   func(db *pebble.DB) error { return db.Set(ref.operation(9), []byte{1}, pebble.Sync) },
	}

	for name, alter := range cases {
		must(t, s.SnapshotTo(name))
		db, err := pebble.Open(name, &pebble.Options{FS: fs, Logger: pebbleLogger{func(err error) { panic(err) }}})
		must(t, err)
		must(t, alter(db))
		must(t, db.Flush())
		must(t, db.Close())

		for range 2 { // verify twice, to show that the first run changes nothing
			if err := verify(name); (err == nil) != (name == "nothing") {
				t.Errorf("change %q: VerifyContent = %v, want an error exactly if a row was changed", name, err)
			}
		}
	}
}

// VerifyContent detects a flipped bit in a snapshot's SSTable. It returns an error and does not end the process.
func TestVerifyContentDetectsCorruptSnapshotFiles(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	s := openMem(t, fs)
	defer s.Close()
	fixtureOn(t, s).createPassport()
	must(t, s.SnapshotTo("copy"))
	names, err := fs.List("copy")
	must(t, err)

	tables := 0
	for _, name := range names {
		if !strings.HasSuffix(name, ".sst") {
			continue
		}
		tables++
		f, err := fs.OpenReadWrite(fs.PathJoin("copy", name), vfs.WriteCategoryUnspecified)
		must(t, err)

		var b [1]byte
		_, err = f.ReadAt(b[:], 200)
		must(t, err)
		b[0] ^= 1
		_, err = f.WriteAt(b[:], 200)
		must(t, err)
		must(t, f.Close())
	}

	if tables == 0 {
		t.Fatal("the snapshot has no tables")
	}
	c, err := Open("copy", Options{FS: fs, ReadOnly: true, OnFatal: func(err error) { t.Errorf("fatal: %v", err) }})
	if err == nil {
		err = c.VerifyContent(t.Context())
		_ = c.Close()
	}
	if err == nil {
		t.Error("Open and VerifyContent succeeded with a flipped bit in each table, want an error")
	}
}
