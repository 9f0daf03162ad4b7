package cluster

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// A member runs, and a second node of its name asks to be admitted without data. That must not cost the
// member its vote.
func TestDuplicateNodeDoesNotDemoteRunningMember(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.createPassports("n1", 3)
		leader := f.waitSettled()
		name := f.followers(leader)[0]

		// Admit is what the leader runs when a node without data asks to take part.
		if _, err := leader.changer.Admit(timeoutContext(t), name, 0); !errors.Is(err, registry.Forbidden) {
			t.Errorf("admitting a duplicate of %s: got %v, want Forbidden", name, err)
		}

		for _, s := range leader.members().Servers {
			if s.Suffrage != raft.Voter {
				t.Errorf("%s has lost its vote", s.ID)
			}
		}

		// The node itself is admitted when it has lost its data.
		f.server(name).halt()
		f.server(name).wipe()
		f.server(name).start()
		testkit.Eventually(t, name+" has its vote back", func() bool {
			return len(leader.voters()) == 3 && f.server(name).node() != nil
		})
		f.mustAgree()
	})
}
