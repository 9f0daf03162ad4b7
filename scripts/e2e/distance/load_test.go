//go:build e2e && linux

package distance

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
)

// LookupRate is the number of uncached lookups per second at a busy resolver.
const LookupRate = 70

// These are intercontinental links, with different packet loss and bandwidth.
var (
	LosslessLink  = Link{RoundTrip: RoundTrip, Mbit: 100}
	LossyLink     = Link{RoundTrip: RoundTrip, Mbit: 100, Loss: 0.5}
	VeryLossyLink = Link{RoundTrip: RoundTrip, Mbit: 10, Loss: 2}
	SlowLink      = Link{RoundTrip: RoundTrip, Mbit: 2}
)

// LookupResults holds the latencies and errors of a series of lookups.
type LookupResults struct {
	Millis   []float64 // the latency of each lookup
	Failures []error
}

// SuccessPercent returns the percentage of lookups that succeeded.
func (l LookupResults) SuccessPercent() float64 {
	return 100 - 100*float64(len(l.Failures))/float64(len(l.Millis))
}

// CheckLookup looks up id, and returns an error unless the result passes CheckComplete.
func (s *Server) CheckLookup(id registry.ID) error {
	record, err := s.Lookup(id)
	if err != nil {
		return err
	}
	return CheckComplete(record)
}

// LookUpAtRate looks up each passport once, starting perSecond lookups a second.
func (s *Server) LookUpAtRate(perSecond int, ids []registry.ID) LookupResults {
	millis := make([]float64, len(ids))
	errs := make([]error, len(ids))
	s.Site.world.AtRate(perSecond, len(ids), func(i int) {
		began := time.Now()
		errs[i] = s.CheckLookup(ids[i])
		millis[i] = 1000 * time.Since(began).Seconds()
	})
	return LookupResults{millis, slices.DeleteFunc(errs, func(err error) bool { return err == nil })}
}

// LowRateLookups is how many passports LookUpAfterHeavyLoss looks up before it raises the rate.
const LowRateLookups = 10

// LookUpAfterHeavyLoss measures a load spike on connections that have just suffered heavy packet loss. In the first phase, it
// looks up LowRateLookups passports at one per second, with 10% loss. In the second phase, it looks up the remaining passports at
// LookupRate over a lossless link. It returns the results of the second phase.
func (s *Server) LookUpAfterHeavyLoss(ids []registry.ID) LookupResults {
	s.Site.SetLinks(Link{RoundTrip: RoundTrip, Mbit: LosslessLink.Mbit, Loss: 10})
	s.LookUpAtRate(1, ids[:LowRateLookups])

	s.Site.SetLinks(LosslessLink)
	return s.LookUpAtRate(LookupRate, ids[LowRateLookups:])
}

// Connect makes the resolver contact a country. It looks up the country's provider until a lookup succeeds.
func (s *Server) Connect(c *Country) {
	s.Site.world.Await("the first contact", func() error {
		_, err := s.Lookup(c.Vault.ID)
		return err
	})
}
