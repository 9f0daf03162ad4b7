package state

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// These tests cover the sweep, which deletes expired disclosures, a bounded number per Raft entry.

// A backlog is a deterministic fixture with more expired disclosures than one Raft entry can sweep. The field "strand" holds the
// last disclosure in the sweep queue. Before the holder removed that strand, the provider accepted it, withdrew the acceptance,
// and accepted it again.
type backlog struct {
	*fixture
	provider *org
	holder   *person
	strand   registry.Disclosure
}

func newBacklog(t *testing.T, clusterVersion uint32) *backlog {
	t.Helper()
	s := openMem(t, vfs.NewMem())
	t.Cleanup(func() { _ = s.Close() })
	b := &backlog{fixture: fixtureAtVersion1(t, s, fixedKey("accreditation"))}
	if clusterVersion > 1 {
		b.raiseToMaxClusterVersion()
	}

	b.provider = &org{person: *fixedPerson("provider"), signKey: fixedKey("sign"), name: "Vault", url: "https://vault.example/"}
	b.mustApply(&b.provider.person, b.signOp(&b.provider.person, registry.Create, firstKey, noUndo, b.provider.orgRecord()))
	b.mustSucceed(b.submitStatus(b.provider.id, b.provider.head, registry.OrgActive, 1))

	var people []*person
	for i := range maxSweep/64 + 1 {
		name := fmt.Sprintf("crowd %d", i)
		people = append(people, b.createFixedPassport(name, b.fixedStrands(name, 64)...))
	}

	b.strand = b.fixedStrands("holder", 1)[0]
	b.holder = b.createFixedPassport("holder", b.strand)
	for _, accepted := range []bool{true, false, true} {
		b.accept(accepted)
		b.now += 1000
	}

	// The weaker key removes all strands, and the recovery window passes.
	for _, p := range append(people, b.holder) {
		b.mustUpdate(p, secondKey, p.record())
	}

	b.now += window + 1000
	return b
}

// createFixedPassport creates a passport with these strands, and with keys derived from name.
func (b *backlog) createFixedPassport(name string, ds ...registry.Disclosure) *person {
	b.t.Helper()
	p := fixedPerson(name)
	b.mustApply(p, b.signOp(p, registry.Create, firstKey, noUndo, p.record(sortedDigests(ds)...), ds...))
	return p
}

// sendAgain puts the strand back into the record, with its disclosure.
func (b *backlog) sendAgain() {
	b.t.Helper()
	b.mustUpdate(b.holder, firstKey, b.holder.record(b.strand.Digest), b.strand)
}

func (b *backlog) accept(accepted bool) Result {
	b.t.Helper()
	return b.mustSucceed(b.submitAcceptance(b.provider, b.holder.id, b.strand.Digest, accepted))
}

// sweepAll proposes ticks, as a leader does, until nothing is due.
func (fx *fixture) sweepAll() {
	fx.t.Helper()
	for fx.store.IsTickDue(fx.now) {
		fx.propose(TickProposal().Command())
	}
}

// fixedStrands returns n disclosures whose salts derive from name.
func (b *backlog) fixedStrands(name string, n int) (ds []registry.Disclosure) {
	b.t.Helper()
	for i := range n {
		salt := sum256(fmt.Appendf(nil, "%s %d", name, i))
		d, err := registry.ParseDisclosure(base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil,
			`["%s",{"id":"s%d","provider":"%s","path":"s/%d","visibility":"public","class":["%s"]}]`,
			base64.RawURLEncoding.EncodeToString(salt[:16]), i, b.provider.id, i, purchases)))
		must(b.t, err)
		ds = append(ds, d)
	}
	return ds
}

func fixedPerson(name string) *person {
	return &person{keys: []jws.PrivateKey{fixedKey(name + " first"), fixedKey(name + " second")}, grantKey: fixedKey(name + " use")}
}

func fixedKey(name string) jws.PrivateKey {
	seed := sum256([]byte(name))
	return testkit.SeededKey(seed[:])
}

// A disclosure is resent while it is queued for the sweep. Its strand must come back still accepted, and with the same acceptance
// count. If the count were lost, a log entry would repeat a sequence number, and a row would be overwritten.
func TestStrandStaysAcceptedIfResubmittedBeforeSweep(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, MaxClusterVersion)
	b.sendAgain()
	if !b.store.IsTickDue(b.now) {
		t.Fatal("nothing waits for the sweep: the test needs more rows")
	}
	if a := b.record(b.holder.id).Strands[0].Acceptance; a == nil || !a.Accepted {
		t.Errorf("got acceptance %+v, want the strand still accepted", a)
	}

	b.now += 1000

	// newBacklog has submitted three statements, numbered 0 to 2.
	if r := b.accept(false); r.Seq != 3 {
		t.Errorf("the fourth statement has seq %d in the journal, want 3", r.Seq)
	}
	if n := b.countRows(spaceAcceptance); n != 4 {
		t.Errorf("%d acceptances are stored, want 4", n)
	}
	if err := b.store.VerifyContent(t.Context()); err != nil {
		t.Errorf("VerifyContent: %v", err)
	}

	b.sweepAll()
	if n := b.countRows(spaceDisclosure) + b.countRows(spaceStrand); n != 0 {
		t.Errorf("%d rows are left after the sweep, want 0", n)
	}
	b.wantStrands(b.holder, b.strand)
}

// A registry at cluster version 1 may have nodes that run the first release. It may also replay Raft logs that were written by
// that release. The rows written at version 1 must therefore never change, not even to fix a bug. The expected hash is the one
// that the first release computes for these entries.
func TestVersion1StateHashIsUnchanged(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, 1)
	b.sendAgain()
	b.now += 1000
	b.accept(true)
	b.mustUpdate(b.holder, secondKey, b.holder.record())
	b.mustRecover(b.holder, firstKey, b.holder.head, b.holder.record(b.strand.Digest))
	b.mustDeactivate(b.holder)

	b.now += window + 1000
	b.mustErase(b.holder)
	b.sweepAll()

	const want = "4309cbba9ef33c91e1f0d2635f36e42f9bc85618aa615ab8002fc9c445f57194"
	if _, hash := b.store.StateHash(); hex.EncodeToString(hash[:]) != want {
		t.Errorf("state hash %x, want %s", hash, want)
	}
}

// At cluster version 1, a registry could lose the count of a strand's acceptances. After the upgrade it must recover the count,
// so that new acceptances do not overwrite the stored ones.
func TestAcceptanceNumbersAreNotReusedAfterUpgrade(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, 1)
	b.sendAgain()
	if a := b.record(b.holder.id).Strands[0].Acceptance; a != nil {
		t.Fatalf("got acceptance %+v, want it lost, as cluster version 1 has always done", a)
	}

	b.sweepAll()
	b.raiseToMaxClusterVersion()

	// The three statements of newBacklog have the numbers 0 to 2, so the next ones must get 3 and 4.
	for want := uint64(3); want < 5; want++ {
		b.now += 1000
		if r := b.accept(true); r.Seq != want {
			t.Errorf("seq %d in the journal, want %d", r.Seq, want)
		}
	}
	b.checkIntegrity()
}

// Resubmitting an acceptance for an erased passport returns Gone at once, although the passport's rows are purged in steps.
func TestAcceptanceFailsAsSoonAsPassportIsErased(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.store.writer.sweeps = 1
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	fx.mustAccept(o, p.id, d.Digest)
	last := fx.signAcceptance(o, p.id, d.Digest, false)
	fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(last, fx.now)))
	fx.mustDeactivate(p)

	fx.now += window + 1000
	fx.mustErase(p)
	if fx.countRows(spaceAcceptance) == 0 {
		t.Fatal("all acceptances are purged already: the test needs more rows")
	}
	fx.wantRefused(registry.Gone, errorOf(fx.submit(fx.store.ValidateAndBuildProposal(last, fx.now))))
}

// A holder's operation removes some disclosures, which later expire. A new policy then lengthens the recovery window, so the
// holder can still undo the operation. The expired disclosures are not restored, whether or not the sweep has deleted them yet.
func TestLongerRecoveryWindowDoesNotRestoreExpiredDisclosures(t *testing.T) {
	t.Parallel()
	for _, sweeps := range []int{1, maxSweep} {
		t.Run(fmt.Sprintf("%d rows an entry", sweeps), func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t)
			fx.store.writer.sweeps = sweeps
			o := fx.createProvider("Vault")

			var ds []registry.Disclosure
			for i := range 8 {
				ds = append(ds, fx.newStrand(fmt.Sprintf("s%d", i), o.id))
			}

			p := newPerson(t)
			p.keys = append(p.keys, testkit.Key())
			fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record(sortedDigests(ds)...), ds...))
			fx.mustUpdate(p, thirdKey, p.record())
			longer := *fx.store.Policy()
			longer.Version = 2
			longer.RecoveryWindow = 2 * longer.RecoveryWindow
			fx.mustSucceed(fx.submitPolicy(longer, fx.accreditationKey))

			fx.now += window + 1000
			fx.mustRecover(p, secondKey, p.head, p.record())
			fx.sweepAll()
			if n := fx.countRows(spaceDisclosure); n != 0 {
				t.Errorf("%d disclosures are held, want 0", n)
			}
			fx.checkIntegrity()
		})
	}
}

// Open fails if the log does not end at the position stored in the counters, because new entries would then overwrite old ones.
func TestOpenFailsIfLogLengthDiffersFromCounters(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	fx := fixtureOn(t, openMem(t, fs))
	fx.createPassport()

	// Add a log entry directly, without updating the counters.
	must(t, fx.store.db.Set(logEntryKey(fx.store.NextLogPosition()), []byte{}, pebble.NoSync))
	must(t, fx.store.Close())

	_, err := Open("state", Options{FS: fs})
	if err == nil || !strings.Contains(err.Error(), "has 3 entries, but the state counts 2") {
		t.Errorf("Open: got %v, want an error about 3 entries instead of 2", err)
	}
}

func sortedDigests(ds []registry.Disclosure) []registry.Digest {
	out := digests(ds)
	slices.Sort(out)
	return out
}
