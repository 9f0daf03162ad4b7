package holdercmd

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// dcann compare answer takes a number in English or continental notation, or a range A..B.
func TestCompareAnswerParsesTypedInput(t *testing.T) {
	// Bucket 0 begins at -10, bucket 1 at 0, bucket 2 at 851, and bucket 3 at 2000.
	q := &compare.Questions{Edges: compare.Edges{-10, 0, 851, 2000}}

	// Each input maps to its first and last bucket between the edges, or to a part of its error.
	for typed, want := range map[string]string{
		"850.50":     "[1 1]",
		"850,99":     "[1 1]",
		"1.234,50":   "[2 2]",
		"2,000":      "[3 3]",
		"-0.5":       "[0 0]",
		"0.5..851.0": "[1 2]",

		"1.234.50": "expected a number",
		"850 EUR":  "without a unit",
		"-11":      "allows is -10",
		"900..1":   "lower number first",
	} {
		group, err := typedRanges(q, []string{compare.Value}, []string{compare.Value + "=" + typed})
		if got := fmt.Sprint(group, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, expected %s", typed, got, want)
		}
	}
	if _, err := coalitionID("Rent Club"); err == nil || !strings.Contains(err.Error(), "dcann org list") {
		t.Errorf("a coalition's name in place of its identifier: got %v: expected a hint at dcann org list", err)
	}
}

// An offer is named ID@DOMAIN. A typo in either part gets a suggestion, but another word does not.
func TestMistypedOfferNameGetsSuggestion(t *testing.T) {
	o := offers.Listed{Offer: new(grant.Offer), Party: new(grant.Party)}
	o.ID = "ebike"
	o.Party.Record = &registry.Record{Domain: "shop.example"}
	for typed, near := range map[string]bool{"ebik@shop.example": true, "ebike@shop.exmple": true, "car@shop.example": false} {
		if got := nearOffers(typed, []offers.Listed{o}); slices.Contains(got, "ebike@shop.example") != near {
			t.Errorf("%s: got %v: expected ebike@shop.example to be suggested: %t", typed, got, near)
		}
	}
}
