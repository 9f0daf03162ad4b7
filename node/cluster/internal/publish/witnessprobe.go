package publish

// This file tests the network path to the witnesses. The witnesses are external servers that cosign each checkpoint before the
// leader publishes it. A checkpoint is a signed size and root hash of the registry's Merkle log.

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// witnessProbeInterval is how often the witnesses are probed while a checkpoint is overdue. It is also the probe's timeout.
const witnessProbeInterval = 4 * time.Second

// WitnessProbe is the health check for publishing. It fails if this node cannot reach the witnesses but another voter can.
//
// If no voter reaches the witnesses, this node is not at fault. A change of leader would even do harm, because a new leader must
// consult the witnesses before it signs anything.
type WitnessProbe struct {
	LogSigner *logsigner.Signer // nil if this node has no checkpoint key
	Witnesses WitnessConfigFunc // nil if no witnesses are configured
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

// ReachedQuorum reports whether the last round probed the witnesses and reached a quorum of them.
func (w *WitnessProbe) ReachedQuorum() bool { return w.reached.Load() }

// Run probes the witnesses in three cases: the probe has recorded a fault, the published checkpoint lacks the cosignature quorum
// that the root zone requires, or a checkpoint is overdue. Overdue means that a checkpoint was pending in two consecutive rounds,
// and none was published in between. Run returns when the node closes. On a node that never publishes, it returns at once.
func (w *WitnessProbe) Run() {
	if w.Witnesses == nil || w.LogSigner == nil || w.Replica {
		return
	}

	var lastPublished *state.Publication
	wasPending := false
	w.Life.RepeatUntilClosing(witnessProbeInterval, func() {
		published := w.State.Log().CurrentPublication()
		_, pending := w.State.Log().UnpublishedCheckpoint(w.LogSigner.Host)
		overdue := pending && wasPending && published == lastPublished
		lastPublished = published
		wasPending = pending

		reached := false
		if overdue || w.Fault() != nil || w.lacksSecondQuorum(published) {
			reached = w.probe()
		}
		w.reached.Store(reached)
	})
}

// lacksSecondQuorum reports whether the published checkpoint meets the quorum in the 'witnesses' setting (the first quorum), but
// not the quorum in the root zone (the second). The argument can be nil.
func (w *WitnessProbe) lacksSecondQuorum(published *state.Publication) bool {
	if published == nil {
		return false
	}
	trust, _ := w.Witnesses(w.State.Policy().Country)
	if trust == nil {
		return false
	}

	signers := logsigner.CosignatureStatusByWitness(trust, published.Checkpoint)
	return trust.IsFirstQuorum(signers) && !trust.IsQuorum(signers)
}

// The method probe updates the fault, and reports whether this node reaches a quorum of witnesses.
func (w *WitnessProbe) probe() bool {
	// Read the other voters' result before probing. All witnesses may be down during this node's probe, and come back just after
	// the probe. If the result were read afterwards, it could show that another voter reaches the witnesses, and this node would
	// be blamed wrongly.
	other := w.OtherVoterReaching()

	trust, transport := w.Witnesses(w.State.Policy().Country)
	if trust == nil {
		w.fault.Set(nil)
		return false
	}

	ctx := w.Life.Context()
	err := checkQuorum(ctx, trust, w.LogSigner.Host, transport)
	if err == nil {
		w.fault.Set(nil)
		return true
	}
	if other != "" && ctx.Err() == nil {
		w.fault.Set(fmt.Errorf("this node cannot reach a quorum of the witnesses, but node %s can: "+
			"check its DNS, firewall and proxy: %w", other, err))
	}
	return false
}

// checkQuorum probes all witnesses of the log's host in parallel, and returns an error unless a quorum responds.
func checkQuorum(ctx context.Context, trust *proof.Trust, host string, transport http.RoundTripper) error {
	ctx, cancel := context.WithTimeout(ctx, witnessProbeInterval)
	defer cancel()

	if transport == nil {
		defaultTransport := client.NewTransport()
		defer defaultTransport.CloseIdleConnections()
		transport = defaultTransport
	}

	witnesses := trust.Witnesses(host)
	errs := make([]error, len(witnesses))
	var probes sync.WaitGroup
	for i, witness := range witnesses {
		probes.Go(func() { errs[i] = probeHTTP(ctx, transport, witness.URL) })
	}
	probes.Wait()

	reached := make(map[string]bool)
	var failed errtext.ErrorList
	for i, witness := range witnesses {
		if errs[i] == nil {
			reached[witness.Name] = true
		} else {
			failed.Add(witness.Name, errs[i])
		}
	}

	if trust.IsQuorum(reached) {
		return nil
	}
	return failed.Err()
}

// probeHTTP returns nil if a server responds to a GET of url. It accepts 404 and 405, because a witness need not serve a page
// there.
func probeHTTP(ctx context.Context, transport http.RoundTripper, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return errors.New("its URL is not valid") // omit err, because it quotes the URL and the URL may contain a password
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	_ = response.Body.Close()

	status := response.StatusCode
	if status < http.StatusBadRequest || status == http.StatusNotFound || status == http.StatusMethodNotAllowed {
		return nil
	}
	return cause.FromHTTPStatus(status)
}
