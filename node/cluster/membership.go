package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The values of membershipRequest.Change.
const (
	changeJoin     = "join"
	changeRemove   = "remove"
	changeTransfer = "transfer"
)

type membershipRequest struct {
	Change  string `cbor:"1,keyasint"`
	Name    string `cbor:"2,keyasint"`
	Address string `cbor:"3,keyasint"`
	Replica bool   `cbor:"4,keyasint"`

	// Seen is the index of the newest configuration that the asking node knows. If the members have changed
	// since, a late request is not carried out: the operator may have asked for something else meanwhile.
	Seen uint64 `cbor:"5,keyasint,omitempty"`
}

// membership changes who is a member, who votes and who leads.
type membership struct {
	*core
	leadership *leadership
	reads      *reads
	reports    *reports
	standing   *standing
	twins      *twins

	ownReport func() followRequest
	overview  func(context.Context) (wire.Overview, error) // the leader's

	changing ctxMutex // held while the members are changed
	hclog    hclog.Logger
}

// Join is Cluster.Join.
func (m *membership) Join(ctx context.Context, p calls.Peer, replica bool) error {
	if err := p.Validate(); err != nil {
		return registry.Errorf(registry.Invalid, "%s", err.Error())
	}
	if err := m.checkAddress(p.Name, p.Address); err != nil {
		return err
	}
	if err := m.checkMovable(ctx, p); err != nil {
		return err
	}
	if err := m.sendToLeader(ctx, membershipRequest{Change: changeJoin, Name: p.Name, Address: p.Address, Replica: replica}); err != nil || replica {
		return err
	}
	if err := m.reads.ReadIndex(ctx); err != nil { // this node may still have the old members
		return err
	}
	return m.awaitVote(ctx, p.Name)
}

// Remove is Cluster.Remove.
func (m *membership) Remove(ctx context.Context, name string) error {
	return m.sendToLeader(ctx, membershipRequest{Change: changeRemove, Name: name})
}

// TransferLeadership is Cluster.TransferLeadership.
func (m *membership) TransferLeadership(ctx context.Context, to string) error {
	return m.sendToLeader(ctx, membershipRequest{Change: changeTransfer, Name: to})
}

// ctxMutex is a mutex whose lock gives up when the context ends. Unlike a sync.Mutex, it does not stop the clock
// of testing/synctest while somebody waits for it.
type ctxMutex chan struct{}

func (m ctxMutex) lock(ctx context.Context) error {
	if !m.lockWithin(ctx) {
		return calls.Unavailable("another change of the members is under way, or the time for this one is over: nothing was changed, try again")
	}
	return nil
}

// lockWithin reports whether it got the lock before ctx ended. The caller then calls unlock.
func (m ctxMutex) lockWithin(ctx context.Context) bool {
	select {
	case m <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	if ctx.Err() != nil { // both cases were ready
		m.unlock()
		return false
	}
	return true
}

// wait takes the lock, however long that takes.
func (m ctxMutex) wait() { m <- struct{}{} }

func (m ctxMutex) tryLock() bool {
	select {
	case m <- struct{}{}:
		return true
	default:
		return false
	}
}

func (m ctxMutex) unlock() { <-m }

// sendToLeader makes the leader carry out r, and waits for a leader if there is none.
func (m *membership) sendToLeader(ctx context.Context, r membershipRequest) error {
	return m.retryUntilLeader(ctx, func() error { return m.askMembership(ctx, r) })
}

func (m *membership) askMembership(ctx context.Context, r membershipRequest) error {
	if m.others.Alone() {
		return registry.Errorf(registry.Invalid, "this node is standalone: to add members, "+
			"start it with --node-listen (dcann cluster init creates the settings for a cluster)")
	}
	if m.standing.notMember.Load() {
		return m.standing.removedError()
	}
	_, r.Seen = m.data.CommittedMembers()
	leader := m.leader()
	switch leader {
	case "":
		return calls.ErrNoLeader
	case m.cfg.Name:
		return m.onMembership(ctx, r)
	}
	err := m.others.Call(ctx, leader, calls.MethodMembership, r, nil)
	if errors.Is(err, calls.ErrNotSent) {
		return calls.ErrNoLeader
	}
	return err
}

func (m *membership) onMembership(ctx context.Context, r membershipRequest) error {
	if m.leadership.leading() == nil {
		return m.leadership.explain(calls.ErrNoLeader)
	}
	if err := m.changing.lock(ctx); err != nil {
		return err
	}
	defer m.changing.unlock()
	// A leader that was deposed without knowing it has an outdated list of members, and might refuse the
	// request because of it.
	if err := m.reads.readAsLeader(ctx); err != nil {
		return err
	}
	if _, newest := m.data.CommittedMembers(); r.Seen != 0 && r.Seen < newest {
		// Nothing was done. A caller that still waits asks again, and then knows the present members.
		return calls.ErrNoLeader
	}
	switch r.Change {
	case changeJoin:
		return m.joinMember(ctx, r)
	case changeRemove:
		return m.removeMember(ctx, r.Name)
	case changeTransfer:
		return m.transfer(ctx, r.Name)
	}
	return registry.Errorf(registry.Invalid, "cannot make the membership change %.20q: this release does not know it", r.Change)
}

// checkAddress refuses an address that differs from the one in this node's settings. The settings would win
// over it.
func (m *membership) checkAddress(name, address string) error {
	i := slices.IndexFunc(m.cfg.Nodes, func(p calls.Peer) bool { return p.Name == name })
	if i < 0 || m.cfg.Nodes[i].Address == address {
		return nil
	}
	return registry.Errorf(registry.Invalid,
		"node %s is at %s in the settings of node %s, which override the new address %s: nothing was changed. To move the node, "+
			"change its address in the setting 'node' on all nodes and restart them one by one",
		name, m.cfg.Nodes[i].Address, m.cfg.Name, address)
}

// checkMovable refuses to move a member while no majority answers at the known addresses. Only a leader can store the new
// address, and none is elected before the nodes find each other.
func (m *membership) checkMovable(ctx context.Context, p calls.Peer) error {
	known, ok := m.others.AddressOf(p.Name)
	if !ok || known == p.Address || m.others.Alone() || m.leader() != "" {
		return nil
	}
	if voters, alive := m.countAlive(ctx, m.members(), ""); alive <= voters/2 {
		return registry.Errorf(registry.Conflict, "only %d of %d voters answer at their known addresses, "+
			"so no leader can change the address of node %s. On each voter, "+
			"list all voters with their new addresses in the setting 'node', then restart it", alive, voters, p.Name)
	}
	return nil
}

func (m *membership) joinMember(ctx context.Context, r membershipRequest) error {
	if err := m.checkAddress(r.Name, r.Address); err != nil {
		return err
	}
	id := raft.ServerID(r.Name)
	address := raft.ServerAddress(r.Address)
	for _, s := range m.members().Servers {
		switch {
		case s.ID != id && s.Address == address:
			return registry.Errorf(registry.Invalid, "node %s already uses the address %s: choose another address for node %s",
				s.ID, address, id)
		case s.ID == id && s.Address == address && (s.Suffrage == raft.Voter) == !r.Replica:
			if r.Replica {
				return nil
			}
			return m.checkVoterAnswers(ctx, r.Name)
		case s.ID == id && s.Suffrage == raft.Voter && r.Replica:
			return registry.Errorf(registry.Invalid, "node %s is a voter: remove it from the cluster first, "+
				"then join it as a replica", id)
		case s.ID == id && s.Suffrage == raft.Voter:
			if err := m.probe(ctx, r); err != nil {
				return err
			}
			m.cfg.OnChange(fmt.Sprintf("node %s moves to %s", id, address))
			return m.awaitChange(ctx, m.raft.AddVoter(id, address, 0, m.cfg.ProposeTimeout))
		}
	}
	if err := m.probe(ctx, r); err != nil {
		return err
	}
	m.cfg.OnChange(fmt.Sprintf("node %s at %s joins", id, address))
	return m.awaitChange(ctx, m.raft.AddNonvoter(id, address, 0, m.cfg.ProposeTimeout))
}

// checkVoterAnswers returns an error if a listed voter does not answer or has no data. Otherwise an operator
// who replaces disks one by one would go on to the next disk too early.
func (m *membership) checkVoterAnswers(ctx context.Context, name string) error {
	if name == m.cfg.Name {
		return nil
	}
	answer := m.twins.greet(ctx, calls.Peer{Name: name})
	switch {
	case answer.Err != nil:
		return calls.Unavailable("node %s votes, and does not answer: start it, and ask again: %v", name, answer.Err)
	case !answer.Hello.Begun:
		return calls.Unavailable("node %s votes, and has no data yet: it gets them from the others; ask again in a moment", name)
	}
	return nil
}

func (m *membership) removeMember(ctx context.Context, name string) error {
	members := m.members()
	if !begin.IsMember(members, name) {
		return registry.Errorf(registry.NotFound, "there is no node %s in the cluster", name)
	}
	voters, alive := m.countAlive(ctx, members, name)
	if alive < voters/2+1 {
		return registry.Errorf(registry.Conflict,
			"the node was not removed: without %s there would be %d voters of which %d are alive: "+
				"expected a majority to be alive; first restart the others or join new ones", name, voters, alive)
	}
	if name == m.cfg.Name {
		if err := m.leadership.handOver(ctx, anyVoter); err != nil {
			return err
		}
		return calls.ErrNoLeader // the caller asks again, and the next leader removes this node
	}
	m.cfg.OnChange(fmt.Sprintf("node %s leaves", name))
	return m.awaitChange(ctx, m.raft.RemoveServer(raft.ServerID(name), 0, m.cfg.ProposeTimeout))
}

// countAlive asks all voters but one. It returns how many they are and how many answer now. Their last
// reports would not do: a node may have died since, and a leader that was just elected has none.
func (m *membership) countAlive(ctx context.Context, members raft.Configuration, but string) (voters, alive int) {
	ctx, cancel := context.WithTimeout(ctx, 4*m.cfg.HeartbeatTimeout)
	defer cancel()
	answers := make(chan error, len(members.Servers))
	for _, s := range members.Servers {
		switch name := string(s.ID); {
		case s.Suffrage != raft.Voter || name == but:
			continue
		case name == m.cfg.Name:
			answers <- nil
		default:
			go func() { answers <- m.others.Call(ctx, name, calls.MethodConfirm, calls.None{}, nil) }()
		}
		voters++
	}
	for range voters {
		if <-answers == nil {
			alive++
		}
	}
	return voters, alive
}

// awaitChange waits until a change of the configuration is committed. After an error of kind Unavailable, it
// may still be committed later.
func (m *membership) awaitChange(ctx context.Context, f raft.IndexFuture) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.ProposeTimeout)
	defer cancel()
	if err := m.await(ctx, f); err != nil {
		if proposalError(err) == error(calls.ErrNoLeader) {
			return m.leadership.explain(calls.ErrNoLeader)
		}
		return calls.Unavailable("the change of the members was not confirmed: %v; see dcann cluster status --config FILE, and try again", err)
	}
	return nil
}

// transfer hands leadership to the named voter or, if to is empty, to the fittest.
func (m *membership) transfer(ctx context.Context, to string) error {
	if to == m.cfg.Name {
		return nil
	}
	if to != "" && !slices.Contains(begin.VotersAmong(m.members()), to) {
		return registry.Errorf(registry.Invalid, "node %s is not a voter of this cluster: only a voter can lead", to)
	}
	return m.leadership.handOverAsTold(ctx, to)
}

// leftBehind reports whether a recovery left the named node behind and the node has not joined again since.
// The recovery was that of this node, or one that the admitting node told it of.
func (m *membership) leftBehind(name string) bool {
	r, err := m.data.RecoveryRecord()
	return err == nil && r != nil && slices.Contains(r.FormerMembers, name) && !begin.IsMember(m.members(), name)
}
