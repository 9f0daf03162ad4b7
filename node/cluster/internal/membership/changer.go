package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The values of ChangeRequest.Change.
const (
	ChangeJoin     = "join"
	ChangeRemove   = "remove"
	ChangeTransfer = "transfer"
)

// anyConfigIndex is the prevIndex that makes a Raft configuration change unconditional.
const anyConfigIndex = 0

// ChangeRequest is a membership change that is sent to the leader with peerrpc.MethodMembership.
type ChangeRequest struct {
	Change  string `cbor:"1,keyasint"`
	Name    string `cbor:"2,keyasint"`
	Address string `cbor:"3,keyasint"`
	Replica bool   `cbor:"4,keyasint"`

	// Seen is the index of the latest configuration that the sender knows. If the leader has a newer configuration, it rejects
	// the request, because a delayed request could undo a later one.
	Seen uint64 `cbor:"5,keyasint,omitempty"`
}

// describe summarizes the request for the server log. It truncates the fields, because they are not validated yet.
func (r ChangeRequest) describe() string {
	switch {
	case r.Change == ChangeJoin:
		return fmt.Sprintf("join node %.63s at %.260s", r.Name, r.Address)
	case r.Change == ChangeTransfer && r.Name == "":
		return "transfer leadership to the healthiest voter"
	case r.Change == ChangeTransfer:
		return fmt.Sprintf("transfer leadership to node %.63s", r.Name)
	}
	return fmt.Sprintf("%.20s node %.63s", r.Change, r.Name)
}

// Changer changes the members of the cluster. Any node accepts a change and sends it to the leader, which carries out one
// change at a time. It is safe for concurrent use.
type Changer struct {
	Settings

	Life     *lifecycle.Lifetime
	Raft     ConfigurableRaft
	Data     StoredMembers
	Others   PeerCaller
	Reports  *report.LatestReports
	Self     *OwnMembership
	Prober   *JoinProber
	Leader   LeadershipView
	Reads    ReadBarrier
	Handover LeadershipTransferrer
	Overview func(context.Context) wire.Overview // fetches the status of all members from the leader

	// Changing is the lock that serializes membership changes on the leader.
	Changing *semaphore.Weighted
}

func (c *Changer) Remove(ctx context.Context, nodeName string) error {
	return c.send(ctx, ChangeRequest{Change: ChangeRemove, Name: nodeName})
}

// TransferLeadership transfers leadership to the named voter or, if toNode is empty, to the healthiest one.
func (c *Changer) TransferLeadership(ctx context.Context, toNode string) error {
	return c.send(ctx, ChangeRequest{Change: ChangeTransfer, Name: toNode})
}

// The method send calls SendToLeaderOnce, and retries while there is no leader.
func (c *Changer) send(ctx context.Context, request ChangeRequest) error {
	return c.Leader.RetryUntilLeader(ctx, func() error { return c.SendToLeaderOnce(ctx, request) })
}

// SendToLeaderOnce forwards the request to the leader, or handles it locally if this node leads. If it returns
// peerrpc.ErrNoLeader, the request had no effect.
func (c *Changer) SendToLeaderOnce(ctx context.Context, request ChangeRequest) error {
	if c.Others.IsStandalone() {
		return registry.Errorf(registry.Invalid, "this node is standalone: to add members, "+
			"start it with --node-listen (dcann cluster init creates the settings for a cluster)")
	}
	if c.Self.IsRemoved() {
		return c.Self.RemovedError()
	}

	_, request.Seen = c.Data.CommittedMembers()
	leader := c.Raft.LeaderName()
	switch leader {
	case "":
		return peerrpc.ErrNoLeader
	case c.Name:
		return c.HandleChangeRequest(ctx, c.Name, request)
	}

	err := c.Others.Call(ctx, leader, peerrpc.MethodMembership, request, nil)
	if errors.Is(err, peerrpc.ErrRequestNotSent) {
		return peerrpc.ErrNoLeader
	}
	if _, unanswered := errors.AsType[*peerrpc.UnreachableError](err); unanswered {
		return cause.OutcomeUnknown.Attach(err)
	}
	return err
}

// HandleChangeRequest executes a request on the leader, and logs which node sent it.
func (c *Changer) HandleChangeRequest(ctx context.Context, fromNode string, request ChangeRequest) error {
	if c.Leader.Leading() == nil {
		return c.Leader.Explain(peerrpc.ErrNoLeader)
	}
	if err := c.lock(ctx); err != nil {
		return err
	}
	defer c.Changing.Release(1)

	// Confirm leadership first. A deposed leader has an outdated configuration, and could refuse a valid request.
	if err := c.Reads.ReadAsLeader(ctx); err != nil {
		return err
	}

	// Reject the request if the configuration has changed since the sender read it. If the sender is still waiting, ErrNoLeader
	// makes it retry with the current index.
	if _, latest := c.Data.CommittedMembers(); request.Seen != 0 && request.Seen < latest {
		return peerrpc.ErrNoLeader
	}

	what := fmt.Sprintf("node %s asks to %s", fromNode, request.describe())
	c.Event(event.ChangeRequested, what,
		"from", fromNode, "change", fmt.Sprintf("%.20s", request.Change), "member", fmt.Sprintf("%.63s", request.Name))

	switch request.Change {
	case ChangeJoin:
		return c.handleJoin(ctx, request)
	case ChangeRemove:
		return c.handleRemove(ctx, request.Name)
	case ChangeTransfer:
		return c.handleTransfer(ctx, request.Name)
	}
	return registry.Errorf(registry.Invalid, "cannot make the membership change %.20q: this release does not know it",
		request.Change)
}

// The method lock acquires c.Changing. It fails if ctx ends first.
func (c *Changer) lock(ctx context.Context) error {
	if c.Changing.Acquire(ctx, 1) != nil {
		return peerrpc.Unavailablef("another membership change is under way, or this one has timed out: " +
			"nothing was changed, try again")
	}
	return nil
}

func (c *Changer) handleRemove(ctx context.Context, name string) error {
	members := c.Raft.Members()
	if !startup.IsMember(members, name) {
		return registry.Errorf(registry.NotFound, "there is no node %s in the cluster", name)
	}

	voters, alive := c.countAlive(ctx, members, name)
	if alive < voters/2+1 {
		return registry.Errorf(registry.Conflict,
			"the node was not removed: without %s there would be %d voters of which %d are alive: "+
				"expected a majority to be alive; first restart the others or join new ones", name, voters, alive)
	}

	// A leader does not remove itself. It transfers leadership, and the caller retries with the new leader.
	if name == c.Name {
		if err := c.Handover.TransferToHealthiest(ctx); err != nil {
			return err
		}
		return peerrpc.ErrNoLeader
	}

	future := c.Raft.RemoveServer(raft.ServerID(name), anyConfigIndex, c.ProposeTimeout)
	if err := c.awaitCommit(ctx, future); err != nil {
		return err
	}

	c.Event(event.MemberRemoved, fmt.Sprintf("node %s leaves", name), "member", name)
	return nil
}

func (c *Changer) handleTransfer(ctx context.Context, name string) error {
	if name == c.Name {
		return nil
	}
	if name != "" && !slices.Contains(startup.VoterNames(c.Raft.Members()), name) {
		return registry.Errorf(registry.Invalid, "node %s is not a voter of this cluster: only a voter can lead", name)
	}
	return c.Handover.TransferOnRequest(ctx, name)
}

// countAlive calls all voters except the excluded one. It returns the number of those voters, and the number that responded. It
// cannot rely on the stored status reports: a node may have died since its last report, and a new leader has no reports yet.
func (c *Changer) countAlive(ctx context.Context, members raft.Configuration, excluded string) (voters, alive int) {
	ctx, cancel := context.WithTimeout(ctx, 4*c.ElectionTimeout)
	defer cancel()

	results := make(chan error, len(members.Servers))
	for _, name := range startup.VoterNames(members) {
		switch name {
		case excluded:
			continue
		case c.Name:
			results <- nil
		default:
			go func() {
				results <- c.Others.Call(ctx, name, peerrpc.MethodConfirmLeadership, peerrpc.EmptyMessage{}, nil)
			}()
		}
		voters++
	}

	for range voters {
		if err := <-results; err == nil {
			alive++
		}
	}
	return voters, alive
}

// awaitCommit waits until a configuration change is committed. After a timeout, the change may still be committed later.
func (c *Changer) awaitCommit(ctx context.Context, future raft.IndexFuture) error {
	ctx, cancel := context.WithTimeout(ctx, c.ProposeTimeout)
	defer cancel()

	err := c.Life.AwaitFuture(ctx, future)
	switch {
	case err == nil:
		return nil
	case lifecycle.IsRejectedBeforeAppend(err):
		return c.Leader.Explain(peerrpc.ErrNoLeader)
	}
	return cause.OutcomeUnknown.Attach(peerrpc.Unavailablef("the change of the members was not confirmed: %v; "+
		"see dcann cluster status --config FILE, and try again", err))
}
