package resolver

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/merkle"
)

// rewriteAnswer replaces texts in the JSON of a stored answer. pairs has each old text before its new one.
func (f *fixture) rewriteAnswer(id registry.ID, pairs ...string) {
	f.Helper()

	// A stored answer is a header, followed by compressed JSON.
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

// Release 2f6334b cached a company's declared uses of data, but not which of them are accredited. Such an answer is
// served only during an outage. Its uses count as accredited only if the record was never updated (seq 0).
func TestLegacyCachedAnswerIsUsedOnlyDuringOutage(t *testing.T) {
	t.Parallel()
	const use = `"uses":[{"purpose":["https://w3id.org/dpv#Marketing"],"class":["https://w3id.org/dpv/pd#Age"]}],`
	for name, c := range map[string]struct {
		uses       string // JSON to insert into the cached record
		seq        int    // of the cached record
		accredited int    // wanted number of accredited uses
		unproved   bool   // whether the party must count as unproved
	}{
		"no uses":                       {uses: "", seq: 1, accredited: 0, unproved: false},
		"its first record":              {uses: use, seq: 0, accredited: 1, unproved: false},
		"a use that may have come late": {uses: use, seq: 1, accredited: 0, unproved: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, NewMemory(100))
			seq := f.mustResolve(f.Vault).Seq

			// Convert the cached answer to the old format, and begin an outage.
			f.rewriteAnswer(f.Vault, `,"v":1`, ``, `"roles"`, c.uses+`"roles"`, fmt.Sprint(`"seq":`, seq), fmt.Sprint(`"seq":`, c.seq))
			f.node.Fail(registry.Unavailable)
			r := f.mustResolve(f.Vault)
			if !r.Proof.Stale || len(r.AccreditedUses) != c.accredited {
				t.Errorf("during the outage: got stale %t, uses %v; want stale, %d uses", r.Proof.Stale, r.AccreditedUses, c.accredited)
			}

			// Without this, a gate would tell an accredited company that its use is not accredited.
			reason := Party(r, nil).Unproved
			unproved := reason != nil && reason.Reason == grant.CountryUnreachable
			if unproved != c.unproved {
				t.Errorf("Party.Unproved = %v, want unproved: %t", reason, c.unproved)
			}

			// Once the node is back, the old answer is replaced.
			f.publish()
			if r := f.mustResolve(f.Vault); r.Proof.Stale || r.Seq != seq || len(r.Content().Uses) > 0 {
				t.Errorf("after the outage: %+v, want a new answer", r)
			}
		})
	}
}

// "v" is the format of a cached answer. One in an unknown format is not served, even during an outage.
func TestCachedAnswerOfNewerFormatIsIgnored(t *testing.T) {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	f.mustResolve(f.Vault)
	f.rewriteAnswer(f.Vault, `,"v":1`, `,"v":2`)
	f.node.Fail(registry.Unavailable)
	f.wantError(f.Vault, Unreachable, "")
}

func TestCachedMoveWithoutClosingTimesIsOutdated(t *testing.T) {
	cached := &answer{Openings: map[registry.Country]merkle.Opening{"xa": {Count: 3}}}
	if cached.outdated() {
		t.Error("a purged source's result is outdated, although it can have no closing times")
	}

	cached.Head = "transfer"
	if !cached.outdated() {
		t.Error("a result that was cached without its closing times is not fetched again")
	}

	cached.ClosedAt = map[registry.Country]registry.Millis{"xa": 1}
	if cached.outdated() {
		t.Error("a result with its closing times is outdated")
	}
}
