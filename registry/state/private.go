package state

import (
	"cmp"

	"github.com/dcann/dcann/registry"
)

// maxEarlier limits View.Earlier: eight times all strands of a passport.
const maxEarlier = 512

// Private returns a record for its holder: with the granted strands too, and also if it is deactivated, or has
// moved and is not purged yet. now is the node's clock. The view must be shown to nobody else, and must not be
// cached.
//
// The error's kind is NotFound, Misdirected, Gone, or one of Ask.Check.
func (s *Store) Private(ask *registry.Ask, now registry.Millis) (*View, error) {
	policy := s.Policy()
	rec, err := loadRecord(committed{s.db}, ask.Iss)
	switch {
	case err != nil:
		return nil, err
	case rec == nil || policy == nil:
		return nil, cmp.Or(s.checkHome(ask.Iss, nil), notFound(ask.Iss))
	case rec.Op == nil:
		return nil, cmp.Or(s.checkHome(ask.Iss, rec), registry.Errorf(registry.Gone, "%s is %s", ask.Iss, rec.lineage.Status))
	}
	if err := ask.Check(policy.Country, now, &registry.Record{Rotation: rec.Rotation}); err != nil {
		return nil, err
	}
	v, err := s.view(rec, Stamp{})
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
