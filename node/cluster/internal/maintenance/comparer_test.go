package maintenance

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/registry/wire"
)

// If no hash has a majority of the voters, the states are compared with the leader's hash.
func TestStateComparisonUsesMajorityHash(t *testing.T) {
	t.Parallel()
	members := []raft.Server{{ID: "n1"}, {ID: "leader"}, {ID: "n3"}, {ID: "replica", Suffrage: raft.Nonvoter}}

	for _, tt := range []struct {
		name       string
		hashes     [4]string // one hash per member, in order ("" means no response)
		want       string
		byMajority bool
	}{
		{name: "all agree", hashes: [4]string{"a", "a", "a", "a"}, want: "a", byMajority: true},
		{name: "the leader differs", hashes: [4]string{"a", "b", "a", "b"}, want: "a", byMajority: true},
		{name: "a replica does not count", hashes: [4]string{"a", "b", "", "a"}, want: "b", byMajority: false},
		{name: "silence is no majority", hashes: [4]string{"", "b", "", ""}, want: "b", byMajority: false},
	} {
		var results []wire.NodeCheck
		for _, hash := range tt.hashes {
			results = append(results, wire.NodeCheck{Hash: hash})
		}
		if got, byMajority := referenceHash(members, results, "leader"); got != tt.want || byMajority != tt.byMajority {
			t.Errorf("%s: got %q, by majority %t, want %q, %t", tt.name, got, byMajority, tt.want, tt.byMajority)
		}
	}
}
