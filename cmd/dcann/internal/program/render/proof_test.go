package render

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// One country's proof cannot show the endpoint of a foreign vault. The output must not make that vault look revoked.
func TestVaultInOtherCountryIsNotShownAsRevoked(t *testing.T) {
	t.Parallel()
	for why, nowhere := range map[registry.Withheld]bool{registry.ProviderForeign: false, registry.ProviderRevoked: true} {
		strand := proof.Strand{Withheld: why}
		strand.Strand = registry.Strand{ID: "purchases", Provider: registry.NewID("de", registry.OpIDOf([32]byte{1}))}
		var v ProofSummary
		v.addStrands([]proof.Strand{strand})

		var text strings.Builder
		v.Write(&text)
		if strings.Contains(text.String(), "leads nowhere") != nowhere || strings.Contains(text.String(), "country de") == nowhere {
			t.Errorf("a strand that is withheld as %s is described as\n%s", why, &text)
		}
	}
}
