package board

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// The timeline number in a log's origin is 0 until the registry is restored, even if the first timeline has another number.
func TestRegistryTimelineNumberIsZeroUntilRestore(t *testing.T) {
	// Only a restored timeline begins at a position above 0. A restored log has its timeline number as the third part of its
	// origin.
	founded := &wire.Timeline{Epoch: 5}
	restored := &wire.Timeline{Epoch: 7, Position: 3}
	for name, c := range map[string]struct {
		who  wire.Registry
		want uint64
	}{
		"cluster version 1":           {wire.Registry{}, 0},
		"founded, nothing published":  {wire.Registry{Timeline: founded}, 0},
		"founded":                     {wire.Registry{Timeline: founded, LogOrigin: "h/xa"}, 0},
		"restored, nothing published": {wire.Registry{Timeline: restored}, 7},
		"restored":                    {wire.Registry{Timeline: restored, LogOrigin: "h/xa/7"}, 7},
	} {
		if got := timelineOf(c.who); got != c.want {
			t.Errorf("%s: got %d: expected %d", name, got, c.want)
		}
	}
}

// Other countries refuse to connect to an endpoint that has a private address.
func TestEndpointAtPrivateAddressIsDetected(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	if !isGuarded(t.Context(), server.URL) {
		t.Errorf("isGuarded(%s) is false: expected true for a loopback address", server.URL)
	}
}

// A restored node without a leader still reports the old log, and cannot serve a linearizable read.
func TestEndpointQueryFailsWithoutLeader(t *testing.T) {
	ctx, stopRetrying := context.WithCancel(t.Context())
	defer stopRetrying()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, wire.PathSubjects) {
			w.WriteHeader(http.StatusServiceUnavailable)
			stopRetrying()
			return
		}
		w.Header().Set("Content-Type", wire.TypeJSON)
		_ = json.NewEncoder(w).Encode(wire.Registry{Country: "xa", LogOrigin: "xa.example/xa"})
	}))
	defer node.Close()

	answers, err := askEndpoints(ctx, CountryRequestDependencies{Client: client.New}, []string{node.URL})
	if !errors.Is(err, registry.Unavailable) {
		t.Errorf("got %v and %+v: expected that the log is not confirmed", err, answers)
	}
}
