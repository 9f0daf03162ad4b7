package holder

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/grant"
)

// The prompt for a grant of identity links (attested facts, such as a phone number) must not suggest that the company gets the
// whole strand of links.
func TestIdentityLinkPromptSaysOnlyListedDataIsShared(t *testing.T) {
	for strand, want := range map[string]string{"health": "for your health at Vault.", LinksStrand: "for only what is listed"} {
		linksOnly := strand == LinksStrand
		lines := inWords("Shop asks", []string{strand}, "Vault", grant.Words{}, linksOnly)
		got := lines[1]
		if !strings.HasPrefix(got, want) {
			t.Errorf("strand %s: got %q, want the prefix %q", strand, got, want)
		}
	}
}
