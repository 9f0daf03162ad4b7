package resolver

import (
	"bytes"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// rewriteAnswer replaces substrings in the JSON of a stored answer. The "pairs" arguments alternate between old and new strings.
func (f *fixture) rewriteAnswer(id registry.ID, pairs ...string) {
	f.Helper()

	// A stored answer is a header, followed by compressed JSON.
	s := f.resolver.store.forCountry(id.Country(), nil)
	encoder, decoder := coders()
	raw := s.rawAnswer(id)
	at := bytes.Index(raw[fingerprintSize:], []byte("\x28\xb5\x2f\xfd")) + fingerprintSize // the zstd frame's magic number
	text := rogue.Must(decoder.DecodeAll(raw[at:], nil))

	for i := 0; i < len(pairs); i += 2 {
		if !bytes.Contains(text, []byte(pairs[i])) {
			f.Fatalf("the stored answer lacks %s: %s", pairs[i], text)
		}
		text = bytes.Replace(text, []byte(pairs[i]), []byte(pairs[i+1]), 1)
	}
	rogue.Must(0, s.Update(Answers, s.answerKey(id), func([]byte) []byte { return encoder.EncodeAll(text, raw[:at:at]) }))
}

// The field "v" is a cached answer's format version. An answer in another format is not served, even during an outage. For
// example, answers cached by release 2f6334b lack accredited uses. If the resolver served such an answer, a gate would refuse a
// use for which the company is accredited.
func TestCachedAnswerInOtherFormatIsRefetched(t *testing.T) {
	t.Parallel()
	for _, format := range []string{``, `,"v":2`} {
		f := newFixture(t, NewMemory(100))
		f.mustResolve(f.Vault)
		f.rewriteAnswer(f.Vault, `,"v":1`, format)
		if r := f.mustResolve(f.Vault); r.Proof.Stale || len(r.Keyring) == 0 {
			t.Errorf("format %q: got %+v, want a new answer", format, r)
		}

		f.rewriteAnswer(f.Vault, `,"v":1`, format) // fails unless the new answer was stored
		f.node.RejectAllRequests(registry.Unavailable)
		f.wantError(f.Vault, Unreachable, "")
	}
}

func TestMovedPassportCachedWithoutMoveTimeIsOutdated(t *testing.T) {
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
