package node

import (
	"testing"

	"github.com/dcann/dcann/registry/wire"
)

func TestClusterUpgradeIsSuggestedOnceAllMembersSupportIt(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		version, other uint32
		reported       bool
	}{
		"after a restore":          {7, 8, true},
		"during a rolling upgrade": {7, 7, false},
		"a silent member":          {7, 0, false},
		"up to date":               {8, 8, false},
	} {
		o := wire.Overview{ClusterVersion: test.version, Nodes: []wire.NodeStatus{{MaxClusterVersion: 8}, {MaxClusterVersion: test.other}}}
		if got := lowClusterVersion(o); (got != "") != test.reported {
			t.Errorf("%s: got %q, want a report: %t", name, got, test.reported)
		}
	}
}
