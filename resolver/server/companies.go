package server

import (
	"context"
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/resolver"
)

const maxCompanies = 10_000 // per country

// ActiveCompanyIDs returns the IDs of a country's first 10,000 active companies. A company is an organisation that is accredited
// to receive people's data. If the country has more than 10,000, ActiveCompanyIDs logs a warning. The list is not verified: call
// FindBypassingCache for each identifier.
func (s *Server) ActiveCompanyIDs(ctx context.Context, country ServedCountry) (ids []registry.ID, err error) {
	listed, err := s.listActive(ctx, country, registry.RoleRecipient, maxCompanies)
	if errors.Is(err, client.ErrTooManyOrganisations) {
		s.log.Warn("the list of a country's companies is incomplete", "country", country.Code, "error", err)
	} else if err != nil {
		return nil, err
	}

	for _, entry := range listed {
		ids = append(ids, entry.ID)
	}
	return ids, nil
}

// FindBypassingCache fetches and verifies the current record, bypassing the cache. The errors are those of resolver.Find.
func (s *Server) FindBypassingCache(ctx context.Context, id registry.ID) (*resolver.Result, error) {
	return s.resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true, Fresh: true})
}
