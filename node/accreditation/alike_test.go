package accreditation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
)

// Names that a reader could confuse must match, in both directions. Each key of the table is two names with "|" between.
func TestConfusableNamesAreDetected(t *testing.T) {
	if len(foreignLetters) != len(latinLetters) {
		t.Fatalf("%d foreign and %d Latin letters: expected as many of each", len(foreignLetters), len(latinLetters))
	}

	for pair, want := range map[string]bool{
		"Firm 1|Firm 1": true,
		// Case, punctuation, legal forms, accents and letters of the same shape make no difference.
		"Firm 1|FIRM-l":                true,
		"Firm 1|Firrn I GmbH & Co. KG": true,
		"Müller S.A.|Muller":           true,
		"Coop|СООР":                    true, // Cyrillic
		"HENA|ΗΕΝΑ":                    true, // Greek
		"Shop|Ｓｈｏｐ":                    true,
		// One typo in a longer name still matches.
		"Sparkasse|Sparkase":  true,
		"Sparkasse|Spakrasse": true,
		"Sparkasse|Sparcasse": true,
		"Google|G00gle":       true,
		"Netto|Nettoo":        true,

		// Names with different numbers or different words do not match, and nor do short names with a typo.
		"Firm 1|Firm 2":         false,
		"Company 12|Company 13": false,
		"Vault One|Vault Two":   false,
		"Bank|Tank":             false,
		"AG|SE":                 false,
		"東京銀行|京都銀行":             false,
	} {
		a, b, _ := strings.Cut(pair, "|")
		all := []*Entry{{ID: "a", Name: a}, {ID: "b", Name: b}}
		for _, e := range all {
			if got := NewLookAlikeIndex(all).FindLookAlikes(e); (len(got) == 1) != want {
				t.Errorf("%s: %s has the look-alikes %v: expected a match: %t", pair, e.Name, got, want)
			}
		}
	}
}

// The list of look-alikes is capped. A hundred imitators must not push the accredited original out of it.
func TestFloodOfLookAlikesCannotHideAccreditedName(t *testing.T) {
	var all []*Entry
	for i := range 100 {
		all = append(all, &Entry{ID: registry.ID(fmt.Sprint(i)), Name: "Sparkase"})
	}
	bank := &Entry{ID: "bank", Name: "Sparkasse", LEI: "L"}
	bank.Accreditation.Epoch = 1 // the bank has been accredited
	index := NewLookAlikeIndex(append(all, bank))

	if got := index.FindLookAlikes(all[99]); len(got) != maxAlike || got[0].ID != bank.ID {
		t.Errorf("the look-alikes are %v: expected %d, with the bank first", got, maxAlike)
	}

	// The same LEI (Legal Entity Identifier) matches, regardless of the name.
	if got := index.FindLookAlikes(&Entry{ID: "other", Name: "Other", LEI: "L"}); len(got) != 1 || got[0].By != "LEI" {
		t.Errorf("with the bank's LEI: %v: expected one match by LEI", got)
	}
}

func TestLookAlikeIndexUsesNewNameAfterRename(t *testing.T) {
	listed := NewLookAlikeIndex([]*Entry{{ID: "renamed", Name: "Sparkasse"}, {ID: "same", Name: "Evergreen"}})
	index := listed.WithOverrides([]*Entry{{ID: "renamed", Name: "Falcon"}, {ID: "new", Name: "Tea Shop"}})

	for name, want := range map[string]int{"Sparkasse": 0, "Falcon": 1, "Tea Shop": 1, "Evergreen": 1} {
		if got := index.FindLookAlikes(&Entry{ID: "other", Name: name}); len(got) != want {
			t.Errorf("%s has the look-alikes %v, want %d", name, got, want)
		}
	}
	if got := listed.FindLookAlikes(&Entry{ID: "other", Name: "Sparkasse"}); len(got) != 1 {
		t.Errorf("With has changed the original index: got %v, want the listed name", got)
	}
}
