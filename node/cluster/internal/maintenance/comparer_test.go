package maintenance

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/registry/wire"
)

func TestReferenceHash(t *testing.T) {
	t.Parallel()
	members := []raft.Server{{ID: "n1"}, {ID: "leader"}, {ID: "n3"}, {ID: "replica", Suffrage: raft.Nonvoter}}

	for _, tt := range []struct {
		name       string
		hashes     [4]string // "": no answer
		want       string
		byMajority bool
	}{
		{"all agree", [4]string{"a", "a", "a", "a"}, "a", true},
		{"the leader differs", [4]string{"a", "b", "a", "b"}, "a", true},
		{"a replica does not count", [4]string{"a", "b", "", "a"}, "b", false},
		{"silence is no majority", [4]string{"", "b", "", ""}, "b", false},
	} {
		var results []wire.NodeCheck
		for _, hash := range tt.hashes {
			results = append(results, wire.NodeCheck{Hash: hash})
		}
		if got, byMajority := referenceHash(members, results, "leader"); got != tt.want || byMajority != tt.byMajority {
			t.Errorf("%s: %q, by a majority: %t", tt.name, got, byMajority)
		}
	}
}
