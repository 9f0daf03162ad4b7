package state

import (
	"bytes"
	"context"
	"encoding/base64"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// createDeactivatedPassport creates a passport whose history has two strands, acceptances, an update by a weaker key, a recovery,
// and a deactivation.
func (fx *fixture) createDeactivatedPassport(o *org) (*person, []registry.Disclosure, []*registry.Operation) {
	fx.t.Helper()
	one, two := fx.newStrand("one", o.id), fx.newStrand("two", o.id)
	p := fx.createPassport(one)
	ops := []*registry.Operation{p.last}

	do := func(op *registry.Operation) {
		fx.t.Helper()
		fx.now += 1000
		fx.mustApply(p, op)
		ops = append(ops, op)
	}

	fx.mustAccept(o, p.id, one.Digest)
	update := fx.signOp(p, registry.Update, secondKey, noUndo, p.record(two.Digest), two)
	do(update)
	fx.mustAccept(o, p.id, two.Digest)
	do(fx.signOp(p, registry.Recover, firstKey, update.Name, p.record(one.Digest)))
	do(fx.signOp(p, registry.Deactivate, secondKey, noUndo, nil))
	return p, []registry.Disclosure{one, two}, ops
}

// Erasing a passport deletes its operations, strands and salts. The passport here has four operations (seq 0 to 3) and two
// acceptances, so with the erasure it has 7 log entries.
func TestErasureLeavesOnlyTombstone(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	p, ds, ops := fx.createDeactivatedPassport(o)
	a := fx.signAcceptance(o, p.id, ds[0].Digest, true)

	// An erasure must wait until the deactivation is final.
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitOp(fx.signOp(p, registry.Erase, firstKey, noUndo, nil))))
	fx.now += window + 10
	erase := fx.signOp(p, registry.Erase, firstKey, noUndo, nil)
	done := fx.mustApply(p, erase)

	// Only a tombstone remains.
	v := fx.record(p.id)
	switch {
	case v.Status != registry.Erased:
		t.Errorf("tombstone: Status = %v, want %v", v.Status, registry.Erased)
	case v.Head != erase.Name:
		t.Errorf("tombstone: Head = %v, want %v", v.Head, erase.Name)
	case v.Seq != 4:
		t.Errorf("tombstone: Seq = %v, want 4", v.Seq)
	case v.Position != done.Position:
		t.Errorf("tombstone: Position = %v, want %v", v.Position, done.Position)
	case v.RecordJSON != nil:
		t.Errorf("tombstone: RecordJSON = %v, want nil", v.RecordJSON)
	case v.Strands != nil:
		t.Errorf("tombstone: Strands = %v, want nil", v.Strands)
	case v.Rotation != nil:
		t.Errorf("tombstone: Rotation = %v, want nil", v.Rotation)
	case v.Version != "":
		t.Errorf("tombstone: Version = %q, want it empty", v.Version)
	}

	for _, space := range []byte{spaceAcceptance, spaceDisclosure, spaceStrand, spaceOperation, spaceVersion, spaceDue} {
		if n := fx.countRows(space); n != 0 {
			t.Errorf("key space %c has %d rows, want 0", space, n)
		}
	}

	if n := fx.countRows(spaceStatement); n != 1 { // only the provider's status statement remains
		t.Errorf("%d statements are stored, want 1", n)
	}

	// Resubmitting the erase operation succeeds as a duplicate. Everything else about the passport is gone.
	switch again := fx.mustSucceed(fx.submitOp(erase)); {
	case !again.Duplicate:
		t.Error("second erasure: Duplicate = false, want true")
	case again.Position != done.Position:
		t.Errorf("second erasure: Position = %v, want %v", again.Position, done.Position)
	}

	for _, op := range ops {
		_, err := fx.submitOp(op)
		fx.wantRefused(registry.Gone, err)
		if r := fx.propose(Command{Type: OperationCommand, Bytes: op.Bytes()})[0]; r.Duplicate {
			t.Errorf("the erased %s is still known", op.Act)
		}
	}

	_, _, err := fx.store.ValidateAndBuildProposal(a, fx.now)
	fx.wantRefused(registry.Gone, err)
	_, _, err = fx.store.RecordHistory(p.id, nil, 10)
	fx.wantRefused(registry.Gone, err)
	if v, err := fx.store.RecordAtVersion(p.id, ops[0].Name); err != nil || v.Status != registry.Erased || v.RecordJSON != nil {
		t.Errorf("old version: got %+v, %v, want the tombstone", v, err)
	}

	// The log keeps all commitments, but the passport's entries lose their salts.
	entries, err := fx.store.LogEntries(0, 100)
	must(t, err)
	salts := 0

	for _, e := range entries {
		if e.Salt != nil {
			salts++
		}
		if e.Commitment == [32]byte{} {
			t.Errorf("entry %d lost its commitment", e.Position)
		}
	}

	if salts != 4 || len(entries) != 11 { // the policy and the provider's three entries keep their salts
		t.Errorf("%d of %d entries have salts, want 4 of 11", salts, len(entries))
	}
	fx.checkIntegrity()
}

// An organisation cannot be erased, even after the recovery window of its deactivation has passed.
func TestOrganisationCannotBeErased(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	fx.mustDeactivate(&o.person)
	fx.now += window + 10
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitOp(fx.signOp(&o.person, registry.Erase, firstKey, noUndo, nil))))
}

// No reader can see any part of the history while it is being erased.
func TestLongHistoryIsErasedInBoundedSteps(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.createPassport()
	for range 200 {
		fx.now += hourMillis
		fx.mustUpdate(p, firstKey, p.record())
	}

	fx.mustDeactivate(p)
	fx.now += window + 10
	fx.mustErase(p)
	if fx.countRows(spaceOperation)+fx.countRows(spaceVersion) == 0 || !fx.store.IsTickDue(fx.now) {
		t.Fatal("the erasure finished in one step: the test needs a longer history")
	}

	_, _, err := fx.store.RecordHistory(p.id, nil, 10)
	fx.wantRefused(registry.Gone, err)

	// Each tick deletes some more rows.
	for i := 0; fx.store.IsTickDue(fx.now); i++ {
		if i > 5 {
			t.Fatalf("a tick is still due after %d ticks", i)
		}
		fx.propose(TickProposal().Command())
	}

	if n := fx.countRows(spaceOperation) + fx.countRows(spaceVersion); n != 0 {
		t.Errorf("%d rows are left, want 0", n)
	}

	entries, err := fx.store.LogEntries(0, 1000)
	must(t, err)
	for _, e := range entries {
		if e.Salt != nil && e.Type != registry.EntryPolicy {
			t.Errorf("entry %d still has its salt", e.Position)
		}
	}

	fx.checkIntegrity()
	fx.checkReplay()
}

// After CompactErased, no file of the store holds a disclosure, salt or operation that was erased or dropped. The test searches
// both the files' bytes and the decoded SSTable rows. The data must disappear even if a snapshot was open during the erasure.
func TestErasureScrubWipesErasedDataFromDisk(t *testing.T) {
	t.Parallel()
	s, dir := openOnDisk(t)
	defer s.Close()
	fx := fixtureOn(t, s)
	o := fx.createProvider("Vault")
	stay := fx.newStrand("stays", o.id)
	fx.createPassport(stay)
	p, ds, ops := fx.createDeactivatedPassport(o)
	dropped := fx.newStrand("dropped", o.id)
	q := fx.createPassport(dropped)

	// Collect the bytes that must disappear, and check that the files have them now.
	entries, err := s.LogEntries(0, 100)
	must(t, err)

	secrets := map[string][]byte{
		"dropped": []byte(dropped.Text),
		"sig":     ops[1].Message().Signature(),
		"sig0":    ops[0].Message().Signature(),
	}

	for _, d := range ds {
		secrets["disclosure "+d.Strand.ID] = []byte(d.Text)
	}

	for _, e := range entries {
		if e.Subject == p.id.Subject() || e.Subject == ds[0].Subject(p.id) {
			secrets["salt "+string(rune('0'+e.Position))] = e.Salt[:]
		}
	}

	must(t, s.Flush())
	_ = s.db.Compact(context.Background(), []byte{0}, []byte{0xff}, false) // compacts down to the last level
	before := diskContents(t, s, dir)
	for name, secret := range secrets {
		// The passport's recovery operation has already dropped the disclosure of strand "two".
		if name != "disclosure two" && !strings.Contains(before, string(secret)) {
			t.Fatalf("%s is not in the files before the erasure: the test looks in the wrong place", name)
		}
	}

	// Drop one disclosure and erase the passport, while a snapshot is open.
	hold := s.snapshot()
	fx.mustUpdate(q, firstKey, q.record())
	fx.now += window + 10
	fx.mustErase(p)
	must(t, s.Flush())
	_ = s.db.Compact(context.Background(), []byte{0}, []byte{0xff}, false) // the snapshot keeps the old rows
	hold.close()
	must(t, s.CompactErased(t.Context()))
	must(t, s.Flush())
	all := diskContents(t, s, dir)

	for name, secret := range secrets {
		if strings.Contains(all, string(secret)) {
			t.Errorf("%s is still in the files", name)
		}
	}

	if !strings.Contains(all, stay.Text) {
		t.Error("the disclosure of another passport is missing from the files")
	}
	if rows, err := allQueuedKeys(s); err != nil || len(rows) != 0 {
		t.Errorf("%d rows are still queued for the scrub (%v), want 0", len(rows), err)
	}
	fx.checkIntegrity()
}

// The erasure scrub is not limited to erased passports. It also wipes an expired disclosure, and the old versions of the record
// row that contained it.
func TestErasureScrubWipesExpiredDisclosuresFromDisk(t *testing.T) {
	t.Parallel()
	s, dir := openOnDisk(t)
	defer s.Close()
	fx := fixtureOn(t, s)
	o := fx.createProvider("Vault")
	d := fx.newStrand("dropped", o.id)
	p := fx.createPassport(d)
	must(t, s.Flush())

	must(t, s.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
	if !strings.Contains(diskContents(t, s, dir), d.Text) {
		t.Fatal("the disclosure is not in the files before its removal")
	}

	// The weaker key removes the strand. That can be undone, so the disclosure is kept.
	fx.mustUpdate(p, secondKey, p.record())
	must(t, s.CompactErased(t.Context()))
	if !strings.Contains(diskContents(t, s, dir), d.Text) {
		t.Error("the disclosure has left the files within the recovery window")
	}

	// After the recovery window, a tick drops the disclosure, and queues its rows for removal from the files.
	fx.now += window + 10
	fx.propose(TickProposal().Command())
	rows, err := allQueuedKeys(s)
	must(t, err)
	ref, _ := refOf(p.id)

	for _, key := range [][]byte{ref.key(), ref.disclosure(d.Digest.Bytes())} {
		if !slices.ContainsFunc(rows, func(row []byte) bool { return bytes.Equal(row, key) }) {
			t.Errorf("key %q is not queued for the scrub", key)
		}
	}

	must(t, s.CompactErased(t.Context()))
	if strings.Contains(diskContents(t, s, dir), d.Text) {
		t.Error("the dropped disclosure is still in the files")
	}
	fx.checkIntegrity()
}

// diskContents returns every byte of every file under dir, and every version of every row in the store's tables. The result also
// includes each stored disclosure in its wire form (base64url).
func diskContents(t *testing.T, s *Store, dir string) string {
	t.Helper()
	files := filesAtRest(t, s, dir)
	for files == nil {
		time.Sleep(time.Millisecond)
		files = filesAtRest(t, s, dir)
	}

	var all bytes.Buffer
	for name, raw := range files {
		all.Write(raw)
		if filepath.Ext(name) == ".sst" {
			tableRows(t, &all, raw)
		}
	}
	return all.String()
}

// filesAtRest reads the files under dir. It returns nil if a background flush or compaction has written or deleted a table
// meanwhile.
func filesAtRest(t *testing.T, s *Store, dir string) map[string][]byte {
	t.Helper()
	work := func() (pending, done int64) {
		m := s.db.Metrics()
		return m.Compact.NumInProgress + m.Flush.NumInProgress + m.Table.ObsoleteCount + m.Table.ZombieCount, m.Compact.Count + m.Flush.Count
	}

	pending, before := work()
	if pending > 0 {
		return nil
	}

	list, err := os.ReadDir(dir)
	must(t, err)
	files := map[string][]byte{}
	for _, f := range list {
		if files[f.Name()], err = os.ReadFile(filepath.Join(dir, f.Name())); os.IsNotExist(err) {
			return nil
		}
		must(t, err)
	}

	if pending, after := work(); pending > 0 || after != before {
		return nil
	}
	return files
}

// tableRows writes every value of an SSTable to out. It also writes each disclosure in those values as base64url.
func tableRows(t *testing.T, out io.Writer, table []byte) {
	t.Helper()
	readable, err := sstable.NewSimpleReadable(vfs.NewMemFile(table))
	must(t, err)
	o := Options{}.withDefaults().pebble(pebbledisk.New(vfs.Default, "", false, func(error) {}))
	o.EnsureDefaults()
	r, err := sstable.NewReader(t.Context(), readable, o.MakeReaderOptions())
	must(t, err)
	defer r.Close()

	it, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	must(t, err)
	defer it.Close()

	for kv := it.First(); kv != nil; kv = it.Next() {
		v, _, err := kv.Value(nil)
		must(t, err)
		_, _ = out.Write(v)
		for _, plain := range disclosuresInRow(kv.K.UserKey, v) {
			_, _ = io.WriteString(out, base64.RawURLEncoding.EncodeToString(plain))
		}
	}
}

func disclosuresInRow(key, value []byte) (out [][]byte) {
	switch key[0] {
	case spaceRecord:
		var row recordRow
		if decodeRow(value, &row) == nil {
			for _, s := range row.Strands {
				out = append(out, s.Plain)
			}
		}
	case spaceDisclosure:
		var row keptRow
		if decodeRow(value, &row) == nil {
			out = append(out, row.Strand.Plain)
		}
	}
	return out
}

// CompactErased runs a whole erasure scrub without pausing. It returns once the files that held erased data are deleted.
func (s *Store) CompactErased(ctx context.Context) error {
	if err := s.BeginScrub(ctx, 0); err != nil {
		return err
	}
	for s.ScrubStatus().Running {
		if err := s.RunNextScrubStep(ctx); err != nil {
			return err
		}
	}
	return s.DequeueErasures(ctx, s.ScrubStatus().ScrubbedIndex)
}
