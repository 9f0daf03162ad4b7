package resolver

import (
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Country xb shows a passport that left xa with 3 entries, before xa was restored. Now xa has closed it with 6.
func TestRestoreOfDonorExcusesOnlyTheSameStay(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	shown := &answer{country: "xb", Openings: openings{"xa": {Count: 3}}, ClosedIn: map[registry.Country]uint64{"xa": 0}}

	for name, test := range map[string]struct {
		origin   string
		closedIn uint64
		openings openings
		accepted bool
	}{
		"the lost move was repeated":             {"xa.example/xa/5", 5, openings{"xa": {Count: 6}}, true},
		"the closing outlasted the restore":      {"xa.example/xa/5", 0, openings{"xa": {Count: 6}}, false},
		"only the hash differs, in that closing": {"xa.example/xa/5", 0, openings{"xa": {Count: 3, Chain: merkle.Hash{1}}}, false},
		"it returned, and left again":            {"xa.example/xa/5", 5, openings{"xa": {Count: 6}, "xb": {Count: 3}}, false},
		"there was no restore":                   {"xa.example/xa", 0, openings{"xa": {Count: 6}}, false},
	} {
		donor := &answer{country: "xa", Openings: test.openings}
		donor.Proof.Origin = test.origin
		donor.ClosedIn = map[registry.Country]uint64{"xa": test.closedIn}
		if err := shown.continues([]*answer{donor}); (err == nil) != test.accepted {
			t.Errorf("%s: got %v, want it accepted: %t", name, err, test.accepted)
		}
	}
}
