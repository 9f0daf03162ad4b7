package registry

import (
	"math"
	"testing"

	"github.com/dcann/dcann/registry/jws"
)

// An Ask is a holder's signed request to read their own record. Its iat may be 60 seconds off in either direction.
func TestSignedReadRequestToleratesClockSkew(t *testing.T) {
	t.Parallel()
	now := start.Unix()
	cases := map[int64]bool{
		now - 61:      false,
		now - 60:      true,
		now + 60:      true,
		now + 61:      false,
		math.MaxInt64: false,
	}

	for iat, good := range cases {
		// Any well-formed identifier will do as the issuer. The signer, key "b", is one of the record's rotation keys.
		content := AskContent{Iss: unknownProvider(), Aud: "de", Iat: iat}
		text := must(content.Sign(key(t, "b")))(t).Compact()
		ask := must(ParseAsk([]byte(text)))(t)

		err := ask.Check("de", start+999, passport(t, "a b")) // the last millisecond of the current second

		if good != (err == nil) {
			t.Errorf("iat %d s from now: got error %v, want valid: %t", iat-now, err, good)
		}
	}
}

// FuzzAsk signs arbitrary payloads, and checks that ParseAsk accepts only those with all required members.
func FuzzAsk(f *testing.F) {
	// The seeds are a valid Ask and three invalid ones: with a list as "aud", with an unknown version, and without "iss".
	f.Add([]byte(`{"v":1,"iss":"` + unknownProvider() + `","aud":"de","iat":1}`))
	f.Add([]byte(`{"v":1,"iss":"` + unknownProvider() + `","aud":["de"],"iat":1}`))
	f.Add([]byte(`{"v":2,"iss":"` + unknownProvider() + `","aud":"de","iat":1}`))
	f.Add([]byte(`{"v":1,"aud":"de","iat":1}`))

	f.Fuzz(func(t *testing.T, payload []byte) {
		msg, err := jws.Sign(key(t, "a"), string(key(t, "a").multikey()), TypAsk, payload)
		if err != nil {
			return
		}
		a, err := ParseAsk([]byte(msg.Compact()))
		if err != nil {
			wantParseError(t, err)
		} else if a.V != 1 || a.Iss.Country() == "" || len(a.Aud) != 2 || a.Iat <= 0 {
			t.Errorf("ParseAsk accepted %+v, which lacks a valid v, iss, aud or iat", a.AskContent)
		}
	})
}

// FuzzBounds checks that each Days and Frequency value has exactly one accepted text form.
func FuzzBounds(f *testing.F) {
	for _, seed := range []string{"P90D", "4/P30D", "P090D", "+4/P30D", "P36501D"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := ParseDays(text); err == nil && (d.String() != text || d.Duration() <= 0) {
			t.Errorf("ParseDays(%q) = %s, want a positive duration with the same spelling", text, d)
		}
		if n, err := ParseFrequency(text); err == nil && (n.String() != text || n.IsZero()) {
			t.Errorf("ParseFrequency(%q) = %s, want a non-zero frequency with the same spelling", text, n)
		}
	})
}
