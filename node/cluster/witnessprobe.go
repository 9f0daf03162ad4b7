package cluster

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
)

// witnessProbeEvery is how often the witnesses are probed while the log is overdue, and how long they may take.
const witnessProbeEvery = 4 * time.Second

// witnessProbe finds out whether this node is cut off from witnesses that another voter reaches. Witnesses that no
// voter reaches are no sickness of a node. A change of leader would even do harm: a new one must consult them first.
type witnessProbe struct {
	*core
	contacts *contacts

	reached atomic.Bool // a probe is due, and the last one reached a quorum
	fault   lastError
}

// run probes while a seal has waited for a whole interval, and while this node is cut off.
func (w *witnessProbe) run() {
	if w.cfg.Witnesses == nil || w.cfg.Notary == nil || w.cfg.Replica {
		return
	}
	var before *state.Publication
	waited := false
	w.repeat(witnessProbeEvery, func() {
		published := w.data.State.Log().Published()
		_, waits := w.data.State.Log().Unpublished(w.cfg.Notary.Host)
		overdue := waits && waited && published == before
		before = published
		waited = waits
		w.reached.Store((overdue || w.fault.get() != nil) && w.probe())
	})
}

// probe reports whether this node reaches a quorum.
func (w *witnessProbe) probe() bool {
	other := w.contacts.reachingWitnesses() // before the probe: the witnesses may come back during it
	trust, transport := w.cfg.Witnesses(w.data.State.Policy().Country)
	if trust == nil || reachesQuorum(w.ctx, trust, w.cfg.Notary.Host, transport) {
		w.fault.set(nil)
		return trust != nil
	}
	if other != "" && w.ctx.Err() == nil {
		w.fault.set(fmt.Errorf("this node cannot reach a quorum of the witnesses, but node %s can: check its DNS, firewall and proxy",
			other))
	}
	return false
}

func reachesQuorum(ctx context.Context, trust *proof.Trust, host string, transport http.RoundTripper) bool {
	ctx, cancel := context.WithTimeout(ctx, witnessProbeEvery)
	defer cancel()
	all := trust.Witnesses(host)
	if transport == nil {
		own := client.NewTransport()
		defer own.CloseIdleConnections()
		transport = own
	}
	names := make(chan string, len(all))
	for _, w := range all {
		go func() {
			if answersHTTP(ctx, transport, w.URL) {
				names <- w.Name
			} else {
				names <- ""
			}
		}()
	}
	reached := make(map[string]bool)
	for range all {
		reached[<-names] = true
	}
	return trust.IsQuorum(reached)
}

// answersHTTP reports whether a server answers at url. A witness need not have a page there.
func answersHTTP(ctx context.Context, transport http.RoundTripper, url string) bool {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return false
	}
	r, err := transport.RoundTrip(q)
	if err != nil {
		return false
	}
	_ = r.Body.Close()
	return r.StatusCode < http.StatusBadRequest || r.StatusCode == http.StatusNotFound || r.StatusCode == http.StatusMethodNotAllowed
}
