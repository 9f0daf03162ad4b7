package clitest

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/contract"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// gateIssuer includes a path, so that the tests catch any route that ignores the issuer's path prefix.
const gateIssuer = "https://vault.example/v/"

// gateFixture runs a real registry node and a provider's gate, with a shop and a holder, Alice.
type gateFixture struct {
	*person
	registry              string
	provider, shop, alice registry.ID
	config                string // the path of the gate's config file
	path                  string // the path of Alice's folder, set by onboardAlice

	processes []backgroundCommand // one process for each start of the gate, with the current process last
	env       []string            // extra environment variables for the gate
	ready     atomic.Pointer[server.Addresses]
	transport http.Transport
	contract  *contract.OpenAPISpec
}

// newGateFixture registers the provider, the shop and Alice, and writes the gate's config file. The argument is the gate's data
// directory, or empty for a new directory.
func newGateFixture(t *testing.T, data string) *gateFixture {
	address, accreditation := devNode(t)
	f := &gateFixture{registry: address, contract: readGateContract(t),
		transport: http.Transport{ExpectContinueTimeout: waitTimeout, DialContext: outbound.NewDialContextFunc(new(net.Dialer))},
		person:    newPerson(t, address, "vault.pem", "sign.pem", "shop.pem", "shop-sign.pem", "alice.pem", "grant.pem", "auth.pem")}

	f.provider = registry.ID(f.mustRun("org", "create", "--rotation", f.file("vault.pem"), "--sign-key", f.file("sign.pem"),
		"--name", "Vault", "--role", "provider", "--jurisdiction", "fr", "--domain", "vault.example", "--endpoint", gateIssuer))
	f.shop = registry.ID(f.mustRun("org", "create", "--rotation", f.file("shop.pem"), "--sign-key", f.file("shop-sign.pem"),
		"--name", "Shop", "--role", "recipient", "--jurisdiction", "fr", "--domain", "shop.example",
		"--use", "ServicePersonalisation:PurchasesAndSpendingHabit"))
	for _, id := range []registry.ID{f.provider, f.shop} {
		f.mustRun("org", "status", "--accreditation-key", accreditation, "--status", "active", string(id))
	}

	f.alice = registry.ID(f.mustRun("--proof-wait", waitTimeout.String(), "passport", "create", "--rotation", f.file("alice.pem"),
		"--grant-key", f.file("grant.pem"), "--auth-key", f.file("auth.pem")))

	short := testkit.SocketDir(t)
	if data == "" {
		data = f.file("data")
	}

	f.config = f.file("gate.yaml")
	f.check(os.WriteFile(f.file("trust.txt"), []byte(f.mustRun("trust")+"\n"), 0o600))
	f.check(os.WriteFile(f.config, fmt.Appendf(nil, `{provider: %q, sign-key: sign-1=sign.pem, trust: trust.txt, registry: %q,
data: %q, http: "127.0.0.1:0", monitor: "127.0.0.1:0", admin: "unix:%s/s", revocations: revocations, ready-file: ready,
min-free: 1MiB, refresh: 1s, requests-per-second: -1, lookups-per-second: -1, max-grants: 100000, max-deposits: 100000}`,
		f.provider, address, data, short), 0o600))
	return f
}

func (f *gateFixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// The method "until" repeats a step until the step succeeds.
func (f *gateFixture) until(step func() error) {
	f.t.Helper()
	testkit.RetryUntilOK(f.t, step)
}

// start runs the gate, and waits until it is ready.
func (f *gateFixture) start(flags ...string) {
	f.t.Helper()
	_ = os.Remove(f.file("ready")) // a killed gate leaves its ready file behind
	f.processes = append(f.processes, startCommand(f.t, f.env, append([]string{"gate", "--config", f.config}, flags...)...))

	var r server.Addresses
	f.until(func() error { return readJSON(f.file("ready"), &r) })
	f.ready.Store(&r)
}

// stop sends a signal to the gate, and returns its exit code, or -1 if the signal killed it.
func (f *gateFixture) stop(signal os.Signal) int {
	defer f.transport.CloseIdleConnections()
	return f.processes[len(f.processes)-1].SignalAndWait(signal)
}

func (f *gateFixture) log() (all string) {
	for _, life := range f.processes {
		all += life.CapturedOutput()
	}
	return all
}

// runGate runs a subcommand of "dcann gate", and returns its exit code and all its output.
func (f *gateFixture) runGate(args ...string) (int, string) {
	var stdout, stderr strings.Builder
	code := run(f.t.Context(), append(append([]string{"gate"}, args...), "--config", f.config), nil, &stdout, &stderr, nil)
	return code, stdout.String() + stderr.String()
}

// expectGate runs a subcommand of "dcann gate", and returns the output. It checks the exit code, and that the output contains the
// given text.
func (f *gateFixture) expectGate(code int, text string, args ...string) string {
	f.t.Helper()
	got, output := f.runGate(args...)
	if got != code || !strings.Contains(output, text) {
		f.t.Fatalf("dcann gate %q: exit code %d, %s: expected %d and %q", args, got, output, code, text)
	}
	return output
}

// RoundTrip redirects a request for gateIssuer to the gate's current address. It validates each response against the OpenAPI
// file.
func (f *gateFixture) RoundTrip(r *http.Request) (*http.Response, error) {
	to, err := url.Parse(f.ready.Load().HTTP)
	if err != nil {
		return nil, err
	}

	r = r.Clone(r.Context())
	r.URL.Scheme = to.Scheme
	r.URL.Host = to.Host
	answer, err := f.transport.RoundTrip(r)
	if err == nil {
		f.contract.CheckResponse(r, answer)
	}
	return answer, err
}

// get sends an unauthenticated GET request, and returns the response's status and body.
func (f *gateFixture) get(through http.RoundTripper, address string) (int, string) {
	f.t.Helper()
	answer, err := (&http.Client{Transport: through}).Get(address)
	f.check(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	f.check(err)
	return answer.StatusCode, string(body)
}

func (f *gateFixture) key(name string) jws.Signer {
	key, err := wallet.ReadKey(f.file(name))
	f.check(err)
	return key
}

// gateClient sends requests to the gate as Alice or as the shop. It is safe for concurrent use.
type gateClient struct {
	*vault.Session // Alice's session
	fixture        *gateFixture
	grantKey, shop grant.Signer
}

func (f *gateFixture) client() *gateClient {
	f.t.Helper()
	g, err := vault.Discover(f.t.Context(), f.provider, &registry.Record{Endpoints: []registry.Endpoint{{URL: gateIssuer}}}, f)
	f.check(err)
	return &gateClient{fixture: f,
		Session:  g.As(grant.Signer{ID: f.alice, KeyID: "auth-1", Key: f.key("auth.pem")}, vault.ScopeHolder),
		grantKey: grant.Signer{ID: f.alice, KeyID: "grant-1", Key: f.key("grant.pem")},
		shop:     grant.Signer{ID: f.shop, KeyID: "sign-1", Key: f.key("shop-sign.pem")}}
}

// onboardAlice creates and activates Alice's folder at the gate, and stores "hello" in a.txt. The invitation is a code from
// "dcann gate invite", or empty if the gate needs none.
func (f *gateFixture) onboardAlice(invitation string) *gateClient {
	f.t.Helper()
	ctx, c := f.t.Context(), f.client()
	var place vault.Place
	f.until(func() (err error) { // fails until the registry has published Alice's keys
		place, err = c.Place(ctx, "purchases", invitation)
		return err
	})
	f.path = place.Path

	f.mustRun("strand", "add", "--key", f.file("alice.pem"), "--id", "purchases", "--provider", string(f.provider), "--path", f.path,
		"--class", "PurchasesAndSpendingHabit", string(f.alice))

	node, err := client.New(f.registry, client.Options{})
	f.check(err)
	defer node.Close()
	record, err := node.Private(ctx, f.alice, "xz", f.key("alice.pem"))
	f.check(err)

	f.until(func() error {
		place, err = c.Disclose(ctx, "purchases", record.Strands[0].Disclosure)
		if err == nil && place.State != vault.Ready {
			err = errors.New("the place is " + place.State)
		}
		return err
	})

	f.check(c.put("a.txt", "hello"))
	return c
}

func (c *gateClient) put(name, content string) error {
	return c.Put(c.fixture.t.Context(), c.fixture.path, name,
		vault.Upload{Body: strings.NewReader(content), Size: int64(len(content))})
}

// readFile reads a file from Alice's folder. If the transfer breaks off, it returns the partial content with the error.
func (c *gateClient) readFile(as *vault.Session, name string) (string, error) {
	answer, err := as.Get(c.fixture.t.Context(), c.fixture.path, name)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	return string(text), err
}

// depositGrant deposits a new grant for the shop.
func (c *gateClient) depositGrant() (grant.Name, error) {
	now := time.Now().Unix()
	g, err := grant.Content{Aud: c.fixture.provider, Grantee: grant.Grantee{ID: c.shop.ID, Epoch: 1}, Nonce: "n", Iat: now, Exp: now + 86400,
		Paths: []string{c.fixture.path}, Permission: grant.Permission{Actions: []grant.Action{grant.Read, grant.Append},
			Class:   []string{dpv.PersonalDataPrefix + "PurchasesAndSpendingHabit"},
			Purpose: dpv.PurposePrefix + "ServicePersonalisation"},
	}.Sign(c.grantKey)
	if err != nil {
		return "", err
	}
	_, err = c.Deposit(c.fixture.t.Context(), g)
	return g.Name, err
}

func (c *gateClient) mustDepositGrant() grant.Name {
	c.fixture.t.Helper()
	name, err := c.depositGrant()
	c.fixture.check(err)
	return name
}

// shopSession returns the shop's session under a grant.
func (c *gateClient) shopSession(name grant.Name) *vault.Session {
	return c.Gate.As(c.shop, vault.ScopeOf(name))
}

// expectShopRead checks that the shop's read of a.txt fails with the given reason, or succeeds if the reason is empty.
func (c *gateClient) expectShopRead(name grant.Name, refusal grant.Reason) {
	c.fixture.t.Helper()
	text, err := c.readFile(c.shopSession(name), "a.txt")
	if grant.ReasonOf(err) != refusal || (text == "hello") != (refusal == "") {
		c.fixture.t.Fatalf("the shop reads %q, %s: %v: expected the refusal %q",
			text, string(grant.ReasonOf(err)), err, string(refusal))
	}
}

// dataFile returns the path of a file in the gate's default data directory.
func (f *gateFixture) dataFile(name string) string { return filepath.Join(f.file("data"), name) }

const gateOpenAPI = "../../../apps/gate/admin/openapi.yaml"

func readGateContract(t *testing.T) *contract.OpenAPISpec {
	return contract.ReadOpenAPISpec(t, gateOpenAPI, gateTemplate)
}

var lastSegment = regexp.MustCompile(`^(/dcann/(places|grants|deleted)/)[^/]+$`)

// gateTemplate returns the OpenAPI path template that matches the path of a request.
func gateTemplate(path string) string {
	if strings.HasPrefix(path, vault.WellKnown) {
		return vault.WellKnown
	}
	switch path = strings.TrimPrefix(path, "/v"); {
	case strings.HasPrefix(path, "/dcann/grants/"):
		return lastSegment.ReplaceAllString(path, "$1{name}")
	case strings.HasPrefix(path, "/dcann/"):
		return lastSegment.ReplaceAllString(path, "$1{id}")
	case strings.HasSuffix(path, "/"):
		return "/{folder}/"
	}
	return "/{file}"
}

// confirm deposits an existing grant again, which is how a holder confirms it.
func (c *gateClient) confirm(name grant.Name) error {
	all, err := c.Holder(c.fixture.t.Context())
	if err != nil {
		return err
	}

	i := slices.IndexFunc(all.Grants, func(h vault.Held) bool { return h.Name == name })
	g, err := grant.Parse(all.Grants[i].Grant)
	if err != nil {
		return err
	}
	_, err = c.Deposit(c.fixture.t.Context(), g)
	return err
}
