package clitest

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
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// proxyFixture is a deployment with two gates. One faulty proxy is in front of their public addresses and admin sockets.
type proxyFixture struct {
	*deployment
	proxy          faultproxy.Proxy
	first, second  *proxiedGate
	front          frontend
	third          *proxiedGate // see gateWithUpstream
	storage        *storage
	trust, sockets string // the trust file, and the directory of the admin sockets
	attestor       registry.ID
	club           *club
	telecomID      string
	sharedCustomer *customer
	names          int // number of calls to uniqueName
	uses           int // number of calls to anyCustomer
}

type proxiedGate struct {
	testVault
	admin string
}

// A frontend serves a gate behind the proxy, and returns its address.
type frontend func(p *faultproxy.Proxy, gate http.Handler) (address string)

// newProxyFixture starts the deployment and its two gates. If front is nil, a plain HTTP server is used.
func newProxyFixture(t *testing.T, front frontend) *proxyFixture {
	sockets := testkit.SocketDir(t)

	f := &proxyFixture{deployment: newDeployment(t), sockets: sockets}
	f.trust = f.tempFile(f.orgAdmin.mustRun("trust") + "\n")
	f.attestor = f.addOrganisation("State", "--role", "attestor").ID
	if front == nil {
		front = func(p *faultproxy.Proxy, gate http.Handler) string {
			s := newServer(p.WrapHandler(gate))
			t.Cleanup(s.Close)
			return s.Listener.Addr().String()
		}
	}
	f.front = front
	f.first = f.startGate("First")
	f.second = f.startGate("Second")
	return f
}

// gateWithUpstream returns a third gate, whose upstream is f.storage. It starts the gate and the upstream on first use.
func (f *proxyFixture) gateWithUpstream() *proxiedGate {
	if f.third == nil {
		f.storage = newStorage(f.t)
		f.third = f.startGate("Third", "--upstream", f.storage.url)
	}
	return f.third
}

func onLocalhost(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

func (f *proxyFixture) startGate(name string, flags ...string) *proxiedGate {
	address := freeAddress(f.t)
	socket := filepath.Join(f.sockets, name)
	g := &proxiedGate{admin: "unix:" + socket + "-proxy"}
	g.url = "http://" + onLocalhost(f.front(&f.proxy, forwardTo("tcp", address))) + "/"
	g.id = string(f.addOrganisation(name, "--role", "provider", "--endpoint", g.url).ID)
	f.serve(append([]string{"gate", "--provider", g.id, "--sign-key", f.orgAdmin.file(name + " sign"), "--http", address,
		"--min-free", "1MiB", "--admin", "unix:" + socket, "--no-notices", "--requests-per-second", "-1", "--lookups-per-second", "-1"},
		flags...)...)

	l, err := httpservice.Listen(new(net.ListenConfig), f.t.Context(), "unix", socket+"-proxy")
	f.check(err)
	s := unstartedServer(f.proxy.WrapHandler(forwardTo("unix", socket)))
	s.Listener.Close()
	s.Listener = l
	s.Start()
	f.t.Cleanup(s.Close)
	return g
}

func forwardTo(network, address string) http.Handler {
	backend := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "localhost"})
	backend.Transport = &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return outbound.Dial(new(net.Dialer), ctx, network, address)
	}}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // read the body first, since the server may close it while the transport is reading
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		backend.ServeHTTP(w, r)
	})
}

// serve starts a server, and waits until it is ready.
func (f *proxyFixture) serve(args ...string) {
	data := f.orgAdmin.file(f.uniqueName())
	args = append(args, "--registry", f.address, "--trust", f.trust, "--data", data, "--ready-file", data+".ready")
	startCommand(f.t, nil, args...)
	testkit.RetryUntilOK(f.t, func() error { return readJSON(data+".ready", new(server.Addresses)) })
}

func (f *proxyFixture) uniqueName() string {
	f.names++
	return fmt.Sprintf("n%05d", f.names)
}

// tempFile writes text to a new file, and returns its path.
func (f *proxyFixture) tempFile(text string) string {
	path := f.orgAdmin.file(f.uniqueName())
	writeText(f.t, path, text)
	return path
}

// adminArgs returns the arguments of a "dcann gate" subcommand that uses this gate's admin socket.
func (g *proxiedGate) adminArgs(args ...string) []string {
	return slices.Concat([]string{"gate"}, args, []string{"--admin", g.admin})
}

// The club type describes a coalition that has published a comparison table, and the wallet host that lists the coalition's
// offer.
type club struct{ id, offer, offers, host string }

// The coalition method starts the coalition and the wallet host on first use.
func (f *proxyFixture) coalition() *club {
	if f.club != nil {
		return f.club
	}

	address := freeAddress(f.t)
	host := freeAddress(f.t)
	admin := "unix:" + filepath.Join(f.sockets, "club")
	id := f.addOrganisation("Club", "--role", "recipient", "--domain", onLocalhost(address),
		"--use", "NonCommercialResearch:"+purchases).ID
	questions := f.tempFile(`{"v":1,"id":"spent","every":"quarter","by":{"age":[18,40]},"edges":[0,100,1000],"texts":{
"en":{"title":"Spending","age":"Age","value":"Euros"},"de":{"title":"Ausgaben","age":"Alter","value":"Euro"}}}`)
	f.serve("coalition", "--coalition", string(id), "--sign-key", f.orgAdmin.file("Club sign"), "--http", address, "--admin", admin,
		"--questions", questions, "--class", purchases, "--poll", "24h")
	f.orgAdmin.mustRun("coalition", "publish", "--admin", admin, "--retry", "1m")

	f.serve("wallet", "serve", "--http", host)
	offers := f.download(grant.OffersURL(onLocalhost(address)), "")
	offer, err := grant.ParseOffer(strings.TrimSpace(offers))
	f.check(err)
	f.club = &club{
		id:     string(id),
		offer:  offer.ID + "@" + string(id),
		offers: f.tempFile(offers),
		host:   "http://dcann-wallet." + onLocalhost(host),
	}

	testkit.RetryUntilOK(f.t, func() error {
		code, _, stderr := f.orgAdmin.run(f.t.Context(), "offer", "show", f.club.offer, "--wallet-url", f.club.host)
		if code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	return f.club
}

// countMembers counts the customers of the second gate who have a file and a grant.
func (f *proxyFixture) countMembers() (n int) {
	var customers []gate.Customer
	printed := f.orgAdmin.mustRun(f.second.adminArgs("customer", "list", "-o", "json")...)
	f.check(json.Unmarshal([]byte(printed), &customers))
	for _, c := range customers {
		if c.Files == 1 && c.Grants == 1 {
			n++
		}
	}
	return n
}

// telecom returns the identifier of an attestor that uses "dcann demo login" as its identity provider. It starts both servers on
// first use.
func (f *proxyFixture) telecom() string {
	if f.telecomID != "" {
		return f.telecomID
	}

	address := freeAddress(f.t)
	login := freeAddress(f.t)
	if !isVirtual() { // these servers need a host name, and localhost resolves only to 127.0.0.1
		address = "127.0.0.1:" + testkit.FreePort(f.t)
		login = "127.0.0.1:" + testkit.FreePort(f.t)
	}
	f.telecomID = string(f.addOrganisation("Telecom", "--role", "attestor", "--domain", onLocalhost(address)).ID)

	startCommand(f.t, nil, "demo", "login", "--http", login)
	testkit.RetryUntilOK(f.t, func() error {
		answer, err := http.Get("http://" + login)
		if err == nil {
			answer.Body.Close()
		}
		return err
	})

	f.serve("attestor", "--attestor", f.telecomID, "--sign-key", f.orgAdmin.file("Telecom sign"), "--kind", "mobile",
		"--http", address, "--oidc-issuer", "http://"+login, "--oidc-client-id", "dcann")
	return f.telecomID
}

// loginBrowser is an io.Writer that acts as a browser: it opens each URL written to it, and logs in there.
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

func (f *proxyFixture) download(address, token string) string {
	r, err := http.NewRequest(http.MethodGet, address, nil)
	f.check(err)
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := http.DefaultClient.Do(r)
	f.check(err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	f.check(err)
	return string(text)
}

// A customer is a holder with purchases/2026.json at the first gate. The type's methods query the gates directly, because a
// wallet command would finish pending work, and could thereby hide a failure.
type customer struct {
	*person
	fixture  *proxyFixture
	id       string
	sessions map[*proxiedGate]*vault.Session
}

func (f *proxyFixture) newCustomer() *customer {
	p, id := f.addHolder(&f.first.testVault)
	return &customer{person: p, fixture: f, id: id, sessions: map[*proxiedGate]*vault.Session{}}
}

// anyCustomer returns a shared customer, for actions that change neither the passport nor 2026.json. The customer is replaced
// every 12 calls, so that grants and files do not pile up.
func (f *proxyFixture) anyCustomer() *customer {
	if f.uses%12 == 0 {
		f.sharedCustomer = f.newCustomer()
	}
	f.uses++
	return f.sharedCustomer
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

// folder returns the customer's folder for a strand, or the zero vault.Place if there is none.
func (c *customer) folder(g *proxiedGate, strand string) vault.Place {
	for _, p := range c.holdings(g).Places {
		if p.ID == strand {
			return p
		}
	}
	return vault.Place{}
}

// files returns the content of each file in a strand, by file name.
func (c *customer) files(g *proxiedGate, strand string) map[string]string {
	contents := map[string]string{}
	path := c.folder(g, strand).Path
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

// liveGrants returns the IDs of the customer's live grants.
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
	printed := c.fixture.runAsProvider("customer", "show", c.id, "-o", "json")
	c.fixture.check(json.Unmarshal([]byte(printed), &a))
	return a
}

// grantToShop grants the shop read and append access. It returns the grant ID, and the path of the shop's grant file.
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
	f := c.fixture
	return f.tempFile(f.orgAdmin.mustRun("attest", "--trust", f.trust, "--attestor", string(f.attestor), "--kind", "passport",
		"--sign-key", f.orgAdmin.file("State sign"), "--claim", "given_name=Alice", c.id))
}
