package zonecmd

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/text"
)

// showProposal prints what p changes in the zone base, and who must still sign. base is nil for the first proposal.
// The text is a diff of settings; the JSON has the sentences of Proposal.Changes. path is the proposal's file.
func showProposal(s *program.Session, p *board.Proposal, base *federation.Zone, path string) error {
	changes := p.Changes(base)
	missing := p.Missing(base)

	lines := slices.Concat(proposalHeader(p, base), diff(p, base), p.Warnings(base), missing)
	if missing == nil {
		lines = append(lines, "enough members have signed; next: "+publishCommand(base, path))
	}

	return s.Show(map[string][]string{"changes": changes, "missing": missing}, func(w io.Writer) {
		for _, line := range lines {
			_ = program.PrintLine(w, "%s", line)
		}
	})
}

func proposalHeader(p *board.Proposal, base *federation.Zone) []string {
	scope := "countries"
	if p.Board != nil {
		scope = "board and countries"
	}
	lines := []string{fmt.Sprintf("proposal for zone version %d (%s), expires %s",
		p.Version, scope, p.Expires.UTC().Format(time.DateOnly))}
	if base == nil {
		return lines
	}

	confirmed := base.Timestamp().Expires.Add(-federation.TimestampValidity)
	return append(lines, fmt.Sprintf("compared with the zone of %s, root version %d",
		confirmed.Format(time.RFC3339), base.Version.Root.Version))
}

// diff returns a line with "-" for each setting that p removes, and one with "+" for each that it adds.
func diff(p *board.Proposal, base *federation.Zone) (lines []string) {
	var before, after signedLines
	if p.Board != nil {
		after.addBoard(p.Board)
		if base != nil {
			before.addBoard(board.Of(base))
		}
	}
	after.addCountries(p.Countries)
	if base != nil {
		before.addCountries(base.Countries)
	}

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

// signedLines lists everything that a member signs, as lines "name: value". TestDiffShowsEveryField checks that no field is missing.
type signedLines []string

func (s *signedLines) add(format string, args ...any) { *s = append(*s, fmt.Sprintf(format, args...)) }

func (s *signedLines) addBoard(b *board.Board) {
	s.add("board threshold: %d of %d", b.Threshold, len(b.Members))
	for _, name := range slices.Sorted(maps.Keys(b.Members)) {
		s.add("board member %s: %s", name, b.Members[name])
	}
	s.add("online key: %s", b.Online)
}

func (s *signedLines) addCountries(cs federation.Countries) {
	if cs.Test {
		s.add("test network: yes")
	}
	s.add("required cosignatures: %s, %s",
		text.Counted(cs.Quorum.Witnesses, "witness", "witnesses"), text.Counted(cs.Quorum.Auditors, "auditor", "auditors"))
	for _, a := range cs.Auditors {
		s.add("auditor: %s at %s", a.Key, a.URL)
	}

	for _, c := range cs.Countries {
		s.addCountry(c)
		witnesses := len(cs.Witnesses(&c))
		s.add("%s witness quorum: %d of %d", c.Code, min(cs.Quorum.Witnesses, witnesses), witnesses)
	}
}

func (s *signedLines) addCountry(c federation.Country) {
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

// publishCommand returns the command that publishes the proposal at path. The first proposal in a directory of dcann country
// init is published by dcann country pack. Such a directory has the settings of the zone's keeper.
func publishCommand(base *federation.Zone, path string) string {
	dir := filepath.Dir(path)
	for _, pattern := range []string{"etc/dcann/zone.env", "*/etc/dcann/zone.env"} {
		found, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		if base == nil && len(found) > 0 {
			return "dcann country pack --dir " + dir
		}
	}
	return "dcann zone publish"
}
