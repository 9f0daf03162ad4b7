package proof

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Verify returns the records and strands that a bundle proves. newScene supplies an accredited provider (the vault), and Alice's
// passport with a strand in that vault. The passport has four operations: a create, an update, a theft and its recovery.
//
// In this file, s.bundle(id, n) leaves out the first n entries, and the last argument of s.verify supplies earlier results.
func TestVerifyReturnsProvenRecordsAndStrands(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	vault := s.verify(s.bundle(s.vault, 0), nil)
	switch r := vault.Record(s.vault); {
	case r.OrgStatus() != registry.OrgActive:
		t.Errorf("the vault: OrgStatus() = %v, want %v", r.OrgStatus(), registry.OrgActive)
	case r.History().InForce().Name != "Vault One":
		t.Errorf("the vault: History().InForce().Name = %v, want Vault One", r.History().InForce().Name)
	}
	if vault.Record(s.alice) != nil {
		t.Error("the bundle of the vault proves something of Alice")
	}

	// Without the vault's history, the strand's endpoint is withheld.
	light := s.verify(s.bundle(s.alice, 0, s.strand), nil)
	switch {
	case light.Strands[0].Withheld != ProviderUnproved:
		t.Errorf("provider unknown: light.Strands[0].Withheld = %v, want %v", light.Strands[0].Withheld, ProviderUnproved)
	case len(light.Strands[0].Endpoints) > 0:
		t.Errorf("provider unknown: len(light.Strands[0].Endpoints) = %v, want at most 0", len(light.Strands[0].Endpoints))
	case light.Strands[0].Accepted != nil:
		t.Errorf("provider unknown: light.Strands[0].Accepted = %v, want nil", light.Strands[0].Accepted)
	}

	// Given the vault's history from the earlier answer, the endpoint is shown.
	b := s.bundle(s.alice, 0, s.strand)
	b.Policy.Entries = nil // already known from the vault's bundle
	a := s.verify(b, vault.Subject)
	st := a.Strands[0]
	switch {
	case len(st.Endpoints) != 1:
		t.Errorf("provider known: len(Endpoints) = %v, want 1", len(st.Endpoints))
	case st.Endpoints[0] != "https://one.example/s/purchases/":
		t.Errorf("provider known: Endpoints[0] = %v, want https://one.example/s/purchases/", st.Endpoints[0])
	case !st.Accepted.Accepted:
		t.Error("provider known: Accepted.Accepted = false, want true")
	}

	alice := a.Record(s.alice)
	switch {
	case alice.Status() != registry.Active:
		t.Errorf("Alice's record: alice.Status() = %v, want %v", alice.Status(), registry.Active)
	case alice.History().Lineage().Seq != 3:
		t.Errorf("Alice's record: alice.History().Lineage().Seq = %v, want 3", alice.History().Lineage().Seq)
	case !alice.History().Operations()[2].Undone:
		t.Error("Alice's record: the theft is not marked as undone")
	}
	switch {
	case a.Quorum != "both":
		t.Errorf("checkpoint: Quorum = %v, want both", a.Quorum)
	case !a.Time.Equal(s.seal.Time.Time()):
		t.Errorf("checkpoint: Time = %v, want %v", a.Time, s.seal.Time.Time())
	}
}

func TestSelfContainedBundleNeedsNoEarlierResults(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	b := s.bundle(s.alice, 0, s.strand)
	b.Providers[0] = *s.history(s.vault, 0)
	if got := s.verify(b, nil).Strands[0]; len(got.Endpoints) != 1 {
		t.Errorf("got strand %+v, want one endpoint", got)
	}
}

func TestBundleCanProveThatRecordIsAbsent(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	nobody := registry.NewID("fr", registry.OpIDOf([32]byte{1}))
	r := s.verify(s.bundle(nobody, 0), nil).Record(nobody)
	if r == nil || r.Status() != "" || r.History() != nil || r.Opening.Count != 0 {
		t.Errorf("got %+v, want a proved absence: no status, history or entries", r)
	}
}

// An erased passport is proved without its history, and a verifier that has seen the erasure accepts nothing after it.
func TestBundleCanProveThatPassportWasErased(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	alice := s.verify(s.bundle(s.alice, 0), nil)
	s.mustApply("safe", s.draft(registry.Deactivate, s.alice, nil))
	s.now = s.now.Add(73 * time.Hour) // past the recovery window of 72 hours
	s.mustApply("safe", s.draft(registry.Erase, s.alice, nil))
	s.publish()

	erased := s.verify(s.bundle(s.alice, 4), alice.Subject)
	if r := erased.Record(s.alice); r.Status() != registry.Erased || r.History() != nil {
		t.Errorf("got %+v, want an erased record without history", r)
	}

	// No entry may follow an erasure, not even the original create.
	s.records[s.alice] = nil
	k := merkle.RecordKey(string(s.alice))
	again := s.subject(k).entries[0]
	again.Time = s.now
	again.Salt = s.appendLeaf(merkle.TypeCreate, k, 0, again.JWS)
	s.publish()
	b := s.bundle(s.vault, 0)

	// The new create follows 6 entries: the scene's 4, the deactivation and the erasure.
	b.Record = &History{ID: s.alice, Map: s.mapProof(k), From: 6, Entries: []Entry{again}}
	_, err := Verify(b, s.trust(), erased.Subject, s.clock())
	wantUnverifiable(t, err, "the entries begin after 6 others, and the asker knows 0")

	b.Record = nil
	b.Providers = []History{{ID: s.alice, Map: s.mapProof(k)}}
	_, err = Verify(b, s.trust(), erased.Subject, s.clock())
	wantUnverifiable(t, err, "was proved to be erased, which is final")
}

// A client that knows a strand's disclosure can look the strand up by its map key alone.
func TestStrandCanBeProvedByMapKey(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for text, want := range map[string]merkle.SubjectStatus{s.strand.Text: merkle.SubjectStatus(merkle.TypeAccepted), "another": 0} {
		k := merkle.StrandKey(string(s.alice), text)
		a := s.verify(&Bundle{V: 1, Log: s.proof, Seal: s.seal, Subject: &Lookup{Key: Bytes32(k), Map: s.mapProof(k)}}, nil)

		// The scene's strand is accepted. An unknown disclosure is proved absent, with the status 0.
		if got := a.Subject(k); got == nil || got.Opening.Status != want {
			t.Errorf("disclosure %q: got %+v, want status %d", text, got, want)
		}
	}
}

// An acceptance stays valid only while the provider's record lists the key that signed it.
func TestAcceptanceIsValidOnlyWhileKeyIsListed(t *testing.T) {
	t.Parallel()
	cases := map[string]struct {
		change func(*scene, *registry.Key)
		want   registry.Withheld
	}{
		"retired later":     {func(s *scene, k *registry.Key) { k.Retired = new(s.now.Unix()) }, ""},
		"retired before":    {func(_ *scene, k *registry.Key) { k.Retired = new(start.Unix()) }, registry.NotAccepted},
		"another id":        {func(_ *scene, k *registry.Key) { k.ID = "sign-2" }, registry.NotAccepted},
		"another key by id": {func(_ *scene, k *registry.Key) { k.Key = key("sign-2").Multikey() }, registry.NotAccepted},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newScene(t)
			r := organisation("Vault One", "https://one.example/")
			c.change(s, &r.Keys[0])
			s.mustApply("vault", s.draft(registry.Update, s.vault, r))
			s.publish()
			b := s.bundle(s.alice, 0, s.strand)
			b.Providers[0] = *s.history(s.vault, 0)
			if got := s.verify(b, nil).Strands[0]; got.Withheld != c.want || (got.Accepted != nil) != (c.want == "") {
				t.Errorf("got %+v, want %q", got, c.want)
			}
		})
	}
}

// A long history is split into pages, which may have different seals.
func TestJoinCombinesPages(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	first := s.bundle(s.vault, 0)
	first.Record.Entries = first.Record.Entries[:1]
	first.Record.More = true
	from, more := first.Next()
	if from != 2 || !more {
		t.Fatalf("the next page begins at %d, %v, want 2, after the create and its status", from, more)
	}

	s.mustApply("vault", s.draft(registry.Update, s.vault, organisation("Vault One", "https://two.example/")))
	s.publish()
	last := s.bundle(s.vault, from)
	if _, more := last.Next(); more {
		t.Error("there is a page after the last")
	}

	joined, err := Join(first, last)
	check(t, err)
	if got := s.verify(joined, nil).Record(s.vault).History().InForce().Endpoints[0].URL; got != "https://two.example/" {
		t.Errorf("the joined history ends with the endpoint %s, want https://two.example/", got)
	}

	// Join rejects a page that leaves a gap, or belongs to another record.
	_, err = Join(first, s.bundle(s.vault, 3))
	wantUnverifiable(t, err, "the page begins after 3 entries: expected 2")
	_, err = Join(first, s.bundle(s.alice, 2))
	wantUnverifiable(t, err, "not about the same record")

	whole := s.bundle(s.vault, 0)
	if got, err := Join(first, whole); err != nil || got != whole {
		t.Errorf("Join with a page that has the whole history: want that page, got error %v", err)
	}
}

// A provider's opening (its summary in the map) is enough to show that the provider's record has changed. After seeing the
// opening, the client rejects older bundles, and can still extend the history that it verified earlier.
func TestOlderBundleIsRejectedAfterProviderIsSuspended(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	old := s.bundle(s.vault, 0)
	vault := s.verify(old, nil)

	// The suspension is the vault's fourth entry. Alice's bundle includes only the vault's opening, not its entries.
	check(t, s.submitStatus(registry.StatusContent{
		Sub:    s.vault,
		Head:   s.vault.Create(),
		Status: registry.OrgSuspended,
		Epoch:  1,
	}, "desk"))

	s.publish()
	a := s.verify(s.bundle(s.alice, 0, s.strand), vault.Subject)
	if got := a.Strands[0]; got.Withheld != registry.ProviderSuspended || len(got.Endpoints) > 0 {
		t.Errorf("got strand %+v, want it withheld because its provider is suspended", got)
	}

	from := a.Record(s.vault).From()
	if from != 3 || a.Record(s.vault).History() != nil {
		t.Errorf("From() = %d, want 3 and no current history", from)
	}
	if got := s.verify(s.bundle(s.vault, from), a.Subject).Record(s.vault); got.OrgStatus() != registry.OrgSuspended || got.From() != 4 {
		t.Errorf("got vault %+v, want it suspended, with 4 entries known", got)
	}

	_, err := Verify(old, s.trust(), a.Subject, s.clock())
	wantUnverifiable(t, err, "has 3 entries in the map, and 4 were proved before")
}
