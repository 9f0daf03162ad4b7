package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// Every read response must report the node's staleness, measured before the lookup. Write responses must not report it.
func TestReadResponseIncludesStaleness(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{staleness: func() (time.Duration, bool) { return 3500 * time.Millisecond, true }}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		expectStaleness := func(a answer, want string) {
			t.Helper()
			a.want(t, a.StatusCode)
			if got := a.Header.Get("Dcann-Staleness"); got != want || a.Header.Get("Dcann-Index") == "" && want != "" {
				t.Errorf("%s %s: staleness %q, want %q; %v", a.Request.Method, a.Request.URL, got, want, a.Header)
			}
		}

		did := string(p.id)
		absent := registry.ID(did[:len(did)-2] + "aa") // ending in "a" keeps the base32 encoding canonical
		if absent == p.id {
			absent = registry.ID(did[:len(did)-2] + "ba")
		}

		expectOnAllReads := func(query, want string) {
			t.Helper()
			for range 3 { // later responses come from the cache
				expectStaleness(f.get(wire.PathIdentifiers+did+query), want)
			}
			expectStaleness(f.get(wire.RecordPath(p.id)+query), want)
			expectStaleness(f.get(wire.HistoryPath(p.id, nil, 0)+query), want)
			expectStaleness(f.get(wire.RecordPath(absent)+query).want(t, 404), want)
			expectStaleness(f.get(wire.HistoryPath(absent, nil, 0)+query).want(t, 404), want)
			expectStaleness(f.get(wire.PathIdentifiers+string(absent)+query).want(t, 404), want)
			expectStaleness(f.get(wire.PathOrganisations+query), want)
			expectStaleness(f.get(wire.PathEvents+"?follow=false"+strings.Replace(query, "?", "&", 1)), want)
			expectStaleness(f.post(wire.PathResolve+query, wire.TypeJSON, fmt.Appendf(nil, "[%q]", did)), want)
			expectStaleness(f.post(wire.PathIdentifiers+did+query, wire.TypeJSON, []byte("{}")), want)
		}

		// The cluster reports 3.5 s, which is rounded up. A linearizable read is never stale.
		expectOnAllReads("", "4")
		expectOnAllReads("?consistency=bounded", "4")
		expectOnAllReads("?consistency=stale&min_index=1", "4")
		expectOnAllReads("?consistency=linearizable", "0")

		// A node that does not know its staleness reports it as unknown, even in a 304.
		cl.staleness = func() (time.Duration, bool) { return 0, false }
		expectOnAllReads("?consistency=stale", wire.StalenessUnknown)
		expectStaleness(f.get(wire.PathRegistry), wire.StalenessUnknown)
		stale := wire.RecordPath(p.id) + "?consistency=stale"
		etag := f.get(stale).Header.Get("Etag")
		expectStaleness(f.get(stale, "If-None-Match", etag).want(t, 304), wire.StalenessUnknown)

		// The response to a write has no staleness header.
		expectStaleness(f.post(wire.PathOperations, wire.TypeOperation, p.sign(nil).Bytes()).want(t, 201), "")

		// CORS lets browsers read the header, and every exposed header is documented.
		exposed := f.get(wire.PathRegistry).Header.Get("Access-Control-Expose-Headers")
		if !strings.Contains(exposed, "Dcann-Staleness") {
			t.Errorf("exposed headers: got %s, want Dcann-Staleness among them", exposed)
		}

		for name := range strings.SplitSeq(exposed, ", ") {
			if !strings.Contains(strings.ToLower(string(openAPI)), strings.ToLower(name)) {
				t.Errorf("browsers may read %s, which openapi.yaml does not explain", name)
			}
		}
		cl.staleness = nil
		expectStaleness(f.get(wire.RecordPath(p.id)), "0") // the only voter in a cluster is never stale
	})
}

// The clock may jump forward, or the process may be paused, just after the cluster has allowed a bounded read. The read must
// still be rejected if the data is then too old.
func TestBoundedReadIsRefusedBeyondMaxStaleness(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		for _, path := range []string{wire.RecordPath(p.id), wire.RecordPath(p.id) + "?min_index=1", wire.PathIdentifiers + string(p.id)} {
			cl.staleness = func() (time.Duration, bool) { return wire.MaxStaleness, true }
			f.get(path).want(t, http.StatusOK)
			f.get(path).want(t, http.StatusOK) // caches the response
			cl.staleness = func() (time.Duration, bool) { return wire.MaxStaleness + 1, true }
			if a := f.get(path); a.StatusCode != http.StatusServiceUnavailable || a.Header.Get("Retry-After") == "" {
				t.Errorf("%s: status %d, %v, want 503 with Retry-After", path, a.StatusCode, a.Header)
			}
		}
	})
}

// A write that lands after the staleness is measured, but before the lookup, must appear in the response.
func TestStalenessIsMeasuredBeforeLookup(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		for _, path := range []string{wire.RecordPath(p.id), wire.HistoryPath(p.id, nil, 0), wire.PathIdentifiers + string(p.id)} {
			f.get(path)
			f.get(path) // caches the response
			op := p.sign(nil)

			// The handler calls this hook to measure staleness, so the write lands exactly at that moment.
			cl.staleness = func() (time.Duration, bool) {
				cl.staleness = nil
				if _, err := cl.Cluster.Submit(t.Context(), op); err != nil {
					t.Error(err)
				}
				return 0, true
			}
			if a := f.get(path).want(t, 200); !bytes.Contains(a.body, []byte(op.Name)) {
				t.Errorf("%s does not show what was written before it was looked up: %s", path, a.body)
			}
			p.head, p.seq = op.Name, p.seq+1
		}
	})
}

// The response to a write must carry the Raft index of its entry, even on a node that has not applied the entry yet.
func TestWriteResponseIncludesRaftIndex(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		op := p.sign(nil)
		index := func(a answer) uint64 {
			t.Helper()
			c, err := wire.ParseCursor(a.Header.Get("Dcann-Index"))
			if err != nil || c.Epoch != f.store.Timelines().Current().Number {
				t.Fatalf("Dcann-Index: got error %v in %v, want a cursor of the current timeline", err, a.Header)
			}
			return c.Number()
		}

		// The stubbed cluster reports the index 1<<40, far ahead of this node. The batch's second line is invalid, so it gets no
		// index. If "known" is true, the cluster reports the operation as a duplicate.
		batch := fmt.Appendf(nil, "%q\n%q\n", op.Bytes(), "hello")
		for _, known := range []bool{false, true} {
			status := http.StatusCreated
			if known {
				status = http.StatusOK
			}

			cl.submit = func() (state.Result, error) {
				return state.Result{
					ID:             op.ID,
					Op:             op.Name,
					Seq:            1,
					Position:       1,
					Index:          1 << 40,
					Duplicate:      known,
					TimelineNumber: f.store.Timelines().Current().Number,
				}, nil
			}
			if n := index(f.post(wire.PathOperations, wire.TypeOperation, op.Bytes()).want(t, status)); n != 1<<40 {
				t.Errorf("known %v: got index %d, want 1<<40", known, n)
			}

			a := f.post(wire.PathBatch, wire.TypeNDJSON, batch).want(t, 200)
			lines := ndjson[wire.BatchLine](t, a.body)
			if n := index(a); n != 1<<40 || len(lines) != 2 || lines[0].Index == nil || *lines[0].Index != 1<<40 || lines[1].Index != nil {
				t.Errorf("batch, known %v: got index %d and %s, want 1<<40 in the header and on the first of two lines only", known, n, a.body)
			}
		}

		// If the entry is older than the node's state, the header has the node's applied index.
		cl.submit = func() (state.Result, error) {
			return state.Result{ID: op.ID, Op: op.Name, Index: 1, Duplicate: true}, nil
		}
		if n := index(f.post(wire.PathOperations, wire.TypeOperation, op.Bytes()).want(t, 200)); n != f.cluster.AppliedIndex() {
			t.Errorf("old entry: got index %d, want the applied index %d", n, f.cluster.AppliedIndex())
		}

		cl.submit = nil
		if n := index(f.post(wire.PathOperations, wire.TypeOperation, op.Bytes()).want(t, 201)); n < 3 || n > f.cluster.AppliedIndex() {
			t.Errorf("real write: got index %d, want 3 to %d", n, f.cluster.AppliedIndex())
		}
	})
}

// When an address is over its creation limit, the node must validate the creation against the cluster's newest state, not its own
// lagging copy. If the node cannot catch up, it must respond with Unavailable.
func TestLaggingNodeCatchesUpBeforeEnforcingCreationLimit(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{
			api: func(c *Config) { c.CreationsPerHour, c.LimitLoopback = 1, true },
			raft: func(c Cluster) Cluster {
				cl.Cluster = c
				return cl
			},
		})

		f.passport() // uses up the limit
		draft := func() *registry.Operation {
			k := testkit.Key()
			p := &party{f: f, rotation: []jws.PrivateKey{k}}
			p.record = registry.Record{
				Kind:     registry.Passport,
				Rotation: []jws.Multikey{k.Public().Multikey()},
				Strands:  registry.PadStrands(nil),
			}
			return p.sign(nil)
		}

		op := draft()
		send := func() answer { return f.post(wire.PathOperations, wire.TypeOperation, op.Bytes()) }

		// While the node cannot catch up, it responds with Unavailable instead of Quota.
		cl.read = &registry.Error{Kind: registry.Unavailable, Detail: "no leader", RetryAfter: 3 * time.Second}
		if p := send().problem(t, registry.Unavailable); p.RetryAfter != 3 {
			t.Errorf("without a leader: got %+v, want RetryAfter 3", p)
		}

		cl.read = context.DeadlineExceeded
		send().problem(t, registry.Unavailable)

		// Once the node has caught up, the creation gets Quota, unless it turns out to have been accepted already.
		cl.read = nil
		send().problem(t, registry.Quota)
		cl.onReadIndex = func() { // meanwhile another node accepts the creation, and this node catches up
			if _, err := cl.Cluster.Submit(t.Context(), op); err != nil {
				t.Error(err)
			}
		}
		send().want(t, 200)
	})
}

// The test also checks that every wait for the cluster has a timeout.
func TestEvery503ResponseHasRetryAfterHeader(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{onWait: func(ctx context.Context) {
			if deadline, ok := ctx.Deadline(); !ok || time.Until(deadline) > wire.MaxWait {
				t.Errorf("the cluster call has the deadline %v, want one within %v", deadline, wire.MaxWait)
			}
		}}

		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		did := string(p.id)
		status, err := registry.StatusContent{
			Sub:    p.id,
			Head:   p.head,
			Status: registry.OrgActive,
			Epoch:  1,
			Iat:    time.Now().Unix(),
		}.Sign(f.accreditation)
		if err != nil {
			t.Fatal(err)
		}

		acceptance, err := registry.AcceptanceContent{
			Iss:      p.id,
			Sub:      p.id,
			Strand:   registry.PadStrands(nil)[0],
			Accepted: new(bool),
			Iat:      time.Now().Unix(),
		}.Sign(testkit.Key(), "sign-1")
		if err != nil {
			t.Fatal(err)
		}

		for name, fault := range map[string]error{
			"a refusal":      registry.Errorf(registry.Unavailable, "no leader"),
			"a time-out":     context.DeadlineExceeded,
			"a cancellation": context.Canceled,
			"with a time":    &registry.Error{Kind: registry.Unavailable, Detail: "no leader", RetryAfter: 1500 * time.Millisecond},
		} {
			// Make every call to the cluster fail.
			cl.bounded = registry.Errorf(registry.Unavailable, "not heard from a leader")
			if own, ok := errors.AsType[*registry.Error](fault); ok {
				cl.bounded = own
			}

			cl.read = fault
			cl.wait = fault
			cl.ready = fault
			cl.fault = fault
			for _, q := range []string{"", "?consistency=linearizable", "?consistency=stale&min_index=99999999"} {
				batch := fmt.Appendf(nil, "[%q]", did)
				for _, a := range []answer{
					f.get(wire.PathIdentifiers + did + q),
					f.get(wire.RecordPath(p.id) + q),
					f.get(wire.HistoryPath(p.id, nil, 0) + q),
					f.get(wire.PathOrganisations + q),
					f.get(wire.PathEvents + q),
					f.post(wire.PathResolve+q, wire.TypeJSON, batch),
					f.post(wire.PathIdentifiers+did+q, wire.TypeJSON, []byte("{}")),
					f.get(wire.PathReady),
					f.post(wire.PathOperations, wire.TypeOperation, p.sign(nil).Bytes()),
					f.post(wire.PathStatuses, wire.TypeStatement, []byte(status.Compact())),
					f.post(wire.PathAcceptances, wire.TypeStatement, []byte(acceptance.Compact())),
				} {
					pr := a.problem(t, registry.Unavailable)
					if seconds := a.Header.Get("Retry-After"); pr.RetryAfter < 1 ||
						seconds != strconv.FormatInt(pr.RetryAfter, 10) || name == "with a time" && seconds != "2" {
						t.Errorf("%s, %s %s: got Retry-After %q and %+v, want the same delay in both, rounded up to seconds",
							name, a.Request.Method, a.Request.URL, seconds, pr)
					}
				}
			}

			a := f.post(wire.PathBatch, wire.TypeNDJSON, fmt.Appendf(nil, "%q\n", p.sign(nil).Bytes())).want(t, 200)
			if got := ndjson[wire.BatchLine](t, a.body); len(got) != 1 || got[0].Status != 503 || got[0].Problem.RetryAfter < 1 {
				t.Errorf("%s: got the batch result %s, want one line with 503 and a retry delay", name, a.body)
			}
		}
	})
}

// A node that has not heard from a leader since it started must try a linearizable read before it rejects a bounded read. A node
// that has lost its leader rejects the read at once.
func TestJustStartedNodeFallsBackToLinearizableRead(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		late := registry.Errorf(registry.Unavailable, "too old")
		asked, heard := 0, false
		cl := &faultyCluster{
			bounded:     late,
			onReadIndex: func() { asked++ },
			staleness:   func() (time.Duration, bool) { return time.Hour, heard },
		}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		for _, path := range []string{
			wire.RecordPath(p.id),
			wire.RecordPath(p.id) + "?min_index=1",
			wire.PathIdentifiers + string(p.id),
			wire.PathEvents + "?follow=false",
		} {
			// The node has never heard from a leader. It tries a linearizable read, and rejects the request only if that fails.
			asked, heard, cl.read = 0, false, nil
			if a := f.get(path).want(t, http.StatusOK); a.Header.Get("Dcann-Staleness") != "0" || asked != 1 {
				t.Errorf("%s: staleness %q after %d ReadIndex calls, want 0 after one", path, a.Header.Get("Dcann-Staleness"), asked)
			}

			cl.read = registry.Errorf(registry.Unavailable, "nobody leads")
			if a := f.get(path).want(t, http.StatusServiceUnavailable); !strings.Contains(string(a.body), "too old") {
				t.Errorf("%s without a leader: got %s, want the error of the bounded read", path, a.body)
			}

			// The node last heard from a leader an hour ago.
			asked, heard, cl.read = 0, true, nil
			f.get(path).want(t, http.StatusServiceUnavailable)
			if asked != 0 {
				t.Errorf("%s: a node that has lost its leader made %d ReadIndex calls, want 0", path, asked)
			}
		}
	})
}
