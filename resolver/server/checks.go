package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/resolver"
)

// ReadinessChecks returns the resolver's readiness checks. A failing country is only a warning, because the other countries are
// still served.
func (s *Server) ReadinessChecks() readiness.CheckList {
	evidence := s.fetchLog.CountLogMisbehaviourFiles()
	return append(zonewatch.ReadinessChecks(s.zone, s.config.Zone.Now()),
		readiness.Fail.NewCheck("zone", s.checkZone()),
		readiness.Fail.NewCheck("cache", s.store.check()),
		readiness.Warn.NewConditionalCheck("evidence", evidence > 0, fmt.Sprintf("there is evidence of misbehaviour (%d): see dcann evidence", evidence)),
		readiness.Warn.NewCheck("countries", s.failingCountries()...))
}

// checkZone returns an error if the root zone is missing or has expired.
func (s *Server) checkZone() error {
	if s.zone == nil {
		return nil
	}
	// Look up a country that cannot exist. A valid zone returns Untrusted ("not listed"), so any other error means that the zone
	// itself is unusable.
	if _, err := s.zone.Registry(context.Background(), ""); !errors.Is(err, resolver.Untrusted) {
		return zonewatch.AppendRefreshWarnings(s.zone, err)
	}
	return nil
}

func (s *Server) failingCountries() (errs []error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, country := range slices.Sorted(maps.Keys(s.failing)) {
		errs = append(errs, s.failing[country])
	}
	return errs
}
