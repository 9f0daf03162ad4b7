package board

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/text"
)

// DescribeChanges describes everything that the proposal would change in the root zone. The members of the board review this text before
// they sign. After a header, each removed setting has a line with "-", and each added setting has a line with "+". currentZone is
// nil for the first proposal. TestProposalDiffShowsEveryField checks that no field is missing.
func (p *Proposal) DescribeChanges(currentZone *federation.Zone) []string {
	var before, after textLines
	if p.Board != nil {
		after.addBoard(p.Board)
		if currentZone != nil {
			before.addBoard(FromZone(currentZone))
		}
	}
	after.addCountries(p.Countries)
	if currentZone != nil {
		before.addCountries(currentZone.Countries)
	}

	lines := p.header(currentZone)
	for _, setting := range before {
		if !slices.Contains(after, setting) {
			lines = append(lines, "- "+setting)
		}
	}
	for _, setting := range after {
		if !slices.Contains(before, setting) {
			lines = append(lines, "+ "+setting)
		}
	}
	return lines
}

func (p *Proposal) header(currentZone *federation.Zone) []string {
	scope := "countries"
	if p.Board != nil {
		scope = "board and countries"
	}
	lines := []string{fmt.Sprintf("proposal for zone version %d (%s), expires %s",
		p.Version, scope, p.Expires.UTC().Format(time.DateOnly))}
	if currentZone == nil {
		return lines
	}

	// Show when the keeper last signed the current zone, so that a member notices an outdated copy.
	confirmed := currentZone.Timestamp().Expires.Add(-federation.TimestampValidity)
	return append(lines, fmt.Sprintf("compared with the zone of %s, root version %d",
		confirmed.Format(time.RFC3339), currentZone.Version.Root.Version))
}

// textLines collects formatted lines of output.
type textLines []string

func (s *textLines) add(format string, args ...any) { *s = append(*s, fmt.Sprintf(format, args...)) }

func (s *textLines) addBoard(b *Board) {
	s.add("board threshold: %d of %d", b.Threshold, len(b.Members))
	for _, name := range slices.Sorted(maps.Keys(b.Members)) {
		s.add("board member %s: %s", name, b.Members[name])
	}
	s.add("online key: %s", b.Online)
}

func (s *textLines) addCountries(cs federation.Countries) {
	if cs.Test {
		s.add("test network: yes")
	}
	s.add("required cosignatures: %s, %s",
		text.CountWithNoun(cs.Quorum.Witnesses, "witness", "witnesses"), text.CountWithNoun(cs.Quorum.Auditors, "auditor", "auditors"))
	for _, a := range cs.Auditors {
		s.add("auditor: %s at %s", a.Key, a.URL)
	}

	for _, c := range cs.Countries {
		s.addCountry(c)
		witnesses := len(cs.Witnesses(&c))
		s.add("%s witness quorum: %d of %d", c.Code, min(cs.Quorum.Witnesses, witnesses), witnesses)
	}
}

func (s *textLines) addCountry(c federation.Country) {
	for i, period := range append(slices.Clip(c.History), c.Status) {
		s.add("%s status %d: %s", c.Code, i+1, period)
	}
	s.add("%s operator: %q, contact %q", c.Code, c.Operator, c.Contact)
	s.add("%s endpoints: %s", c.Code, strings.Join(c.Endpoints, ", "))

	for _, l := range c.Logs {
		name := "log key"
		if l.Ended {
			name = "retired log key"
		}
		s.add("%s %s: %s, by decision %q", c.Code, name, l.Key, l.Decision)
		if l.Successor != "" {
			s.add("%s IS GIVEN TO ANOTHER OPERATOR with the log %s: the key %s may replace its policy", c.Code, l.Key, l.Successor)
		}
	}
	for _, key := range c.Accreditation {
		s.add("%s accreditation key: %s", c.Code, key)
	}

	if c.Cosigner.Key != "" {
		s.add("%s witness: %s at %s", c.Code, c.Cosigner.Key, c.Cosigner.URL)
	}
	if len(c.WitnessedBy) > 0 {
		s.add("%s witnessed only by: %s", c.Code, c.WitnessedBy)
	}
}
