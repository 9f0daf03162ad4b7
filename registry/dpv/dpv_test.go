package dpv

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Terms of the Data Privacy Vocabulary are found by their exact IRI. Classes of personal data and purposes are separate
// lists, and sensitive classes are marked as special.
func TestTermsAreLookedUpByExactIRI(t *testing.T) {
	t.Parallel()
	cases := []struct {
		iri            string
		known, special bool
	}{
		{iri: "https://w3id.org/dpv/pd#PurchasesAndSpendingHabit", known: true, special: false},
		{iri: "https://w3id.org/dpv/pd#Biometric", known: true, special: true},
		{iri: "https://w3id.org/dpv/pd#BloodType", known: true, special: true},
		{iri: "https://w3id.org/dpv/pd#bloodtype", known: false, special: false},           // wrong case
		{iri: "https://w3id.org/dpv#ServicePersonalisation", known: false, special: false}, // a purpose
		{iri: "iri", known: false, special: false},                                         // not a term
		{iri: "", known: false, special: false},
	}

	for _, c := range cases {
		term, ok := PersonalData(c.iri)
		if ok != c.known || term.Special != c.special {
			t.Errorf("PersonalData(%q) = special %v, known %v; want %v, %v", c.iri, term.Special, ok, c.special, c.known)
		}
	}

	if _, ok := Purpose("https://w3id.org/dpv#ServicePersonalisation"); !ok {
		t.Error("ServicePersonalisation is not a purpose")
	}
	if _, ok := Purpose("https://w3id.org/dpv/pd#Biometric"); ok {
		t.Error("a class of personal data is taken for a purpose")
	}
}

// The code relies on these properties of the bundled files. Each term appears once, under its own IRI. Its broader terms are in
// the same file or in the main vocabulary. Every term below a special category is special too.
func TestEmbeddedVocabularyIsConsistent(t *testing.T) {
	t.Parallel()
	const root = "https://w3id.org/dpv#"
	cases := map[string]struct {
		terms  map[string]Term
		prefix string
		least  int
	}{
		"personal data": {personalData(), root[:len(root)-1] + "/pd#", 200},
		"purposes":      {purposes(), root, 100},
	}

	for name, c := range cases {
		if len(c.terms) < c.least {
			t.Errorf("%s: got %d terms, want at least %d", name, len(c.terms), c.least)
		}
		for iri, term := range c.terms {
			if iri != term.IRI || !strings.HasPrefix(iri, c.prefix) || term.Label == "" {
				t.Errorf("%s: got term %+v, want a label and the IRI %s below %s", name, term, iri, c.prefix)
			}

			for _, b := range term.Broader {
				broader, known := c.terms[b]
				if !known && !strings.HasPrefix(b, root) {
					t.Errorf("%s: %s has the unknown broader term %q", name, iri, b)
				}
				if broader.Special && !term.Special {
					t.Errorf("%s is below the special category %s, but is not marked as special", iri, b)
				}
			}

			if slices.Contains(term.Broader, root+"SpecialCategoryPersonalData") && !term.Special {
				t.Errorf("%s is a special category, and not marked as one", iri)
			}
		}
	}
}

// The term lists in FORMAT.md must match the vocabulary, including the asterisks on special categories.
func TestDocumentedTermsMatchVocabulary(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../FORMAT.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## Terms\n")
	lists := regexp.MustCompile(`(?m)(^    .+\n)+`).FindAllString(section, -1)
	if len(lists) != 2 {
		t.Fatalf("FORMAT.md, Terms: %d lists, want classes and purposes", len(lists))
	}

	cases := []struct {
		prefix string
		terms  map[string]Term
	}{
		{"https://w3id.org/dpv/pd#", personalData()},
		{"https://w3id.org/dpv#", purposes()},
	}

	for i, c := range cases {
		var want []string
		for _, iri := range slices.Sorted(maps.Keys(c.terms)) {
			name := strings.TrimPrefix(iri, c.prefix)
			if c.terms[iri].Special {
				name += "*"
			}
			want = append(want, name)
		}

		if documented := strings.Fields(lists[i]); !slices.Equal(documented, want) {
			t.Errorf("FORMAT.md, Terms:\n%v\nexpected:\n%v", documented, want)
		}
	}
}
