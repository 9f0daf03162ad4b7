package proof

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Zone is what a root zone says beside the trust file of a country.
type Zone struct {
	Accreditation []jws.Multikey // the country's policy may name only these

	// Ever returns all logs that a country has or had, or nil. They prove that passports have left it.
	Ever func(registry.Country) *Trust
}

// InZone returns a copy of t that also has what the zone says. z can be nil.
func (t *Trust) InZone(z *Zone) *Trust {
	c := *t
	c.zone = z
	return &c
}

// Zone returns what InZone was given, or nil.
func (t *Trust) Zone() *Zone { return t.zone }

// everOf returns the Trust for what a country has signed in the past.
func (t *Trust) everOf(country registry.Country) *Trust {
	if t.zone == nil {
		return cmp.Or(t.ever, t)
	}
	return cmp.Or(t.zone.Ever(country), new(Trust))
}

// HasKey reports whether a log of the file has this note verifier key.
func (t *Trust) HasKey(key string) bool {
	name, _, _ := strings.Cut(key, "+")
	return t.logs[name] != nil && slices.Contains(t.logs[name].keys, key)
}

// checkAdmitted refuses a policy in force with keys that the board has not admitted.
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

// These words begin lines of a trust file that other readers of C2SP tlog-policy take for comments.
const (
	successorWord = "#dcann-successor"
	formerLogWord = "#dcann-former-log"
)

// FormerLogLine returns the line of a trust file for a log that can prove only one thing: that a passport has left its
// country. key is the log's note verifier key.
func FormerLogLine(key string) string { return formerLogWord + " " + key + "\n" }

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

// completeFormerLogs sets Trust.ever. A passport may also have left one of the file's current logs.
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

// SuccessorLine returns the line of a trust file which says that a log was given to another operator. key is
// an accreditation key of that operator. It may sign one policy without being in the policy before.
func SuccessorLine(origin string, key jws.Multikey) string {
	return fmt.Sprintf("%s %s %s\n", successorWord, origin, key)
}

type successor struct {
	country registry.Country
	key     jws.Multikey
}

func (p *trustParser) successor(words []string) error {
	if len(words) == 2 {
		country, epoch := SplitOrigin(words[0])
		if _, err := jws.ParseMultikey(words[1]); err == nil && epoch > 0 {
			p.successors[successor{country, jws.Multikey(words[1])}] = epoch
			return nil
		}
	}
	return bad("malformed line, expected: %s <host>/<country>/<timeline> <Multikey>", successorWord)
}

// Succeeds reports whether the operator with this accreditation key was given the log of a country, at this
// epoch or before.
func (t *Trust) Succeeds(country registry.Country, key jws.Multikey, epoch uint64) bool {
	from := t.everOf(country).successors[successor{country, key}]
	return from > 0 && from <= epoch
}
