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
	Clean     = Line{RoundTrip: RoundTrip, Mbit: 100}
	Lossy     = Line{RoundTrip: RoundTrip, Mbit: 100, Loss: 0.5}
	VeryLossy = Line{RoundTrip: RoundTrip, Mbit: 10, Loss: 2}
	Thin      = Line{RoundTrip: RoundTrip, Mbit: 2}
)

// LookupResults holds the latencies and errors of a series of lookups.
type Lookups struct {
	Millis   []float64 // the latency of each lookup
	Failures []error
}

// SuccessPercent returns the percentage of lookups that succeeded.
func (l Lookups) Answered() float64 {
	return 100 - 100*float64(len(l.Failures))/float64(len(l.Millis))
}

// CheckLookup looks up id, and returns an error unless the result passes CheckComplete.
func (s *Server) LookUpWhole(id registry.ID) error {
	record, err := s.Lookup(id)
	if err != nil {
		return err
	}
	return CheckWhole(record)
}

// LookUpAtRate looks up each passport once, starting perSecond lookups a second.
func (s *Server) LookUpAtRate(perSecond int, ids []registry.ID) Lookups {
	millis := make([]float64, len(ids))
	errs := make([]error, len(ids))
	s.Site.world.AtRate(perSecond, len(ids), func(i int) {
		began := time.Now()
		errs[i] = s.LookUpWhole(ids[i])
		millis[i] = 1000 * time.Since(began).Seconds()
	})
	return Lookups{millis, slices.DeleteFunc(errs, func(err error) bool { return err == nil })}
}

// LowRateLookups is how many passports LookUpAfterHeavyLoss looks up before it raises the rate.
const QuietIDs = 10

// LookUpAfterHeavyLoss measures a load spike on connections whose congestion state reflects earlier loss. It looks up the first
// LowRateLookups passports at one a second with 10% loss, and then the rest at LookupRate over a lossless link. It returns the
// results of the second phase.
func (s *Server) Jump(ids []registry.ID) Lookups {
	s.Site.SetLines(Line{RoundTrip: RoundTrip, Mbit: Clean.Mbit, Loss: 10})
	s.LookUpAtRate(1, ids[:QuietIDs])

	s.Site.SetLines(Clean)
	return s.LookUpAtRate(LookupRate, ids[QuietIDs:])
}

// Connect makes the resolver contact a country, by looking up its provider until that succeeds.
func (s *Server) Connect(c *Country) {
	s.Site.world.Await("the first contact", func() error {
		_, err := s.Lookup(c.Vault.ID)
		return err
	})
}
