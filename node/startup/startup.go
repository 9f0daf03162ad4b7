package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// Config holds the settings that a node needs before Raft starts. The fields are documented in cluster.Config.
type Config struct {
	Dir, Name, Address, Version string

	Nodes   []peerrpc.Peer
	Replica bool
	Founded bool
	Net     peerrpc.Network

	FoundingRequested func() bool

	HeartbeatTimeout, FoundingWait time.Duration
	Clock                          clock.Clocks

	OnWait  func(what error)
	OpenLog func(path string) (raftlog.File, error)
}

// The type startup holds the state of a node that has not started Raft yet. The node checks its data or, if it has none,
// bootstraps a new cluster or joins an existing one.
type startup struct {
	cfg        Config
	data       *NodeStorage
	others     *Peers
	rolledBack bool // an earlier run found that the data are an older copy, such as a disk snapshot

	foundingAtPeer bool   // the last poll showed that an operator is requesting the bootstrap on a peer
	reportedWait   string // the last reason passed to cfg.OnWait
}

// PreparedNode is the result of PrepareNode: a node that may start Raft.
type PreparedNode struct {
	Data  *NodeStorage
	Peers *Peers

	// MayParticipate is true if the node may take part in Raft at once. Otherwise the node must first ask its peers whether its
	// data were rolled back. Rolled-back data are an older copy, and lack entries that the node has acknowledged.
	MayParticipate bool
}

// PrepareNode gets a node ready for Raft. A node without data bootstraps a new cluster or is admitted to an existing one.
// PrepareNode waits as long as that takes, and reports to cfg.OnWait what it is waiting for. Cancelling ctx ends the wait. The
// caller must cancel nodeCtx when the node closes.
func PrepareNode(ctx, nodeCtx context.Context, cfg Config, data *NodeStorage) (PreparedNode, error) {
	process := uint64(time.Now().UnixNano())
	return newStartup(nodeCtx, cfg, data, process).run(ctx)
}

// newStartup returns a startup for the node. The process argument distinguishes two processes with the same node name. The
// lifetime context ends when the node closes.
func newStartup(lifetime context.Context, cfg Config, data *NodeStorage, process uint64) *startup {
	others := &Peers{cfg: cfg, data: data, ctx: lifetime, ProcessID: process}
	b := &startup{cfg: cfg, data: data, others: others, rolledBack: data.own.RolledBack}
	// Until Raft starts, the membership comes from the stored data, and b.answer serves the peers' calls.
	b.others.SetMemberSourceAndHandler(data.Members, b.answer)
	return b
}

// The method run bootstraps or joins a cluster if this node has no data yet. It also checks that log, state and settings are
// consistent. On an error, it closes the connections to the peers.
func (b *startup) run(ctx context.Context) (_ PreparedNode, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, b.others.Close())
		}
	}()

	if err := b.data.alignLogWithSnapshot(); err != nil {
		return PreparedNode{}, err
	}
	if err := b.checkReplicaHasNoVote(); err != nil {
		return PreparedNode{}, err
	}

	takesPart, err := b.bootstrapOrJoin(ctx)
	if err != nil {
		return PreparedNode{}, fmt.Errorf("cannot begin a new Raft log: %w", err)
	}

	if err := b.data.setIdentityIfMissing(); err != nil {
		return PreparedNode{}, err
	}
	if err := b.data.checkLogMatchesState(); err != nil {
		return PreparedNode{}, err
	}
	if err := b.checkAlone(); err != nil {
		return PreparedNode{}, err
	}
	return PreparedNode{Data: b.data, Peers: b.others, MayParticipate: takesPart}, ctx.Err()
}

// The method answer serves the calls of other nodes. Before Raft starts, it serves only the hello call, in which two nodes
// exchange their status.
func (b *startup) answer(ctx context.Context, from, method string, request []byte) ([]byte, error) {
	if err := peerrpc.CheckMethodSupported(method); err != nil {
		return nil, err
	}
	if method == peerrpc.MethodHello {
		hello := func(_ context.Context, q HelloRequest) (HelloReply, error) { return b.hello(from, q) }
		return peerrpc.ServeEncodedRequest(ctx, request, hello)
	}
	if b.rolledBack {
		return peerrpc.EncodeReply(peerrpc.EmptyMessage{}, peerrpc.Unavailablef("node %s has an older copy of its data", b.cfg.Name))
	}
	return peerrpc.EncodeReply(peerrpc.EmptyMessage{}, peerrpc.Unavailablef("node %s is still starting", b.cfg.Name))
}

// The method hello serves the hello call. If q.HasRun is true, the caller is a member of a running cluster that expects this
// node. This node then remembers the caller's address, and polls the caller along with the nodes in its settings.
func (b *startup) hello(from string, q HelloRequest) (HelloReply, error) {
	if q.HasRun {
		b.others.learned.add([]peerrpc.Peer{{Name: from, Address: q.Address}})
	}
	answer, err := b.others.BuildHelloReply(from)
	answer.RolledBack = b.rolledBack
	return answer, err
}

// sendHello sends a hello to p, as a node that has not started Raft.
func (b *startup) sendHello(ctx context.Context, p peerrpc.Peer) PollResult {
	const hasRun = false // this node is not yet part of a running cluster
	return b.others.SendHello(ctx, p, hasRun)
}

// checkAlone checks a node that is configured to run alone, without a Network. Its stored Raft configuration must
// include this node and no other voter.
func (b *startup) checkAlone() error {
	if !b.others.IsStandalone() {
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

// checkReplicaHasNoVote returns an error if a voter is configured as a replica. The setting would not remove its
// vote: the node would still count toward the majority, and could become the leader.
func (b *startup) checkReplicaHasNoVote() error {
	if !b.cfg.Replica {
		return nil
	}
	conf, err := b.data.newestConfiguration()
	if err != nil || !slices.Contains(VoterNames(conf), b.cfg.Name) {
		return err
	}
	return registry.Errorf(registry.Invalid,
		"node %s is a voter according to its data, but its settings say replica. To keep it a voter, "+
			"delete the setting 'replica'. Otherwise remove the node (dcann cluster remove --config FILE %s), "+
			"empty it (dcann cluster reset), start it and join it as a replica (dcann cluster join --config FILE --replica)",
		b.cfg.Name, b.cfg.Name)
}

// errNoOtherNodes is the error for a cluster member whose settings name no other nodes. Such a node could neither lead
// nor follow.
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
