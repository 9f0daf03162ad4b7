//go:build e2e && linux

package distance

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

const (
	dataClass = "PurchasesAndSpendingHabit"
	authKeyID = "auth-1"
)

// A Provider is an accredited vault provider.
type Provider struct {
	ID registry.ID

	home     *Country
	endpoint string
	key      jws.PrivateKey
	gate     *Server // nil unless the provider was created by StartGate
}

// NewProvider registers a provider whose endpoint is https://NAME.example/. Its signing key is in the file NAME-sign.pem.
func (c *Country) NewProvider(name string) *Provider {
	c.Site.Run("key new --out %s.pem", name)
	c.Site.Run("key new --out %s-sign.pem", name)
	key, err := wallet.ReadKey(c.world.Path(name + "-sign.pem"))
	c.world.Must(err)

	p := &Provider{home: c, endpoint: "https://" + name + ".example/", key: key}
	p.ID = registry.ID(c.Site.Run("org create --name %s --rotation %[1]s.pem --sign-key sign=%[1]s-sign.pem --role provider "+
		"--endpoint %s %s", name, p.endpoint, c.writeFlags()))
	c.SetStatus(p.ID, "active")
	return p
}

// StartGate registers a provider, and starts its gate at a site. It returns when the gate is ready.
func (c *Country) StartGate(site *Site) *Provider {
	provider := c.NewProvider(site.name)
	c.AwaitPublication()
	provider.gate = site.serve("gate", provider.endpoint+"dcann",
		"gate --provider %s --sign-key %s-sign.pem --data gate --http :443"+tlsFlags+ZoneFlags, provider.ID, site.name)
	provider.gate.awaitReady()
	return provider
}

// SetStatus accredits or suspends an organisation. It does not wait for the publication.
func (c *Country) SetStatus(id registry.ID, status string) {
	c.Site.Run("org status --yes --accreditation-key %s/accreditation.pem --status %s %s %s", c.Code, status, id, c.writeFlags())
}

func (c *Country) writeFlags() string {
	return fmt.Sprintf("--registry %s --retry %s --proof-wait 0", c.Nodes[0].URL, testkit.WaitTimeout)
}

// A Person has a passport with public strands, and an authentication key for logging in at gates.
type Person struct {
	ID registry.ID

	home     *Country
	provider *Provider
	rotation jws.PrivateKey
	auth     jws.PrivateKey
	strands  []registry.Disclosure
	head     *registry.Operation
}

// NewPeople creates passports with one strand each, has the provider accept the strands, and waits for their publication. The
// provider may be in another country.
func (c *Country) NewPeople(count int, provider *Provider) []*Person {
	return c.NewPeopleWithStrands(count, provider, 1)
}

// NewPeopleWithStrands is like NewPeople, with the given number of strands in each passport.
func (c *Country) NewPeopleWithStrands(count int, provider *Provider, strands int) []*Person {
	w := c.world
	_, providerProof, err := provider.home.client.Bundle(w.Ctx, provider.ID, proof.Query{}, true)
	w.Must(err)

	people := make([]*Person, count)
	for some := range slices.Chunk(people, 16) {
		w.RunInParallel(len(some), func(i int) {
			some[i] = c.newPerson(provider, strands)
			for _, strand := range some[i].strands {
				w.Must(some[i].submitAcceptance(strand, providerProof))
			}
		})
	}
	c.AwaitPublication()
	return people
}

func (c *Country) newPerson(provider *Provider, strands int) *Person {
	w := c.world
	p := &Person{home: c, provider: provider, rotation: testkit.Key(), auth: testkit.Key()}

	for i := range strands {
		strand, err := registry.NewDisclosure(registry.Strand{ID: fmt.Sprint("purchases-", i), Provider: provider.ID,
			Path: "s/" + rand.Text(), Visibility: registry.Public, Class: []string{dpv.PersonalDataPrefix + dataClass}})
		w.Must(err)
		p.strands = append(p.strands, strand)
	}

	draft := wallet.Create(c.Code, &registry.Record{
		Kind:     registry.Passport,
		Rotation: []jws.Multikey{p.rotation.Public().Multikey()},
		Keys:     []registry.Key{{ID: authKeyID, Key: p.auth.Public().Multikey(), Use: []registry.Use{registry.UseAuth}}},
	})
	w.Must(draft.Pad(p.rotation, p.strands...))
	var err error
	p.head, err = draft.Sign(p.rotation, time.Now())
	w.Must(err)
	p.ID = p.head.ID

	_, err = c.client.Submit(w.Ctx, p.head.Bytes())
	w.Must(err)
	return p
}

func (p *Person) submitAcceptance(strand registry.Disclosure, providerProof []byte) error {
	content := registry.AcceptanceContent{Iss: p.provider.ID, Sub: p.ID, Strand: strand.Digest, Accepted: new(true),
		Iat: time.Now().Unix()}
	statement, err := content.Sign(p.provider.key, "sign")
	if err != nil {
		return err
	}

	ctx := p.home.world.Ctx
	if p.provider.home == p.home {
		_, err = p.home.client.Submit(ctx, []byte(statement.Compact()))
	} else {
		_, err = p.home.client.SubmitWith(ctx, wire.PathAcceptances, statement.Compact(), providerProof)
	}
	return err
}

// RemoveAuthKey removes the passport's authentication key. It does not wait for the publication.
func (p *Person) RemoveAuthKey() {
	w := p.home.world
	record := *p.head.Record
	record.Keys = []registry.Key{}
	content := registry.Content{Act: registry.Update, ID: p.ID, Prev: p.head.Name, Seq: p.head.Seq + 1, Iat: time.Now().Unix(),
		Record: &record}

	var err error
	p.head, err = content.Sign(p.rotation)
	w.Must(err)
	_, err = p.home.client.Submit(w.Ctx, p.head.Bytes())
	w.Must(err)
}

// CheckRecord returns an error unless r passes CheckComplete, and has the person's newest operation and endpoint.
func (p *Person) CheckRecord(r wire.Record) error {
	if err := CheckComplete(r); err != nil {
		return err
	}
	if r.ID != p.ID || r.Head != p.head.Name {
		return fmt.Errorf("the answer has operation %d of %s: expected operation %d of %s", r.Seq, r.ID, p.head.Seq, p.ID)
	}

	want := p.provider.endpoint + p.strands[0].Strand.Path + "/"
	if got := r.Strands[0].Endpoint; !slices.Equal(got, []string{want}) {
		return fmt.Errorf("%s has the endpoints %s: expected %s", p.ID, got, want)
	}
	return nil
}

// CreatePassports creates "count" passports in bulk, and waits for their publication. A provider accepts the strands of only the
// first "accepted" passports.
func (c *Country) CreatePassports(count, accepted int) (ids []registry.ID) {
	seed := rand.Text()
	c.Site.Run("bench fill -n %d --accept %d --seed %s --ids %[3]s.ids --accreditation-key %s/accreditation.pem --registry %s",
		count, accepted, seed, c.Code, c.Nodes[0].URL)
	c.AwaitPublication()

	for id := range strings.FieldsSeq(c.world.readFile(seed + ".ids")) {
		ids = append(ids, registry.ID(id))
	}
	return ids
}
