package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
)

// admit lets a member run Raft although its data are missing or only an older copy. Only a leader can do so.
// It first takes the member's vote away. Otherwise this vote could elect a leader that lacks what the member
// acknowledged before it lost its data.
func (m *membership) admit(ctx context.Context, name string, process uint64) (begin.AdmitReply, error) {
	t := m.leadership.leading()
	if t == nil {
		return begin.AdmitReply{}, calls.ErrNoLeader
	}
	if err := m.changing.lock(ctx); err != nil {
		return begin.AdmitReply{}, err
	}
	defer m.changing.unlock()
	if err := m.reads.readAsLeader(ctx); err != nil { // only now: the wait for other changes may be long
		return begin.AdmitReply{}, err
	}
	if err := m.refuseTwin(ctx, name, process); err != nil {
		return begin.AdmitReply{}, err
	}
	// The autopilot must not count these reports: they are from before the node lost its data. Because of them,
	// it would give the vote back at once.
	m.reports.forget(name)
	defer m.reports.forget(name)
	for _, s := range m.members().Servers {
		switch {
		case s.ID != raft.ServerID(name):
		case s.Suffrage == raft.Voter:
			m.cfg.OnChange(fmt.Sprintf("node %s has lost its data: it votes again when it has caught up", name))
			if err := m.awaitChange(ctx, m.raft.DemoteVoter(s.ID, 0, m.cfg.ProposeTimeout)); err != nil {
				return begin.AdmitReply{}, err
			}
			return m.admission(t, name)
		case !m.data.IsNonvoter(name):
			return begin.AdmitReply{}, calls.Unavailable("that node %s does not vote is not certain yet: a majority must know of it", name)
		default:
			return m.admission(t, name)
		}
	}
	return begin.AdmitReply{}, registry.Errorf(registry.Forbidden, "node %s is not a member of this cluster: run dcann cluster join --config FILE %s=HOST:PORT on a member", name, name)
}

// refuseTwin refuses to admit a node when another process with data answers at the address that this node
// knows for it. Then the node's directory or certificate was copied, and both processes run. process is the
// number of the process that asks.
func (m *membership) refuseTwin(ctx context.Context, name string, process uint64) error {
	ctx, cancel := context.WithTimeout(ctx, 10*begin.Poll)
	defer cancel()
	var other begin.HelloReply
	if err := m.others.Call(ctx, name, calls.MethodHello, calls.None{}, &other); err != nil || !other.Begun || other.Process == process {
		return nil // the node is down, has no data, or is the one that asks
	}
	address, _ := m.others.AddressOf(name)
	return registry.Errorf(registry.Forbidden,
		"node %s is already running at %s with its data: a second node uses its name and certificate; stop one of them",
		name, address)
}

// admission returns the reply that admits a node in leadership t. It returns an error if t is over, even if
// this node leads again. Other nodes may have led in between, in terms after t, and the newcomer would accept
// their messages.
func (m *membership) admission(t *leaderTerm, name string) (begin.AdmitReply, error) {
	if m.leadership.leading() != t {
		return begin.AdmitReply{}, calls.ErrNoLeader
	}
	r, err := m.data.RecoveryRecord()
	if err != nil {
		return begin.AdmitReply{}, err
	}
	if r != nil {
		members := m.members()
		r.FormerMembers = slices.DeleteFunc(r.FormerMembers, func(other string) bool { return other == name || begin.IsMember(members, other) })
	}
	return begin.AdmitReply{Term: t.term, Recovered: r}, nil
}
