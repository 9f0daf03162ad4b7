package state

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state/trees"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// These tests cover the Merkle log and map that a store builds from its log entries. A seal is a log entry that holds the map's
// root.

func (fx *fixture) seal() Result {
	fx.t.Helper()
	return fx.mustSucceed(fx.submit(SealProposal(), nil, nil))
}

func (fx *fixture) raiseTo(clusterVersion uint32) {
	fx.t.Helper()
	p, err := fx.store.ClusterVersionProposal(clusterVersion)
	fx.mustSucceed(fx.submit(p, nil, err))
}

// applySyntheticCreates applies the given number of Raft entries, each with 256 generated create operations.
func (fx *fixture) applySyntheticCreates(entries int) {
	fx.t.Helper()
	g := &createGenerator{
		rng:       rand.NewChaCha8([32]byte{byte(fx.index)}),
		iat:       fx.now.Unix(),
		providers: []registry.ID{fx.anyProvider()},
	}

	for range entries {
		var commands []Command
		for range 256 {
			commands = append(commands, Command{Type: OperationCommand, Bytes: g.create()})
		}
		for _, r := range fx.propose(commands...) {
			must(fx.t, r.Err)
		}
	}
}

// Below VersionWithLog, BackfillMerkleTrees builds the Merkle log and map in the background. After the upgrade, every node must
// have the same trees. It must not matter how far a node's backfill had got, or whether the node crashed during the backfill.
func TestMerkleTreesDoNotDependOnBackfillProgress(t *testing.T) {
	t.Parallel()
	open := func(fs vfs.FS) *Store {
		s := openMem(t, fs)
		s.chunk = 300
		return s
	}

	fs := vfs.NewCrashableMem()
	fx := fixtureAtVersion1(t, open(fs), testkit.Key())
	defer func() { _ = fx.store.Close() }()
	fx.raiseTo(VersionWithLog - 1)
	fx.createProvider("Vault")

	fx.applySyntheticCreates(5)
	if left := fx.store.EntriesLeftToBackfill(); left != fx.store.NextLogPosition() {
		t.Errorf("before BackfillTrees: PendingBackfill() = %d, want %d", left, fx.store.NextLogPosition())
	}

	// The first node backfills its trees completely, while writes continue.
	stop := startBackfill(t, fx.store)
	fx.applySyntheticCreates(5)
	stop()
	must(t, backfillAll(fx.store))
	if size := uint64(fx.store.visible.Load().trees.Log.Size()); size != fx.store.NextLogPosition() || fx.store.EntriesLeftToBackfill() != 0 {
		t.Errorf("after BackfillTrees: the log has %d of %d entries and PendingBackfill() = %d, want all and 0",
			size, fx.store.NextLogPosition(), fx.store.EntriesLeftToBackfill())
	}

	fx.checkIntegrity()

	// The first node's state after the upgrade is the reference for all other nodes.
	before := fx.index
	fx.raiseToMaxClusterVersion()

	for range 3 {
		fx.createPassport()
		fx.seal()
	}

	fx.checkIntegrity()
	want := dump(t, fx.store)

	// Two other nodes do not backfill before the upgrade. One of them backfills during the upgrade.
	for _, following := range []bool{false, true} {
		other := open(vfs.NewMem())
		_, err := other.ApplyBatch(fx.log[:before])
		must(t, err)
		stop := func() {}
		if following {
			stop = startBackfill(t, other)
		}

		_, err = other.ApplyBatch(fx.log[before:])
		must(t, err)
		stop()
		wantSameDump(t, "another node", dump(t, other), want)
		wantSameTrees(t, other, fx.store)

		must(t, other.VerifyContent(t.Context()))
		must(t, other.Close())
	}

	// A node that has crashed catches up from the Raft log.
	crashed := open(fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(1, 2))}))
	defer crashed.Close()
	must(t, crashed.VerifyContent(t.Context()))
	index, _ := crashed.AppliedIndexAndTerm()
	_, err := crashed.ApplyBatch(fx.log[index:])
	must(t, err)

	wantSameDump(t, "after a crash", dump(t, crashed), want)
	wantSameTrees(t, crashed, fx.store)
}

// backfillAll calls BackfillMerkleTrees until no work remains.
func backfillAll(s *Store) error {
	for {
		if more, err := s.BackfillMerkleTrees(); !more || err != nil {
			return err
		}
	}
}

// startBackfill runs backfillAll in the background after each append to the log, until stop is called.
func startBackfill(t *testing.T, s *Store) (stop func()) {
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			grown := s.NextAppendSignal(false)
			if err := backfillAll(s); err != nil {
				t.Errorf("BackfillTrees: %v", err)
			}

			select {
			case <-grown:
			case <-done:
				return
			}
		}
	})

	return func() {
		close(done)
		running.Wait()
	}
}

// From VersionWithLog on, a seal is due one minute after the previous seal. A write shortens that interval to one second. A seal
// is due at once if the log has none yet, or if the number of unsealed entries reaches sealEntries.
func TestSealIsDueSoonerAfterWrite(t *testing.T) {
	t.Parallel()
	s := openMem(t, vfs.NewMem())
	defer s.Close()

	// wantDue checks NextSealTime. To expect a seal that is due at once, pass the zero time and true.
	wantDue := func(what string, want time.Time, wantOK bool) {
		t.Helper()
		if at, ok := s.NextSealTime(); !at.Equal(want) || ok != wantOK {
			t.Errorf("%s: a seal is due at %v, %v, want %v, %v", what, at, ok, want, wantOK)
		}
	}

	wantDue("empty", time.Time{}, false)
	fx := fixtureAtVersion1(t, s, testkit.Key())
	fx.raiseTo(VersionWithLog - 1)
	fx.createPassport()
	wantDue("before the log", time.Time{}, false)

	fx.raiseToMaxClusterVersion()
	wantDue("never sealed", time.Time{}, true)
	fx.now += 5000
	fx.seal()
	sealed := s.LastLogEntryTime().Time()
	wantDue("nothing since the seal", sealed.Add(time.Minute), true)

	fx.createProvider("Vault")
	wantDue("something since the seal", sealed.Add(time.Second), true)
	fx.applySyntheticCreates(sealEntries / 256)
	wantDue("much since the seal", time.Time{}, true)

	fx.seal()
	wantDue("sealed again", s.LastLogEntryTime().Time().Add(time.Minute), true)
}

// Backfilling the trees adds no seal, so the first seal is due as soon as the cluster version rises.
func TestSealIsDueWhenClusterVersionRises(t *testing.T) {
	t.Parallel()
	s := openMem(t, vfs.NewMem())
	defer s.Close()
	fx := fixtureAtVersion1(t, s, testkit.Key())
	fx.raiseTo(VersionWithLog - 1)
	fx.createPassport()
	must(t, backfillAll(s))

	fx.raiseToMaxClusterVersion()
	if wantDue, ok := s.NextSealTime(); !ok || wantDue.After(start.Time()) {
		t.Errorf("due at %v, %v, want at once", wantDue, ok)
	}
}

// A seal adds one log entry, whose subject is the map's root. A Raft entry may contain only one seal.
func TestSealCommandAppendsMapRootToLog(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.createPassport()
	seal := SealProposal().Command()
	next := fx.store.NextLogPosition()
	r := fx.propose(seal, seal)
	switch {
	case r[0].Err != nil:
		t.Errorf("first seal: r[0].Err = %v, want nil", r[0].Err)
	case r[0].Position != next:
		t.Errorf("first seal: r[0].Position = %v, want %v", r[0].Position, next)
	case r[0].Seq != fx.store.Timelines().Current().Number:
		t.Errorf("first seal: r[0].Seq = %v, want %v", r[0].Seq, fx.store.Timelines().Current().Number)
	}

	switch {
	case !errors.Is(r[1].Err, registry.Conflict):
		t.Errorf("second seal in the same entry: r[1].Err = %v, want %v", r[1].Err, registry.Conflict)
	case fx.store.NextLogPosition() != next+1:
		t.Errorf("second seal in the same entry: NextPosition() = %v, want %v", fx.store.NextLogPosition(), next+1)
	}

	entries, err := fx.store.LogEntries(next, 2)
	must(t, err)
	switch {
	case len(entries) != 1:
		t.Errorf("journal entry of the seal: len(entries) = %v, want 1", len(entries))
	case entries[0].Type != registry.EntrySeal:
		t.Errorf("journal entry of the seal: entries[0].Type = %v, want %v", entries[0].Type, registry.EntrySeal)
	case entries[0].Salt != nil:
		t.Errorf("journal entry of the seal: entries[0].Salt = %v, want nil", entries[0].Salt)
	case entries[0].Object != nil:
		t.Errorf("journal entry of the seal: entries[0].Object = %v, want nil", entries[0].Object)
	case entries[0].ID != "":
		t.Errorf("journal entry of the seal: entries[0].ID = %q, want it empty", entries[0].ID)
	case entries[0].Subject != registry.SubjectKey(fx.store.visible.Load().trees.Map.Root()):
		t.Errorf("journal entry of the seal: entries[0].Subject = %v, want %v",
			entries[0].Subject, registry.SubjectKey(fx.store.visible.Load().trees.Map.Root()))
	}
}

// Any log entry closes the channel from NextAppendSignal(true). The channel from NextAppendSignal(false) ignores seals.
func TestAppendSignalCanIgnoreSeals(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	wantWoken := func(what string, grown <-chan struct{}, want bool) {
		t.Helper()
		select {
		case <-grown:
			if !want {
				t.Errorf("%s woke a watcher that does not wait for it", what)
			}
		default:
			if want {
				t.Errorf("%s did not wake its watcher", what)
			}
		}
	}

	entries, all := fx.store.NextAppendSignal(false), fx.store.NextAppendSignal(true)
	fx.seal()
	wantWoken("a seal", entries, false)
	wantWoken("a seal", all, true)

	all = fx.store.NextAppendSignal(true)
	fx.createPassport()
	wantWoken("a passport", entries, true)
	wantWoken("a passport", all, true)
}

// Every named entry type is produced by some command, except the reserved types for credentials.
func TestEveryLogEntryTypeIsProducedBySomeCommand(t *testing.T) {
	t.Parallel()
	made := []registry.EntryType{registry.EntryPolicy, registry.EntrySeal, registry.EntryZone, registry.EntryMoved,
		registry.EntryArrived}
	for _, typ := range actEntries {
		made = append(made, typ)
	}

	for _, typ := range orgStatusEntries {
		made = append(made, typ)
	}

	for _, c := range commands {
		made = append(made, c.entries...)
	}

	var missing []registry.EntryType
	for typ := range 256 {
		if typ := registry.EntryType(typ); typ.String() != "" && !slices.Contains(made, typ) {
			missing = append(missing, typ)
		}
	}

	want := []registry.EntryType{registry.EntryCredentialValid, registry.EntryCredentialSuspended,
		registry.EntryCredentialRevoked}
	if !slices.Equal(missing, want) {
		t.Errorf("nothing makes entries of the types %v, want %v", missing, want)
	}
}

// VerifyContent detects a flipped bit in the Merkle log or map, and its error says which tree is corrupt.
func TestVerifyContentDetectsCorruptLogOrMap(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	fx := fixtureOn(t, openMem(t, fs))
	for range 3 {
		for range 8 {
			fx.createPassport()
		}
		fx.seal()
	}

	flip := func(key []byte, i int) {
		_, err := committed{fx.store.db}.view(key, func(v []byte) error {
			bad := slices.Clone(v)
			bad[i] ^= 1
			return fx.store.db.Set(key, bad, pebble.NoSync)
		})
		must(t, err)
	}

	// Key prefixes: H is the head, which holds both roots. L is the log's tiles, M the map's rows, and B the map's buckets.
	cases := []struct {
		space    byte
		bytes    []int
		wantText string
	}{
		{'H', []int{0, 7, 8, 39}, "the log"},
		{'H', []int{40, 71}, "Merkle map"},
		{'L', []int{0, 31}, "the log"},
		// Skip bytes 0 to 7 of a map row. They hold the log size at which the row became valid, and a flip that lowers that size
		// is harmless.
		{'M', []int{8, 15, 16, 17, 48}, "Merkle map"},
		{'B', []int{0, 31}, "Merkle map"},
	}

	for _, c := range cases {
		keys, err := fx.store.writer.keysWithPrefix([]byte{'l', c.space}, 1000)
		must(t, err)
		if len(keys) == 0 {
			t.Errorf("there are no rows in space %c", c.space)
		}

		for _, key := range keys {
			for _, i := range c.bytes {
				flip(key, i)
				if err := fx.store.VerifyContent(t.Context()); err == nil || !strings.Contains(err.Error(), c.wantText) {
					t.Errorf("row %q, byte %d: got %v, want an error that says %q", key, i, err, c.wantText)
				}
				flip(key, i) // flipping the bit again repairs the row
			}
		}
	}

	fx.checkIntegrity()

	// A corrupt head is found as soon as the store opens.
	flip([]byte("lH"), 7)
	must(t, fx.store.Close())
	if _, err := Open("state", Options{FS: fs}); err == nil || !strings.Contains(err.Error(), "the log") {
		t.Errorf("Open with a corrupt head: got %v, want an error that names the log", err)
	}
}

// Erased data disappears from the database files, however many seals precede and follow the erasure.
func TestSealsDoNotDelayErasure(t *testing.T) {
	t.Parallel()
	s, dir := openOnDisk(t)
	defer s.Close()
	fx := fixtureOn(t, s)
	o := fx.createProvider("Vault")
	secrets := make(map[string][]byte)
	p, ds, ops := fx.createDeactivatedPassport(o)

	// Collect the bytes that must disappear.
	for _, op := range ops {
		secrets["signature of "+string(op.Act)] = op.Message().Signature()
	}

	for _, d := range ds {
		secrets["disclosure "+d.Strand.ID] = []byte(d.Text)
	}

	entries, err := s.LogEntries(0, 100)
	must(t, err)
	for i, e := range entries {
		if e.Subject == p.id.Subject() || e.Subject == ds[0].Subject(p.id) || e.Subject == ds[1].Subject(p.id) {
			secrets[fmt.Sprintf("salt of entry %d (%s)", i, e.Type)] = e.Salt[:]
		}
	}

	for range 20 {
		fx.createPassport()
		fx.seal()
	}

	fx.now += window + 10
	erase := fx.signOp(p, registry.Erase, firstKey, noUndo, nil)
	fx.mustApply(p, erase)
	secrets["signature of erase"] = erase.Message().Signature()
	fx.sweepAll()

	for range 20 {
		fx.seal()
	}

	must(t, s.CompactErased(t.Context()))
	all := diskContents(t, s, dir)
	for name, secret := range secrets {
		if strings.Contains(all, string(secret)) {
			t.Errorf("%s is still in the files", name)
		}
	}
	fx.checkIntegrity()
}

// Verifying a large map takes minutes, so the check must stop when its context is canceled.
func TestMapVerificationCanBeCancelled(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.createPassport()
	fx.seal()
	ctx, cancel := context.WithCancel(t.Context())

	err := trees.VerifyStored(ctx, fx.store.db, func(from int64) ([]merkle.Leaf, error) {
		// This callback still returns all leaves, so only the check of the map can notice the cancellation.
		cancel()
		return readLeaves(fx.store.db, uint64(from), fx.store.NextLogPosition())
	})

	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want it to be canceled", err)
	}
}

// When the cluster version is raised, the current policy becomes the log's first policy, even if the policy's version is above 1.
// If the registry has no policy yet, the log starts with the first policy that is set.
func TestLogBeginsWithCurrentPolicyAfterUpgrade(t *testing.T) {
	t.Parallel()
	for _, before := range []uint64{0, 1, 3} { // the number of policies before the upgrade
		s := openMem(t, vfs.NewMem())
		fx := &fixture{t: t, store: s, now: start, accreditationKey: testkit.Key()}
		p := registry.DefaultPolicy(testCountry)
		p.Accreditation = []jws.Multikey{fx.accreditationKey.Public().Multikey()}
		p.Iat = start.Unix()

		for ; p.Version <= before; p.Version++ {
			fx.mustSucceed(fx.submitPolicy(p, fx.accreditationKey))
		}

		fx.raiseToMaxClusterVersion()
		for range 2 {
			fx.mustSucceed(fx.submitPolicy(p, fx.accreditationKey))
			p.Version++
		}

		fx.seal()
		entries, err := s.LogEntries(0, 10)
		must(t, err)
		first := max(before, 1)
		if want := p.Version - first + 1; uint64(len(entries)) != want { // the extra entry is the seal
			t.Fatalf("after %d policies: %d entries, want %d", before, len(entries), want)
		}

		for i, e := range entries[:len(entries)-1] {
			signed, err := registry.ParseSignedPolicy(e.Object)
			must(t, err)
			switch {
			case e.Type != registry.EntryPolicy:
				t.Errorf("after %d policies, entry %d: Type = %v, want %v", before, i, e.Type, registry.EntryPolicy)
			case e.Seq != uint64(i):
				t.Errorf("after %d policies, entry %d: Seq = %v, want %v", before, i, e.Seq, uint64(i))
			case signed.Version != first+uint64(i):
				t.Errorf("after %d policies, entry %d: signed.Version = %v, want %v", before, i, signed.Version, first+uint64(i))
			case e.Subject != registry.SubjectKey(merkle.PolicyKey(string(testCountry))):
				t.Errorf("after %d policies, entry %d: Subject = %v, want %v",
					before, i, e.Subject, registry.SubjectKey(merkle.PolicyKey(string(testCountry))))
			case commitmentOf(*e.Salt, string(e.Object)) != e.Commitment:
				t.Errorf("after %d policies, entry %d: recomputed commitment = %x, want %x",
					before, i, commitmentOf(*e.Salt, string(e.Object)), e.Commitment)
			}
		}

		fx.checkIntegrity()
		must(t, s.Close())
	}
}

// A seal may change the Merkle trees after BackfillMerkleTrees has loaded them. The backfill must not report the changed rows as
// corruption.
func TestMerkleBackfillToleratesConcurrentSeal(t *testing.T) {
	t.Parallel()
	fx := fixtureAtVersion1(t, openMem(t, vfs.NewMem()), testkit.Key())
	defer fx.store.Close()
	alice := fx.createPassport()
	must(t, backfillAll(fx.store))
	fx.mustUpdate(alice, firstKey, alice.record())
	before := fx.store.visible.Load()
	fx.raiseToMaxClusterVersion()
	fx.seal()
	_, err := fx.store.backfillFrom(before)
	must(t, err)
	fx.checkIntegrity()
}

// Two restores of one backup must get different timeline numbers, even if both happen at the same registry time. That is possible
// while the clock is behind registry time, which then does not follow the clock.
func TestTimelineNumbersAreUniqueEvenIfClockIsBehind(t *testing.T) {
	t.Parallel()
	var epochs [2]uint64
	for i := range epochs {
		fx := newFixture(t)
		fx.now = fx.now - window + registry.Millis(i)
		fx.index += uint64(i) // the Raft index determines the entry's random seed, which must differ between the restores
		epochs[i] = fx.mustSucceed(fx.submit(TimelineProposal(0, 1), nil, nil)).Seq
	}

	if epochs[0] == epochs[1] {
		t.Errorf("both restores have the epoch %d, want different ones", epochs[0])
	}
}
