package resolver

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// rewriteAnswer replaces texts in the JSON of a stored answer. pairs has each old text before its new one.
func (f *fixture) rewriteAnswer(id registry.ID, pairs ...string) {
	f.Helper()
	s := f.resolver.store.forCountry(id.Country(), nil)
	encoder, decoder := coders()
	raw := s.rawAnswer(id)
	at := bytes.Index(raw[fingerprintSize:], []byte("\x28\xb5\x2f\xfd")) + fingerprintSize // where a frame of zstd begins
	text := rogue.Must(decoder.DecodeAll(raw[at:], nil))
	for i := 0; i < len(pairs); i += 2 {
		if !bytes.Contains(text, []byte(pairs[i])) {
			f.Fatalf("the stored answer lacks %s: %s", pairs[i], text)
		}
		text = bytes.Replace(text, []byte(pairs[i]), []byte(pairs[i+1]), 1)
	}
	rogue.Must(0, s.Update(Answers, s.answerKey(id), func([]byte) []byte { return encoder.EncodeAll(text, raw[:at:at]) }))
}

// Release 2f6334b stored a company's uses, but not which of them are accredited.
func TestLegacyCachedAnswerIsUsedOnlyDuringOutage(t *testing.T) {
	t.Parallel()
	const use = `"uses":[{"purpose":["https://w3id.org/dpv#Marketing"],"class":["https://w3id.org/dpv/pd#Age"]}],`
	for name, c := range map[string]struct {
		uses       string
		seq        int
		accredited int
		unproved   bool
	}{
		"no uses":                       {"", 1, 0, false},
		"its first record":              {use, 0, 1, false},
		"a use that may have come late": {use, 1, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, NewMemory(100))
			seq := f.mustResolve(f.Vault).Seq
			f.rewriteAnswer(f.Vault, `,"v":1`, ``, `"roles"`, c.uses+`"roles"`, fmt.Sprint(`"seq":`, seq), fmt.Sprint(`"seq":`, c.seq))
			f.node.Fail(registry.Unavailable)
			r := f.mustResolve(f.Vault)
			if !r.Proof.Stale || len(r.AccreditedUses) != c.accredited {
				t.Errorf("stale: %v, with the accredited uses %v: expected a stale answer with %d", r.Proof.Stale, r.AccreditedUses, c.accredited)
			}
			// Without this, a gate would tell an accredited company that its use is not accredited.
			if e := Party(r, nil).Unproved; (e != nil && e.Reason == grant.CountryUnreachable) != c.unproved {
				t.Errorf("the party is unproved: %v, expected %v", e, c.unproved)
			}
			f.publish()
			if r := f.mustResolve(f.Vault); r.Proof.Stale || r.Seq != seq || len(r.Content().Uses) > 0 {
				t.Errorf("after the outage: %+v: expected a new answer", r)
			}
		})
	}
}

func TestCachedAnswerOfNewerFormatIsIgnored(t *testing.T) {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	f.mustResolve(f.Vault)
	f.rewriteAnswer(f.Vault, `,"v":1`, `,"v":2`)
	f.node.Fail(registry.Unavailable)
	f.wantError(f.Vault, Unreachable, "")
}
