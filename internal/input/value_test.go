package input

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
)

const alice = "did:dcann:xz:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da"

// expectParsed parses each key of cases, and compares the result with the map's value for that key. A value that begins with "!"
// is a substring of the expected error.
func expectParsed[T any](t *testing.T, parse func(string) (T, error), cases map[string]string) {
	t.Helper()
	for typed, want := range cases {
		got, err := parse(typed)
		part, refused := strings.CutPrefix(want, "!")
		if refused {
			if err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("%q: got %v, %v, want an error with %q", typed, got, err, part)
			}
		} else if err != nil || fmt.Sprint(got) != want {
			t.Errorf("%q: got %v, %v, want %s", typed, got, err, want)
		}
	}
}

func infallible(clean func(string) string) func(string) (string, error) {
	return func(typed string) (string, error) { return clean(typed), nil }
}

// ParseID removes what mail programs and word processors add: spaces, quotes, capitals and line breaks. It rejects look-alike
// letters, here a Cyrillic "с" and the Kelvin sign, and the error names them.
func TestPastedIdentifiersAreNormalised(t *testing.T) {
	t.Parallel()
	expectParsed(t, ParseID, map[string]string{
		" " + alice + "\u00a0":                              alice,
		"“" + alice + "”.":                                  alice,
		"(<" + alice + ">),":                                alice,
		strings.ToUpper(alice):                              alice,
		"\u200e" + alice[:40] + "\u00ad\r\n  " + alice[40:]: alice,
		"\x93" + alice + "\x94\xa0":                         alice, // quotes and a no-break space in Windows-1252
		strings.Replace(alice, "c", "с", 1):                 "!the character U+0441",
		strings.Replace(alice, "k", "\u212a", 1):            "!the character U+212A",
		alice + "#key":                                      "!the character U+0023 '#'",
		alice[:21] + "…":                                    "!the character U+2026 '…'",
		alice + " " + alice:                                 "!has 138 characters",
	})
}

// Units may be spelled in many ways. Ambiguous input is refused: 1.500 could mean one and a half, or 1500.
func TestDurationsSizesAndNumbersAreParsedLeniently(t *testing.T) {
	t.Parallel()
	expectParsed(t, ParseDuration, map[string]string{
		"0":            "0s",
		"-1s":          "-1s",
		"3d":           "72h0m0s",
		"1d12h":        "36h0m0s",
		"1.5 Days":     "36h0m0s",
		"2w":           "336h0m0s",
		" 5\u00a0min ": "5m0s",
		"1H 30m":       "1h30m0s",
		"5":            "!no unit",
		"1M":           "!minutes or months",
		"1y":           "!such as 3d",
		"1,5h":         "!expected",
		"1.500d":       "!expected",
		"99999999d":    "!290 years",
		"":             "!expected",
	})

	expectParsed(t, ParseSize, map[string]string{
		"1GB":           "1000000000",
		"1 gib":         "1073741824",
		"1.5kB":         "1500",
		"2Mi":           "2097152",
		"010":           "10",
		"0.125KiB":      "128",
		"1g":            "!1GB or 1GiB",
		"1.500MB":       "!expected",
		"1,5GB":         "!expected",
		"1.5":           "!expected",
		"9000000000TiB": "!expected",
	})

	// The next four functions only normalise. If they do not understand the input, they return it unchanged.
	expectParsed(t, infallible(NormaliseInt), map[string]string{
		"030":       "30",
		"0":         "0",
		" 1,000":    "1000",
		"1.000.000": "1000000",
		"1,5":       "1,5",
	})

	expectParsed(t, infallible(NormaliseDecimalComma), map[string]string{"2,50": "2.50", "2.50": "2.50", "1,500": "1,500"})
	expectParsed(t, infallible(NormaliseDays), map[string]string{
		"90d":     "P90D",
		"p90d":    "P90D",
		"90":      "P90D",
		"2 weeks": "P14D",
		"P3M":     "P3M",
		"d":       "d",
	})

	expectParsed(t, infallible(NormaliseFrequency), map[string]string{"4/30d": "4/P30D", "1 / week": "1/P7D", "4": "4"})
	expectParsed(t, ParseBool, map[string]string{"Yes": "true", "off": "false", "perhaps": "!true or false"})
}

func TestCountryCodeIsNormalisedAndValidated(t *testing.T) {
	t.Parallel()
	expectParsed(t, ParseCountry, map[string]string{
		"DE":      "de",
		" deu.":   "de",
		"uk":      "uk",
		"Germany": "!two",
		"276":     "!two",
		"xxx":     "!two",
	})

	// SuspiciousCountryWarning warns about an unassigned code, except for those that ISO leaves to users, such as xz.
	expectParsed(t, infallible(func(code string) string { return SuspiciousCountryWarning(registry.Country(code)) }), map[string]string{
		"uk": "uk is not the code of a country in ISO 3166-1: did you mean gb?",
		"el": "el is not the code of a country in ISO 3166-1: did you mean gr?",
		"en": "en is not the code of a country in ISO 3166-1 (xa to xj are for tests)",
		"xz": "",
	})

	// Outside the user-assigned ranges, only real countries' codes pass without a warning.
	var assigned []registry.Country
	for n := range 26 * 26 {
		c := registry.Country([]rune{rune('a' + n/26), rune('a' + n%26)})
		if SuspiciousCountryWarning(c) == "" && !c.UserAssigned() {
			assigned = append(assigned, c)
		}
	}

	if len(assigned) != 249+1 || !slices.Contains(assigned, "xk") { // xk is Kosovo's only code
		t.Errorf("%d countries, want the 249 of ISO 3166-1 and xk: %v", len(assigned), assigned)
	}
}

func TestVocabularyTermIsNormalisedAndValidated(t *testing.T) {
	t.Parallel()
	expectParsed(t, Classes.ParseTerm, map[string]string{
		"health":                      "Health",
		"pd:Health":                   "Health",
		"age range":                   "AgeRange",
		"helth":                       "!did you mean Health?",
		"purchases":                   "!did you mean PurchasesAndSpendingHabit or Purchase?",
		"listening":                   "!did you mean FavouriteMusic",
		"Marketing":                   "!is a purpose",
		"https://w3id.org/dpv/pd#Age": "https://w3id.org/dpv/pd#Age",
	})

	expectParsed(t, Purposes.ParseTerm, map[string]string{
		"service-personalisation": "ServicePersonalisation",
		"ServicePersonalization":  "!did you mean ServicePersonalisation?",
	})

	for _, v := range []Vocabulary{Classes, Purposes} {
		for _, term := range v.Terms() {
			if name, err := v.ParseTerm(TermName(term.IRI)); name != TermName(term.IRI) {
				t.Errorf("Term(%s) = %q, %v, want its own name", term.IRI, name, err)
			}
		}
	}
}

func TestSimilarNamesAreSuggestedForTypo(t *testing.T) {
	t.Parallel()
	valid := []string{"resolve", "resolver", "restore", "log-level", "ca", "key", "sign-key"}
	expectParsed(t, infallible(func(typed string) string { return strings.Join(ClosestMatches(typed, valid), " ") }), map[string]string{
		"reslove":   "resolve",
		"res":       "resolve restore resolver",
		"LOG_LEVEL": "log-level",
		"level":     "log-level",
		"keys":      "key",
		"x":         "",
		"nonsense":  "",
		"":          "",
	})
}

// No parser may panic, and what a parser accepts must be a valid value.
func FuzzValues(f *testing.F) {
	for _, seed := range []string{"'" + alice + "'.", "1d 1.5h", "1.5 GB", "4/2w", "DEU", "\"", "pd:Age"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, typed string) {
		if id, err := ParseID(typed); err == nil {
			if _, err := registry.ParseID(string(id)); err != nil {
				t.Fatalf("ID(%q) = %q, which does not parse: %v", typed, id, err)
			}
		}
		if d, err := ParseDuration(typed); err == nil {
			if again, err := ParseDuration(d.String()); again != d {
				t.Fatalf("Duration(%q) = %v, %v, want the same duration", d, again, err)
			}
		}
		if n, err := ParseSize(typed); n < 0 {
			t.Fatalf("Size(%q) = %d, %v, want no negative size", typed, n, err)
		}
		if c, err := ParseCountry(typed); err == nil {
			SuspiciousCountryWarning(c)
		}
		ClosestMatches(NormaliseFrequency(NormaliseDecimalComma(typed)), []string{"", "resolve", typed})
	})
}
