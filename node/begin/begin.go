package begin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// Config is what a node needs to know before Raft runs. Each field is the one of that name in cluster.Config.
type Config struct {
	Dir, Name, Address, Version string

	Nodes   []calls.Peer
	Replica bool
	Founded bool
	Net     calls.Network

	HeartbeatTimeout, FoundingWait time.Duration
	Clock                          clock.Clocks

	OnWait  func(what string)
	OpenLog func(path string) (raftlog.File, error)
}

// beginning is a node before Raft runs. It checks its data and, if it has none, founds a cluster or is
// admitted to one.
type beginning struct {
	cfg    Config
	data   *Data
	others *Others
	forgot bool // at startup, the data were marked as rolled back (identity.Forgot)
}

// Ready is a node that may run Raft.
type Ready struct {
	Data   *Data
	Others *Others

	// TakesPart says that the node takes part in Raft at once. Otherwise it first asks the others how far its
	// data reached.
	TakesPart bool
}

// Prepare gets a node ready for Raft. If data are empty, the node founds a cluster or is admitted to one.
// Prepare waits as long as that takes, and tells cfg.OnWait what it waits for. ctx ends the wait. lifetime
// ends when the node closes.
func Prepare(ctx, lifetime context.Context, cfg Config, data *Data) (Ready, error) {
	process := uint64(time.Now().UnixNano())
	return newBeginning(lifetime, cfg, data, process).begin(ctx)
}

// newBeginning returns a node that does not run Raft yet. process is its Others.Process. lifetime ends when
// the node closes.
func newBeginning(lifetime context.Context, cfg Config, data *Data, process uint64) *beginning {
	others := &Others{cfg: cfg, data: data, ctx: lifetime, Process: process}
	b := &beginning{cfg: cfg, data: data, others: others, forgot: data.own.Forgot}
	b.others.Enter(data.Members, b.answer)
	return b
}

// begin founds or joins a cluster if this node has no data yet, and checks that log, state and settings fit
// together. On an error it closes the connections to the others.
func (b *beginning) begin(ctx context.Context) (_ Ready, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, b.others.Close())
		}
	}()
	if err := b.data.fitLogToInstalled(); err != nil {
		return Ready{}, err
	}
	if err := b.checkReplicaHasNoVote(); err != nil {
		return Ready{}, err
	}
	takesPart, err := b.foundOrJoin(ctx)
	if err != nil {
		return Ready{}, fmt.Errorf("cannot begin a new Raft log: %w", err)
	}
	if err := b.data.stampIfNew(); err != nil {
		return Ready{}, err
	}
	if err := b.data.checkLogFitsState(); err != nil {
		return Ready{}, err
	}
	if err := b.checkAlone(); err != nil {
		return Ready{}, err
	}
	return Ready{Data: b.data, Others: b.others, TakesPart: takesPart}, ctx.Err()
}

// answer answers the calls of other nodes. Only a hello can be answered before Raft runs.
func (b *beginning) answer(ctx context.Context, from, method string, request []byte) ([]byte, error) {
	if err := calls.CheckMethod(method); err != nil {
		return nil, err
	}
	if method == calls.MethodHello {
		hello := func(_ context.Context, q HelloRequest) (HelloReply, error) { return b.hello(from, q) }
		return calls.Respond(ctx, request, hello)
	}
	return calls.Reply(calls.None{}, calls.Unavailable("node %s has not begun yet", b.cfg.Name))
}

// hello notes the node that greets this one if it is a member and counts on this node. This node then asks it
// for a leader, as it asks the nodes in its settings.
func (b *beginning) hello(from string, q HelloRequest) (HelloReply, error) {
	if q.Begun {
		b.others.told.add([]calls.Peer{{Name: from, Address: q.Address}})
	}
	answer, err := b.others.Introduce(from)
	answer.Forgot = b.forgot
	return answer, err
}

// greet says hello to another node. It is a Greeting.
func (b *beginning) greet(ctx context.Context, p calls.Peer) Answer {
	return b.others.Hello(ctx, p, false)
}

// checkAlone returns an error if this node has no Network, but its data name other voters or do not name this
// node.
func (b *beginning) checkAlone() error {
	if !b.others.Alone() {
		return nil
	}
	members, err := b.data.newestConfiguration()
	switch {
	case err != nil:
		return err
	case len(members.Servers) > 0 && !IsMember(members, b.cfg.Name):
		return errNotMember
	case hasOtherVoters(members, b.cfg.Name):
		return errNoOtherNodes(members)
	}
	return nil
}

// checkReplicaHasNoVote returns an error if the settings make a replica of a node that has a vote. It would
// keep its vote, count for the majority, and could lead.
func (b *beginning) checkReplicaHasNoVote() error {
	if !b.cfg.Replica {
		return nil
	}
	conf, err := b.data.newestConfiguration()
	if err != nil || !slices.Contains(VotersAmong(conf), b.cfg.Name) {
		return err
	}
	return registry.Errorf(registry.Invalid,
		"node %s is a voter according to its data, but its settings say replica. To keep it a voter, "+
			"delete the setting 'replica'. Otherwise remove the node (dcann cluster remove --config FILE %s), "+
			"empty its data directory, start it and join it as a replica (dcann cluster join --config FILE --replica)",
		b.cfg.Name, b.cfg.Name)
}

// errNoOtherNodes is the error for a member whose settings name no other nodes. It could neither lead nor
// follow.
func errNoOtherNodes(c raft.Configuration) error {
	var names []string
	for _, s := range c.Servers {
		names = append(names, string(s.ID))
	}
	return registry.Errorf(registry.Invalid,
		"this node's data belong to a registry of the nodes %s, but its settings name no other nodes: put 'node-listen', "+
			"'node' and the certificates back into its settings, or make it the only node with dcann cluster recover --config FILE",
		strings.Join(names, ", "))
}

var errNotMember = errors.New("this node's name is not in the list of cluster members stored in its data directory: was it renamed?")
