package maintenance

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
)

// Quarantine takes a node out of service when its state cannot be trusted. It is safe for concurrent use.
type Quarantine struct {
	Name            string // this node's name
	Life            *lifecycle.Lifetime
	Raft            Raft
	State           *state.Store
	WriteMarkerFile func(reason error) error // writes the file that stops the node from restarting with this state
}

// StopAndBlockRestart stops the node with the given error, and writes a marker file that keeps it from starting on this state again.
func (q *Quarantine) StopAndBlockRestart(reason error) {
	markErr := q.WriteMarkerFile(reason)
	q.Life.Fail(errors.Join(reason, markErr))
}

// StopIfStateIsDamaged calls StopAndBlockRestart if the state store has found a damaged file. The result is true if it stopped
// the node.
//
// A sole voter keeps running, because no other node could take over. It reports that it is not ready, fails the requests that
// need the damaged file, and serves all others.
func (q *Quarantine) StopIfStateIsDamaged() bool {
	damage := q.State.CorruptionError()
	if damage == nil || startup.IsSoleVoter(q.Raft.Members(), q.Name) {
		return false
	}
	q.StopAndBlockRestart(fmt.Errorf("%w: %s", damage, boltlog.ResetAdvice))
	return true
}
