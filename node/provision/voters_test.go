package provision

import (
	"testing"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

func TestUpdateConfigDoesNotOverwriteNewerVoterList(t *testing.T) {
	// This is the voter list in the node's file. Each case gives the leader's view of the same member.
	listed := []peerrpc.Peer{{Name: "n1", Address: "new:7500"}}
	for name, tt := range map[string]struct {
		member  wire.NodeStatus
		refused bool
	}{
		"the same":      {wire.NodeStatus{Name: "n1", Address: "new:7500", Voter: true}, false},
		"replaced":      {wire.NodeStatus{Name: "n4", Address: "other:7500", Voter: true}, false},
		"now a replica": {wire.NodeStatus{Name: "n1", Address: "new:7500", Replica: true}, false},
		// Until the leader restarts, it keeps a moved voter's old address.
		"moved": {wire.NodeStatus{Name: "n1", Address: "old:7500", Voter: true}, true},
		// A voter that returns with an empty disk is a nonvoter at first.
		"rejoining": {wire.NodeStatus{Name: "n1", Address: "new:7500"}, true},
	} {
		if err := checkListed(listed, []wire.NodeStatus{tt.member}); (err != nil) != tt.refused {
			t.Errorf("%s: %v: expected a refusal: %v", name, err, tt.refused)
		}
	}
}
