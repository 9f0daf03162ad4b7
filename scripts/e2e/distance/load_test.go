//go:build e2e && linux

package distance

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
)

// LookupRate is the uncached lookups a second of a busy resolver.
const LookupRate = 70

// The lines that lose packets or lack bandwidth, between continents.
var (
	Clean     = Line{RoundTrip: RoundTrip, Mbit: 100}
	Lossy     = Line{RoundTrip: RoundTrip, Mbit: 100, Loss: 0.5}
	VeryLossy = Line{RoundTrip: RoundTrip, Mbit: 10, Loss: 2}
	Thin      = Line{RoundTrip: RoundTrip, Mbit: 2}
)

// Lookups says what has become of some lookups.
type Lookups struct {
	Millis   []float64 // the time of each
	Failures []error
}

// Answered returns the percentage of lookups that have not failed.
func (l Lookups) Answered() float64 {
	return 100 - 100*float64(len(l.Failures))/float64(len(l.Millis))
}

// LookUpWhole returns an error unless the resolver gives a whole answer.
func (s *Server) LookUpWhole(id registry.ID) error {
	record, err := s.Lookup(id)
	if err != nil {
		return err
	}
	return CheckWhole(record)
}

// LookUpAtRate starts so many lookups a second, one for each passport.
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

// QuietIDs is how many passports Jump looks up before the load rises.
const QuietIDs = 10

// Jump looks up one passport a second while the line loses many packets, and then the others at LookupRate over a clean line.
// TCP remembers the losses. The result is that of the second part.
func (s *Server) Jump(ids []registry.ID) Lookups {
	s.Site.SetLines(Line{RoundTrip: RoundTrip, Mbit: Clean.Mbit, Loss: 10})
	s.LookUpAtRate(1, ids[:QuietIDs])

	s.Site.SetLines(Clean)
	return s.LookUpAtRate(LookupRate, ids[QuietIDs:])
}

// Connect has a resolver make its first contact with a country.
func (s *Server) Connect(c *Country) {
	s.Site.world.Await("the first contact", func() error {
		_, err := s.Lookup(c.Vault.ID)
		return err
	})
}
