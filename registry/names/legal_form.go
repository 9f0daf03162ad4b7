package names

import (
	"slices"
	"strings"
)

var legalForms = strings.Split("ab ag aps as bv co company corp corporation eg ev gbr gmbh inc kft kg limited llc llp ltd "+
	"nv ohg oy plc sa sarl sas se sl spa srl sro ug", " ")

// WithoutLegalForm removes trailing legal forms, such as "ltd", from the words of a name, because people often omit them. The
// words must be in the form that FoldForSearch returns, and contain no full stops.
func WithoutLegalForm(words []string) []string {
	for len(words) > 1 && slices.Contains(legalForms, words[len(words)-1]) {
		words = words[:len(words)-1]
	}
	return words
}
