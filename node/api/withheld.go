package api

import (
	"errors"
	"slices"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The method withholds reports whether searches must omit v: it is listed in Config.Withhold, and is a suspended or revoked
// organisation. Lookups and bundles must still return its record. If they failed, a resolver would assume an outage, and would
// keep serving the copy that it cached before the organisation was suspended.
func (s *localState) withholds(v *view.Record) bool {
	if v.Organisation == nil || !wire.MayWithhold(v.Organisation.OrgStatus) {
		return false
	}
	return slices.ContainsFunc(s.config.Withhold, func(w wire.Withholding) bool { return w.ID == v.ID })
}

// withheld returns the entries of Config.Withhold whose organisations searches currently omit.
func (s *localState) withheld() (all []wire.Withholding, _ error) {
	for _, w := range s.config.Withhold {
		v, err := s.state.Record(w.ID)
		if errors.Is(err, registry.NotFound) || errors.Is(err, registry.Misdirected) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if s.withholds(v) {
			all = append(all, w)
		}
	}
	return all, nil
}

// OrganisationsHiddenFromSearch returns the entries of Config.Withhold whose organisations searches currently omit.
func (s *Server) OrganisationsHiddenFromSearch() ([]wire.Withholding, error) {
	return s.writes.withheld()
}
