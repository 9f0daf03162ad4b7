//go:build e2e && linux

package distance

import (
	"fmt"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

const (
	lossyLookups = 10 * LookupRate
	lossyBatch   = 1000
)

// A resolver with default settings queries a busy country over lossy and slow links, with each congestion control algorithm.
func TestLookupsSucceedOverLossyAndSlowLinks(t *testing.T) {
	testkit.SkipIfShort(t)
	config := Config{Link: LosslessLink, Nodes: 3}
	play(t, config, noLoad, func(r *run) {
		ids := r.Countries[0].CreatePassports(2*lossyBatch, 2*lossyBatch)
		for _, congestion := range []string{CUBIC, BBR} {
			r.SetCongestionControl(congestion)

			r.withResolver(func(resolver *Server) {
				r.lookUpOver(congestion, LossyLink, resolver, ids[:lossyLookups])
				r.lookUpOver(congestion, VeryLossyLink, resolver, ids[lossyLookups:2*lossyLookups])
			})
			r.withResolver(func(resolver *Server) {
				r.wantAnswered(congestion+", a jump of the load", resolver.LookUpAfterHeavyLoss(ids[:LowRateLookups+lossyLookups]), 98)
			})
			r.withResolver(func(resolver *Server) { r.batchOver(congestion, VeryLossyLink, resolver, ids) })
			r.withResolver(func(resolver *Server) { r.batchOver(congestion, SlowLink, resolver, ids) })
		}
	})
}

// withResolver passes the callback a new resolver that has already contacted the first country.
func (r *run) withResolver(scene func(*Server)) {
	company := r.Site("company")
	company.SetLinks(LosslessLink)
	resolver := company.StartResolver("")
	resolver.Connect(r.Countries[0])

	scene(resolver)
	resolver.Shutdown()
}

// lookUpOver requires nearly all lookups over the link to succeed. A few may fail, because repeated packet loss makes a lookup
// miss its deadline. If the resolver used only one connection to the registry, a third or more would fail.
func (r *run) lookUpOver(what string, link Link, resolver *Server, ids []registry.ID) {
	resolver.Site.SetLinks(link)
	what = fmt.Sprintf("%s, %d lookups a second at %v%% loss", what, LookupRate, link.Loss)
	r.wantAnswered(what, resolver.LookUpAtRate(LookupRate, ids), min(99, 100-link.Loss))
}

func (r *run) wantAnswered(what string, got LookupResults, percent float64) {
	if got.SuccessPercent() < percent {
		r.t.Errorf("%s: %d of %d lookups FAILED, want %v%% answered. The first: %v", what, len(got.Failures), len(got.Millis), percent,
			got.Failures[0])
		return
	}
	r.t.Logf("%s: %d of %d lookups have failed", what, len(got.Failures), len(got.Millis))
}

// batchOver sends one batch request for the first passports of ids, and meanwhile looks up some of the others singly.
func (r *run) batchOver(what string, link Link, resolver *Server, ids []registry.ID) {
	const singleRate = 2
	resolver.Site.SetLinks(link)
	what = fmt.Sprintf("%s, a batch at %v Mbit/s and %v%% loss", what, link.Mbit, link.Loss)

	var singles LookupResults
	r.setUp(func() { singles = resolver.LookUpAtRate(singleRate, ids[lossyBatch:][:20*singleRate]) }, func() {
		began := time.Now()
		if failures := resolver.Batch(ids[:lossyBatch]); len(failures) > 0 {
			r.t.Errorf("%s: %d of %d lookups FAILED. The first: %v", what, len(failures), lossyBatch, failures[0])
		}
		r.t.Logf("%s took %v", what, time.Since(began).Round(time.Second))
	})
	r.wantAnswered(what+", single lookups beside it", singles, 90)
}
