//go:build e2e && linux

package programs

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// This file simulates the real (not cloned) customers of BenchmarkCustomers, and the company's application.

const (
	maxPeople  = 500 // maximum number of real customers; the others are clones
	maxReaders = 100 // real customers whose records the application reads
)

// person is a customer with a passport, a strand with one file, and a grant that is never revoked.
type person struct {
	rotation       jws.PrivateKey
	auth, granting grant.Signer
	head           *registry.Operation
	strand         registry.Disclosure
	session        *vault.Session
	grant          grant.Name
}

// revocable is an extra grant that a phase will revoke.
type revocable struct {
	holder *person
	name   grant.Name
}

// addTemplate adds the template customer, whose rows are cloned. The customer signs in once, and the application reads the
// customer's records once.
func (c *crowd) addTemplate() {
	c.template = c.newPeople(1)[0]
	c.RetryUntilOK(func() error { return c.logIn(c.T.Context(), c.template) })
	c.RetryUntilOK(func() error { return c.readRecords(c.T.Context(), c.template) })
}

func (c *crowd) addPeople(n, revocations int) {
	c.people = c.newPeople(n)
	c.revocable = make(chan revocable, revocations)
	c.forAll(revocations, func(i int) error {
		p := c.people[i%n]
		name, err := c.acceptOffer(p)
		if err == nil {
			c.revocable <- revocable{p, name}
		}
		return err
	})
}

// newPeople creates n customers. All customers finish one step before any of them begins the next. They therefore share each wait
// for the registry to publish its log.
func (c *crowd) newPeople(n int) []*person {
	ctx := c.T.Context()
	people := make([]*person, n)
	for i := range people {
		people[i] = c.newPerson()
	}
	submit := func(i int) error {
		_, err := c.registry.Submit(ctx, people[i].head.Bytes())
		return err
	}
	publish := func() {
		// "dcann prove" waits until one record is published. Write that record last, so that the wait covers all the others.
		c.forAll(n-1, submit)
		c.forAll(1, func(int) error { return submit(n - 1) })
		c.Run("prove %s", people[n-1].head.ID)
	}

	publish()
	c.forAll(n, func(i int) error { return c.addStrand(people[i]) })
	publish()

	c.forAll(n, func(i int) error {
		p := people[i]
		if _, err := p.session.Disclose(ctx, p.strand.Strand.ID, p.strand.Text); err != nil {
			return err
		}

		today := time.Now().UTC().Format(time.DateOnly)
		record := `{"id":"1","orderDate":"` + today + `","seller":"Shop","name":"Tea",` +
			`"orderQuantity":1,"price":"1.00","priceCurrency":"EUR"}` + "\n"
		upload := vault.Upload{Body: strings.NewReader(record), Size: int64(len(record)), Type: "application/x-ndjson"}
		return p.session.Put(ctx, p.strand.Strand.Path, "purchase/"+today[:7]+".shop.ndjson", upload)
	})
	c.forAll(n, func(i int) (err error) {
		people[i].grant, err = c.acceptOffer(people[i])
		return err
	})
	return people
}

// forAll runs the callback concurrently for each i from 0 to n-1, and retries each call until it succeeds.
func (c *crowd) forAll(n int, step func(i int) error) {
	c.T.Helper()
	const width = 50
	errs := make([]error, width)
	var workers sync.WaitGroup
	for w := range width {
		workers.Go(func() {
			for i := w; i < n && errs[w] == nil; i += width {
				errs[w] = testkit.PollUntilOK(c.T.Context(), testkit.WaitTimeout, func() error { return step(i) })
			}
		})
	}

	workers.Wait()
	c.Must(errors.Join(errs...))
}

func (c *crowd) newPerson() *person {
	p := &person{rotation: testkit.Key()}
	auth := testkit.Key()
	granting := testkit.Key()
	p.head = rogue.Must(wallet.Create("xz", &registry.Record{
		Kind:     registry.Passport,
		Rotation: []jws.Multikey{p.rotation.Public().Multikey()},
		Strands:  []registry.Digest{registry.DigestOf(sha256.Sum256(nil))}, // a decoy
		Keys: []registry.Key{
			{ID: "auth-1", Key: auth.Public().Multikey(), Use: []registry.Use{registry.UseAuth}},
			{ID: "grant-1", Key: granting.Public().Multikey(), Use: []registry.Use{registry.UseGrant}},
		},
	}).Sign(p.rotation, time.Now()))

	p.auth = grant.Signer{ID: p.head.ID, KeyID: "auth-1", Key: auth}
	p.granting = grant.Signer{ID: p.head.ID, KeyID: "grant-1", Key: granting}
	p.session = c.vault.As(p.auth, vault.ScopeHolder)
	return p
}

// addStrand creates a folder at the gate, and signs the operation that adds a strand for that folder.
func (c *crowd) addStrand(p *person) error {
	place, err := p.session.Place(c.T.Context(), "purchases", "")
	if err != nil {
		return err
	}
	p.strand = rogue.Must(registry.NewDisclosure(registry.Strand{ID: "purchases", Provider: c.provider, Path: place.Path,
		Visibility: registry.Granted, Class: c.offer.Class}))

	record := p.head.Record.Clone()
	record.Strands = []registry.Digest{p.strand.Digest}
	update := registry.Content{Act: registry.Update, ID: p.head.ID, Prev: p.head.Name, Seq: 1, Iat: time.Now().Unix(), Record: record}
	p.head = rogue.Must(update.Sign(p.rotation, p.strand))
	return nil
}

// acceptOffer deposits a new grant, and waits until the application has received its webhook.
func (c *crowd) acceptOffer(p *person) (grant.Name, error) {
	content := c.offer.Request().Approve(c.provider, []string{p.strand.Strand.Path}, 1, 0, time.Now())
	g := rogue.Must(content.Sign(p.granting))
	if _, err := p.session.Deposit(c.T.Context(), g); err != nil {
		return "", err
	}
	return g.Name, c.awaitWebhook(c.T.Context(), customers.EventGranted, g.Name)
}

func permissionID(name grant.Name) string {
	return fmt.Sprintf("prm_%.12x", sha256.Sum256([]byte(name)))
}

// arrival returns a channel that receives a value when the application gets a webhook of this kind for this grant.
func (c *crowd) arrival(kind customers.EventType, permission string) chan struct{} {
	arrived, _ := c.webhooks.LoadOrStore(string(kind)+permission, make(chan struct{}, 1))
	return arrived.(chan struct{})
}

func (c *crowd) handleWebhook(w http.ResponseWriter, r *http.Request) {
	var e customers.Event
	if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	select {
	case c.arrival(e.Type, e.Data.Permission) <- struct{}{}:
	default: // a duplicate delivery
	}
}

func (c *crowd) awaitWebhook(ctx context.Context, kind customers.EventType, name grant.Name) error {
	select {
	case <-c.arrival(kind, permissionID(name)):
		return nil
	case <-ctx.Done():
	case <-time.After(requestTimeout):
	}
	return fmt.Errorf("the webhook %s has not come", kind)
}

// The method revoke signs a holder in at the gate, revokes a grant, and waits for the webhook.
func (c *crowd) revoke(ctx context.Context, _ int) error {
	g := <-c.revocable
	if _, err := c.vault.As(g.holder.auth, vault.ScopeHolder).Revoke(ctx, g.name); err != nil {
		return err
	}
	return c.awaitWebhook(ctx, customers.EventRevoked, g.name)
}

func (c *crowd) signInAtGate(ctx context.Context, i int) error {
	_, err := c.vault.Token(ctx, c.people[i%len(c.people)].auth, vault.ScopeHolder)
	return err
}

func (c *crowd) signInAtConnector(ctx context.Context, i int) error {
	return c.logIn(ctx, c.people[i%len(c.people)])
}

func (c *crowd) readOne(ctx context.Context, i int) error {
	return c.readRecords(ctx, c.people[i%min(len(c.people), maxReaders)])
}

// warmUp reads the records of the first maxReaders customers, so that the connector fetches each customer's proofs and tokens.
func (c *crowd) warmUp() {
	c.forAll(min(len(c.people), maxReaders), func(i int) error { return c.readOne(c.T.Context(), i) })
}

// readRecords reads a customer's purchases through the connector.
func (c *crowd) readRecords(ctx context.Context, p *person) error {
	address := fmt.Sprintf("%s/v1/customers/%s/records/purchase?permission=%s", c.api, p.head.ID, permissionID(p.grant))
	_, body, err := c.send(ctx, nil, "GET", address, nil)
	if err == nil && !strings.Contains(body, "Tea") {
		return fmt.Errorf("the answer lacks the purchase: %s", body)
	}
	return err
}

var loginField = regexp.MustCompile(`name="login" value="(\w+)"`)

// logIn performs an OpenID Connect sign-in, acting as the browser, the wallet and the application.
func (c *crowd) logIn(ctx context.Context, p *person) error {
	jar := rogue.Must(cookiejar.New(nil))
	verifier := oauth2.GenerateVerifier()
	query := url.Values{"client_id": {"app"}, "redirect_uri": {callback}, "response_type": {"code"}, "scope": {"openid"},
		"code_challenge_method": {"S256"}, "code_challenge": {oauth2.S256ChallengeFromVerifier(verifier)}}
	_, page, err := c.send(ctx, jar, "GET", c.public+"/authorize?"+query.Encode(), nil)
	login := loginField.FindStringSubmatch(page)
	if login == nil {
		return errors.Join(errors.New("the connector shows no login page"), err)
	}

	link, _, err := c.send(ctx, jar, "POST", c.public+"/wallet", url.Values{"login": {login[1]}, "wallet": {"https://wallet.example/"}})
	if err != nil {
		return err
	}
	asked, err := grant.ParseLink(link)
	if err != nil {
		return err
	}

	back, _, err := c.send(ctx, jar, "GET", rogue.Must(asked.SignedIn(p.granting, nil, time.Now())), nil)
	if err != nil {
		return err
	}
	code := rogue.Must(url.Parse(back)).Query().Get("code")
	_, _, err = c.send(ctx, nil, "POST", c.public+"/token", url.Values{"grant_type": {"authorization_code"}, "code": {code},
		"redirect_uri": {callback}, "code_verifier": {verifier}, "client_id": {"app"}, "client_secret": {c.secret}})
	return err
}

// The method send makes a request to the connector, without following redirects. The cookie jar and the form may be nil.
func (c *crowd) send(ctx context.Context, jar http.CookieJar, method, address string, form url.Values) (location, body string, _ error) {
	r := rogue.Must(http.NewRequestWithContext(ctx, method, address, strings.NewReader(form.Encode())))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if strings.HasPrefix(address, c.api+"/") {
		r.Header.Set("Authorization", "Bearer "+c.secret)
	}

	browser := http.Client{Transport: c.transport, Jar: jar,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	answer, err := browser.Do(r)
	if err != nil {
		return "", "", err
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode >= http.StatusBadRequest {
		err = fmt.Errorf("%s %s: %s: %.300s", method, r.URL.Path, answer.Status, text)
	}
	return answer.Header.Get("Location"), string(text), err
}
