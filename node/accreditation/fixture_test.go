package accreditation_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// These tests run a real node in virtual time. The tests for package clerkpage are here too, so that only one test binary links
// the node.

// memoryHost is the IP address of memnet's listeners. In these tests, localhost resolves to it.
const memoryHost = "127.255.0.1"

// TestMain puts the node's listener, and all connections to memoryHost, on the in-memory network.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // each node leaves megabytes of garbage

	httpservice.Listen = func(*net.ListenConfig, context.Context, string, string) (net.Listener, error) {
		return memnet.Listen(), nil
	}
	outbound.Dial = func(d *net.Dialer, ctx context.Context, network, address string) (net.Conn, error) {
		if host, port, _ := net.SplitHostPort(address); host == memoryHost || host == "localhost" {
			return memnet.Dial(ctx, network, net.JoinHostPort(memoryHost, port))
		}
		return d.DialContext(ctx, network, address)
	}
	m.Run()
}

// steadyClocks simulates a machine whose uptime follows virtual time.
type steadyClocks struct{ clock.Machine }

func (steadyClocks) SinceBoot() time.Duration { return time.Duration(time.Now().UnixNano()) }

// country is a test fixture: a registry, its operator, and companies that apply for accreditation. The companies share one
// domain, which lists them all.
type country struct {
	t           *testing.T
	url         string
	client      *client.Client
	operatorKey jws.PrivateKey
	companyKey  jws.PrivateKey

	domain         string
	domainFile     atomic.Pointer[string]
	domainRequests atomic.Int32
}

// inCountry runs a parallel test in virtual time, with a new country.
func inCountry(t *testing.T, test func(*testing.T, *country)) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := &country{t: t, companyKey: testkit.Key()}
		c.startNode()

		c.domainFile.Store(new("contact: anna@firm.example"))
		c.domain = localDomain(t, func(w http.ResponseWriter, _ *http.Request) {
			c.domainRequests.Add(1)
			fmt.Fprint(w, *c.domainFile.Load())
		})
		test(t, c)
	})
}

// startNode starts a node, and waits until it can serve proofs.
func (c *country) startNode() {
	t := c.t
	config := node.Config{Data: t.TempDir(), HTTP: "127.0.0.1:0", Admin: node.AdminSocketDisabled, Dev: true, MinFree: 1 << 20}
	config.Clock = steadyClocks{}
	n, err := node.Open(t.Context(), config, "test", slog.New(slog.DiscardHandler))
	c.must(err)

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := errors.Join(<-ended, n.Close()); err != nil {
			t.Error(err)
		}
	})

	select {
	case <-n.Ready():
	case <-time.After(testkit.WaitTimeout):
		t.Fatalf("the node is not ready after %v", testkit.WaitTimeout)
	}

	c.url = n.URL()
	c.client = c.clientOf(c.url)
	c.operatorKey = rogue.Must(jws.ParsePrivateKey(rogue.Must(os.ReadFile(filepath.Join(config.Data, node.AccreditationKeyFile)))))
	testkit.RetryUntilOK(t, func() error {
		_, err := c.client.CheckpointKey(t.Context())
		return err
	})
}

func (c *country) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// clientOf returns a client that reads linearizably, and does not retry.
func (c *country) clientOf(address string) *client.Client {
	made, err := client.New(address, client.Options{Consistency: wire.Linearizable})
	c.must(err)
	c.t.Cleanup(made.Close)
	return made
}

// newProxy returns a handler that passes each request to the registry.
func (c *country) newProxy() *httputil.ReverseProxy {
	proxy := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(c.url)))
	proxy.Transport = memnet.Transport()
	return proxy
}

// localDomain starts a web server, and returns its domain as localhost:PORT.
func localDomain(t *testing.T, h http.HandlerFunc) string {
	return strings.Replace(memnet.Serve(t, h).URL, "http://"+memoryHost, "localhost", 1)
}

func neverAnswers(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func newDomains() *accreditation.DomainChecker {
	return accreditation.NewDomainChecker(accreditation.DomainOptions{NewGuardedTransport: fetch.NewTransport})
}

// An edit is a function that changes a company's record.
type edit func(*registry.Record)

func named(name string) edit      { return func(r *registry.Record) { r.Name = name } }
func atDomain(domain string) edit { return func(r *registry.Record) { r.Domain = domain } }

// using returns an edit that replaces the record's uses with one marketing use per class.
func using(classes ...string) edit {
	return func(r *registry.Record) {
		r.Uses = nil
		for _, class := range classes {
			r.Uses = append(r.Uses, registry.Purpose{
				Purpose: []string{dpv.PurposePrefix + "Marketing"}, Class: []string{dpv.PersonalDataPrefix + class}})
		}
	}
}

func (c *country) submit(object []byte) {
	c.t.Helper()
	_, err := c.client.Submit(c.t.Context(), object)
	c.must(err)
}

// The method apply registers a company with the use Marketing:Age, and lists the company in the domain's file.
func (c *country) apply(name string, edits ...edit) registry.ID {
	c.t.Helper()
	record := &registry.Record{Kind: registry.Organisation, Rotation: []jws.Multikey{c.companyKey.Public().Multikey()},
		Name: name, Jurisdiction: "xz", Roles: []registry.Role{registry.RoleRecipient}, Domain: c.domain}
	using("Age")(record)
	for _, edit := range edits {
		edit(record)
	}

	op := rogue.Must(wallet.Create("xz", record).Sign(c.companyKey, time.Now()))
	c.submit(op.Bytes())
	c.domainFile.Store(new(*c.domainFile.Load() + "\n" + string(op.ID)))
	return op.ID
}

func (c *country) history(id registry.ID) *registry.Replay {
	c.t.Helper()
	history, _, err := c.client.Replay(c.t.Context(), id)
	c.must(err)
	return history
}

// signUpdate signs an update that is dated in the future by the given delay. It does not submit the update.
func (c *country) signUpdate(id registry.ID, delay time.Duration, edit edit) *registry.Operation {
	c.t.Helper()
	draft := wallet.Update(c.history(id))
	edit(draft.Record)
	return rogue.Must(draft.Sign(c.companyKey, time.Now().Add(delay)))
}

func (c *country) update(id registry.ID, edit edit) {
	c.t.Helper()
	c.submit(c.signUpdate(id, 0, edit).Bytes())
}

// setStatus submits a status with epoch 1 directly, bypassing this package's checks.
func (c *country) setStatus(id registry.ID, status registry.OrgStatus, reason string) {
	c.t.Helper()
	content := registry.StatusContent{Sub: id, Head: c.history(id).Lineage().Head, Status: status, Epoch: 1, Reason: reason,
		Iat: time.Now().Unix()}
	c.submit([]byte(rogue.Must(content.Sign(c.operatorKey)).Compact()))
}

// expectShown checks a company's name, status and epoch, as in "Firm: active, epoch 1".
func (c *country) expectShown(id registry.ID, want string) {
	c.t.Helper()
	entries, err := accreditation.FetchEntries(c.t.Context(), c.client, []registry.ID{id})
	c.must(err)
	e := entries[0]
	if got := fmt.Sprintf("%s: %s, epoch %d", e.Name, e.Accreditation.Status, e.Accreditation.Epoch); got != want {
		c.t.Errorf("the registry shows %q, want %q", got, want)
	}
}

func (c *country) fileOf(decisions ...accreditation.Decision) *accreditation.DecisionFile {
	c.t.Helper()
	about, err := c.client.Registry(c.t.Context())
	c.must(err)
	f, err := accreditation.NewDecisionFile(about.Policy, decisions)
	c.must(err)
	return f
}

// decide returns a signed file with verdict v on each company's current application.
func (c *country) decide(v accreditation.Verdict, ids ...registry.ID) *accreditation.DecisionFile {
	c.t.Helper()
	var decisions []accreditation.Decision
	for _, id := range ids {
		asked, err := accreditation.FetchApplication(c.t.Context(), c.client, id)
		c.must(err)
		decisions = append(decisions, asked.NewDecision(v, 0, nil))
	}
	return c.sign(c.fileOf(decisions...).Bytes())
}

// The method sign parses a decision file, and signs the file.
func (c *country) sign(saved []byte) *accreditation.DecisionFile {
	c.t.Helper()
	f, err := accreditation.ParseDecisionFile("decisions.json", saved)
	c.must(err)
	c.must(f.Sign(c.operatorKey, time.Now()))
	return f
}

// The type sending holds the result of DecisionFile.Send.
type sending struct {
	said     string // the progress messages
	outcomes string // one line "RESULT NAME DETAIL" per outcome
	err      error
}

func sendTo(ctx context.Context, to *client.Client, f *accreditation.DecisionFile) (s sending) {
	say := func(format string, args ...any) { s.said += fmt.Sprintf(format, args...) + "\n" }
	outcomes, err := f.Send(ctx, to, say, func(_ int64, refusal error) error { return refusal })
	s.err = err
	for _, o := range outcomes {
		s.outcomes += strings.TrimSpace(o.Result+" "+o.Name+" "+o.Detail) + "\n"
	}
	return s
}

// expectSent sends a signed file. The pattern must match the whole text of the outcomes.
func (c *country) expectSent(f *accreditation.DecisionFile, pattern string) {
	c.t.Helper()
	s := sendTo(c.t.Context(), c.client, f)
	c.must(s.err)
	expectMatch(c.t, s.outcomes, "^"+pattern+"\n$")
}
