//go:build e2e && linux

package countries

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// vault represents a country's vault provider.
type vault struct {
	id   registry.ID
	sign jws.PrivateKey
	url  string
}

func (n *network) newVault(c *country) vault {
	v := vault{sign: testkit.Key(), url: fmt.Sprintf("https://vault.%s.example/", c.code)}
	v.id = n.register(c, string(c.code)+"-vault", "--sign-key sign=%s --name Vault --role provider --endpoint %s",
		v.sign.Public().Multikey(), v.url)
	return v
}

// register creates and accredits an organisation. Its rotation key is in the file NAME.pem.
func (n *network) register(c *country, name, format string, args ...any) registry.ID {
	n.Run("key new --out %s.pem", name)
	id := n.Run("org create --rotation %s.pem %s%s", name, fmt.Sprintf(format, args...), c.writing())
	n.Run("org status --accreditation-key %s/accreditation.pem --status active %s%s", c.code, id, c.writing())
	return registry.ID(id)
}

// writing returns the flags of a command that writes to the country.
func (c *country) writing() string {
	return " --retry 3m --proof-wait 0 --registry " + c.nodes[0].url()
}

// A person has a passport with one strand.
type person struct {
	id     registry.ID
	key    jws.PrivateKey
	vault  vault
	strand registry.Disclosure
	home   *country

	mu     sync.Mutex
	signed []signed // indexed by seq
}

// signed is a signed operation, with the country that it was sent to and the time of its acknowledgement.
type signed struct {
	*registry.Operation
	in           registry.Country
	acknowledged time.Time // zero until acknowledged
}

// newPerson signs a passport's create operation, but does not submit it.
func newPerson(home *country, v vault) *person {
	p := &person{key: testkit.Key(), vault: v, home: home}
	p.strand = rogue.Must(registry.NewDisclosure(registry.Strand{ID: "purchases", Provider: v.id, Path: "s/8f3c",
		Visibility: registry.Public,
		Class:      []string{dpv.PersonalDataPrefix + "PurchasesAndSpendingHabit"}}))
	d := wallet.Create(home.code, &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{p.key.Public().Multikey()},
		Keys: []registry.Key{{ID: "grant-1", Key: v.sign.Public().Multikey(), Use: []registry.Use{registry.UseGrant}}}})
	op := rogue.Must(rogue.Must(d, d.Pad(p.key, p.strand)).Sign(p.key, time.Now()))
	p.id = op.ID
	p.signed = []signed{{Operation: op, in: home.code}}
	return p
}

func (p *person) endpoint() string { return p.vault.url + p.strand.Strand.Path + "/" }

func (p *person) history() []signed {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.signed)
}

// The method accept submits the provider's acceptance of p's strand. The argument "of" is the provider's country.
func (n *network) accept(p *person, of *country) {
	said := rogue.Must(registry.AcceptanceContent{Iss: p.vault.id, Sub: p.id, Strand: p.strand.Digest, Accepted: new(true),
		Iat: time.Now().Unix()}.Sign(p.vault.sign, "sign")).Compact()
	if of == p.home {
		_, err := of.client.Submit(n.Ctx, []byte(said))
		n.Must(err)
		return
	}
	_, pages, err := of.client.Bundle(n.Ctx, p.vault.id, proof.Query{}, true)
	n.Must(err)
	_, err = p.home.client.SubmitWith(n.Ctx, wire.PathAcceptances, said, pages)
	n.Must(err)
}

// operate signs the passport's next operation, and submits it until it is acknowledged. The "to" argument is the destination
// country of a transfer, and is empty for other operations. The edits modify the record.
func (n *network) operate(p *person, act registry.Act, to registry.Country, edits ...func(*registry.Record)) {
	head := p.signed[len(p.signed)-1]
	record := *head.Record
	for _, edit := range edits {
		edit(&record)
	}
	op := rogue.Must(registry.Content{Act: act, ID: p.id, Prev: head.Name, Seq: head.Seq + 1, Iat: time.Now().Unix(),
		To: to, Record: &record}.Sign(p.key))

	p.mu.Lock()
	p.signed = append(p.signed, signed{Operation: op, in: p.home.code})
	p.mu.Unlock()
	// A retried transfer gets Misdirected if the first attempt has already closed the passport.
	if _, err := p.home.client.Submit(n.Ctx, op.Bytes()); to == "" || !errors.Is(err, registry.Misdirected) {
		n.Must(err)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.signed[op.Seq].acknowledged = time.Now()
}

// rotate replaces the rotation key of a passport.
func (n *network) rotate(p *person) {
	next := testkit.Key()
	n.operate(p, registry.Update, "", func(r *registry.Record) { r.Rotation = []jws.Multikey{next.Public().Multikey()} })
	p.key = next
}

// move moves a passport to another country, and retries each step through any crashes.
func (n *network) move(p *person, to *country) {
	n.operate(p, registry.Transfer, to.code)

	var arrival string
	n.until("the arrival of "+string(p.id), func() error {
		closing, err := wallet.FetchClosing(nil,
			func(q proof.Query) (*proof.Bundle, []byte, error) { return p.home.client.Bundle(n.Ctx, p.id, q, true) })
		if err == nil && closing.Bundle.Record.To == "" {
			err = errors.New("the source has not closed it")
		}
		if err == nil {
			arrival = rogue.Must(closing.Arrival(p.key, p.home.code, time.Now()))
			_, err = to.client.SubmitWith(n.Ctx, wire.PathArrivals, arrival, closing.Pages)
		}
		return err
	})

	n.until("the departure of "+string(p.id), func() error {
		there, err := to.client.SubjectBundle(n.Ctx, merkle.RecordKey(string(p.id)), true)
		if err == nil {
			_, err = p.home.client.SubmitWith(n.Ctx, wire.PathDepartures, arrival, there.JSON())
		}
		return err
	})

	p.home = to
	n.checkOneHome(p)
}

func (n *network) checkOneHome(p *person) {
	for _, c := range n.countries {
		if _, err := c.client.Home(n.Ctx, p.id); (c == p.home) != (err == nil) ||
			err != nil && !errors.Is(err, registry.Misdirected) {
			n.Must(fmt.Errorf("%s lives in %s, and %s says: %v", p.id, p.home.code, c.code, err))
		}
	}
}
