package proof

import (
	"crypto/sha256"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// draft returns the next operation on a record, or a create if id is empty.
func (reg *memRegistry) draft(act registry.Act, id registry.ID, r *registry.Record) registry.Content {
	c := registry.Content{Act: act, Country: "fr", ID: id, Iat: reg.now.Unix(), Record: r}
	if id != "" {
		l := reg.records[id].Lineage()
		c.Prev, c.Seq = l.Head, l.Seq+1
	}
	return c
}

// mustApply submits an operation that must be accepted.
func (reg *memRegistry) mustApply(signer string, c registry.Content, ds ...registry.Disclosure) *registry.Operation {
	reg.Helper()
	op, err := c.Sign(key(signer), ds...)
	check(reg, err)
	check(reg, reg.submit(op))
	return op
}

// passport returns a record with these rotation keys, strongest first, and these strands, padded to 8 digests.
func passport(rotation []string, ds ...registry.Disclosure) *registry.Record {
	r := &registry.Record{
		Kind: registry.Passport,
		Keys: []registry.Key{{ID: "grant-1", Key: key("grant-1").Multikey(), Use: []registry.Use{registry.UseGrant}}},
	}

	r.Rotation = multikeys(rotation)
	for _, d := range ds {
		r.Strands = append(r.Strands, d.Digest)
	}

	for i := len(r.Strands); i < 8; i++ {
		r.Strands = append(r.Strands, registry.DigestOf(sha256.Sum256([]byte{byte(i)})))
	}
	return r
}

func multikeys(names []string) (ks []jws.Multikey) {
	for _, name := range names {
		ks = append(ks, key(name).Multikey())
	}
	return ks
}

// organisation returns the record of a provider with the signing key sign-1.
func organisation(name, url string) *registry.Record {
	return &registry.Record{
		Kind: registry.Organisation, Rotation: multikeys([]string{"vault", "vault-2"}), Name: name, Jurisdiction: "fr",
		Keys:      []registry.Key{{ID: "sign-1", Key: key("sign-1").Multikey(), Use: []registry.Use{registry.UseSign}}},
		Roles:     []registry.Role{registry.RoleProvider},
		Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: url}},
	}
}

// disclosure returns a public strand's disclosure, with a deterministic salt.
func disclosure(tb testing.TB, provider registry.ID, id string) registry.Disclosure {
	tb.Helper()
	salt := sha256.Sum256([]byte(id))
	text := jws.EncodeBase64([]byte(`["` + jws.EncodeBase64(salt[:16]) + `",{"id":"` + id + `","provider":"` + string(provider) +
		`","path":"s/` + id + `","visibility":"public","class":["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"]}]`))
	d, err := registry.ParseDisclosure(text)
	check(tb, err)
	return d
}

// scene is a test fixture: a registry with one provider (the vault), and Alice's passport with a strand in that vault.
type scene struct {
	*memRegistry
	vault, alice registry.ID
	strand       registry.Disclosure
}

// newScene registers an accredited vault, and Alice's passport with a strand that the vault has accepted. In the passport's
// history, a thief makes an update with Alice's phone key, and Alice undoes it with the key in her safe.
func newScene(tb testing.TB) *scene {
	tb.Helper()
	s := &scene{memRegistry: newMemRegistry(tb)}

	// Keys are derived from names. "vault" is the vault's rotation key, and "desk" the registry's accreditation key.
	create := s.mustApply("vault", s.draft(registry.Create, "", organisation("Vault One", "https://one.example/")))
	s.vault = create.ID
	check(tb, s.submitStatus(registry.StatusContent{Sub: s.vault, Head: create.Name, Status: registry.OrgActive, Epoch: 1}, "desk"))

	s.strand = disclosure(tb, s.vault, "purchases")
	s.alice = s.mustApply("safe", s.draft(registry.Create, "", passport([]string{"safe", "phone"}))).ID
	s.mustApply("phone", s.draft(registry.Update, s.alice, passport([]string{"safe", "phone"}, s.strand)), s.strand)

	theft := s.mustApply("phone", s.draft(registry.Update, s.alice, passport([]string{"thief"})))
	undo := s.draft(registry.Recover, s.alice, passport([]string{"safe", "new phone"}, s.strand))
	undo.Undo = theft.Name
	s.mustApply("safe", undo, s.strand)

	check(tb, s.submitAcceptance(s.alice, s.strand, true, "sign-1"))
	s.publish()
	return s
}

func (reg *memRegistry) clock() time.Time { return reg.now.Time() }

// verify round-trips a bundle through JSON and verifies it. Any error fails the test.
func (reg *memRegistry) verify(b *Bundle, known Known) *Answer {
	reg.Helper()
	parsed, err := ParseBundle(b.JSON())
	check(reg, err)
	a, err := Verify(parsed, reg.trust(), known, reg.clock())
	check(reg, err)
	return a
}

// logUnchecked logs an operation without validating it.
func (reg *memRegistry) logUnchecked(signer testKey, c registry.Content) {
	reg.Helper()
	op, err := c.Sign(signer)
	check(reg, err)
	reg.logEntry(actTypes[op.Act], merkle.RecordKey(string(op.ID)), op.Seq, op.Message().Compact())
}

// rewriteSalt changes the salt of one of a record's entries and republishes, as if the registry had rewritten history.
func (reg *memRegistry) rewriteSalt(id registry.ID, entry int) {
	reg.Helper()
	k := merkle.RecordKey(string(id))
	s := reg.subject(k)
	s.entries[entry].Salt[0] ^= 1
	again := Subject{Key: k}

	for i, e := range s.entries {
		op, err := registry.ReplayOperation([]byte(e.JWS + "~"))
		check(reg, err)
		check(reg, again.add(actTypes[op.Act], uint64(i), &e, e.Salt))
	}

	s.opening = again.Opening
	reg.publish()
}
