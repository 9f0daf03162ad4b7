package server

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

func expectPage(t *testing.T, page string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		part, absent := strings.CutPrefix(part, "!")
		if strings.Contains(page, part) == absent {
			t.Errorf("has %q: got %t, want %t, in\n%s", part, absent, !absent, page)
		}
	}
}

func TestExplorerReportsUnreachableProviderCountry(t *testing.T) {
	home, abroad := rogue.New(), rogue.NewForCountry("xa")
	passport := home.AddCustomer(abroad)
	homeNode, abroadNode := rogue.NewNode(), rogue.NewNode()
	defer homeNode.Close()
	defer abroadNode.Close()
	homeNode.SetHandler(home.SealAndSnapshot())
	abroadNode.SetHandler(abroad.SealAndSnapshot())

	var skew atomic.Int64
	trust := fmt.Appendf(nil, "log %s %s\nlog %s %s\nquorum none\n", home.VerifierKey(), homeNode.URL, abroad.VerifierKey(), abroadNode.URL)
	config := Config{Data: t.TempDir(), MinFree: 1, Pinned: rogue.Must(resolver.Pinned(trust))}
	config.Zone.Now = func() time.Time { return time.Now().Add(time.Duration(skew.Load())) }
	s := rogue.Must(Open(config, slog.New(slog.DiscardHandler)))
	defer s.Close()
	expectPage(t, explore(s, "record?id="+string(passport)), "https://vault.example/", "Its details were current as of", "!can't reach")

	abroadNode.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(w, registry.Unavailable) }))
	skew.Store(int64(2 * resolver.DefaultRefresh))
	expectPage(t, explore(s, "record?id="+string(passport)),
		"We can't reach the registry of XA", "It is recent.", "Operation 0", "!can't get a current proof")
}

// A page has a deadline of five seconds, so a search at a slow registry must send its requests concurrently.
func TestExplorerSendsSearchRequestsConcurrently(t *testing.T) {
	const requests = 6 // (domain, www.domain, name) × (accredited organisations, all organisations)
	var arrived atomic.Int32
	var queries sync.Map // distinct queries, so that hedged duplicates are not counted
	allArrived := make(chan struct{})

	r := rogue.New()
	sealed := r.SealAndSnapshot()
	node := rogue.NewNode()
	defer node.Close()
	node.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Path != wire.PathOrganisations {
			sealed.ServeHTTP(w, request)
			return
		}
		_, repeated := queries.LoadOrStore(request.URL.RawQuery, true)
		if !repeated && arrived.Add(1) == requests {
			close(allArrived)
		}
		select {
		case <-allArrived:
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"organisations":[]}`)
		case <-request.Context().Done():
			if got := arrived.Load(); got < requests {
				t.Errorf("a request has timed out while only %d of %d were sent", got, requests)
			}
		}
	}))

	expectPage(t, explore(resolverOf(t, r, node.URL), "record?id=shop.example"), "No results")
}

// Each node is so slow that the explorer also sends the request to the next node. The explorer must still accept the first node's
// response.
func TestExplorerSearchToleratesSlowRegistry(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	sealed := r.SealAndSnapshot()
	slow := http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Path != wire.PathOrganisations {
			sealed.ServeHTTP(w, request)
			return
		}
		select {
		case <-time.After(stall.HedgeDelay + 100*time.Millisecond):
			writeJSON(w, wire.OrganisationPage{Organisations: []wire.Record{{ID: r.Vault, Head: r.HeadOperation(r.Vault).Name}}})
		case <-request.Context().Done():
		}
	})
	first, second := rogue.NewNode(), rogue.NewNode()
	defer first.Close()
	defer second.Close()
	first.SetHandler(slow)
	second.SetHandler(slow)

	page := explore(resolverOf(t, r, first.URL, second.URL), "record?id=www.vault.example")
	expectPage(t, page, "record?id=did", "!Try again")
}

func TestExplorerSuggestsRetryAfterFailedSearch(t *testing.T) {
	node := rogue.NewNode()
	defer node.Close()
	node.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(w, registry.Unavailable) }))
	expectPage(t, explore(resolverOf(t, rogue.New(), node.URL), "record?id=vault"), "We couldn't search", "Try again")
}

func TestExplorerFetchesLongHistoryOnce(t *testing.T) {
	r := rogue.New()
	for range 25 {
		r.UpdateAlice()
	}
	node := rogue.NewNode()
	defer node.Close()
	node.SetHandler(r.SealAndSnapshot())

	var skew atomic.Int64
	trust := fmt.Appendf(nil, "log %s %s\nquorum none\n", r.VerifierKey(), node.URL)
	config := Config{Data: t.TempDir(), MinFree: 1, Pinned: rogue.Must(resolver.Pinned(trust))}
	config.Zone.Now = func() time.Time { return time.Now().Add(time.Duration(skew.Load())) }
	s := rogue.Must(Open(config, slog.New(slog.DiscardHandler)))
	defer s.Close()
	route := "record?id=" + string(r.Alice)
	expectPage(t, explore(s, route), "Operation 25:", "Operation 6:", "!Operation 5:")

	requests := node.Requests.Load()
	expectPage(t, explore(s, route+"&before=6"), "Operation 5:", "strands changed", "Operation 0:", "!Operation 6:")
	if got := node.Requests.Load() - requests; got != 0 {
		t.Errorf("the second page caused %d requests, want none", got)
	}

	r.DeactivateAlice()
	r.EraseAlice()
	node.SetHandler(r.SealAndSnapshot())
	skew.Store(int64(2 * resolver.DefaultRefresh))
	expectPage(t, explore(s, route), "erased", "!Operation ")
}

// The resolver cached the passport while it was deactivated. A deactivated passport can be erased at any moment.
func TestExplorerShowsNoHistoryOfErasedPassport(t *testing.T) {
	r := rogue.New()
	r.Skew = -registry.DefaultRecoveryWindow - time.Hour
	for range 5 {
		r.UpdateAlice()
	}
	r.DeactivateAlice()
	r.Skew = 0
	node := rogue.NewNode()
	defer node.Close()
	node.SetHandler(r.SealAndSnapshot())

	trust := fmt.Appendf(nil, "log %s %s\nquorum none\n", r.VerifierKey(), node.URL)
	s := rogue.Must(Open(Config{Data: t.TempDir(), MinFree: 1, Pinned: rogue.Must(resolver.Pinned(trust))}, slog.New(slog.DiscardHandler)))
	defer s.Close()
	route := "record?id=" + string(r.Alice)
	expectPage(t, explore(s, route), "Operation 6:")

	r.EraseAlice()
	node.SetHandler(r.SealAndSnapshot())
	expectPage(t, explore(s, route), "erased", "!Operation ")
}

// The record comes from the cache, and its history from the registry. If the history is newer, the page must show the newer
// record.
func TestExplorerRefreshesCachedRecordIfHistoryIsNewer(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*rogue.Registry)
		want   []string
	}{
		"an update":            {(*rogue.Registry).UpdateAlice, []string{"Operation 1:", "2 operations"}},
		"a deactivation":       {(*rogue.Registry).DeactivateAlice, []string{"deactivated", "!https://vault.example/"}},
		"a withdrawal":         {func(r *rogue.Registry) { r.SetStrandAccepted(false) }, []string{"!https://vault.example/"}},
		"a provider's new URL": {func(r *rogue.Registry) { r.SetVaultEndpoint("https://new.example/") }, []string{"https://new.example/"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := rogue.New()
			node := rogue.NewNode()
			defer node.Close()
			node.SetHandler(r.SealAndSnapshot())
			s := resolverOf(t, r, node.URL)
			route := "record?id=" + string(r.Alice)
			expectPage(t, explore(s, route), "https://vault.example/")

			var proofs atomic.Int32
			unchanged := r.SealAndSnapshot()
			node.SetHandlerFunc(func(w http.ResponseWriter, request *http.Request) {
				if strings.Contains(request.URL.Path, string(r.Alice)) {
					proofs.Add(1)
				}
				unchanged.ServeHTTP(w, request)
			})
			explore(s, route)
			if got := proofs.Load(); got > 1 {
				t.Errorf("an unchanged record was proved %d times, want once for its history", got)
			}

			row.change(r)
			node.SetHandler(r.SealAndSnapshot())
			expectPage(t, explore(s, route), row.want...)
		})
	}
}
