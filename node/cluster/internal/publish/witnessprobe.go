package publish

// This file tests the network path to the witnesses: the external servers that cosign each checkpoint (a signed size and root
// hash of the registry's Merkle log) before the leader publishes it.

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
)

// witnessProbeInterval is how often the witnesses are probed while a checkpoint is overdue. It is also the probe's timeout.
const witnessProbeInterval = 4 * time.Second

// WitnessProbe is the health check for publishing. It fails if this node cannot reach the witnesses but another voter can.
//
// If no voter reaches them, that is not a fault of this node. A change of leader would even do harm, because a new leader
// must consult the witnesses before it signs anything.
type WitnessProbe struct {
	Notary    *notary.Notary // nil if this node has no checkpoint key
	Witnesses WitnessFunc    // nil if none are configured
	Replica   bool
	Life      *lifecycle.Lifetime
	State     *state.Store

	// OtherVoterReaching returns the name of another voter that reaches a quorum of witnesses, or "".
	OtherVoterReaching func() string

	reached atomic.Bool
	fault   lifecycle.LastError
}

// Fault returns an error while this node is cut off from the witnesses.
func (w *WitnessProbe) Fault() error { return w.fault.Get() }

// Reached reports whether the last round probed the witnesses and reached a quorum.
func (w *WitnessProbe) Reached() bool { return w.reached.Load() }

// Run probes the witnesses while a checkpoint is overdue, and while this node has a fault. A checkpoint is overdue if one was
// pending in two rounds in a row, and none was published in between. Run returns when the node closes, or at once on a node that
// never publishes.
func (w *WitnessProbe) Run() {
	if w.Witnesses == nil || w.Notary == nil || w.Replica {
		return
	}

	var lastPublished *state.Publication
	wasPending := false
	w.Life.Repeat(witnessProbeInterval, func() {
		published := w.State.Log().Published()
		_, pending := w.State.Log().Unpublished(w.Notary.Host)
		overdue := pending && wasPending && published == lastPublished
		lastPublished = published
		wasPending = pending

		reached := false
		if overdue || w.Fault() != nil {
			reached = w.probe()
		}
		w.reached.Store(reached)
	})
}

// probe updates the fault, and reports whether this node reaches a quorum of witnesses.
func (w *WitnessProbe) probe() bool {
	// Read the other voters' result before probing. If all witnesses were down during this node's probe and came back just
	// after it, a later result would show another voter reaching them, and this node would be blamed wrongly.
	other := w.OtherVoterReaching()

	trust, transport := w.Witnesses(w.State.Policy().Country)
	if trust == nil {
		w.fault.Set(nil)
		return false
	}

	ctx := w.Life.Context()
	if reachesQuorum(ctx, trust, w.Notary.Host, transport) {
		w.fault.Set(nil)
		return true
	}
	if other != "" && ctx.Err() == nil {
		w.fault.Set(fmt.Errorf("this node cannot reach a quorum of the witnesses, but node %s can: "+
			"check its DNS, firewall and proxy", other))
	}
	return false
}

// reachesQuorum sends a request to all witnesses of the log's host in parallel, and reports whether a quorum answers.
func reachesQuorum(ctx context.Context, trust *proof.Trust, host string, transport http.RoundTripper) bool {
	ctx, cancel := context.WithTimeout(ctx, witnessProbeInterval)
	defer cancel()

	if transport == nil {
		defaultTransport := client.NewTransport()
		defer defaultTransport.CloseIdleConnections()
		transport = defaultTransport
	}

	witnesses := trust.Witnesses(host)
	answered := make(chan string, len(witnesses)) // the name of a witness, or "" if it did not answer
	for _, witness := range witnesses {
		go func() {
			if answersHTTP(ctx, transport, witness.URL) {
				answered <- witness.Name
			} else {
				answered <- ""
			}
		}()
	}

	reached := make(map[string]bool)
	for range witnesses {
		name := <-answered
		reached[name] = true
	}
	return trust.IsQuorum(reached)
}

// answersHTTP reports whether a server answers a GET of url. 404 and 405 count, because a witness need not serve a page there.
func answersHTTP(ctx context.Context, transport http.RoundTripper, url string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return false
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()

	status := response.StatusCode
	return status < http.StatusBadRequest || status == http.StatusNotFound || status == http.StatusMethodNotAllowed
}
