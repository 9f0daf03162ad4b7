package api

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	serving "github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

const country = registry.Country("zz")

// fixture is a registry with one real node. The node keeps its state and Raft log in a temporary directory, and serves on the
// in-memory network. Tests use the fixture inside testkit.RunInVirtualTime, so that no timeout depends on the machine's speed.
type fixture struct {
	testing.TB
	*Server
	store         *state.Store
	cluster       *cluster.Cluster
	accreditation jws.PrivateKey
	url           string
	client        *http.Client
	log           *syncBuffer
}

// fixtureOptions customises a fixture. All fields are optional.
type fixtureOptions struct {
	api    func(*Config)
	policy func(*registry.Policy)
	raft   func(Cluster) Cluster
	server func(*http.Server)
	signer jws.Signer // signs checkpoints; if nil, nothing is published
	zone   state.TrustFunc
}

// newFixture starts a registry with a policy. The registry is closed when the test ends.
func newFixture(t testing.TB, options fixtureOptions) *fixture {
	t.Helper()
	dir := t.TempDir()
	store, err := state.Open(filepath.Join(dir, "state"),
		state.Options{CacheBytes: 8 << 20, MemTableBytes: 4 << 20, Zone: options.zone})
	if err != nil {
		t.Fatal(err)
	}

	member := cluster.Config{Dir: filepath.Join(dir, "raft"), Name: "a", MinFree: 1, Clock: steadyClocks{}}
	if options.signer != nil {
		member.LogSigner = &logsigner.Signer{Host: "registry.example", Key: options.signer, GuardPath: filepath.Join(dir, "signed")}
	}

	cl, err := cluster.Open(t.Context(), member, store, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(errors.Join(err, store.Close()))
	}
	// This cleanup must run after the server has shut down, because requests read the state.
	t.Cleanup(func() {
		if err := errors.Join(cl.Close(), store.Close()); err != nil {
			t.Errorf("close: %v", err)
		}
	})

	f := &fixture{TB: t, store: store, cluster: cl, accreditation: testkit.Key(), log: new(syncBuffer)}
	f.installPolicy(options.policy)

	config := Config{Version: "test", Heartbeat: 50 * time.Millisecond}
	config.ZoneFile = func(_ context.Context, name string) (io.ReadCloser, error) {
		if name != "timestamp.json" {
			return nil, fs.ErrNotExist
		}
		return io.NopCloser(strings.NewReader("{}")), nil
	}
	if options.api != nil {
		options.api(&config)
	}

	var raft Cluster = cl
	if options.raft != nil {
		raft = options.raft(cl)
	}
	config.Checks = func() readiness.CheckList {
		if faulty, ok := raft.(interface{ CheckReady() error }); ok {
			return readiness.CheckList{readiness.Fail.NewCheck("reads", faulty.CheckReady())}
		}
		return readiness.CheckList{readiness.Fail.NewCheck("reads", cl.NotReadyReasons()...)}
	}
	if f.Server, err = New(config, raft, store, slog.New(slog.NewTextHandler(f.log, nil))); err != nil {
		t.Fatal(err)
	}
	f.serve(options.server)
	return f
}

// steadyClocks simulates a machine whose wall clock is never adjusted. clock.Machine would not work in virtual time: its wall
// clock would follow virtual time, but its uptime would not.
type steadyClocks struct{}

func (steadyClocks) Now() time.Time           { return time.Now() }
func (steadyClocks) SinceBoot() time.Duration { return time.Duration(time.Now().UnixNano()) }
func (steadyClocks) Boot() string             { return "boot" }

// installPolicy gives the registry a first policy with generous quotas.
func (f *fixture) installPolicy(change func(*registry.Policy)) {
	ctx, cancel := context.WithTimeout(f.Context(), time.Minute)
	defer cancel()
	if err := retry.Run(ctx, retry.Policy{For: retry.Forever, First: 2 * time.Millisecond}, f.cluster.CheckStalenessWithinLimit); err != nil {
		f.Fatal(err)
	}

	p := registry.DefaultPolicy(country)
	p.Accreditation = []jws.Multikey{f.accreditation.Public().Multikey()}
	p.PerHour = 1000
	p.PerDay = 1000
	p.Deactivations = 1000
	p.Iat = time.Now().Unix()
	if change != nil {
		change(&p)
	}

	msg, err := p.Sign(f.accreditation)
	if err != nil {
		f.Fatal(err)
	}

	signed, err := registry.ParseSignedPolicy([]byte(msg.Compact()))
	if err != nil {
		f.Fatal(err)
	}
	if _, err := f.cluster.Submit(ctx, signed); err != nil {
		f.Fatal(err)
	}
}

// serve starts the HTTP server and makes a client for it. Only benchmarks use real sockets.
func (f *fixture) serve(change func(*http.Server)) {
	l, transport := memnet.Listen(), memnet.Transport()
	if _, isBenchmark := f.TB.(*testing.B); isBenchmark { // benchmarks must include the cost of sockets
		l.Close()
		l = rogue.Must(net.Listen("tcp", "127.0.0.1:0"))
		transport = new(http.Transport)
	}

	transport.MaxIdleConnsPerHost = 64
	transport.DisableCompression = true
	server := serving.NewHTTPServer(f.Echo, f.Server.Log)
	if change != nil {
		change(server)
	}

	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) })
	f.url = "http://" + l.Addr().String()
	f.client = &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	f.Cleanup(func() {
		f.Close()
		f.client.CloseIdleConnections()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err := server.Shutdown(ctx); err != nil {
			f.Errorf("shutdown: %v", err)
			_ = server.Close()
		}
		serving.Wait()
	})
}

// answer is an HTTP response with its complete body.
type answer struct {
	*http.Response
	body []byte
}

// do sends a request, checks the response against openapi.yaml, and returns it. The header arguments are alternating names and
// values.
func (f *fixture) do(method, path string, body []byte, header ...string) answer {
	f.Helper()
	a, err := f.exchange(method, path, body, headerOf(header))
	if err != nil {
		f.Fatalf("%s %s: %v", method, path, err)
	}
	a.conforms(f)
	return a
}

// headerOf builds an http.Header from alternating names and values.
func headerOf(pairs []string) http.Header {
	h := make(http.Header)
	for i := 0; i < len(pairs); i += 2 {
		h.Add(pairs[i], pairs[i+1])
	}
	return h
}

// exchange sends a request, and reads the whole response.
func (f *fixture) exchange(method, path string, body []byte, header http.Header) (answer, error) {
	var r io.Reader
	if body != nil {
		r = bytes.NewReader(body)
	}

	req, err := http.NewRequestWithContext(f.Context(), method, f.url+path, r)
	if err != nil {
		return answer{}, err
	}

	req.Header = header
	res, err := f.client.Do(req)
	if err != nil {
		return answer{}, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	return answer{res, text}, err
}

func (f *fixture) get(path string, header ...string) answer {
	f.Helper()
	return f.do(http.MethodGet, path, nil, header...)
}

func (f *fixture) post(path, contentType string, body []byte, header ...string) answer {
	f.Helper()
	return f.do(http.MethodPost, path, body, append(header, "Content-Type", contentType)...)
}

// The method want checks the response's status, and returns the response.
func (a answer) want(t testing.TB, status int) answer {
	t.Helper()
	if a.StatusCode != status {
		t.Fatalf("%s %s: status %d, want %d: %s", a.Request.Method, a.Request.URL, a.StatusCode, status, a.body)
	}
	return a
}

// problem returns the response's problem document, after checking its status and kind.
func (a answer) problem(t testing.TB, kind registry.Kind) wire.Problem {
	t.Helper()
	a.want(t, wire.StatusOf(kind))
	p := a.decodeProblem(t)
	if got := a.Header.Get("Content-Type"); got != wire.TypeProblem || p.Type != wire.ProblemBase+string(kind) || p.Status != a.StatusCode {
		t.Fatalf("%s: content-type %s, problem %+v, want kind %s", a.Request.URL, got, p, kind)
	}
	if p.Detail == "" && kind != registry.Internal {
		t.Errorf("%s: the problem has no detail", a.Request.URL)
	}
	return p
}

// decode unmarshals a response body into v. It fails the test on unknown members.
func decode(t testing.TB, body []byte, v any) {
	t.Helper()
	if err := json.Unmarshal(body, v, json.RejectUnknownMembers(true)); err != nil {
		t.Fatalf("decode: %v in %s", err, body)
	}
}

// party is a passport's holder or an organisation. It signs operations, and tracks the head of its record.
type party struct {
	f        *fixture
	rotation []jws.PrivateKey
	signer   jws.PrivateKey // a passport's grant key, or an organisation's signing key
	record   registry.Record
	id       registry.ID
	head     registry.OpID
	seq      uint64
}

// sign returns the next operation of p without submitting it.
func (p *party) sign(change func(*registry.Content), disclosures ...registry.Disclosure) *registry.Operation {
	p.f.Helper()
	c := registry.Content{Act: registry.Update, ID: p.id, Prev: p.head, Seq: p.seq + 1, Iat: time.Now().Unix(), Record: &p.record}
	if p.id == "" {
		c = registry.Content{Act: registry.Create, Country: country, Iat: c.Iat, Record: c.Record}
	}
	if change != nil {
		change(&c)
	}
	if c.Act == registry.Deactivate || c.Act == registry.Erase {
		c.Record = nil
	}

	op, err := c.Sign(p.rotation[0], disclosures...)
	if err != nil {
		p.f.Fatal(err)
	}
	return op
}

// send submits op and makes it the head of p.
func (p *party) send(op *registry.Operation) wire.Submitted {
	p.f.Helper()
	a := p.f.post(wire.PathOperations, wire.TypeOperation, op.Bytes()).want(p.f, http.StatusCreated)
	var done wire.Submitted
	decode(p.f, a.body, &done)
	p.id, p.head, p.seq = done.ID, done.Op, done.Seq
	return done
}

// The method update applies change to the record, and submits the result. If change is nil, it submits the same record as a new
// operation.
func (p *party) update(change func(*registry.Record), disclosures ...registry.Disclosure) wire.Submitted {
	p.f.Helper()
	if change != nil {
		change(&p.record)
	}
	return p.send(p.sign(nil, disclosures...))
}

func (p *party) deactivate() wire.Submitted {
	p.f.Helper()
	return p.send(p.sign(func(c *registry.Content) { c.Act = registry.Deactivate }))
}

const dpvClass = "https://w3id.org/dpv/pd#Interest"

// passport creates a passport with one strand at each of the providers: strand-1, strand-2, …
// It has two rotation keys, the stronger one first, and the keys grant-1 and auth-1. The strands' paths are s/a, s/b, …
func (f *fixture) passport(providers ...*party) (*party, []registry.Disclosure) {
	f.Helper()
	p := &party{f: f, rotation: []jws.PrivateKey{testkit.Key(), testkit.Key()}, signer: testkit.Key()}
	auth := testkit.Key()
	p.record = registry.Record{
		Kind:     registry.Passport,
		Rotation: []jws.Multikey{p.rotation[0].Public().Multikey(), p.rotation[1].Public().Multikey()},
		Keys: []registry.Key{
			{ID: "grant-1", Key: p.signer.Public().Multikey(), Use: []registry.Use{registry.UseGrant}},
			{ID: "auth-1", Key: auth.Public().Multikey(), Use: []registry.Use{registry.UseAuth}},
		},
	}

	var disclosures []registry.Disclosure
	var digests []registry.Digest
	for i, provider := range providers {
		d, err := registry.NewDisclosure(registry.Strand{
			ID: "strand-" + string(rune('1'+i)), Provider: provider.id, Path: "s/" + string(rune('a'+i)),
			Visibility: registry.Public, Class: []string{dpvClass}, Tags: []string{"reader"},
		})
		if err != nil {
			f.Fatal(err)
		}
		disclosures = append(disclosures, d)
		digests = append(digests, d.Digest)
	}

	p.record.Strands = registry.PadStrands(digests)
	p.send(p.sign(nil, disclosures...))
	return p, disclosures
}

// provider creates an accredited provider.
func (f *fixture) provider(endpoints ...string) *party {
	f.Helper()
	p := f.organisation("Vault "+rand.Text(), endpoints...)
	p.accredit(registry.OrgActive)
	return p
}

// organisation creates a provider whose status is pending.
func (f *fixture) organisation(name string, endpoints ...string) *party {
	f.Helper()
	p := &party{f: f, rotation: []jws.PrivateKey{testkit.Key()}, signer: testkit.Key()}
	p.record = registry.Record{
		Kind: registry.Organisation, Name: name, Jurisdiction: country, Roles: []registry.Role{registry.RoleProvider},
		Rotation: []jws.Multikey{p.rotation[0].Public().Multikey()},
		Keys:     []registry.Key{{ID: "sign-1", Key: p.signer.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
	}
	for _, e := range endpoints {
		p.record.Endpoints = append(p.record.Endpoints, registry.Endpoint{Protocol: "https://solidproject.org/TR/protocol", URL: e})
	}
	p.send(p.sign(nil))
	return p
}

// accredit sets p's accreditation status, with epoch 1.
func (p *party) accredit(status registry.OrgStatus) wire.Submitted {
	p.f.Helper()
	msg, err := registry.StatusContent{Sub: p.id, Head: p.head, Status: status, Epoch: 1, Iat: time.Now().Unix()}.Sign(p.f.accreditation)
	if err != nil {
		p.f.Fatal(err)
	}
	a := p.f.post(wire.PathStatuses, wire.TypeStatement, []byte(msg.Compact())).want(p.f, http.StatusCreated)
	var done wire.Submitted
	decode(p.f, a.body, &done)
	return done
}

// accept makes the provider p accept a strand of holder, or withdraw its acceptance.
func (p *party) accept(holder *party, d registry.Disclosure, accepted bool) wire.Submitted {
	p.f.Helper()
	msg, err := registry.AcceptanceContent{
		Iss:      p.id,
		Sub:      holder.id,
		Strand:   d.Digest,
		Accepted: &accepted,
		Iat:      time.Now().Unix(),
	}.Sign(p.signer, "sign-1")
	if err != nil {
		p.f.Fatal(err)
	}

	a := p.f.post(wire.PathAcceptances, wire.TypeStatement, []byte(msg.Compact())).want(p.f, http.StatusCreated)
	var done wire.Submitted
	decode(p.f, a.body, &done)
	return done
}

// passportWithProvider creates a passport with one strand, which its provider has accepted.
func (f *fixture) passportWithProvider(endpoints ...string) (holder, provider *party, d registry.Disclosure) {
	f.Helper()
	provider = f.provider(endpoints...)
	holder, disclosures := f.passport(provider)
	provider.accept(holder, disclosures[0], true)
	return holder, provider, disclosures[0]
}

// syncBuffer collects the server log. It is safe for concurrent use.
type syncBuffer struct {
	mu  sync.Mutex
	buf strings.Builder
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// patience is the longest time that a test waits for something that must happen.
const patience = testkit.WaitTimeout
