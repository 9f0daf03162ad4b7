package cluster

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// While a member is running, a second node with the same name and no data requests admission. That must not demote the member.
func TestDuplicateNodeDoesNotDemoteRunningMember(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.createPassports("n1", 3)
		leader := f.waitSettled()
		name := f.followers(leader)[0]

		// The leader calls ReadmitAsNonvoter when a node without data requests admission.
		if _, err := leader.changer.ReadmitAsNonvoter(timeoutContext(t), name, 0); !errors.Is(err, registry.Forbidden) {
			t.Errorf("admitting a duplicate of %s: got %v, want Forbidden", name, err)
		}

		for _, s := range leader.members().Servers {
			if s.Suffrage != raft.Voter {
				t.Errorf("%s has lost its vote", s.ID)
			}
		}

		// Once the real member has lost its data, its own request for admission succeeds.
		f.server(name).halt()
		f.server(name).wipe()
		f.server(name).start()
		testkit.Eventually(t, name+" has its vote back", func() bool {
			return len(leader.voters()) == 3 && f.server(name).node() != nil
		})
		f.mustAgree()
	})
}
