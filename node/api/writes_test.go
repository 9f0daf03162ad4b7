package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// A new operation gets 201. Resubmitting it gets 200 with the same result, and adds no second entry to the history.
func TestSubmitOperationIsIdempotent(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		p, _ := f.passport()
		op := p.sign(nil) // an update that changes nothing
		a := f.post(wire.PathOperations, wire.TypeOperation+"; charset=utf-8", op.Bytes()).want(t, http.StatusCreated)
		var first, again wire.Submitted
		decode(t, a.body, &first)
		if first.ID != p.id || first.Op != op.Name || first.Seq != 1 || first.Position == 0 || a.Header.Get("Dcann-Index") == "" {
			t.Errorf("got %s with %v, want operation %s with seq 1, a position and Dcann-Index", a.body, a.Header, op.Name)
		}

		a = f.post(wire.PathOperations, wire.TypeOperation, op.Bytes()).want(t, http.StatusOK)
		decode(t, a.body, &again)
		if again != first {
			t.Errorf("again: got %+v, want %+v", again, first)
		}

		var h wire.History
		decode(t, f.get(wire.HistoryPath(p.id, nil, 0)).want(t, 200).body, &h)
		if len(h.Operations) != 2 || h.Operations[1].Op != op.Name || h.Operations[1].Seq != 1 ||
			h.Operations[1].Operation != string(op.Bytes()) || h.Next != nil {
			t.Errorf("got the history %+v, want one page with the create and the submitted operation", h)
		}
	})
}

// This test triggers every rejection in registry/FORMAT.md and checks its HTTP status. If two rejections apply, the server must
// report the one that FORMAT.md lists first.
func TestRejectedOperationsGetDocumentedStatus(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{policy: func(p *registry.Policy) { p.PerHour, p.PerDay = 3, 3 }})
		p, _ := f.passport()
		stranger := testkit.Key()

		// withWrongSignature returns op with the signature of a different operation. The two operations always differ in seq, so
		// the signature cannot match by chance.
		withWrongSignature := func(op *registry.Operation) []byte {
			raw := op.Bytes()
			dot := bytes.LastIndexByte(raw, '.')
			tilde := bytes.IndexByte(raw, '~')
			other := p.sign(func(c *registry.Content) { c.Seq += 100 }).Bytes()
			signature := other[bytes.LastIndexByte(other, '.'):bytes.IndexByte(other, '~')]
			return slices.Concat(raw[:dot], signature, raw[tilde:])
		}

		send := func(raw []byte) answer { return f.post(wire.PathOperations, wire.TypeOperation, raw) }
		signedBy := func(k jws.PrivateKey, change func(*registry.Content)) []byte {
			other := *p
			other.rotation = []jws.PrivateKey{k}
			return other.sign(change).Bytes()
		}

		deactivated, _ := f.passport()
		deactivated.deactivate()

		// The request itself is too large or malformed.
		send(make([]byte, wire.MaxOperation+1)).problem(t, registry.TooLarge)
		send([]byte("hello")).problem(t, registry.Invalid)
		send(nil).problem(t, registry.Invalid)
		f.post(wire.PathOperations, "application/json", p.sign(nil).Bytes()).want(t, http.StatusUnsupportedMediaType)
		f.post(wire.PathOperations, "", p.sign(nil).Bytes()).want(t, http.StatusUnsupportedMediaType)
		f.post(wire.PathOperations, wire.TypeOperation, p.sign(nil).Bytes(), "Content-Encoding", "gzip").want(t, http.StatusUnsupportedMediaType)
		f.post(wire.PathOperations+"?dry=1", wire.TypeOperation, p.sign(nil).Bytes()).problem(t, registry.Invalid)

		// The record is foreign, unknown or deactivated, or the operation refers to the wrong head.
		foreign := "did:dcann:de:" + string(p.id[13:])
		if pr := send(p.sign(func(c *registry.Content) { c.ID = registry.ID(foreign) }).Bytes()).problem(t, registry.Misdirected); pr.Country != "de" {
			t.Errorf("foreign identifier: got %+v, want the country de", pr)
		}

		send(p.sign(func(c *registry.Content) { c.ID = registry.NewID(country, p.sign(nil).Name) }).Bytes()).problem(t, registry.NotFound)
		send(deactivated.sign(nil).Bytes()).problem(t, registry.Gone)
		if pr := send(p.sign(func(c *registry.Content) { c.Prev = deactivated.head }).Bytes()).problem(t, registry.Conflict); pr.Head != p.head {
			t.Errorf("conflict: got %+v, want head %s", pr, p.head)
		}

		// A wrong head or sequence number is reported before a wrong key or signature.
		send(signedBy(stranger, func(c *registry.Content) { c.Prev = deactivated.head })).problem(t, registry.Conflict)
		send(withWrongSignature(p.sign(func(c *registry.Content) { c.Prev = deactivated.head }))).problem(t, registry.Conflict)
		send(signedBy(stranger, func(c *registry.Content) { c.Seq = 7 })).problem(t, registry.Invalid)

		// Only the key, the signature or the date is wrong.
		send(signedBy(stranger, nil)).problem(t, registry.Forbidden)
		send(withWrongSignature(p.sign(nil))).problem(t, registry.BadSignature)
		send(p.sign(func(c *registry.Content) { c.Iat -= 3600 }).Bytes()).problem(t, registry.Invalid)

		// The create operation and these two updates use up the quota of three operations.
		p.update(nil)
		p.update(nil)
		a := send(p.sign(nil).Bytes())
		if pr := a.problem(t, registry.Quota); pr.Cause != "record-limit" || pr.RetryAfter < 60 || a.Header.Get("Retry-After") == "" {
			t.Errorf("over the quota: got %+v with %v, want a Retry-After of at least 60", pr, a.Header)
		}

		if strings.Contains(f.log.String(), string(p.id)) {
			t.Errorf("the log names an identifier: %s", f.log)
		}
	})
}

// A status statement must be signed with the accreditation key, and must refer to the organisation's current head. An acceptance
// must be signed by the provider.
func TestAccreditationsAndAcceptancesAreValidated(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		org := f.organisation("A & Söhne", "https://v.example/")
		head := org.head
		sign := func(change func(*registry.StatusContent), key jws.PrivateKey) []byte {
			c := registry.StatusContent{Sub: org.id, Head: head, Status: registry.OrgActive, Epoch: 1, Iat: time.Now().Unix()}
			if change != nil {
				change(&c)
			}
			msg, err := c.Sign(key)
			if err != nil {
				t.Fatal(err)
			}
			return []byte(msg.Compact())
		}

		post := func(raw []byte) answer { return f.post(wire.PathStatuses, wire.TypeStatement, raw) }
		post(sign(nil, testkit.Key())).problem(t, registry.Forbidden)
		other := f.organisation("Other", "https://o.example/")
		pr := post(sign(func(c *registry.StatusContent) { c.Head = other.head }, f.accreditation)).problem(t, registry.Conflict)
		if pr.Head != head {
			t.Errorf("status with a wrong head: got %+v, want the head %s", pr, head)
		}

		post([]byte("x.y.z")).problem(t, registry.Invalid)
		post(make([]byte, wire.MaxStatement+1)).problem(t, registry.TooLarge)
		f.post(wire.PathStatuses, wire.TypeOperation, nil).want(t, http.StatusUnsupportedMediaType)

		// A valid status takes effect, and resubmitting it is idempotent.
		good := sign(nil, f.accreditation)
		var first, again wire.Submitted
		decode(t, post(good).want(t, http.StatusCreated).body, &first)
		decode(t, post(good).want(t, http.StatusOK).body, &again)
		if first != again || first.ID != org.id {
			t.Errorf("the same status twice: got %+v, then %+v, want equal results for %s", first, again, org.id)
		}

		var r wire.Record
		decode(t, f.get(wire.RecordPath(org.id)).want(t, 200).body, &r)
		if r.Organisation == nil || r.Organisation.Status != registry.OrgActive || r.Organisation.Epoch != 1 || r.Position != first.Position {
			t.Errorf("got the record %+v, want it active in epoch 1 at position %d", r, first.Position)
		}

		// The organisation, now accredited, accepts a strand.
		holder, d := f.passport(org)
		done := org.accept(holder, d[0], true)
		if done.ID != holder.id {
			t.Errorf("acceptance: got %+v, want the ID %s", done, holder.id)
		}

		// An acceptance is rejected if an unknown key signed it, if the body is a status statement, or if it is too large.
		msg, err := registry.AcceptanceContent{
			Iss:      org.id,
			Sub:      holder.id,
			Strand:   d[0].Digest,
			Accepted: new(bool),
			Iat:      time.Now().Unix(),
		}.Sign(testkit.Key(), "sign-1")
		if err != nil {
			t.Fatal(err)
		}

		f.post(wire.PathAcceptances, wire.TypeStatement, []byte(msg.Compact())).problem(t, registry.BadSignature)
		f.post(wire.PathAcceptances, wire.TypeStatement, good).problem(t, registry.Invalid)
		f.post(wire.PathAcceptances, wire.TypeStatement, make([]byte, wire.MaxStatement+1)).problem(t, registry.TooLarge)
	})
}

// faultyCluster wraps a Cluster, so that a test can inject errors and delays.
type faultyCluster struct {
	Cluster
	// The results of CheckStalenessWithinLimit, AwaitAcknowledgedWrites, AwaitAppliedIndex and CheckReady, in this order.
	bounded, read, wait, ready error
	// cutOff makes CheckStalenessWithinLimit fail. A test may change cutOff while requests are being served.
	cutOff      atomic.Bool
	fault       error                 // the error of every write
	onReadIndex func()                // called during AwaitAcknowledgedWrites
	onWait      func(context.Context) // called with the context of Submit and of both Await methods
	staleness   func() (time.Duration, bool)
	submit      func() (state.Result, error)
	delay       time.Duration // how long Submit waits, unless Submit's context ends earlier
}

func (c *faultyCluster) CheckStalenessWithinLimit() error {
	if c.cutOff.Load() {
		return registry.Errorf(registry.Unavailable, "cut off")
	}
	return c.bounded
}

func (c *faultyCluster) AwaitAcknowledgedWrites(ctx context.Context) error {
	c.observe(ctx)
	if c.onReadIndex != nil {
		c.onReadIndex()
	}
	return c.read
}

func (c *faultyCluster) AwaitAppliedIndex(ctx context.Context, _ uint64) error {
	c.observe(ctx)
	return c.wait
}

func (c *faultyCluster) CheckReady() error { return c.ready }

func (c *faultyCluster) Staleness() (time.Duration, bool) {
	if c.staleness != nil {
		return c.staleness()
	}
	return c.Cluster.Staleness()
}

func (c *faultyCluster) observe(ctx context.Context) {
	if c.onWait != nil {
		c.onWait(ctx)
	}
}

func (c *faultyCluster) Submit(ctx context.Context, o registry.Signed) (state.Result, error) {
	c.observe(ctx)
	if c.fault != nil {
		return state.Result{}, c.fault
	}
	if c.submit != nil {
		return c.submit()
	}
	if c.delay > 0 {
		select {
		case <-ctx.Done():
			return state.Result{}, ctx.Err()
		case <-time.After(c.delay):
		}
	}
	return c.Cluster.Submit(ctx, o)
}

// Each consistency level must call the matching Cluster method (CheckStalenessWithinLimit, AwaitAcknowledgedWrites or
// AwaitAppliedIndex), and pass that method's error to the client.
func TestEachConsistencyLevelIsEnforced(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		noLeader := &registry.Error{Kind: registry.Unavailable, Detail: "no leader", RetryAfter: 3 * time.Second}
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		paths := []string{
			wire.RecordPath(p.id), wire.PathIdentifiers + string(p.id), wire.HistoryPath(p.id, nil, 5),
			wire.PathOrganisations, wire.PathEvents + "?follow=false",
		}

		withQuery := func(path, query string) string {
			if strings.Contains(path, "?") {
				return path + "&" + query
			}
			return path + "?" + query
		}

		for _, path := range paths {
			// Only CheckStalenessWithinLimit succeeds, which is enough for the default level.
			cl.bounded = nil
			cl.read = noLeader
			cl.wait = context.DeadlineExceeded
			f.get(path).want(t, 200)
			f.get(withQuery(path, "consistency=stale")).want(t, 200)
			a := f.get(withQuery(path, "consistency=linearizable"))
			if pr := a.problem(t, registry.Unavailable); pr.RetryAfter != 3 || a.Header.Get("Retry-After") != "3" {
				t.Errorf("%s, linearizable: got %+v, want Retry-After 3", path, pr)
			}
			if pr := f.get(withQuery(path, "min_index=999999999")).problem(t, registry.Unavailable); pr.RetryAfter < 1 {
				t.Errorf("%s, min_index ahead: got %+v, want a RetryAfter", path, pr)
			}

			f.get(withQuery(path, "min_index=1")).want(t, 200)

			// Now only CheckStalenessWithinLimit fails.
			cl.bounded, cl.read, cl.wait = noLeader, nil, nil
			f.get(path).problem(t, registry.Unavailable)
			f.get(withQuery(path, "consistency=bounded")).problem(t, registry.Unavailable)
			f.get(withQuery(path, "consistency=linearizable")).want(t, 200)
			f.get(withQuery(path, "consistency=stale&min_index=999999999")).want(t, 200)
		}

		f.get(withQuery(paths[0], "consistency=soon")).problem(t, registry.Invalid)
		f.get(withQuery(paths[0], "consistency=stale&consistency=stale")).problem(t, registry.Invalid)
		f.get(withQuery(paths[0], "min_index=x")).problem(t, registry.Invalid)
		f.get(withQuery(paths[0], "hello=1")).problem(t, registry.Invalid)

		// The readiness probe reports the cluster's error. The liveness probe succeeds regardless.
		cl.ready = errors.New("catching up")
		if pr := f.get(wire.PathReady).problem(t, registry.Unavailable); pr.Detail != "not ready: catching up" || pr.RetryAfter < 1 {
			t.Errorf("readyz while catching up: got %+v, want that cause and a RetryAfter", pr)
		}

		cl.ready = noLeader
		if pr := f.get(wire.PathReady).problem(t, registry.Unavailable); !strings.Contains(pr.Detail, "no leader") || pr.RetryAfter != 3 {
			t.Errorf("readyz without a leader: got %+v, want that cause and RetryAfter 3", pr)
		}
		f.get(wire.PathLive).want(t, 200)

		// The home page shows the reason as text, and still has the status 200.
		cl.ready = errors.New("<b>no leader</b>\u200f")
		home := string(f.get("/").want(t, 200).body)
		if !strings.Contains(home, "Not ready") || !strings.Contains(home, "&lt;b&gt;no leader&lt;/b&gt;\u200f</bdi>") {
			t.Errorf("the home page of an unhealthy node lacks its state or the reason:\n%s", home)
		}

		// Repeated probes do not flood the server log.
		if lines := strings.Count(f.log.String(), "route="+wire.PathReady); lines != 1 {
			t.Errorf("two failed probes left %d lines in the log, want 1", lines)
		}
	})
}

// The cause of an internal error must appear only in the server log, together with the request ID.
func TestInternalErrorIsHiddenFromClient(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		for name, fail := range map[string]func() (state.Result, error){
			"an error": func() (state.Result, error) { return state.Result{}, errors.New("secret of an error") },
			"a panic":  func() (state.Result, error) { panic("secret of a panic") },
		} {
			cl.submit = fail
			logStart := len(f.log.String())
			a := f.post(wire.PathOperations, wire.TypeOperation, p.sign(nil).Bytes(), "X-Request-Id", "my-name.1")
			pr := a.problem(t, registry.Internal)
			if strings.Contains(string(a.body), "secret") || pr.Instance != "urn:request:my-name.1" || a.Header.Get("X-Request-Id") != "my-name.1" {
				t.Errorf("%s: got %s with %v, want the request ID and not the cause", name, a.body, a.Header)
			}

			log := f.log.String()[logStart:]
			if !strings.Contains(log, "secret of "+name) || !strings.Contains(log, "my-name.1") {
				t.Errorf("%s: got the log %q, want the cause and the request ID", name, log)
			}
		}

		// A time-out is not an internal error.
		cl.submit = func() (state.Result, error) { return state.Result{}, context.DeadlineExceeded }
		f.post(wire.PathOperations, wire.TypeOperation, p.sign(nil).Bytes()).problem(t, registry.Unavailable)
		if a := f.post(wire.PathOperations, wire.TypeOperation, p.sign(nil).Bytes(), "X-Request-Id", "a b"); a.Header.Get("X-Request-Id") == "a b" ||
			a.Header.Get("X-Request-Id") == "" {
			t.Errorf("malformed request ID: got %v, want a generated one", a.Header)
		}
	})
}

// A panic in one line of a batch must fail only that line. Each line has its own goroutine, in which an unhandled panic would end
// the process.
func TestPanicInBatchFailsOnlyItsLine(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		check := func(what string, status int, problem *wire.Problem, name string) {
			t.Helper()
			if status != http.StatusInternalServerError || problem == nil || problem.Detail != "" || problem.Instance != "urn:request:"+name {
				t.Errorf("%s: got status %d with %+v, want 500 with the request ID and no detail", what, status, problem)
			}
			if log := f.log.String(); !strings.Contains(log, "panic: ") || !strings.Contains(log, name) || !strings.Contains(log, "goroutine") {
				t.Errorf("%s: got the log %q, want the panic, its stack and the request ID", what, log)
			}
		}

		// In each batch, the first line panics. The second line, "hello", must still get its usual 400.
		cl.submit = func() (state.Result, error) { panic("secret of raft") }
		a := f.post(wire.PathBatch, wire.TypeNDJSON, fmt.Appendf(nil, "%q\n%q\n", p.sign(nil).Bytes(), "hello"), "X-Request-Id", "writes").want(t, http.StatusOK)
		lines := ndjson[wire.BatchLine](t, a.body)
		if len(lines) != 2 || lines[1].Status != http.StatusBadRequest {
			t.Fatalf("got %s, want two lines, the second with status 400", a.body)
		}

		check("a batch of operations", lines[0].Status, lines[0].Problem, "writes")

		f.breakState()
		a = f.post(wire.PathResolve, wire.TypeJSON, fmt.Appendf(nil, "[%q,%q]", p.id, "hello"), "X-Request-Id", "reads").want(t, http.StatusOK)
		found := ndjson[wire.ResolveLine](t, a.body)
		if len(found) != 2 || found[1].Status != http.StatusBadRequest || found[0].ID != string(p.id) {
			t.Fatalf("got %s, want two lines, the second with status 400", a.body)
		}
		check("a batch of identifiers", found[0].Status, found[0].Problem, "reads")
	})
}

// breakState makes the server read from a closed copy of its state, so that every look-up panics.
func (f *fixture) breakState() {
	f.Helper()
	dir := filepath.Join(f.TempDir(), "closed")
	if err := f.store.SnapshotTo(dir); err != nil {
		f.Fatal(err)
	}
	closed, err := state.Open(dir, state.Options{ReadOnly: true})
	if err != nil || closed.Close() != nil {
		f.Fatal(err)
	}
	f.writes.state = closed
}

// For an internal error, DID Resolution must return only an error code. The cause must appear in the server log.
func TestResolutionFailureIsLogged(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		cl.bounded = errors.New("secret of raft")
		for name, q := range map[string]string{"first": "", "second": "?versionId=" + string(p.head)} {
			a := f.get(wire.PathIdentifiers+string(p.id)+q, "X-Request-Id", name)
			expectResolutionError(t, a, wire.InternalError)
			if strings.Contains(string(a.body), "secret") {
				t.Errorf("%s request: the response reveals the cause: %s", name, a.body)
			}
			if log := f.log.String(); !strings.Contains(log, "secret of raft") || !strings.Contains(log, name) {
				t.Errorf("got the log %q, want the cause and the request ID %s", log, name)
			}
		}

		cl.bounded = nil
		f.breakState()
		expectResolutionError(t, f.get(wire.PathIdentifiers+string(p.id), "X-Request-Id", "third"), wire.InternalError)
		if log := f.log.String(); !strings.Contains(log, "third") || !strings.Contains(log, "goroutine") {
			t.Errorf("after a panic: got the log %q, want the request ID and a stack", log)
		}
	})
}

// An unknown path gets 404, and a wrong method gets 405 with Allow, both as problem documents.
func TestUnknownPathGets404AndWrongMethod405(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		for _, c := range []struct {
			method, path, allow string
			status              int
		}{
			{"GET", "/nothing", "", 404},
			{"GET", "/v2/records/x", "", 404},
			{"GET", "/v1/records/", "", 404},
			{"POST", "/nothing", "", 404},
			{"DELETE", wire.RecordPath(registry.NewID(country, registry.OpIDOf([32]byte{}))), "GET", 405},
			{"GET", wire.PathOperations, "POST", 405},
			{"PUT", wire.PathIdentifiers + "x", "GET", 405},
			{"HEAD", wire.PathOperations, "POST", 405},
		} {
			a := f.do(c.method, c.path, nil).want(t, c.status)
			if !strings.Contains(a.Header.Get("Allow"), c.allow) {
				t.Errorf("%s %s: got Allow %q, want %q in it", c.method, c.path, a.Header.Get("Allow"), c.allow)
			}
			if c.method == "HEAD" {
				continue
			}
			var p wire.Problem
			decode(t, a.body, &p)
			if p.Type != wire.TypeBlank || p.Status != c.status || a.Header.Get("Content-Type") != wire.TypeProblem {
				t.Errorf("%s %s: got %s, want a problem document with status %d", c.method, c.path, a.body, c.status)
			}
		}

		// A browser's CORS preflight is answered.
		a := f.do("OPTIONS", wire.PathOperations, nil, "Origin", "https://wallet.example", "Access-Control-Request-Method", "POST").want(t, 204)
		if a.Header.Get("Access-Control-Allow-Origin") != "*" || !strings.Contains(a.Header.Get("Access-Control-Allow-Methods"), "POST") {
			t.Errorf("preflight: got %v, want POST allowed from any origin", a.Header)
		}
	})
}

func TestHandEncodedWriteResponseMatchesJSONEncoder(t *testing.T) {
	t.Parallel()
	op := registry.OpIDOf([32]byte{1})
	id := registry.NewID(country, op)
	for _, n := range []uint64{0, 7, math.MaxUint64} {
		got := appendSubmitted(nil, state.Result{ID: id, Op: op, Seq: n / 2, Position: n})
		if want := rogue.Must(wire.Encode(wire.Submitted{ID: id, Op: op, Seq: n / 2, Position: n})); !bytes.Equal(got, want) {
			t.Errorf("rendered as %s, and encoded as %s", got, want)
		}
	}
}
