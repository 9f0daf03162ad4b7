package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry"
)

// ErrForgot is the error of a Cluster that ended because its data are an older copy of its own. The caller
// closes it and its Store, and opens both again at once. The leader then admits the node, which gets what it
// lacks.
var ErrForgot = errors.New("this node's data are an older copy: they lack entries that this node has acknowledged")

// entrance lets this node take part in Raft, once a majority was asked whether its data are an older copy.
type entrance struct {
	*core
	twins         *twins
	participation *participation
	trans         transport
}

// participation tells whether this node takes part in Raft yet. Until it does, Raft runs and the node answers
// reads that may be stale, but the node receives no Raft message and does not stand for election. Safe for
// concurrent use.
type participation struct {
	once  sync.Once
	begun chan struct{}
}

func newParticipation() *participation { return &participation{begun: make(chan struct{})} }

func (p *participation) start() { p.once.Do(func() { close(p.begun) }) }

func (p *participation) started() bool {
	select {
	case <-p.begun:
		return true
	default:
		return false
	}
}

// verifyReach asks the other members how far this node's data reached, before the node takes part in Raft.
//
// The data directory may have been replaced by an older copy, for example by rolling back a machine image.
// The node's vote could then elect a leader that lacks what this node once acknowledged.
//
// The node takes part when the nodes that answered are a majority, with itself, and all others had time to
// answer. If none of them knows of newer data, the older copy is not noticed; DESIGN.md says when that
// happens.
func (e *entrance) verifyReach() {
	ctx, cancel := e.untilQuit()
	defer cancel()
	for wait := e.cfg.HeartbeatTimeout; ; wait = min(2*wait, begin.AskTimeout) {
		replies, err := e.askReach(ctx, wait)
		if err != nil {
			e.fail(err)
			return
		}
		if e.majorityAnswered(replies) {
			e.participation.start()
			if members := e.members(); begin.SoleVoter(members, e.cfg.Name) {
				e.trans.standForElection(raft.ServerID(e.cfg.Name))
			}
			return
		}
		select {
		case <-time.After(begin.Poll):
		case <-e.quit:
			return
		}
	}
}

// askReach asks all others once. The error is ErrForgot if one of them knows that this node's data reached
// further. If this node is the only voter then, the error's kind is Invalid instead. It is Invalid too if the
// data belong to another registry.
func (e *entrance) askReach(ctx context.Context, wait time.Duration) ([]begin.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	replies, err := e.ofThisRegistry(e.others.AskKnown(ctx, e.twins.greet))
	if err != nil {
		return nil, err
	}
	for _, m := range replies {
		if m.Err != nil || e.data.StillReaches(m.Hello.Reached) {
			continue
		}
		if begin.SoleVoter(e.members(), e.cfg.Name) { // no other node can admit it
			return nil, registry.Errorf(registry.Invalid,
				"the data of node %s are an older copy: node %s saw this node reach Raft entry %d, "+
					"but this copy ends before that entry. Put the newer data back. If that is impossible, "+
					"accept the loss with dcann cluster recover --config FILE, "+
					"then start the other nodes with empty data directories",
				e.cfg.Name, m.Peer.Name, m.Hello.Reached.Index)
		}
		e.cfg.OnChange(fmt.Sprintf("the data of node %s are an older copy: node %s knows that they reached entry %d, and they end before; it votes again when a leader has admitted it and it has caught up",
			e.cfg.Name, m.Peer.Name, m.Hello.Reached.Index))
		if err := e.data.MarkForgot(); err != nil {
			return nil, err
		}
		return nil, ErrForgot
	}
	return replies, nil
}

// majorityAnswered reports whether the nodes that answered are a majority of the voters, with this node.
//
// It takes the voters from the newest configuration that any of them knows: other nodes may have joined while
// this one was off. Nodes without data do not count, since they remember nothing. Nodes that wait for
// admission because their data are an older copy do not count either.
func (e *entrance) majorityAnswered(replies []begin.Answer) bool {
	voters := begin.VotersAmong(e.members())
	_, newest := e.data.CommittedMembers()
	for _, m := range replies {
		if m.Err == nil && m.Hello.Begun && m.Hello.Changed > newest {
			newest = m.Hello.Changed
			voters = nil
			for _, p := range m.Hello.Voters {
				voters = append(voters, p.Name)
			}
		}
	}
	answered := 0
	for _, m := range replies {
		if m.Err == nil && !m.Hello.Forgot && (m.Hello.Begun || m.Hello.Founded) && slices.Contains(voters, m.Peer.Name) {
			answered++
		}
	}
	if slices.Contains(voters, e.cfg.Name) {
		answered++
	}
	return answered >= len(voters)/2+1
}

// ofThisRegistry returns replies without the nodes that hold data of another registry. It returns an error if
// a majority of the voters is among these nodes: then it is this node's data that do not belong here.
func (e *entrance) ofThisRegistry(replies []begin.Answer) ([]begin.Answer, error) {
	own := e.data.Registry()
	voters := begin.VotersAmong(e.members())
	var others []string
	elsewhere := 0 // voters among them
	replies = slices.DeleteFunc(replies, func(m begin.Answer) bool {
		other := m.Err == nil && own != nil && m.Hello.Registry != nil && !bytes.Equal(own, m.Hello.Registry)
		if other {
			others = append(others, m.Peer.Name)
			if slices.Contains(voters, m.Peer.Name) {
				elsewhere++
			}
		}
		return other
	})
	if len(others) == 0 {
		return replies, nil
	}
	what := fmt.Sprintf("the data in %s are of registry %x, and those of %s are of another", e.cfg.Dir, own, strings.Join(others, " and "))
	if elsewhere <= len(voters)/2 {
		e.cfg.OnChange(what + ": they do not count here")
		return replies, nil
	}
	return nil, &registry.Error{Kind: registry.Invalid, Detail: what + ": give this node its own data directory back, or an empty one, and the others give it theirs"}
}

// disconnectFailed disconnects a node that cannot go on. Raft cannot be stopped while its disk hangs. It
// would go on sending heartbeats, so no other node would stand for election.
func (e *entrance) disconnectFailed() {
	select {
	case <-e.done:
	case <-e.quit:
		return
	}
	if errors.Is(e.err, fsm.ErrReplaced) { // Raft still has to answer the sender of the state
		return
	}
	if t, ok := e.trans.trans.(raft.WithClose); ok {
		_ = t.Close()
	}
	_ = e.others.Close()
}
