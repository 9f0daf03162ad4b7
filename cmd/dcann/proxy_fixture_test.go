package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver/gate"
)

// proxyFixture is a deployment with two gates. One faulty proxy is in front of their public addresses and admin sockets.
type proxyFixture struct {
	*deployment
	proxy          faultproxy.Proxy
	first, second  *proxiedGate
	trust, sockets string // a file and a directory
	attestor       registry.ID
	club           *club
	telecomID      string
	sharedCustomer *customer
	names          int // calls of uniqueName
	uses           int // calls of anyCustomer
}

type proxiedGate struct {
	testVault
	admin string
}

// A frontend serves a gate behind the proxy, and returns its address.
type frontend func(p *faultproxy.Proxy, gate http.Handler) (address string)

// newProxyFixture starts the gates. program, if not empty, is another dcann to run them with. front may be nil.
func newProxyFixture(t *testing.T, program string, front frontend) *proxyFixture {
	sockets, err := os.MkdirTemp("", "dcann-") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(sockets) })

	w := &proxyFixture{deployment: newDeployment(t), sockets: sockets}
	w.trust = w.tempFile(w.orgAdmin.mustRun("trust") + "\n")
	w.attestor = w.addOrganisation("State", "--role", "attestor").ID
	if front == nil {
		front = func(p *faultproxy.Proxy, gate http.Handler) string {
			s := newServer(p.Handler(gate))
			t.Cleanup(s.Close)
			return s.Listener.Addr().String()
		}
	}
	w.first = w.startGate("First", program, front)
	w.second = w.startGate("Second", program, front)
	return w
}

func onLocalhost(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

func (w *proxyFixture) startGate(name, program string, front frontend) *proxiedGate {
	address := freeAddress(w.t)
	socket := filepath.Join(w.sockets, name)
	g := &proxiedGate{admin: "unix:" + socket + "-proxy"}
	g.url = "http://" + onLocalhost(front(&w.proxy, forwardTo("tcp", address))) + "/"
	g.id = string(w.addOrganisation(name, "--role", "provider", "--endpoint", g.url).ID)
	w.serve(program, "gate", "--provider", g.id, "--sign-key", w.orgAdmin.file(name+" sign"), "--http", address, "--min-free", "1MiB",
		"--admin", "unix:"+socket, "--no-notices", "--requests-per-second", "-1", "--lookups-per-second", "-1")

	l, err := service.Listen(new(net.ListenConfig), w.t.Context(), "unix", socket+"-proxy")
	w.check(err)
	s := unstartedServer(w.proxy.Handler(forwardTo("unix", socket)))
	s.Listener.Close()
	s.Listener = l
	s.Start()
	w.t.Cleanup(s.Close)
	return g
}

func forwardTo(network, address string) http.Handler {
	backend := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "localhost"})
	backend.Transport = &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return outbound.Dial(new(net.Dialer), ctx, network, address)
	}}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the server may close the body while the transport still reads it
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		backend.ServeHTTP(w, r)
	})
}

// serve starts a server, and waits until it is ready.
func (w *proxyFixture) serve(program string, args ...string) {
	data := w.orgAdmin.file(w.uniqueName())
	args = append(args, "--registry", w.address, "--trust", w.trust, "--data", data, "--ready-file", data+".ready")
	if program == "" {
		startCommand(w.t, nil, args...)
	} else {
		proc.Start(w.t, exec.Command(program, args...))
	}
	testkit.Until(w.t, func() error { return readJSON(data+".ready", new(server.Readiness)) })
}

// uniqueName returns a word that no other call returns.
func (w *proxyFixture) uniqueName() string {
	w.names++
	return fmt.Sprintf("n%05d", w.names)
}

// tempFile returns the path of a new file with this text.
func (w *proxyFixture) tempFile(text string) string {
	path := w.orgAdmin.file(w.uniqueName())
	writeText(w.t, path, text)
	return path
}

// adminArgs returns a provider's command line.
func (g *proxiedGate) adminArgs(args ...string) []string {
	return slices.Concat([]string{"gate"}, args, []string{"--admin", g.admin})
}

// club is a coalition with a table, and a wallet's host that lists its offer.
type club struct{ id, offer, offers, host string }

// coalition starts the coalition and the wallet host on first use.
func (w *proxyFixture) coalition() *club {
	if w.club != nil {
		return w.club
	}

	address := freeAddress(w.t)
	host := freeAddress(w.t)
	admin := "unix:" + filepath.Join(w.sockets, "club")
	id := w.addOrganisation("Club", "--role", "recipient", "--domain", onLocalhost(address), "--use", "NonCommercialResearch:"+purchases).ID
	questions := w.tempFile(`{"v":1,"id":"spent","every":"quarter","by":{"age":[18,40]},"edges":[0,100,1000],"texts":{
"en":{"title":"Spending","age":"Age","value":"Euros"},"de":{"title":"Ausgaben","age":"Alter","value":"Euro"}}}`)
	w.serve("", "coalition", "--coalition", string(id), "--sign-key", w.orgAdmin.file("Club sign"), "--http", address, "--admin", admin,
		"--questions", questions, "--class", purchases, "--poll", "24h")
	w.orgAdmin.mustRun("coalition", "publish", "--admin", admin, "--retry", "1m")

	w.serve("", "wallet", "serve", "--http", host)
	offers := w.download(grant.OffersURL(onLocalhost(address)), "")
	offer, err := grant.ParseOffer(strings.TrimSpace(offers))
	w.check(err)
	w.club = &club{
		id:     string(id),
		offer:  offer.ID + "@" + string(id),
		offers: w.tempFile(offers),
		host:   "http://dcann-wallet." + onLocalhost(host),
	}

	testkit.Until(w.t, func() error {
		code, _, stderr := w.orgAdmin.run(w.t.Context(), "offer", "show", w.club.offer, "--wallet-url", w.club.host)
		if code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	return w.club
}

// countMembers counts the customers of the second gate who have a file and a grant.
func (w *proxyFixture) countMembers() (n int) {
	var customers []gate.Customer
	w.check(json.Unmarshal([]byte(w.orgAdmin.mustRun(w.second.adminArgs("customer", "list", "-o", "json")...)), &customers))
	for _, c := range customers {
		if c.Files == 1 && c.Grants == 1 {
			n++
		}
	}
	return n
}

// telecom starts an attestor with the demo's login on first use, and returns its identifier.
func (w *proxyFixture) telecom() string {
	if w.telecomID != "" {
		return w.telecomID
	}

	address := freeAddress(w.t)
	login := freeAddress(w.t)
	if !isVirtual() { // only 127.0.0.1 has a domain name
		address = "127.0.0.1:" + testkit.Port(w.t)
		login = "127.0.0.1:" + testkit.Port(w.t)
	}
	w.telecomID = string(w.addOrganisation("Telecom", "--role", "attestor", "--domain", onLocalhost(address)).ID)

	startCommand(w.t, nil, "demo", "login", "--http", login)
	testkit.Until(w.t, func() error {
		answer, err := http.Get("http://" + login)
		if err == nil {
			answer.Body.Close()
		}
		return err
	})

	w.serve("", "attestor", "--attestor", w.telecomID, "--sign-key", w.orgAdmin.file("Telecom sign"), "--kind", "mobile",
		"--http", address, "--oidc-issuer", "http://"+login, "--oidc-client-id", "dcann")
	return w.telecomID
}

// loginBrowser logs in at each address that is written to it.
type loginBrowser struct {
	t       *testing.T
	account string
}

func (b loginBrowser) Write(line []byte) (int, error) {
	if address := strings.TrimSpace(string(line)); strings.HasPrefix(address, "http://") {
		jar, _ := cookiejar.New(nil)
		browser := &http.Client{Jar: jar}
		form, err := browser.Get(address)
		if err != nil {
			b.t.Fatal(err)
		}
		form.Body.Close()
		back, err := browser.PostForm(form.Request.URL.String(), url.Values{"account": {b.account}})
		if err != nil {
			b.t.Fatal(err)
		}
		back.Body.Close()
	}
	return len(line), nil
}

func (w *proxyFixture) download(address, token string) string {
	r, err := http.NewRequest(http.MethodGet, address, nil)
	w.check(err)
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := http.DefaultClient.Do(r)
	w.check(err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	w.check(err)
	return string(text)
}

// customer is a holder with purchases/2026.json at the first gate. Its methods query the gates directly, because a
// wallet command would finish pending work and so hide a failure.
type customer struct {
	*person
	fixture  *proxyFixture
	id       string
	sessions map[*proxiedGate]*vault.Session
}

func (w *proxyFixture) newCustomer() *customer {
	p, id := w.addHolder(&w.first.testVault)
	return &customer{person: p, fixture: w, id: id, sessions: map[*proxiedGate]*vault.Session{}}
}

// anyCustomer returns a shared customer, for actions that change neither the passport nor 2026.json. It is replaced
// every 12 calls to keep its lists short.
func (w *proxyFixture) anyCustomer() *customer {
	if w.uses%12 == 0 {
		w.sharedCustomer = w.newCustomer()
	}
	w.uses++
	return w.sharedCustomer
}

func (c *customer) signer(use string) grant.Signer {
	key, err := wallet.Dir(c.file("wallet")).Key(use)
	c.fixture.check(err)
	return grant.Signer{ID: registry.ID(c.id), KeyID: use + "-1", Key: key}
}

func (c *customer) sessionAt(g *proxiedGate) *vault.Session {
	if c.sessions[g] == nil {
		record := &registry.Record{Endpoints: []registry.Endpoint{{URL: g.url}}}
		found, err := vault.Discover(c.t.Context(), registry.ID(g.id), record, http.DefaultTransport)
		c.fixture.check(err)
		c.sessions[g] = found.As(c.signer("auth"), vault.ScopeHolder)
	}
	return c.sessions[g]
}

func (c *customer) holdings(g *proxiedGate) vault.Holder {
	held, err := c.sessionAt(g).Holder(c.t.Context())
	c.fixture.check(err)
	return held
}

// place returns the zero Place if the customer has none for the strand.
func (c *customer) place(g *proxiedGate, strand string) vault.Place {
	for _, p := range c.holdings(g).Places {
		if p.ID == strand {
			return p
		}
	}
	return vault.Place{}
}

// files returns the contents of a strand by their names.
func (c *customer) files(g *proxiedGate, strand string) map[string]string {
	contents := map[string]string{}
	path := c.place(g, strand).Path
	if path == "" {
		return contents
	}

	files, err := c.sessionAt(g).Files(c.t.Context(), path)
	c.fixture.check(err)
	token, err := c.sessionAt(g).Token(c.t.Context())
	c.fixture.check(err)
	for _, f := range files {
		contents[f.Name] = c.fixture.download(g.url+path+"/"+f.Name, token.AccessToken)
	}
	return contents
}

func (c *customer) content(name string) string { return c.files(c.fixture.first, "purchases")[name] }

// liveGrants returns the names of the customer's live grants.
func (c *customer) liveGrants(g *proxiedGate) (names []string) {
	for _, held := range c.holdings(g).Grants {
		if held.Status == vault.Live {
			names = append(names, string(held.Name))
		}
	}
	return names
}

// account returns the first gate's view of the customer.
func (c *customer) account() (a gate.Customer) {
	c.fixture.check(json.Unmarshal([]byte(c.fixture.orgAdmin.mustRun(c.fixture.first.adminArgs("customer", "show", c.id, "-o", "json")...)), &a))
	return a
}

// grantToShop lets the shop read and append. It returns the grant's name, and the shop's file of it.
func (c *customer) grantToShop(shapes ...string) (name, file string) {
	link := c.fixture.requestLink(func(a *grant.Ask, _ *grant.Signer) {
		a.Actions = append(a.Actions, grant.Append)
		a.Shapes = shapes
	})
	var made struct{ Name, Grant string }
	c.fixture.check(json.Unmarshal([]byte(c.mustRun("grant", "approve", "--yes", "-o", "json", link)), &made))
	return made.Name, c.fixture.tempFile(made.Grant)
}

// attestationFile returns a file with a new identity link for the customer.
func (c *customer) attestationFile() string {
	w := c.fixture
	return w.tempFile(w.orgAdmin.mustRun("attest", "--trust", w.trust, "--attestor", string(w.attestor), "--kind", "passport",
		"--sign-key", w.orgAdmin.file("State sign"), "--claim", "given_name=Alice", c.id))
}
