package offers

import (
	"encoding/json/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The vectors test ExtractKeywords and Rank, and list the offers in the expected order. apps/webwallet/test/offers.mjs runs the
// same vectors against the JavaScript client.
func TestOfferRankingMatchesTestVectors(t *testing.T) {
	var vectors struct {
		Words map[string][]string
		Rank  struct {
			Today  string
			Tags   []string
			Wishes []Wish
			Offers []struct {
				ID, Title string
				// Tags lists the offer's tags. Wishes lists the holder's wishes that should match the offer, and Hers lists the
				// holder's tags that should match it.
				Tags, Wishes, Hers []string
				Life               registry.Days
				Gives              *grant.Consideration
			}
		}
	}

	text := must(os.ReadFile("testdata/vectors.json"))
	if err := json.Unmarshal(text, &vectors, json.MatchCaseInsensitiveNames(true)); err != nil {
		t.Fatal(err)
	}
	for text, want := range vectors.Words {
		if got := ExtractKeywords(text); !slices.Equal(got, want) {
			t.Errorf("%s has the words %q, want %q", text, got, want)
		}
	}

	// Pass the offers in reverse order, so that Rank has to sort them.
	var all []ListedOffer
	for _, v := range slices.Backward(vectors.Rank.Offers) {
		o := &grant.Offer{Listing: grant.Listing{ID: v.ID, Title: v.Title, Tags: v.Tags}}
		o.Life = v.Life
		o.Consideration = v.Gives
		all = append(all, ListedOffer{Offer: o})
	}

	ranked := Rank(all, vectors.Rank.Tags, vectors.Rank.Wishes, must(time.Parse(time.DateOnly, vectors.Rank.Today)))
	if len(ranked) < 10 {
		t.Fatalf("Rank returned %d offers, want at least 10", len(ranked))
	}

	for i, want := range vectors.Rank.Offers {
		if got := ranked[i]; got.ID != want.ID || !slices.Equal(got.Wishes, want.Wishes) || !slices.Equal(got.Tags, want.Hers) {
			t.Errorf("place %d has %s for %q and %q, want %v", i, got.ID, got.Wishes, got.Tags, want)
		}
	}
}

// A wish is a holder's search text, with an optional end date. A month stands for its last day. Each value in the table is the
// expected end date, or "refused".
func TestWishCanHaveAnEndDate(t *testing.T) {
	today := time.Date(2027, 11, 20, 12, 0, 0, 0, time.UTC)
	type input struct{ text, until string }
	tests := map[input]string{
		{" a  bicycle, until March", ""}: "2028-03-31",
		{"a bicycle", "nov"}:             "2027-11-30",
		{"a bicycle", "2028-2"}:          "2028-02-29",
		{"a bicycle", "2027-11-20"}:      "2027-11-20",
		{"a bicycle", "May 2030"}:        "2030-05-31",
		{"a bicycle", ""}:                "",
		{"a bicycle", "2027-11-19"}:      "refused", // in the past
		{"a bicycle", "soon"}:            "refused",
		{"a new", ""}:                    "refused", // the wish contains no word to search for
		{"bicycle\x1b[2J", ""}:           "refused", // a control character
		{strings.Repeat("x", 101), ""}:   "refused", // too long
	}

	for typed, want := range tests {
		got, err := NewWish(typed.text, typed.until, today)
		if (err != nil) != (want == "refused") || err == nil && got != (Wish{"a bicycle", want}) {
			t.Errorf("%q: got %v, %v, want %s", typed, got, err, want)
		}
	}
}
