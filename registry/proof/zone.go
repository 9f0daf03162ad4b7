package proof

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Zone holds constraints that the root zone puts on a country. A trust file cannot express these constraints.
type Zone struct {
	Accreditation []jws.Multikey // the only keys that the country's policy may list

	// Ever returns a Trust that lists both the current and the former logs of a country, or nil. Verify uses that Trust to check
	// the proof that a passport left the country.
	Ever func(registry.Country) *Trust
}

// InZone returns a copy of t that also enforces the root zone's constraints. z can be nil.
func (t *Trust) InZone(z *Zone) *Trust {
	c := *t
	c.zone = z
	return &c
}

// Zone returns the Zone that was passed to InZone, or nil.
func (t *Trust) Zone() *Zone { return t.zone }

// everOf returns a Trust with a country's current and former logs, for verifying its past signatures.
func (t *Trust) everOf(country registry.Country) *Trust {
	if t.zone == nil {
		return cmp.Or(t.ever, t)
	}
	return cmp.Or(t.zone.Ever(country), new(Trust))
}

// HasKey reports whether the trust file lists this note verifier key for a log.
func (t *Trust) HasKey(logVerifierKey string) bool {
	name, _, _ := strings.Cut(logVerifierKey, "+")
	return t.logs[name] != nil && slices.Contains(t.logs[name].keys, logVerifierKey)
}

// checkAdmitted rejects a current policy that lists keys which are not in the root zone.
func (t *Trust) checkAdmitted(p *registry.Policy) error {
	if t.zone == nil {
		return nil
	}

	for _, key := range p.Accreditation {
		if !slices.Contains(t.zone.Accreditation, key) {
			return wrong("the policy of country %s accredits with the key %s, which the root zone lacks", p.Country, key)
		}
	}
	for _, key := range p.Checkpoint {
		if !t.everOf(p.Country).HasKey(key) {
			return wrong("the policy of country %s names the checkpoint key %s, which the root zone lacks", p.Country, key)
		}
	}
	return nil
}

// DCANN's own trust file directives. Other C2SP tlog-policy parsers treat them as comments.
const (
	successorWord = "#dcann-successor"
	formerLogWord = "#dcann-former-log"
)

// FormerLogLine returns the trust file line for a former log. Such a log is trusted only to prove that a passport left the log's
// country. logVerifierKey is a note verifier key.
func FormerLogLine(logVerifierKey string) string { return formerLogWord + " " + logVerifierKey + "\n" }

func (p *trustParser) formerLog(words []string) error {
	if len(words) != 1 {
		return bad("malformed line, expected: %s <key>", formerLogWord)
	}
	if p.former == nil {
		p.former = &trustParser{
			Trust:  Trust{logs: map[string]*origin{}, successors: p.successors},
			keys:   map[string]string{},
			anyLog: p.anyLog,
		}
	}

	if p.former.HasKey(words[0]) {
		return nil
	}
	return p.former.log(words[0], nil)
}

// completeFormerLogs sets Trust.ever to the former logs plus the current ones, because any of them may have logged a passport's
// departure.
func (p *trustParser) completeFormerLogs() error {
	if p.former == nil {
		return nil
	}

	for _, log := range p.Logs() {
		for _, key := range log.Keys {
			if err := p.formerLog([]string{key}); err != nil {
				return err
			}
		}
	}
	p.former.indexVerifiers()
	p.ever = &p.former.Trust
	return nil
}

// SuccessorLine returns the trust file line that assigns a log to a new operator. accreditationKey is that operator's key. The
// line lets that key sign one policy, even though the previous policy does not list the key.
func SuccessorLine(origin string, accreditationKey jws.Multikey) string {
	return fmt.Sprintf("%s %s %s\n", successorWord, origin, accreditationKey)
}

type successor struct {
	country registry.Country
	key     jws.Multikey
}

func (p *trustParser) successor(words []string) error {
	if len(words) == 2 {
		country, timelineNumber := SplitOrigin(words[0])
		if _, err := jws.ParseMultikey(words[1]); err == nil && timelineNumber > 0 {
			p.successors[successor{country, jws.Multikey(words[1])}] = timelineNumber
			return nil
		}
	}
	return bad("malformed line, expected: %s <host>/<country>/<timeline> <Multikey>", successorWord)
}

// Succeeds reports whether the operator with this accreditation key took over a country's log at or before timelineNumber.
func (t *Trust) Succeeds(country registry.Country, accreditationKey jws.Multikey, timelineNumber uint64) bool {
	from := t.everOf(country).successors[successor{country, accreditationKey}]
	return from > 0 && from <= timelineNumber
}
