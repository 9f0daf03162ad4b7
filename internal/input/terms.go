package input

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/shape"
)

// Vocabulary selects a set of DPV terms: the personal data classes or the purposes.
type Vocabulary string

const (
	Classes  Vocabulary = "class"
	Purposes Vocabulary = "purpose"
)

// Terms returns all terms, sorted by name.
func (v Vocabulary) Terms() []dpv.Term {
	terms, purposes := dpv.All()
	if v == Purposes {
		terms = purposes
	}
	slices.SortFunc(terms, func(a, b dpv.Term) int { return strings.Compare(a.IRI, b.IRI) })
	return terms
}

// TermName returns a term's short name, which is the part of its IRI after the "#".
func TermName(iri string) string { return iri[strings.LastIndex(iri, "#")+1:] }

// ParseTerm returns the name of the term whose name or label matches userInput, ignoring case and a "pd:" or "dpv:" prefix. A
// full IRI is returned unchanged. The error suggests the closest terms, and does not include the input.
func (v Vocabulary) ParseTerm(userInput string) (string, error) {
	word := TrimSpaceAndQuotes(userInput)
	if prefix, rest, ok := strings.Cut(word, ":"); ok && (lower(prefix) == "pd" || lower(prefix) == "dpv") {
		word = rest
	} else if ok {
		return word, nil
	}

	name, all := v.find(word)
	if name != "" {
		return name, nil
	}

	other := Classes
	if v == Classes {
		other = Purposes
	}
	if name, _ := other.find(word); name != "" {
		return "", fmt.Errorf("%s is a %s: expected a %s (dcann vocabulary lists them)", name, other, v)
	}
	return "", fmt.Errorf("there is no such %s (dcann vocabulary WORD searches them)%s", v, FormatSuggestions(v.nearest(word, all)))
}

// nearest returns the term names to suggest for word. Classes that have a record schema (see package shape) come first, since
// only those classes give access to a vault's records.
func (v Vocabulary) nearest(word string, all []string) []string {
	if v != Classes {
		return ClosestMatches(word, all)
	}

	var names []string
	for _, s := range shape.All() {
		if ClosestMatches(word, []string{s.Name, TermName(s.Class)}) != nil {
			names = append(names, TermName(s.Class))
		}
	}
	for _, name := range ClosestMatches(word, all) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// find returns the name of the term whose name or label matches word. If there is no match, name is empty, and "all" lists the
// names of all terms.
func (v Vocabulary) find(word string) (name string, all []string) {
	word = fold(word)
	for _, term := range v.Terms() {
		all = append(all, TermName(term.IRI))
		switch word {
		case fold(TermName(term.IRI)):
			return TermName(term.IRI), nil
		case fold(term.Label):
			name = TermName(term.IRI)
		}
	}
	return name, all
}

// Search returns the terms whose name or label contains all the words. It then appends the subtypes of every term whose name
// contains all the words.
func (v Vocabulary) Search(words ...string) []dpv.Term {
	has := func(text string) bool {
		return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(fold(text), fold(word)) })
	}
	var named, narrower []dpv.Term
	for _, term := range v.Terms() {
		if has(TermName(term.IRI)) || has(term.Label) {
			named = append(named, term)
		} else if slices.ContainsFunc(term.Broader, func(iri string) bool { return has(TermName(iri)) }) {
			narrower = append(narrower, term)
		}
	}
	return append(named, narrower...)
}

// FormatUse formats a use in the syntax of the --use flag.
func FormatUse(u registry.Purpose) string {
	text := strings.ReplaceAll(strings.Join(u.Purpose, "+"), dpv.PurposePrefix, "") + ":" +
		strings.ReplaceAll(strings.Join(u.Class, "+"), dpv.PersonalDataPrefix, "")
	if u.Max == nil {
		return text
	}

	if u.Max.Life != 0 {
		text += ",life=" + u.Max.Life.String()
	}
	if !u.Max.Frequency.IsZero() {
		text += ",frequency=" + u.Max.Frequency.String()
	}
	if u.Max.Retention != 0 {
		text += ",retention=" + u.Max.Retention.String()
	}
	return text
}
