package board

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
)

// Changes describes everything that the proposal would change in the root zone, the list of all countries' registries. It
// returns one line per change, for the members of the board to review before they sign. Warnings follow at the end. base
// is the current zone, or nil for the first proposal. p must have passed Check.
func (p *Proposal) Changes(base *federation.Zone) []string {
	// Describe both zones as lists of facts. The changes are the difference between the lists.
	var before []string
	after := facts(p.Countries)
	if base != nil {
		before = facts(base.Countries)
	}
	toBeSigned := "the countries"
	if p.Board != nil { // the proposal also renews or changes the board
		toBeSigned = "the board and the countries"
		after = append(p.Board.facts(), after...)
		if base != nil {
			before = append(Of(base).facts(), before...)
		}
	}

	lines := []string{fmt.Sprintf("version %d of the zone: %s are signed until %s",
		p.Version, toBeSigned, p.Expires.UTC().Format(time.DateOnly))}
	if base != nil {
		// Show when base was last confirmed as current, so that a member notices an outdated copy.
		confirmed := base.Timestamp().Expires.Add(-federation.TimestampValidity)
		lines = append(lines, fmt.Sprintf("compared with the zone of %s, under root %d",
			confirmed.Format(time.RFC3339), base.Version.Root.Version))
	}

	for _, fact := range before {
		if !slices.Contains(after, fact) {
			lines = append(lines, "no longer: "+fact)
		}
	}
	for _, fact := range after {
		if !slices.Contains(before, fact) {
			lines = append(lines, "from now:  "+fact)
		}
	}

	return append(lines, p.Warnings(base)...)
}

// Warnings returns the warnings with which Changes ends.
func (p *Proposal) Warnings(base *federation.Zone) []string {
	lines := slices.Concat(quorumWarnings(p.Countries, base), accreditationWarnings(p.Countries, base))
	_, isValid := p.drafts(base) // by the key of each member who has signed
	for _, key := range slices.Sorted(maps.Keys(isValid)) {
		if !isValid[key] {
			lines = append(lines, fmt.Sprintf(
				"WARNING: the signature of %.80q does not count: was the proposal changed after it?", key))
		}
	}
	return lines
}

// accreditationWarnings has a line for each accreditation key that leaves the zone. Clients refuse a country whose policy lists
// such a key, and a board that signs offline cannot see the policy. It also has a line for each key that arrives with a new log,
// because a restore may have lost the withdrawal of that key.
func accreditationWarnings(cs federation.Countries, base *federation.Zone) (s textLines) {
	if base == nil {
		return nil
	}

	for _, c := range cs.Countries {
		before := base.Find(c.Code)
		if before == nil || !c.Serves() || changesOperator(before, &c) {
			continue
		}
		for _, key := range before.Accreditation {
			if !slices.Contains(c.Accreditation, key) {
				s.add("WARNING: %s loses the accreditation key %s: while its policy lists that key, none of its passports will resolve. "+
					"Before you sign, have its operator withdraw the key, and check accreditationKeys at the registry's "+
					"/.well-known/dcann-registry", c.Code, key)
			}
		}

		for _, key := range c.Accreditation {
			if !slices.Contains(before.Accreditation, key) && changesLog(before, &c) {
				s.add("WARNING: %s gains the accreditation key %s together with a new log: a restore may have brought back a withdrawn key. "+
					"Before you sign, have its operator resubmit the lost policies, and confirm that this key is theirs", c.Code, key)
			}
		}
	}
	return s
}

// changesOperator reports whether a country gets a successor, who can replace the policy only after the zone has changed. A key
// that was a successor before is not a new operator's. Nor is a listed key, unless it comes with a new host: the previous
// operator may have listed it as a spare.
func changesOperator(before, after *federation.Country) bool {
	return slices.ContainsFunc(after.Logs, func(l federation.Log) bool {
		wasSuccessor := slices.ContainsFunc(before.Logs, func(old federation.Log) bool { return old.Successor == l.Successor })
		hasOldHost := slices.ContainsFunc(before.Logs, func(old federation.Log) bool { return hostOf(old) == hostOf(l) })
		isOwn := hasOldHost && slices.Contains(before.Accreditation, l.Successor)
		return l.Successor != "" && !wasSuccessor && !isOwn
	})
}

// changesLog reports whether a country signs a log under another name than before, as it does after a restore.
func changesLog(before, after *federation.Country) bool {
	old := currentOrigins(before)
	return slices.ContainsFunc(currentOrigins(after), func(origin string) bool { return !slices.Contains(old, origin) })
}

// currentOrigins returns the names of the logs that a country signs.
func currentOrigins(c *federation.Country) (origins []string) {
	for _, l := range c.Logs {
		if !l.Ended {
			origins = append(origins, originOf(l))
		}
	}
	return origins
}

// originOf returns the name of a log, whose key has the form ORIGIN+HASH+KEY.
func originOf(l federation.Log) string {
	origin, _, _ := strings.Cut(l.Key, "+")
	return origin
}

func hostOf(l federation.Log) string {
	host, _, _ := strings.Cut(l.Key, "/")
	return host
}

// textLines collects formatted lines of output.
type textLines []string

func (s *textLines) add(format string, args ...any) { *s = append(*s, fmt.Sprintf(format, args...)) }

// facts describes the board, one line per fact.
func (b *Board) facts() (s textLines) {
	s.add("%d of %d members decide", b.Threshold, len(b.Members))
	for _, name := range slices.Sorted(maps.Keys(b.Members)) {
		s.add("%s is a member, with the key %s", name, b.Members[name])
	}
	s.add("the online key is %s", b.Online)
	return s
}

// facts describes everything in countries.json, one line per fact.
func facts(cs federation.Countries) (s textLines) {
	if cs.Test {
		s.add("this is the zone of a test network")
	}
	s.add("clients demand the cosignatures of %d other countries and %d auditors", cs.Quorum.Witnesses, cs.Quorum.Auditors)

	for _, a := range cs.Auditors {
		s.add("the auditor %s answers at %s", a.Key, a.URL)
	}

	for _, c := range cs.Countries {
		for i, p := range append(slices.Clip(c.History), c.Status) {
			s.add("%s is %s (its status no. %d)", c.Code, p, i+1)
		}
		s.add("%s is run by %q, contact %q", c.Code, c.Operator, c.Contact)
		s.add("%s answers at %s", c.Code, strings.Join(c.Endpoints, ", "))

		for _, l := range c.Logs {
			verb := "signs"
			if l.Ended {
				verb = "once signed"
			}
			s.add("%s %s its log with %s, by decision %q", c.Code, verb, l.Key, l.Decision)
			if l.Successor != "" {
				s.add("%s IS GIVEN TO ANOTHER OPERATOR with the log %s: the key %s may replace its policy", c.Code, l.Key,
					l.Successor)
			}
		}

		for _, key := range c.Accreditation {
			s.add("%s accredits with %s", c.Code, key)
		}
		if c.Cosigner.Key != "" {
			s.add("%s witnesses other countries with %s at %s", c.Code, c.Cosigner.Key, c.Cosigner.URL)
		}

		n := len(cs.Witnesses(&c))
		s.add("%s needs the cosignatures of %d of its %d witnesses", c.Code, min(cs.Quorum.Witnesses, n), n)
		if len(c.WitnessedBy) > 0 {
			s.add("%s is witnessed only by %s", c.Code, c.WitnessedBy)
		}
	}
	return s
}
