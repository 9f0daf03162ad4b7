package resolver

import (
	"bytes"
	"testing"
	"time"
)

// An earlier release stored no accredited uses. Its answer about a recipient must not be read as one that has none.
func TestAStoredAnswerWithoutAccreditedUsesIsNotUsed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, Dir(t.TempDir()))
	w.resolves(w.Vault)
	home, err := w.resolver.trust.Registry(t.Context(), w.Vault.Country())
	if err != nil {
		t.Fatal(err)
	}
	s := w.resolver.store.shelves(w.Vault.Country(), new(Stamp))
	encoder, decoder := coders()
	raw, _ := s.Get(Answers, s.answerKey(w.Vault))
	at := bytes.Index(raw[8:], []byte("\x28\xb5\x2f\xfd")) + 8 // where a frame of zstd begins
	text, err := decoder.DecodeAll(raw[at:], nil)
	if err != nil || !bytes.Contains(text, []byte(`,"v":1`)) {
		t.Fatalf("stored is %s, %v", text, err)
	}
	const use = `"uses":[{"purpose":["https://w3id.org/dpv#Marketing"],"class":["https://w3id.org/dpv/pd#Age"]}],`
	for _, c := range []struct {
		version, uses string
		used          bool
	}{{``, ``, true}, {``, use, false}, {`,"v":1`, use, true}, {`,"v":2`, ``, false}} {
		changed := bytes.Replace(text, []byte(`,"v":1`), []byte(c.version), 1)
		changed = bytes.Replace(changed, []byte(`"roles"`), []byte(c.uses+`"roles"`), 1)
		err := s.Update(Answers, s.answerKey(w.Vault), func([]byte) []byte { return encoder.EncodeAll(changed, raw[:at:at]) })
		if used := w.resolver.answers.recent(s, w.Vault, home, time.Hour) != nil; err != nil || used != c.used {
			t.Errorf("%s: used %v, %v: expected %v", changed, used, err, c.used)
		}
	}
}
