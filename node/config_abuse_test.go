package node

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

func TestStatusWarnsIfWithholdSettingIsUselessOrDiffers(t *testing.T) {
	t.Parallel()
	id := newPassport(t).ID
	r := runNode(t, func(c *Config) { c.Withhold = []wire.Withholding{{ID: id, Reference: "case 1"}} })

	o := wire.Overview{Node: "n1", Nodes: []wire.NodeStatus{{Name: "n1", Voter: true}, {Name: "r1", Replica: true}}}
	addProfiles(&o, map[string]peerrpc.NodeProfile{"n1": r.profile(), "r1": {}})

	for _, want := range []string{"n1: its setting withhold has no effect on " + string(id), "withhold on r1 differs from that on n1"} {
		if !strings.Contains(strings.Join(o.Warnings, "\n"), want) {
			t.Errorf("got the warnings %q, want %q", o.Warnings, want)
		}
	}
}
