// Package rogue simulates a malicious registry for tests. The registry holds the checkpoint key. Unlike a real node, it lets a
// test write anything into the log and the map. The scenarios in scripts/e2e/lies use this package, as do the tests of the
// resolver, witness and auditor. The package panics on errors that only a faulty test can cause.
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

// DefaultCountry is the country of a registry created by New.
const DefaultCountry = registry.Country("xz")

// Registry is one branch of a malicious registry's history. It starts with a policy, an accredited provider (Vault), and a
// passport (Alice) with a strand that the provider has accepted. It is not safe for concurrent use.
type Registry struct {
	Origin         string
	LogKey         jws.PrivateKey
	TimelineNumber uint64
	Skew           time.Duration // how far the registry's clock is ahead
	Vault, Alice   registry.ID
	Strand         registry.Disclosure

	key      jws.PrivateKey // signs everything but checkpoints
	listed   jws.PrivateKey // the key that the records list as signing key and grant key
	now      registry.Millis
	leaves   []merkle.Leaf
	subjects map[merkle.Key]subject

	country   registry.Country
	customers map[registry.ID]registry.Disclosure // the strands of the passports that AddCustomer created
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
func New() *Registry { return NewForCountry(DefaultCountry) }

// NewForCountry is like New, for the given country.
func NewForCountry(country registry.Country) *Registry {
	r := &Registry{
		country: country, customers: map[registry.ID]registry.Disclosure{},
		Origin: proof.Origin("rogue.example", country, 0), TimelineNumber: 1, Skew: -7 * 24 * time.Hour,
		key: testkit.Key(), listed: testkit.Key(), LogKey: testkit.Key(), subjects: map[merkle.Key]subject{},
	}
	p := registry.DefaultPolicy(r.country)
	p.Accreditation = r.AccreditationKeys()
	p.Iat = r.tick().Unix()
	r.enter(merkle.TypePolicy, merkle.PolicyKey(string(r.country)), 0, Must(p.Sign(r.key)).Compact())

	r.Vault = r.CreateRecord(r.vault("https://vault.example/"))
	r.SetVaultStatus(merkle.TypeActive, registry.OrgActive)

	r.Strand = Must(registry.NewDisclosure(registry.Strand{
		ID: "purchases", Provider: r.Vault, Path: "s/8f3c", Visibility: registry.Public, Class: []string{"https://w3id.org/dpv/pd#Interest"},
	}))
	r.Alice = r.operate(merkle.TypeCreate, registry.Content{Act: registry.Create, Country: r.country, Record: r.passport()})
	r.SetStrandAccepted(true)
	r.Skew = 0
	return r
}

// Fork returns an independent copy of r, whose history can then diverge.
func (r *Registry) Fork() *Registry {
	f := *r
	f.leaves = slices.Clip(r.leaves)
	f.subjects = maps.Clone(r.subjects)
	f.customers = maps.Clone(r.customers)
	return &f
}

// RestoreFromBackup returns the registry that results from restoring r from a backup. The result is a copy of the backup, with
// the timeline number after r's, and a new log origin.
func (r *Registry) RestoreFromBackup(backup *Registry) *Registry {
	f := backup.Fork()
	f.TimelineNumber = r.TimelineNumber + 1
	f.Origin = proof.Origin("rogue.example", r.country, f.TimelineNumber)
	f.Skew = r.Skew
	return f
}

// VerifierKey returns the log's public key, in the format of a trust file.
func (r *Registry) VerifierKey() string {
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

// PassportWithKeys returns the record of a passport with these rotation keys and no strands.
func PassportWithKeys(keys ...jws.PrivateKey) *registry.Record {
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

// AppendLeaf adds a leaf to the log and to the map, without checking any rule. It returns the leaf's salt.
func (r *Registry) AppendLeaf(leafType merkle.LeafType, subjectKey merkle.Key, seq uint64, statement string) (salt proof.Bytes32) {
	rand.Read(salt[:])
	leaf := Must(merkle.NewLeaf(leafType, subjectKey, seq, int64(r.now), sha256.Sum256(append(salt[:], statement...))))
	s := r.subjects[subjectKey]
	s.before, s.opening = s.opening, s.opening.AfterLeaf(leaf)
	r.leaves = append(r.leaves, leaf)
	r.subjects[subjectKey] = s
	return salt
}

// The method enter is like AppendLeaf, but also stores the signed object so that bundles include it.
func (r *Registry) enter(t merkle.LeafType, k merkle.Key, seq uint64, signed string) {
	salt := r.AppendLeaf(t, k, seq, signed)
	s := r.subjects[k]
	s.entries = append(slices.Clip(s.entries), proof.Entry{Time: r.now, Salt: salt, JWS: signed})
	r.subjects[k] = s
}

func (r *Registry) operate(t merkle.LeafType, c registry.Content) registry.ID {
	return r.operateBy(r.key, t, c)
}

func (r *Registry) operateBy(key jws.PrivateKey, t merkle.LeafType, c registry.Content) registry.ID {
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

// UpdateAlice appends an update to Alice's passport that changes only its decoys.
func (r *Registry) UpdateAlice() {
	r.operate(merkle.TypeUpdate, registry.Content{Act: registry.Update, ID: r.Alice, Record: r.passport()})
}

// DeactivateAlice deactivates Alice's passport.
func (r *Registry) DeactivateAlice() {
	r.operate(merkle.TypeDeactivate, registry.Content{Act: registry.Deactivate, ID: r.Alice})
}

// EraseAlice erases Alice's passport, regardless of its status.
func (r *Registry) EraseAlice() {
	r.operate(merkle.TypeErase, registry.Content{Act: registry.Erase, ID: r.Alice})
}

// SetVaultEndpoint changes the endpoint of the built-in provider, r.Vault.
func (r *Registry) SetVaultEndpoint(url string) {
	r.operate(merkle.TypeUpdate, registry.Content{Act: registry.Update, ID: r.Vault, Record: r.vault(url)})
}

// SetVaultStatus sets the accreditation status of the built-in provider, r.Vault.
func (r *Registry) SetVaultStatus(leafType merkle.LeafType, status registry.OrgStatus) {
	r.accredit(leafType, r.Vault, status, 1)
}

// SetStrandAccepted appends r.Vault's acceptance of Alice's strand. If accepted is false, it appends a withdrawal instead.
func (r *Registry) SetStrandAccepted(accepted bool) {
	c := registry.AcceptanceContent{Iss: r.Vault, Sub: r.Alice, Strand: r.Strand.Digest, Accepted: &accepted, Iat: r.tick().Unix()}
	t := merkle.TypeWithdrawn
	k := merkle.StrandKey(string(r.Alice), r.Strand.Text)
	if accepted {
		t = merkle.TypeAccepted
	}
	r.enter(t, k, r.subjects[k].opening.Count, Must(c.Sign(r.listed, "sign-1")).Compact())
}

// ReplayFirstAcceptance appends the provider's first acceptance to the log again.
func (r *Registry) ReplayFirstAcceptance() {
	k := merkle.StrandKey(string(r.Alice), r.Strand.Text)
	r.enter(merkle.TypeAccepted, k, r.subjects[k].opening.Count, r.subjects[k].entries[0].JWS)
}

// AccreditationKeys returns the accreditation keys that the policy lists.
func (r *Registry) AccreditationKeys() []jws.Multikey {
	return []jws.Multikey{r.key.Public().Multikey()}
}

// AppendZoneVersion appends a version of the root zone to the log.
func (r *Registry) AppendZoneVersion(z registry.ZoneVersion) {
	r.enter(merkle.TypeZone, merkle.ZoneKey(), r.subjects[merkle.ZoneKey()].opening.Count, z.Text())
}

// AppendFillerLeaves appends leaves for the given number of filler passports, which no test looks up.
func (r *Registry) AppendFillerLeaves(count int) {
	for range count {
		r.AppendLeaf(merkle.TypeCreate, merkle.RecordKey(rand.Text()), 0, "")
	}
}

// CopyMapFrom replaces r's map with that of another branch, and leaves the log unchanged.
func (r *Registry) CopyMapFrom(other *Registry) { r.subjects = maps.Clone(other.subjects) }
