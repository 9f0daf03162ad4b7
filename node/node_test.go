package node

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/pemtest"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// waitTimeout limits how long a test waits for an expected event.
const waitTimeout = testkit.WaitTimeout

// The type running holds a node that a test has started, and the means to stop that node.
type running struct {
	*Node
	stop  context.CancelFunc
	ended chan error
}

// TestMain sets the umask so that other users cannot write to the tests' directories. A node would refuse to use a directory that
// other users can write to.
func TestMain(m *testing.M) {
	syscall.Umask(0o077)
	os.Exit(m.Run())
}

// runNode opens a dev node on a directory of its own, runs it until the test ends, and waits until it is
// ready.
func runNode(t *testing.T, change func(*Config)) *running {
	t.Helper()
	r := launch(t, change, func(*Node) {})
	r.await(t)
	return r
}

// runNodes runs a registry of three nodes. The arguments are as for launch.
func runNodes(t *testing.T, change func(*Config), prepare func(*Node)) (nodes []*running) {
	t.Helper()
	authority := newTestAuthority(t)
	policy, _ := signedPolicy(t, DefaultDevCountry)
	var members []peerrpc.Peer
	for i := range 3 {
		members = append(members, peerrpc.Peer{Name: fmt.Sprintf("n%d", i+1), Address: testkit.FreeAddress(t)})
	}

	for _, m := range members {
		nodes = append(nodes, launch(t, func(c *Config) {
			c.Dev = false
			c.Policy = policy
			c.Name = m.Name
			c.NodeListen = m.Address
			c.Nodes = members
			c.NodeCert, c.NodeKey, c.NodeCA = authority.issue(m.Name)
			change(c)
		}, prepare))
	}

	for _, n := range nodes {
		n.await(t)
	}
	return nodes
}

// await waits until the node is ready.
func (r *running) await(t *testing.T) {
	t.Helper()
	select {
	case <-r.Ready():
	case err := <-r.ended:
		r.ended <- err
		t.Fatal(err)
	}
}

// The function launch is like runNode, but does not wait until the node is ready. It calls the "prepare" callback before the node
// runs.
func launch(t *testing.T, change func(*Config), prepare func(*Node)) *running {
	t.Helper()
	c := Config{Data: t.TempDir(), HTTP: "127.0.0.1:0", Admin: AdminSocketDisabled, Dev: true, MinFree: 1 << 20}
	if change != nil {
		change(&c)
	}

	n, err := Open(t.Context(), c, "test", slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}

	prepare(n)
	ctx, stop := context.WithCancel(context.Background())
	r := &running{Node: n, stop: stop, ended: make(chan error, 1)}
	go func() { r.ended <- n.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		r.wait(t)
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	return r
}

// wait waits until the node has ended, and fails the test if it ended with an error.
func (r *running) wait(t *testing.T) {
	t.Helper()
	select {
	case err := <-r.ended:
		r.ended <- err
		if err != nil {
			t.Error(err)
		}
	case <-time.After(waitTimeout):
		t.Fatal("the node does not stop")
	}
}

func (r *running) client(t *testing.T) *client.Client {
	t.Helper()
	c, err := client.New(r.URL(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// newPassport returns an operation that creates a passport with a new key.
func newPassport(t *testing.T) *registry.Operation {
	t.Helper()
	key := testkit.Key()
	op, err := registry.Content{
		Act: registry.Create, Country: DefaultDevCountry, Iat: time.Now().Unix(),
		Record: &registry.Record{
			Kind:     registry.Passport,
			Rotation: []jws.Multikey{key.Public().Multikey()},
			Strands:  registry.PadStrands(nil),
		},
	}.Sign(key)
	if err != nil {
		t.Fatal(err)
	}
	return op
}

// The Go client works against a real node: batches, live events, lookups and a repeated write.
func TestGoClientWorksAgainstRealNode(t *testing.T) {
	t.Parallel()
	n := runNode(t, nil)
	c := n.client(t)
	const many = 200
	var ids []registry.ID
	var ops [][]byte
	for range many {
		op := newPassport(t)
		ids = append(ids, op.ID)
		ops = append(ops, op.Bytes())
	}

	// The events are followed live, from before the first write.
	seen := make(chan wire.Event, many)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	followed := make(chan error, 1)
	go func() {
		last := int64(-1)
		followed <- c.Events(ctx, client.Follow{Live: true}, func(e wire.Event) error {
			if int64(e.Position) <= last {
				t.Errorf("position %d came after %d", e.Position, last)
			}
			last = int64(e.Position)
			if e.Type != registry.EntryPolicy.String() {
				seen <- e
			}
			return nil
		})
	}()

	// The response to a batch has one line per operation, in order.
	var got []registry.ID
	if err := c.SubmitBatch(t.Context(), slices.Values(ops), func(l wire.BatchLine) error {
		if l.Status != http.StatusCreated {
			t.Errorf("line %d: got status %d (%v), want 201", len(got), l.Status, l.Problem)
		}
		got = append(got, l.ID)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(got, ids) {
		t.Fatalf("%d answers, want those of %d operations in their order", len(got), many)
	}

	// Each write produces one event, which contains the passport's subject hash but not its identifier.
	subjects := map[wire.Subject]bool{}
	for _, id := range ids {
		subjects[wire.Subject(id.Subject())] = true
	}

	for i := range many {
		select {
		case e := <-seen:
			if !subjects[e.Subject] || e.ID != "" {
				t.Fatalf("event %d: got %+v, want a new subject of the batch and no ID", i, e)
			}
			delete(subjects, e.Subject)
		case <-time.After(waitTimeout):
			t.Fatalf("event %d does not come", i)
		}
	}

	stop()
	if err := <-followed; !errors.Is(err, context.Canceled) {
		t.Errorf("the stream ended with %v, want context.Canceled", err)
	}

	// In a bulk lookup, an unknown identifier fails only its own line.
	unknown := newPassport(t).ID
	found, at := 0, 0
	asked := slices.Insert(slices.Clone(ids), many/2, unknown)
	if err := c.Resolve(t.Context(), asked, func(l wire.ResolveLine) error {
		if l.Record != nil && l.Record.ID == asked[at] {
			found++
		} else if asked[at] != unknown || !errors.Is(l.Problem.Err(), registry.NotFound) {
			t.Errorf("answer %d: got %+v, want the record %s, or NotFound for the unknown ID", at, l, asked[at])
		}
		at++
		return nil
	}); err != nil || found != many || at != many+1 {
		t.Errorf("Resolve found %d of %d (%v), want %d of %d", found, at, err, many, many+1)
	}

	result, err := c.ResolveDID(t.Context(), string(ids[0]))
	if err != nil || !bytes.Contains(result.Document, []byte(ids[0])) {
		t.Errorf("ResolveDID: got %s, %v, want the document of %s", result.Document, err, ids[0])
	}

	again, err := c.Submit(t.Context(), ops[0])
	if err != nil || !again.Known || again.Op != ids[0].Create() {
		t.Errorf("submitted again: got %+v, %v, want the first result", again, err)
	}
}

// A stopping node ends its event streams. Otherwise it would have to wait up to wire.StreamLife for them.
func TestStoppingNodeEndsEventStreams(t *testing.T) {
	t.Parallel()
	n := runNode(t, func(c *Config) { c.ShutdownGrace = 10 * waitTimeout })
	res, err := http.Get(n.URL() + wire.PathEvents)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	n.stop()
	n.wait(t)
	if _, err := io.ReadAll(res.Body); err != nil {
		t.Errorf("the stream was cut: got %v, want its end", err)
	}
}

// A stopping node still completes an operation that a client is in the middle of sending.
func TestStopFinishesRequestsInFlight(t *testing.T) {
	t.Parallel()
	n := runNode(t, func(c *Config) { c.ShutdownGrace, c.HTTP = waitTimeout, testkit.FreeAddress(t) }) // a reserved port
	conn, err := net.Dial("tcp", n.public.Listener().Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	body := newPassport(t).Bytes()
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: %s\r\nContent-Length: %d\r\nExpect: 100-continue\r\n\r\n", wire.PathOperations, wire.TypeOperation, len(body))
	answers := bufio.NewReader(conn)
	if line, err := answers.ReadString('\n'); err != nil || !strings.Contains(line, "100") {
		t.Fatalf("got %q, %v, want 100 Continue", line, err)
	}

	n.stop() // the handler has the request now, and waits for its body
	for {    // wait until the listener has closed
		probe, err := net.Dial("tcp", n.public.Listener().Addr().String())
		if err != nil {
			break
		}
		probe.Close()
	}

	if _, err := conn.Write(body); err != nil {
		t.Fatal(err)
	}
	if _, err := answers.ReadString('\n'); err != nil { // the empty line after "100 Continue"
		t.Fatal(err)
	}

	res, err := http.ReadResponse(answers, nil)
	if err != nil || res.StatusCode != http.StatusCreated {
		t.Fatalf("got %v, %v, want 201", res, err)
	}
	res.Body.Close()
	n.wait(t)
}

func TestSecondNodeCannotOpenLockedDataDirectory(t *testing.T) {
	t.Parallel()
	n := runNode(t, nil)
	second := n.config
	second.HTTP = "127.0.0.1:0"
	if _, err := Open(t.Context(), second, "test", slog.New(slog.DiscardHandler)); !errors.Is(err, registry.Unavailable) ||
		!strings.Contains(err.Error(), "in use by process") {
		t.Errorf("got %v, want unavailable, and by whom", err)
	}
	// The second node did no harm to the first.
	if _, err := n.client(t).Submit(t.Context(), newPassport(t).Bytes()); err != nil {
		t.Error(err)
	}
}

func TestOpenFailsIfAddressIsInUse(t *testing.T) {
	t.Parallel()
	n := runNode(t, nil)
	c := Config{Data: t.TempDir(), HTTP: n.public.Listener().Addr().String(), Admin: AdminSocketDisabled, Dev: true}
	if _, err := Open(t.Context(), c, "test", slog.New(slog.DiscardHandler)); !errors.Is(err, httpservice.ErrAddressInUse) ||
		!strings.Contains(err.Error(), c.HTTP) {
		t.Errorf("got %v, want an error that says which address is in use", err)
	}
}

// A node serves HTTP/2 over TLS, and uses a new certificate after a reload. The certificates have the serial numbers 1 and
// 2.
func TestNodeUsesNewCertificateAfterReload(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certFile := filepath.Join(dir, "c.pem")
	keyFile := filepath.Join(dir, "k.pem")
	pemtest.WriteCertificate(t, certFile, keyFile, 1)
	n := runNode(t, func(c *Config) { c.TLSCert, c.TLSKey = certFile, keyFile })
	if !strings.HasPrefix(n.URL(), "https://") {
		t.Errorf("URL is %s, want https", n.URL())
	}

	serial := func() int64 {
		c := &http.Client{Transport: &http.Transport{
			DisableKeepAlives: true,
			ForceAttemptHTTP2: true,
			TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		}}

		res, err := c.Get(n.URL() + wire.PathReady)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if res.StatusCode != http.StatusOK || res.ProtoMajor != 2 {
			t.Errorf("got %s by %s, want 200 by HTTP/2", res.Status, res.Proto)
		}
		return res.TLS.PeerCertificates[0].SerialNumber.Int64()
	}
	if got := serial(); got != 1 {
		t.Errorf("serial %d, want 1", got)
	}

	pemtest.WriteCertificate(t, certFile, keyFile, 2)
	if _, err := n.public.Certificate().Reload(); err != nil {
		t.Fatal(err)
	}
	if got := serial(); got != 2 {
		t.Errorf("serial %d after a change, want 2", got)
	}

	// A client that does not trust the certificate gets an error about the certificate, not about an unreachable registry.
	if _, err := n.client(t).Registry(t.Context()); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

func TestNodeThatNeverRanCanBeClosed(t *testing.T) {
	t.Parallel()
	c := Config{Data: t.TempDir(), HTTP: "127.0.0.1:0", Dev: true, MinFree: 1 << 20}
	for range 2 { // the second Open succeeds only if Close has released the directory
		n, err := Open(t.Context(), c, "test", slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(n.Close(), n.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// When the state can no longer be written, Run returns an error that names the cause. A panic would bury the cause in
// stack traces.
func TestRunReturnsErrorWhenStateBecomesUnwritable(t *testing.T) {
	t.Parallel()
	n := runNode(t, nil)
	n.onStateBroken(errors.New("MANIFEST sync failed"))
	<-n.Broken()
	err := <-n.ended
	n.ended <- nil // the error is expected, so do not fail the cleanup
	if err == nil || !strings.Contains(err.Error(), "cannot be written any more: MANIFEST sync failed") {
		t.Errorf("Run returned %v, want the state's write error", err)
	}
}

// The minimum free space is 10. The node must log twice: when the free space falls to 5, and when it first rises to 30.
func TestLowDiskSpaceIsLoggedOnlyOnChange(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	d := diskLog{min: 10}
	for _, free := range []uint64{20, 5, 4, 30, 30} {
		d.check(free, log)
	}
	if lines := strings.Count(out.String(), "\n"); lines != 2 || !strings.Contains(out.String(), "refusing writes") ||
		!strings.Contains(out.String(), "accepting writes") {
		t.Errorf("logged %d lines, want one when it got low and one when it was well again:\n%s", lines, &out)
	}
}

func TestStartRequiresFreeDiskSpace(t *testing.T) {
	t.Parallel()
	if err := checkSpace(t.TempDir(), 1<<62); !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), "make space") {
		t.Errorf("got %v, want unavailable, and what to do", err)
	}
	if err := checkSpace(os.TempDir(), 1); err != nil {
		t.Error(err)
	}
}
