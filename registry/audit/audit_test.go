package audit

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// trustFileOf returns a trust file that names only the log of r.
func trustFileOf(r *rogue.Registry) *proof.Trust {
	return rogue.Must(proof.ParseLogs([]byte("log " + r.VerifierKey())))
}

// ruleEvidence returns an evidence file which claims that the log in v breaks a rule.
func ruleEvidence(v rogue.Snapshot, policies ...proof.Entry) []byte {
	file := Evidence{
		Claim:       Rule,
		Checkpoints: []string{v.Note},
		Prefix:      proof.Prefix{Size: v.Size, Root: v.Root},
		Policies:    policies,
	}.Line()

	for _, l := range v.Leaves {
		file = append(file, l.Bytes()...)
	}
	return file
}

// wantViolation runs Check on an evidence file. want is a substring of the expected violation, or empty if Check must reject the
// evidence.
func wantViolation(t *testing.T, r *rogue.Registry, file []byte, want string) {
	t.Helper()
	misbehaviour, err := Check(bytes.NewReader(file), trustFileOf(r))
	if want == "" {
		if !errors.Is(err, registry.Unverifiable) {
			t.Errorf("Check = %v, %v, want the evidence refused as unverifiable", misbehaviour, err)
		}
		return
	}
	if err != nil || !strings.Contains(misbehaviour.Detail, want) {
		t.Errorf("Check = %v, %v, want a violation with %q", misbehaviour, err, want)
	}
}

// Each case writes to the log of a rogue.Registry, which enforces no rules, and then audits that log. If the case's "want" field
// is empty, no violation is expected. The registry begins with the passport r.Alice, its accepted strand, and the accredited
// organisation r.Vault. Append takes a leaf's type, key and sequence number.
func TestAuditDetectsEachRuleViolation(t *testing.T) {
	t.Parallel()
	type R = *rogue.Registry
	keyOf := func(id registry.ID) merkle.Key { return merkle.RecordKey(string(id)) }

	// The erase helper deactivates Alice's passport, and erases it after the given time. The rules require 72 hours.
	erase := func(r R, after time.Duration) {
		r.DeactivateAlice()
		r.Skew += after
		r.EraseAlice()
	}

	cases := map[string]struct {
		write func(R)
		want  string
	}{
		"a valid history": {func(r R) {
			r.UpdateAlice()
			r.SetStrandAccepted(false)
			r.SetVaultEndpoint("https://a.example/")
			erase(r, 73*time.Hour)
		}, ""},
		"a recovery": {func(r R) {
			r.DeactivateAlice()
			r.AppendLeaf(merkle.TypeRecover, keyOf(r.Alice), 2, "")
		}, ""},
		"a restore": {func(r R) {
			r.Origin += "/5"
			r.TimelineNumber = 5
		}, ""},
		"a reserved leaf type": {func(r R) { r.AppendLeaf(merkle.TypeCredentialValid, merkle.Key{}, 0, "") }, ""},
		"a wrong map": {func(r R) {
			f := r.Fork()
			r.UpdateAlice()
			r.CopyMapFrom(f)
		}, "seals a wrong map"},
		"an erase of an active record": {R.EraseAlice, "was not deactivated"},
		"an early erase":               {func(r R) { erase(r, 71*time.Hour) }, "final only after 72h"},
		"an update after an erase": {func(r R) {
			erase(r, 73*time.Hour)
			r.UpdateAlice()
		}, "was already erased"},
		"an erased organisation": {func(r R) { r.AppendLeaf(merkle.TypeErase, keyOf(r.Vault), 1, "") }, "erases an organisation"},
		"an update after deactivation": {func(r R) {
			r.DeactivateAlice()
			r.UpdateAlice()
		}, "follows a deactivation"},
		"a second create": {func(r R) { r.AppendLeaf(merkle.TypeCreate, keyOf(r.Alice), 1, "") }, "follows 1 earlier entries"},
		"no create":       {func(r R) { r.AppendLeaf(merkle.TypeUpdate, merkle.Key{}, 0, "") }, "follows 0 earlier entries"},
		"a gap in operations": {
			func(r R) { r.AppendLeaf(merkle.TypeUpdate, keyOf(r.Vault), 3, "") },
			"sequence number 3: expected 1",
		},
		"an organisation's status twice": {
			func(r R) { r.AppendLeaf(merkle.TypeSuspended, keyOf(r.Vault), 1, "") },
			"sequence number 1: expected 2",
		},
		"a strand begun again": {
			func(r R) { r.AppendLeaf(merkle.TypeAccepted, merkle.StrandKey(string(r.Alice), r.Strand.Text), 0, "") },
			"expected 1",
		},
		"a record as a strand": {func(r R) { r.AppendLeaf(merkle.TypeWithdrawn, keyOf(r.Alice), 1, "") }, "a different kind"},
		"a foreign policy": {
			func(r R) { r.AppendLeaf(merkle.TypePolicy, merkle.PolicyKey("xa"), 0, "") },
			"not filed under the policy",
		},
		"the old origin":         {func(r R) { r.TimelineNumber++ }, "under its old origin"},
		"another epoch's origin": {func(r R) { r.Origin += "/5" }, "a seal of timeline 1"},
		"a revocation taken back": {func(r R) {
			r.SetVaultStatus(merkle.TypeRevoked, registry.OrgRevoked)
			r.SetVaultStatus(merkle.TypeActive, registry.OrgActive)
		}, "revoked organisation"},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			r := rogue.New()
			r.SealAndSnapshot()
			c.write(r)
			v := r.SealAndSnapshot()
			wantViolation(t, r, ruleEvidence(v, v.RecordBundle("", proof.Query{}).Policy.Entries...), c.want)
		})
	}

	// Two malformed logs: one without its final seal, and one whose time goes back.
	r := rogue.New()
	v := r.SealAndSnapshot()
	wantViolation(t, r, ruleEvidence(v.WithReplacedLog(v.Leaves[:v.Size-1])), "does not end in a seal")

	backdated := rogue.Must(merkle.NewLeaf(merkle.TypeCreate, merkle.Key{}, 0, 1, [32]byte{}))
	wantViolation(t, r, ruleEvidence(v.WithReplacedLog(append(v.Leaves, backdated))), "ms before")
}

// falseEvidence returns an honest registry and false evidence against it. The evidence mixes checkpoints that the
// registry has signed with data that anybody can forge.
func falseEvidence() (r *rogue.Registry, files [][]byte) {
	r = rogue.New()
	small := r.SealAndSnapshot()
	forged := r.Fork()
	forged.EraseAlice()
	r.UpdateAlice()

	large := r.SealAndSnapshot()
	unsigned := forged.SealAndSnapshot()
	stranger := rogue.New().SealAndSnapshot()
	unsigned.Note = large.Note
	otherLeaves := large
	otherLeaves.Leaves = unsigned.Leaves

	wrongRoot := rogue.Must(large.Prefix(small.Size, large))
	wrongRoot.Root[0]++
	wrongTimeline := large.ProvenSeal()
	wrongTimeline.Seal.Epoch++

	both := []string{small.Note, large.Note}
	for _, e := range []Evidence{
		{},
		{Claim: Fork, Checkpoints: both},
		{Claim: Fork, Checkpoints: both, Prefix: wrongRoot},
		{Claim: Fork, Checkpoints: both, Prefix: rogue.Must(large.Prefix(small.Size, large))},
		{Claim: Fork, Checkpoints: both, Prefix: rogue.Must(large.Prefix(small.Size-1, large))},
		{Claim: Fork, Checkpoints: []string{small.Note, stranger.Note}},
		{Claim: Shrink, Seals: []proof.Sealed{large.ProvenSeal(), small.ProvenSeal()}},
		{Claim: Restart, Seals: []proof.Sealed{small.ProvenSeal(), wrongTimeline}},
		{Claim: Clock, Seals: []proof.Sealed{small.ProvenSeal()}},
	} {
		files = append(files, e.Line())
	}

	whole := ruleEvidence(large)
	return r, append(files, whole, whole[:len(whole)-merkle.LeafSize], ruleEvidence(unsigned), ruleEvidence(otherLeaves))
}

// Check must never find an honest registry guilty, however the false evidence is mutated. The fuzzer replaces a range of the
// evidence file with the bytes in fragment.
func FuzzCheckRefusesFalseEvidence(f *testing.F) {
	r, files := falseEvidence()
	for i := range files {
		f.Add(uint8(i), uint16(0), uint8(0), []byte{})
	}

	// Fuzz an edit rather than a whole file. Each fuzz process has its own keys, so its signatures do not verify in another
	// process.
	f.Fuzz(func(t *testing.T, which uint8, at uint16, cut uint8, fragment []byte) {
		file := files[int(which)%len(files)]
		i := int(at) % len(file)
		wantViolation(t, r, slices.Concat(file[:i], fragment, file[min(i+int(cut), len(file)):]), "")
	})
}

// The erasure is too early according to the attached policy. But that policy is another registry's, so it proves nothing.
func TestAuditIgnoresPolicyThatIsNotInLog(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	r.DeactivateAlice()
	r.Skew = time.Hour
	r.EraseAlice()

	view := r.SealAndSnapshot()
	foreignPolicy := rogue.New().SealAndSnapshot().RecordBundle("", proof.Query{}).Policy.Entries
	wantViolation(t, r, ruleEvidence(view, foreignPolicy...), "")
}

// For each pair of sizes m <= n, Compare accepts the log's first m leaves as a prefix of the log's first n leaves. If the m
// leaves come from a different log, Compare returns valid evidence of a fork.
func TestForkIsDetectedAtEveryLogSize(t *testing.T) {
	t.Parallel()
	r, other := rogue.New(), rogue.New()
	r.AppendFillerLeaves(12)
	other.AppendFillerLeaves(12)
	v := r.SealAndSnapshot()
	leaves := other.SealAndSnapshot().Leaves

	for n := int64(1); n <= v.Size; n++ {
		large := v.WithReplacedLog(v.Leaves[:n])
		tiles := func(proof.Checkpoint) merkle.Tiles { return large }
		for m := int64(1); m <= n; m++ {
			honest := v.WithReplacedLog(v.Leaves[:m])
			if err := Compare(large.Checkpoint, honest.Checkpoint, tiles); err != nil {
				t.Fatalf("honest log at sizes %d and %d: got %v, want no error", m, n, err)
			}

			powerOfTwo := m&(m-1) == 0 // for such a size, the consistency proof omits the old root
			if m < n && !powerOfTwo && merkle.ClaimedOldRoot(large.WitnessRequest(m).ConsistencyProof, n, m) != honest.Root {
				t.Errorf("the proof from size %d to %d claims another root", m, n)
			}

			forked := v.WithReplacedLog(leaves[:m])
			misbehaviour := Compare(forked.Checkpoint, large.Checkpoint, tiles).(*MisbehaviourError)
			wantViolation(t, r, misbehaviour.Evidence.Line(), "has forked")
		}
	}
}
