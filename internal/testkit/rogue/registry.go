// Package rogue is a registry whose operator cheats. It holds the checkpoint key, and writes into its log and
// its map whatever it is told to. No node can be made to do that. The drills of scripts/e2e/lies use it, and so
// do the tests of resolver, witness and auditor. It panics on errors that only a wrong drill can cause.
package rogue

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Country is that of a registry from New.
const Country = registry.Country("xz")

// Registry is one branch of a history. It has a policy, an accredited provider, and a passport with a strand
// that the provider has accepted. It is not safe for concurrent use.
type Registry struct {
	Origin       string
	LogKey       jws.PrivateKey
	Epoch        uint64
	Skew         time.Duration // how far its clock is ahead
	Vault, Alice registry.ID
	Strand       registry.Disclosure

	key      jws.PrivateKey // signs everything but checkpoints
	listed   jws.PrivateKey // in the records
	now      registry.Millis
	leaves   []merkle.Leaf
	subjects map[merkle.Key]subject

	country   registry.Country
	customers map[registry.ID]registry.Disclosure // the strands of the passports from AddCustomer
}

type subject struct {
	opening, before merkle.Opening
	entries         []proof.Entry
	head            *registry.Operation
}

// Must returns v, and panics if there is an error.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// New returns a registry whose entries are a week old.
func New() *Registry { return NewIn(Country) }

// NewIn is New for another country.
func NewIn(country registry.Country) *Registry {
	r := &Registry{
		country: country, customers: map[registry.ID]registry.Disclosure{},
		Origin: proof.Origin("rogue.example", country, 0), Epoch: 1, Skew: -7 * 24 * time.Hour,
		key: testkit.Key(), listed: testkit.Key(), LogKey: testkit.Key(), subjects: map[merkle.Key]subject{},
	}
	p := registry.DefaultPolicy(r.country)
	p.Accreditation = r.Accreditation()
	p.Iat = r.tick().Unix()
	r.enter(merkle.TypePolicy, merkle.PolicyKey(string(r.country)), 0, Must(p.Sign(r.key)).Compact())

	r.Vault = r.Create(r.vault("https://vault.example/"))
	r.SetStatus(merkle.TypeActive, registry.OrgActive)

	r.Strand = Must(registry.NewDisclosure(registry.Strand{
		ID: "purchases", Provider: r.Vault, Path: "s/8f3c", Visibility: registry.Public, Class: []string{"https://w3id.org/dpv/pd#Interest"},
	}))
	r.Alice = r.operate(merkle.TypeCreate, registry.Content{Act: registry.Create, Country: r.country, Record: r.passport()})
	r.Accept(true)
	r.Skew = 0
	return r
}

// Fork returns a branch that begins as r is now.
func (r *Registry) Fork() *Registry {
	f := *r
	f.leaves = slices.Clip(r.leaves)
	f.subjects = maps.Clone(r.subjects)
	f.customers = maps.Clone(r.customers)
	return &f
}

// Restore returns the branch that goes on from a backup of r, under the next log.
func (r *Registry) Restore(backup *Registry) *Registry {
	f := backup.Fork()
	f.Epoch = r.Epoch + 1
	f.Origin = proof.Origin("rogue.example", r.country, f.Epoch)
	f.Skew = r.Skew
	return f
}

// Key returns the key of the log, as a trust file has it.
func (r *Registry) Key() string {
	return Must(note.NewEd25519VerifierKey(r.Origin, r.LogKey.Public().Ed25519()))
}

func (r *Registry) tick() registry.Millis {
	r.now = max(r.now+1, registry.MillisOf(time.Now().Add(r.Skew)))
	return r.now
}

func (r *Registry) vault(url string) *registry.Record {
	return &registry.Record{
		Kind: registry.Organisation, Name: "Vault One", Jurisdiction: r.country, Roles: []registry.Role{registry.RoleProvider},
		Rotation:  []jws.Multikey{r.key.Public().Multikey()},
		Keys:      []registry.Key{{ID: "sign-1", Key: r.listed.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: url}},
	}
}

// PassportOf returns the record of a passport with these rotation keys and no strands.
func PassportOf(keys ...jws.PrivateKey) *registry.Record {
	r := &registry.Record{Kind: registry.Passport, Strands: registry.PadStrands(nil)}
	for _, k := range keys {
		r.Rotation = append(r.Rotation, k.Public().Multikey())
	}
	return r
}

func (r *Registry) passport() *registry.Record {
	return &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{r.key.Public().Multikey()},
		Keys:    []registry.Key{{ID: "grant-1", Key: r.listed.Public().Multikey(), Use: []registry.Use{registry.UseGrant}}},
		Strands: registry.PadStrands([]registry.Digest{r.Strand.Digest}),
	}
}

// Append adds a leaf to the log and to the map, whatever the rules say. It returns the salt.
func (r *Registry) Append(t merkle.Type, k merkle.Key, seq uint64, signed string) (salt proof.Bytes32) {
	rand.Read(salt[:])
	leaf := Must(merkle.NewLeaf(t, k, seq, int64(r.now), sha256.Sum256(append(salt[:], signed...))))
	s := r.subjects[k]
	s.before, s.opening = s.opening, s.opening.Next(leaf)
	r.leaves = append(r.leaves, leaf)
	r.subjects[k] = s
	return salt
}

// enter is Append for an object that bundles show.
func (r *Registry) enter(t merkle.Type, k merkle.Key, seq uint64, signed string) {
	salt := r.Append(t, k, seq, signed)
	s := r.subjects[k]
	s.entries = append(slices.Clip(s.entries), proof.Entry{Time: r.now, Salt: salt, JWS: signed})
	r.subjects[k] = s
}

func (r *Registry) operate(t merkle.Type, c registry.Content) registry.ID {
	return r.operateBy(r.key, t, c)
}

func (r *Registry) operateBy(key jws.PrivateKey, t merkle.Type, c registry.Content) registry.ID {
	if head := r.subjects[merkle.RecordKey(string(c.ID))].head; head != nil {
		c.Prev = head.Name
		c.Seq = head.Seq + 1
	}
	now := r.tick()
	c.Iat = cmp.Or(c.Iat, now.Unix())
	op := Must(c.Sign(key))
	k := merkle.RecordKey(string(op.ID))
	r.enter(t, k, op.Seq, op.Message().Compact())
	s := r.subjects[k]
	s.head = op
	r.subjects[k] = s
	return op.ID
}

// Update changes the decoys of the passport.
func (r *Registry) Update() {
	r.operate(merkle.TypeUpdate, registry.Content{Act: registry.Update, ID: r.Alice, Record: r.passport()})
}

// Deactivate deactivates the passport.
func (r *Registry) Deactivate() {
	r.operate(merkle.TypeDeactivate, registry.Content{Act: registry.Deactivate, ID: r.Alice})
}

// Erase erases the passport, whatever its status is.
func (r *Registry) Erase() {
	r.operate(merkle.TypeErase, registry.Content{Act: registry.Erase, ID: r.Alice})
}

// MoveVault gives the provider another endpoint.
func (r *Registry) MoveVault(url string) {
	r.operate(merkle.TypeUpdate, registry.Content{Act: registry.Update, ID: r.Vault, Record: r.vault(url)})
}

// SetStatus gives the provider a status.
func (r *Registry) SetStatus(t merkle.Type, status registry.OrgStatus) {
	r.accredit(t, r.Vault, status, 1)
}

// Accept has the provider accept the strand, or withdraw.
func (r *Registry) Accept(accepted bool) {
	c := registry.AcceptanceContent{Iss: r.Vault, Sub: r.Alice, Strand: r.Strand.Digest, Accepted: &accepted, Iat: r.tick().Unix()}
	t := merkle.TypeWithdrawn
	k := merkle.StrandKey(string(r.Alice), r.Strand.Text)
	if accepted {
		t = merkle.TypeAccepted
	}
	r.enter(t, k, r.subjects[k].opening.Count, Must(c.Sign(r.listed, "sign-1")).Compact())
}

// RepeatAcceptance logs the provider's first acceptance once more.
func (r *Registry) RepeatAcceptance() {
	k := merkle.StrandKey(string(r.Alice), r.Strand.Text)
	r.enter(merkle.TypeAccepted, k, r.subjects[k].opening.Count, r.subjects[k].entries[0].JWS)
}

// Accreditation returns the keys of the policy.
func (r *Registry) Accreditation() []jws.Multikey { return []jws.Multikey{r.key.Public().Multikey()} }

// Follow logs a version of the root zone.
func (r *Registry) Follow(z registry.ZoneVersion) {
	r.enter(merkle.TypeZone, merkle.ZoneKey(), r.subjects[merkle.ZoneKey()].opening.Count, z.Text())
}

// Grow adds the leaves of n new passports that nobody asks for.
func (r *Registry) Grow(n int) {
	for range n {
		r.Append(merkle.TypeCreate, merkle.RecordKey(rand.Text()), 0, "")
	}
}

// TakeMap replaces the map by that of another branch. The log stays as it is.
func (r *Registry) TakeMap(of *Registry) { r.subjects = maps.Clone(of.subjects) }
