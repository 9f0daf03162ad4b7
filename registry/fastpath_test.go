package registry

import (
	"reflect"
	"testing"

	"github.com/dcann/dcann/registry/jws"
)

// usualPayload and usualDisclosure are fast paths for JSON as this package writes it. They may decline any text, but
// what they accept must decode exactly as with jws.DecodeJSON.

// canonicalTexts returns payloads and disclosures as this package writes them.
func canonicalTexts(t testing.TB) (texts [][]byte) {
	record := &Record{
		Kind:     Passport,
		Rotation: []jws.Multikey{"r", "s"},
		Strands:  []Digest{"d", "e"},
		Keys:     []Key{{ID: "g", Key: "k", Use: []Use{UseGrant, UseAuth}}, {ID: "h", Key: "l", Use: []Use{UseAuth}}},
	}

	bare := &Record{Kind: Passport, Rotation: []jws.Multikey{"r"}}
	for _, v := range []any{
		payloadJSON{
			V:       1,
			Act:     Create,
			Country: new("xa"),
			Seq:     new(uint64(0)),
			Iat:     17,
			Record:  &signedRecord{recordJSON: record.form()},
		},
		payloadJSON{
			V:      1,
			Act:    Update,
			ID:     new("i"),
			Prev:   new("p"),
			Seq:    new(uint64(10)),
			Iat:    999999999999999999,
			Record: &signedRecord{recordJSON: bare.form()},
		},
		[]any{
			"salt",
			Strand{ID: "a", Provider: "p", Path: "x/y", Visibility: Public, Class: []string{"c", "d"}, Tags: []string{"t"}},
		},
		[]any{"salt", Strand{ID: "a", Provider: "p", Path: "x", Visibility: Granted}},
	} {
		text, err := encodeJSON(v)
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, text)
	}
	return texts
}

// checkFastPaths reports whether a fast path accepts text. It fails the test if the result differs from
// jws.DecodeJSON's.
func checkFastPaths(t *testing.T, text []byte) bool {
	return checkFastPath(t, text, usualPayload) || checkFastPath(t, text, usualDisclosure)
}

// checkFastPath does that for one fast path, which must return the zero value if it declines.
func checkFastPath[T any](t *testing.T, text []byte, read func([]byte) (T, bool)) bool {
	var want T
	got, ok := read(text)
	if ok {
		if err := jws.DecodeJSON(text, &want); err != nil {
			t.Errorf("the fast path accepts %s, but DecodeJSON fails: %v", text, err)
		}
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s is read as %+v, want %+v", text, got, want)
	}
	return ok
}

func TestFastPathDecodersMatchDecodeJSON(t *testing.T) {
	fragments := []string{
		"", "0", "9", "-", ".5", "a", `"`, `\`, `\n`, "\n", " ", "\xff", "é", ",", "]", "}", "null", `"x",`,
		`,"tags":[]`,
	}
	for _, text := range canonicalTexts(t) {
		if !checkFastPaths(t, text) {
			t.Errorf("the fast path declines %s, want it accepted", text)
		}

		// At each position: truncate the text, insert a fragment, and replace a byte by a fragment.
		for i := range len(text) + 1 {
			checkFastPaths(t, text[:i])
			for _, fragment := range fragments {
				checkFastPaths(t, []byte(string(text[:i])+fragment+string(text[i:])))
				checkFastPaths(t, []byte(string(text[:i])+fragment+string(text[min(i+1, len(text)):])))
			}
		}
	}
}

func FuzzUsualForm(f *testing.F) {
	for _, text := range canonicalTexts(f) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) { checkFastPaths(t, text) })
}
