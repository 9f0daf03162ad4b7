package state

import (
	"cmp"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// This file serves a holder's view of their own passport, which includes the private strands. Other clients see only public
// strands.

// maxEarlier limits how many disclosures of removed strands a holder's view includes (view.Record.Earlier). It is eight times the
// maximum number of strands in a passport.
const maxEarlier = 512

// RecordWithPrivateStrands verifies a holder's signed request, and returns the holder's own view of their record. The request's
// age is checked against the node's clock, which the caller passes in.
//
// Unlike Record, it includes the private strands. It also works for a deactivated passport, and for one that has moved and is not
// purged yet. The view must not be cached or shown to anyone else.
//
// The error's kind is NotFound, Misdirected, Gone, or a kind that Ask.Check lists.
func (s *Store) RecordWithPrivateStrands(holderRequest *registry.Ask, now registry.Millis) (*view.Record, error) {
	policy := s.Policy()
	rec, err := loadRecord(committed{s.db}, holderRequest.Iss)
	switch {
	case err != nil:
		return nil, err
	case rec == nil || policy == nil:
		return nil, cmp.Or(s.checkHome(holderRequest.Iss, nil), notFound(holderRequest.Iss))
	case rec.Op == nil: // a tombstone
		return nil, cmp.Or(s.checkHome(holderRequest.Iss, rec), registry.Errorf(registry.Gone, "%s is %s", holderRequest.Iss, rec.lineage.Status))
	}

	if err := holderRequest.Check(policy.Country, now, &registry.Record{Rotation: rec.Rotation}); err != nil {
		return nil, err
	}

	v, err := s.view(rec, view.ChangeStamp{})
	if err != nil {
		return nil, err
	}
	v.RecordJSON = rec.Op.recordJSON()
	v.Strands = nil
	for i := range rec.Strands {
		if err := s.addStrand(v, rec, &rec.Strands[i]); err != nil {
			return nil, err
		}
	}

	// Add the disclosures of recently removed strands, since their removal can still be undone.
	kept, err := keptStrands(committed{s.db}, rec)
	if err != nil {
		return nil, err
	}
	for _, row := range kept {
		if row.Until >= now && len(v.Earlier) < maxEarlier {
			v.Earlier = append(v.Earlier, row.Strand.disclosure().Text)
		}
	}
	return v, nil
}
