package api

import (
	"cmp"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// bootstrappingCluster is the Cluster of a node whose registry has no policy yet.
type bootstrappingCluster struct {
	manualCluster
	ready, space error
}

func (f bootstrappingCluster) CheckReady() error { return f.ready }
func (f bootstrappingCluster) Space() error      { return f.space }

// A node without a policy must report what it is waiting for, and must not tell clients to ask the operator.
func TestNodeWithoutPolicyReportsWhyItIsNotReady(t *testing.T) {
	t.Parallel()
	st, err := state.Open(t.TempDir(), state.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })

	record := wire.RecordPath(registry.NewID(country, registry.OpIDOf([32]byte{1})))
	unavailable := func(why string) error { return registry.Errorf(registry.Unavailable, "%s", why) }

	// Each map key is the cause that the response must name. If the node is not ready and also has a full disk, it reports only
	// that it is not ready.
	for want, cl := range map[string]bootstrappingCluster{
		"node n2 has not caught up":     {ready: unavailable("node n2 has not caught up"), space: unavailable("and the disk is full")},
		"the disk is full":              {space: unavailable("the disk is full")},
		"first policy is being written": {},
	} {
		cl.st = st
		checks := readiness.CheckList{readiness.Fail.NewCheck("reads", cl.ready), readiness.Fail.NewCheck("policy", cmp.Or(cl.space, ErrNoPolicy))}
		s, err := New(Config{Checks: func() readiness.CheckList { return checks }}, cl, st, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}

		for _, path := range []string{wire.PathRegistry, wire.PathReady, record} {
			w := httptest.NewRecorder()
			s.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
			body := w.Body.String()
			if w.Code != http.StatusServiceUnavailable || !strings.Contains(body, want) || strings.Contains(body, "operator") {
				t.Errorf("%s: got %d %s, want 503 with %q", path, w.Code, body, want)
			}
		}
		s.Close()
	}
}

// The error for a bad cursor must name the offending header or parameter, and must not suggest a value that would also be
// rejected.
func TestCursorErrorIdentifiesHeaderOrParameter(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		p := f.get(wire.PathEvents+"?after=0", wire.HeaderLastEventID, "x").problem(t, registry.Invalid)
		if !strings.HasPrefix(p.Detail, wire.HeaderLastEventID) {
			t.Errorf("malformed Last-Event-ID: got %q, want it to begin with the header's name", p.Detail)
		}

		p = f.get(wire.PathEvents+"?after=start", wire.HeaderLastEventID, "999").problem(t, registry.Conflict)
		if !strings.HasPrefix(p.Detail, wire.HeaderLastEventID) || !strings.Contains(p.Detail, "remove this header") {
			t.Errorf("Last-Event-ID beyond the end: got %q, want the header's name and the advice to leave it out", p.Detail)
		}

		for _, index := range []string{"start", "x", "-1"} {
			p := f.get(wire.PathOrganisations+"?min_index="+index).problem(t, registry.Invalid)
			if !strings.HasPrefix(p.Detail, "min_index") || strings.Contains(p.Detail, "or start") {
				t.Errorf("min_index=%s: got %q, want it to name min_index and not to suggest start", index, p.Detail)
			}
		}
	})
}

// Instead of a temporary error, an EventSource gets a stream that ends at once. A browser reconnects after a stream has ended,
// but not after an error status.
func TestEventSourceIsToldToRetryDuringOutage(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{bounded: registry.Errorf(registry.Unavailable, "no leader")}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		for accept, status := range map[string]int{wire.TypeEventStream: http.StatusOK, wire.TypeNDJSON: http.StatusServiceUnavailable} {
			a := f.get(wire.PathEvents, "Accept", accept).want(t, status)
			if status != http.StatusOK {
				continue
			}
			retries := strings.HasPrefix(string(a.body), "retry: ")
			namesCause := strings.HasSuffix(string(a.body), "\n: \"no leader\"\n\n")
			if a.Header.Get("Content-Type") != wire.TypeEventStream || !retries || !namesCause {
				t.Errorf("got %v %q, want an event stream with a retry field and the cause", a.Header, a.body)
			}
		}

		// A permanent error is still reported with its status.
		f.get(wire.PathEvents+"?after=x", "Accept", wire.TypeEventStream).problem(t, registry.Invalid)
	})
}
