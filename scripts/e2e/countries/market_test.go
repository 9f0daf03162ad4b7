//go:build e2e && linux

package countries

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	random "math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	gates "github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

const (
	purpose   = dpv.PurposePrefix + "ServicePersonalisation"
	purchases = dpv.PersonalDataPrefix + "PurchasesAndSpendingHabit"
)

// market is a gate in the first country, and a company in the second.
type market struct {
	process *process
	gate    *gates.Gate
	shop    grant.Signer
}

// customer is a person with a private strand at the gate. The strand's only file contains the passport's DID.
type customer struct {
	*person
	session *gates.Session
	grants  grant.Signer
	path    string
}

// openMarket starts the gate outside the network namespaces, because a gate without a TLS certificate needs a localhost endpoint.
func (a *attack) openMarket() {
	m := &market{shop: grant.Signer{KeyID: "sign", Key: testkit.Key()}}
	m.shop.ID = a.register(a.countries[1], "shop", "--sign-key sign=%s --name Shop --role recipient --domain shop.example "+
		"--use ServicePersonalisation:PurchasesAndSpendingHabit", m.shop.Key.Public().Multikey())

	port := testkit.FreePort(a.T)
	url := "http://localhost:" + port + "/"
	key := a.newKey()
	id := a.register(a.countries[0], "gate", "--sign-key %s --name Gate --role provider --endpoint %s", key, url)
	a.shows(id, `"status":"active","epoch"`)

	m.process = &process{address: "127.0.0.1:" + port}
	m.process.Process = a.servers.NewServer("gate", "gate --provider %s --data gate --min-free 32MiB --max-deposits 100000 "+
		"--refresh %s --http %s%s --sign-key %s", id, refresh, m.process.address, follow, key)
	a.market = m
	a.processes = append(a.processes, m.process)
	a.restartGate(func() {})

	var err error
	m.gate, err = gates.Discover(a.Ctx, id, &registry.Record{Endpoints: []registry.Endpoint{{URL: url}}}, direct.Transport)
	a.Must(err)
}

// restartGate kills the gate, runs the callback, and returns when the gate is ready again.
func (a *attack) restartGate(meanwhile func()) {
	defer a.excuses.begin(excuse{cause: gateDown})()
	a.market.process.Kill()
	meanwhile()
	a.market.process.Start()
	a.awaitOK(a.market.process.url() + "/dcann/readyz")
}

// rotateGate adds a new signing key to the gate's record, restarts the gate with it, and then retires the old key.
func (a *attack) rotateGate() {
	m := a.market
	c := a.countries[0]
	key := a.newKey()
	id := strings.TrimSuffix(key, ".pem")
	a.Run("org update --key gate.pem --sign-key %s=%s %s%s", id, key, m.gate.Provider, c.writing())
	a.recovers(c)
	a.shows(m.gate.Provider, id)
	a.restartGate(func() { m.process.Args[len(m.process.Args)-1] = key })
	a.Run("org update --key gate.pem --replace %s %s%s", key, m.gate.Provider, c.writing())
}

func (a *attack) newCustomers(people []*person) []*customer {
	all := make([]*customer, len(people))
	a.RunInParallel(len(people), func(i int) { all[i] = a.newCustomer(people[i]) })
	return all
}

func (a *attack) newCustomer(p *person) *customer {
	auth := grant.Signer{ID: p.id, KeyID: "auth-1", Key: testkit.Key()}
	c := &customer{person: p, session: a.market.gate.As(auth, gates.ScopeHolder),
		grants: grant.Signer{ID: p.id, KeyID: "grant-1", Key: testkit.Key()}}
	a.operate(p, registry.Update, "", func(r *registry.Record) {
		r.Keys = []registry.Key{{ID: auth.KeyID, Key: auth.Key.Public().Multikey(), Use: []registry.Use{registry.UseAuth}},
			{ID: c.grants.KeyID, Key: c.grants.Key.Public().Multikey(), Use: []registry.Use{registry.UseGrant}}}
	})
	a.shows(p.id, auth.KeyID)

	a.until("a place", func() error {
		folder, err := c.session.Place(a.Ctx, "orders", "")
		c.path = folder.Path
		return err
	})

	d := rogue.Must(registry.NewDisclosure(registry.Strand{ID: "orders", Provider: a.market.gate.Provider, Path: c.path,
		Visibility: registry.Granted, Class: []string{purchases}}))
	a.operate(p, registry.Update, "", func(r *registry.Record) {
		r.Strands = slices.Sorted(slices.Values(slices.Concat(r.Strands, []registry.Digest{d.Digest})))
	})
	a.shows(p.id, string(d.Digest))

	a.until("a file", func() error {
		if _, err := c.session.Disclose(a.Ctx, "orders", d.Text); err != nil {
			return err
		}
		return c.session.Put(a.Ctx, c.path, "owner.txt",
			gates.Upload{Body: strings.NewReader(string(p.id)), Size: int64(len(p.id)), Type: "text/plain"})
	})
	return c
}

// The method serve runs a.trade for all customers concurrently, and keeps the company's copy of the root zone up to date
// meanwhile.
func (a *attack) serve(customers []*customer) {
	zone, err := federation.NewFollower(federation.Config{Root: rogue.Must(os.ReadFile(a.Path("zone/1.root.json"))),
		Sources: []string{a.Path("zone")}, Dir: federation.Dir(a.Path("shop-zone")), Now: time.Now})
	a.Must(err)
	defer zone.Close()
	ctx, done := context.WithCancel(a.Ctx)
	a.all(func() { zone.Run(ctx, zoneRefresh, func(error) {}) }, func() { // a failed refresh shows up as failed reads
		defer done()
		a.RunInParallel(len(customers), func(i int) { a.trade(customers[i], zone) })
	})
}

// The method trade makes a customer issue and revoke a grant repeatedly. The company reads before and after each revocation.
func (a *attack) trade(c *customer, zone *federation.Follower) {
	for !a.over.Load() {
		now := time.Now().Unix()
		g := rogue.Must(grant.Content{Aud: a.market.gate.Provider, Grantee: grant.Grantee{ID: a.market.shop.ID, Epoch: 1},
			Nonce: rand.Text(), Iat: now, Exp: now + 86400, Paths: []string{c.path},
			Permission: grant.Permission{Actions: []grant.Action{grant.Read}, Class: []string{purchases}, Purpose: purpose},
		}.Sign(c.grants))
		a.until("a deposit", func() error {
			_, err := c.session.Deposit(a.Ctx, g)
			return err
		})
		a.until("the company's access", func() error { return a.use(c, g, zone) })
	}
}

// The method use lets the company read under a grant for a while, and then revokes the grant. It returns an error only if the
// company cannot get access at the start. Each call creates a new resolver, which holds no evidence of earlier forks.
func (a *attack) use(c *customer, g *grant.Grant, zone *federation.Follower) error {
	r := resolver.New(zone, resolver.Options{MaxStale: time.Hour})
	defer r.Close()
	shop := company.New(a.market.shop, r, company.Options{})
	defer shop.Close()
	access, err := shop.Resume(a.Ctx, g)
	if err != nil {
		return err
	}

	for end := time.Now().Add(random.N(time.Minute)); !a.over.Load() && time.Now().Before(end); {
		a.read(c, access, false)
		a.Sleep(random.N(400 * time.Millisecond))
	}

	a.until("a revocation", func() error {
		asked := time.Now()
		_, err := c.session.Revoke(a.Ctx, g.Name)
		if err != nil {
			a.refusal("a revocation is refused as "+string(grant.ReasonOf(err)),
				situation{a.excuses.all(), c.history(), asked}.excusesGate(err), asked, err)
		}
		return err
	})
	for range 3 {
		a.read(c, access, true)
	}
	return nil
}

// The method read fetches the customer's file, and checks the result. The last argument says whether the gate has acknowledged
// the revocation.
func (a *attack) read(c *customer, access *company.Access, revoked bool) {
	asked := time.Now()
	got, err := fetchFile(a.Ctx, access)
	a.Must(nil)
	switch {
	case err == nil:
		if err := judgeRead(got, string(c.id), revoked); err != nil {
			a.Must(fmt.Errorf("WRONG READ at %s: %w", asked.Format(time.TimeOnly), err))
		}
		a.count("reads")
	case revoked && errors.Is(err, grant.Revoked):
		a.count("reads refused after their revocation")
	default:
		a.refusal("a read is refused as "+string(grant.ReasonOf(err)),
			situation{a.excuses.all(), c.history(), asked}.excusesRead(err), asked, err)
	}
}

// fetchFile returns the file, or an error with a grant.Reason.
func fetchFile(ctx context.Context, access *company.Access) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, outage)
	defer cancel()
	res, err := access.Client().Do(rogue.Must(http.NewRequestWithContext(ctx, http.MethodGet, access.Locations()[0]+"owner.txt", nil)))
	if err == nil && res.StatusCode != http.StatusOK {
		return "", gates.Refusal(res)
	}
	_, body, err := probe.ReadResponse(res, err)
	if _, reasoned := errors.AsType[*grant.Error](err); err != nil && !reasoned {
		err = grant.Errorf(gates.Unreachable, "%v", err)
	}
	return string(body), err
}
