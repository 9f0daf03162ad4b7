package proving

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// A passport's proof and its foreign provider's proof are each printed with their own time. The provider's proof can be older
// than the passport. If only the older time were printed, the passport would seem to have been proved before it existed.
func TestEachProofIsPrintedWithItsOwnTime(t *testing.T) {
	t.Parallel()

	// AsOf is in Unix milliseconds. The combined proof has the older of the two times.
	own := resolver.Proof{Origin: "a.example/xa", Size: 7, AsOf: 9000, Quorum: "none"}
	abroad := resolver.Proof{Origin: "b.example/xb", Size: 3, AsOf: 2000, Quorum: "zone", Restarted: "old.example/xb"}
	combined := own
	combined.AsOf = abroad.AsOf
	r := &resolver.Result{
		ID:      "alice",
		Strands: []wire.Strand{{ID: "notes", Provider: "far"}, {ID: "music", Provider: "near"}, {ID: "films", Provider: "far"}},
		Proof:   combined,
		Proofs:  map[registry.ID]resolver.Proof{"alice": own, "far": abroad},
	}

	want := `record and complete history, as of 1970-01-01T00:00:09.000Z
log a.example/xa at size 7, no witness cosignature required
provider of notes, films, as of 1970-01-01T00:00:02.000Z
log b.example/xb at size 3, cosigned by the quorum "zone"
WARNING: a restore has ended the registry's log old.example/xb, and may have lost changes`
	if got := strings.Join(proofLines(r), "\n"); got != want {
		t.Errorf("got\n%s\nexpected\n%s", got, want)
	}
}
