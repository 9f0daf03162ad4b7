package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/fsm"
)

// core is what all parts of a running node work with. It does not change while the node runs.
type core struct {
	*lifetime
	cfg     Config
	data    *begin.Data
	others  *begin.Others
	machine *fsm.Machine
	raft    *raft.Raft
	started chan struct{} // closed when raft is set: Raft uses this node's log and state before that
}

// leader returns the name of the leader that this node knows, or "".
func (n *core) leader() string {
	_, id := n.raft.LeaderWithID()
	return string(id)
}

// members returns the newest Raft configuration that this node knows of.
func (n *core) members() raft.Configuration {
	return n.raft.GetConfiguration().Configuration()
}

// retryUntilLeader calls the function try, and calls it again while the error is ErrNoLeader, but not for
// longer than LeaderWait. An election takes about a second. Only ErrNoLeader says that nothing was done and
// that another try may succeed.
func (n *core) retryUntilLeader(ctx context.Context, try func() error) error {
	patience := time.Now().Add(n.cfg.LeaderWait)
	for {
		err := try()
		if !errors.Is(err, calls.ErrNoLeader) || n.others.Alone() || time.Now().After(patience) {
			return n.explainNoLeader(err)
		}
		select {
		case <-time.After(leaderPoll):
		case <-ctx.Done():
			return n.explainNoLeader(err)
		case <-n.done:
			return errStopped
		case <-n.quit:
			return errClosing
		}
	}
}

// explainNoLeader replaces ErrNoLeader by an error that says that nobody leads, if no leader is known.
func (n *core) explainNoLeader(err error) error {
	if !errors.Is(err, calls.ErrNoLeader) || n.leader() != "" {
		return err
	}
	return calls.Unavailable("nobody leads, as node %s knows: expected a majority of the voters to be in touch; nothing was written, try again", n.cfg.Name)
}

// leaderPoll is how often retryUntilLeader tries again, and how often Join looks whether the node votes.
const leaderPoll = 20 * time.Millisecond

// maxStaleLeadership is how long ago a majority may last have confirmed a leader that still tells the others
// how far it has committed.
func (n *core) maxStaleLeadership() time.Duration { return 2 * n.cfg.LeaseTimeout }

// endIfDamaged ends this node if a file of its state is damaged, and reports whether it did. Other nodes
// answer in its place. The only voter goes on, but is not ready. It fails requests for what was in the
// damaged part and answers all others.
func (n *core) endIfDamaged() bool {
	err := n.data.State.Damage()
	if err == nil || begin.SoleVoter(n.members(), n.cfg.Name) {
		return false
	}
	n.endUnfit(fmt.Errorf("%w: %s", err, boltlog.Wipe))
	return true
}

// endUnfit ends the node, and keeps it from starting on this state again.
func (n *core) endUnfit(why error) {
	n.fail(errors.Join(why, n.data.MarkUnfit(why)))
}
