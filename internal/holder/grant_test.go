package holder

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/grant"
)

func TestConsentTextForLinksNamesOnlyListedOnes(t *testing.T) {
	for strand, want := range map[string]string{"health": "for your health at Vault.", LinksStrand: "for only what is listed"} {
		got := inWords("Shop asks", []string{strand}, "Vault", grant.Words{}, strand == LinksStrand)[1]
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q", strand, got)
		}
	}
}
