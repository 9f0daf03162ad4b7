// Package dpv contains the W3C Data Privacy Vocabulary 2.2. Strands use its terms to state what kind of personal data they hold,
// and organisations use them to state their purposes.
//
// The terms are compiled in, so that every node of every country validates a record in the same way. A new edition of the
// vocabulary needs a new cluster version. data/README.md names the source and licence.
package dpv

import (
	_ "embed"
	"encoding/csv"
	"maps"
	"slices"
	"strings"
	"sync"
)

// The prefixes of the terms' IRIs.
const (
	PersonalDataPrefix = "https://w3id.org/dpv/pd#"
	PurposePrefix      = "https://w3id.org/dpv#"
)

// Term is a class of personal data or a purpose.
type Term struct {
	IRI     string   // begins with PersonalDataPrefix or PurposePrefix
	Label   string   // in English
	Broader []string // IRIs of the broader terms; this package may not list those terms
	Special bool     // a special category in the sense of Article 9 of the GDPR
}

//go:embed data/personal-data.csv
var personalDataCSV string

//go:embed data/purposes.csv
var purposesCSV string

var (
	personalData = sync.OnceValue(func() map[string]Term { return load(personalDataCSV) })
	purposes     = sync.OnceValue(func() map[string]Term { return load(purposesCSV) })
)

// PersonalData looks up a class of personal data by its exact IRI. It is safe for concurrent use.
func PersonalData(classIRI string) (Term, bool) {
	t, ok := personalData()[classIRI]
	return t, ok
}

// Purpose looks up a purpose of processing by its exact IRI. Term.Special is always false for a purpose. The function is safe for
// concurrent use.
func Purpose(purposeIRI string) (Term, bool) {
	t, ok := purposes()[purposeIRI]
	return t, ok
}

// All returns all classes of personal data and all purposes, each in no particular order.
func All() (classes, allPurposes []Term) {
	return slices.Collect(maps.Values(personalData())), slices.Collect(maps.Values(purposes()))
}

// load parses a CSV file with the columns "iri", "label" and "broader". The terms in "broader" are separated by ";". The file for
// personal data also has the column "special". The files are compiled in, so a parse error means a broken build, and load panics.
func load(text string) map[string]Term {
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		panic("dpv: bundled vocabulary: " + err.Error())
	}

	terms := make(map[string]Term, len(rows))
	for _, row := range rows[1:] {
		t := Term{IRI: row[0], Label: row[1]}
		if row[2] != "" { // without this check, strings.Split would return one empty IRI
			t.Broader = strings.Split(row[2], ";")
		}
		t.Special = len(row) > 3 && row[3] == "yes"
		terms[t.IRI] = t
	}
	return terms
}
