package merkle_test

import (
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Packages merkle and registry both define the leaf type numbers and the subject keys, because neither imports the other. The
// definitions must agree.
func TestLeafTypesAndKeysAgreeWithRegistry(t *testing.T) {
	t.Parallel()
	cases := map[merkle.LeafType]registry.EntryType{
		merkle.TypeCreate:     registry.EntryCreate,
		merkle.TypeUpdate:     registry.EntryUpdate,
		merkle.TypeRecover:    registry.EntryRecover,
		merkle.TypeDeactivate: registry.EntryDeactivate,
		merkle.TypeErase:      registry.EntryErase,
		merkle.TypeActive:     registry.EntryActive,
		merkle.TypeSuspended:  registry.EntrySuspended,
		merkle.TypeRevoked:    registry.EntryRevoked,
		merkle.TypePending:    registry.EntryPending,
		merkle.TypeAccepted:   registry.EntryAccepted,
		merkle.TypeWithdrawn:  registry.EntryWithdrawn,
	}

	for ours, theirs := range cases {
		if uint8(ours) != uint8(theirs) {
			t.Errorf("type %d is %d (%s) in package registry", ours, theirs, theirs)
		}
	}

	const id = registry.ID("did:dcann:fr:bciqgtx7wlmessfxvwna5f33y6k6pry47vn3easchjntadmn6vgaw7za")
	if merkle.RecordKey(string(id)) != merkle.Key(id.Subject()) {
		t.Error("the key of a record differs from that of package registry")
	}

	d := registry.Disclosure{Text: "WyJ4IiwieSJd"}
	if merkle.StrandKey(string(id), d.Text) != merkle.Key(d.Subject(id)) {
		t.Error("the key of a strand differs from that of package registry")
	}
}
