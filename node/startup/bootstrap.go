package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// This file gets a node without data into a cluster. Either the founding members (Config.Nodes) bootstrap a new cluster together,
// or the leader of an existing cluster admits the node as a non-voter. To find out which case applies, the node sends each peer a
// hello, a call that returns the peer's status. HelloReply.HasRun shows whether the peer belongs to a cluster that has run.

// PeerPollInterval is the longest interval at which a waiting node polls its peers. A node without data polls at least every
// quarter of HeartbeatTimeout, so that all founding members bootstrap before the first election. Otherwise the elected leader
// would demote a late member to a non-voter.
const PeerPollInterval = 300 * time.Millisecond

// bootstrapOrJoin makes a node without data a member of exactly one cluster. It reports whether the node may take part in Raft at
// once (PreparedNode.MayParticipate).
//
// A node without a Network becomes the only voter. Any other node must not vote merely because its settings list it. A founding
// member whose disk was replaced has the same settings and no data, but it may have acknowledged entries on which a majority
// depends. Its vote could elect a leader that lacks those entries. A node without data therefore first polls its peers
// ("bootstrap-expect"):
//   - If all founding members answer, none has data, and no member of an existing cluster contacts them for Config.FoundingWait,
//     they bootstrap a cluster. All of them write the same first entry. A node that knows of an earlier founding (Config.Founded)
//     keeps waiting instead. With Config.FoundingRequested, the founding members also wait for an operator.
//   - If any node has data, a cluster exists. Its leader demotes this node to a non-voter before this node starts Raft. Like
//     every new member, this node is promoted once it has caught up.
//   - Otherwise this node waits.
//
// A node whose data were rolled back to an older copy has also lost writes that it acknowledged. Package cluster detects that.
// Such a node is admitted like a node without data, but it never bootstraps a cluster. For a node that was restored from a
// backup, see restoreRecord.
func (b *startup) bootstrapOrJoin(ctx context.Context) (takesPart bool, err error) {
	empty, err := b.data.empty()
	if err != nil {
		return false, err
	}

	if b.cfg.Net == nil {
		if err := b.data.startRestoredAlone(); err != nil {
			return false, err
		}
		if empty {
			if err := b.awaitOperator(ctx); err != nil {
				return false, err
			}
		}
		self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(b.cfg.Name), Address: raft.ServerAddress(b.cfg.Name)}
		return true, bootstrap(b.data.Log, b.data.State, []raft.Server{self})
	}

	if err := b.others.connect(); err != nil {
		return false, err
	}
	rolledBack := b.data.own.RolledBack
	if !empty && !rolledBack {
		// This is an ordinary restart. The node waits only if its data were just restored from a backup.
		return false, b.awaitRestored(ctx)
	}

	err = b.awaitCluster(ctx, empty)
	return err == nil, err
}

// awaitCluster polls the peers until this node has bootstrapped a cluster or has been admitted to one. The argument "empty" is
// false if the node has rolled-back data.
func (b *startup) awaitCluster(ctx context.Context, empty bool) error {
	var quiet quietTimer
	for {
		waitingFor, canBootstrap, err := b.findCluster(ctx)
		if err != nil {
			return err
		}

		quietFor := quiet.observe(canBootstrap, time.Now())
		if canBootstrap {
			waitingFor = b.bootstrapBlocker(empty, quietFor)
			if waitingFor == nil {
				return bootstrap(b.data.Log, b.data.State, configurationOf(b.cfg.Nodes).Servers)
			}
		}
		if waitingFor == nil {
			return nil // this node was admitted as a non-voter, so no majority depends on it
		}

		b.reportWait(waitingFor)
		if !timeutil.Sleep(ctx, min(PeerPollInterval, b.cfg.HeartbeatTimeout/4)) {
			return ctx.Err()
		}
	}
}

// reportWait passes the reason for waiting to Config.OnWait, unless the reason is unchanged.
func (b *startup) reportWait(waitingFor error) {
	if text := errtext.TextWithPrivateDetails(waitingFor); text != b.reportedWait {
		b.reportedWait = text
		b.cfg.OnWait(waitingFor)
	}
}

// bootstrapBlocker returns the reason why this node may not bootstrap yet, or nil if it may. quietFor is how long the founding
// members have been ready to bootstrap without interruption.
func (b *startup) bootstrapBlocker(empty bool, quietFor time.Duration) error {
	switch {
	case !empty:
		return errors.New("a node that has data: this node has an older copy, and the others have none")
	case b.cfg.Founded:
		return errors.New("a member of its registry: this node has run before and has no data now, so it founds no second registry")
	case !b.mayFound():
		return errors.New(waitingForOperator)
	case quietFor < b.cfg.FoundingWait:
		return errors.New("a few seconds, in case this registry exists already: if none of its nodes calls, this node bootstraps it")
	}
	return nil
}

func (b *startup) isFounder() bool {
	return slices.ContainsFunc(b.cfg.Nodes, func(p peerrpc.Peer) bool { return p.Name == b.cfg.Name })
}

// samePeers reports whether a and b list the same peers, in any order.
func samePeers(a, b []peerrpc.Peer) bool {
	byName := func(x, y peerrpc.Peer) int { return strings.Compare(x.Name, y.Name) }
	a = slices.Clone(a)
	b = slices.Clone(b)
	slices.SortFunc(a, byName)
	slices.SortFunc(b, byName)
	return slices.Equal(a, b)
}

// storeAdmission stores the term in which this node was admitted. If the cluster was once recovered from quorum loss, it also
// stores which members that recovery dropped, because this node must ignore their Raft messages. It runs before Raft starts.
func (b *startup) storeAdmission(admission AdmitReply) error {
	if err := b.data.storeReceivedRecovery(admission.Recovered); err != nil {
		return err
	}

	if err := b.data.raiseTerm(admission.Term); err != nil {
		return err
	}

	// Write the identity record last. It marks the data as this node's, and clears the rolled-back flag. After a crash before
	// this write, the node asks for admission again.
	return b.data.setIdentity(admission.Term)
}

// raiseTerm stores term as the node's Raft term, unless the stored one is higher. Raft must not be running.
func (d *NodeStorage) raiseTerm(term uint64) error {
	stored, err := d.Log.GetUint64(raftlog.CurrentTermStoreKey)
	if err != nil && !notFound(err) {
		return err
	}
	if stored >= term {
		return nil
	}
	return d.Log.SetUint64(raftlog.CurrentTermStoreKey, term)
}

// findCluster polls all other nodes once to find out whether a cluster exists. There are four outcomes:
//   - canBootstrap is true: no cluster exists, and all founding members are ready to bootstrap one.
//   - waitingFor is not nil: the node must wait, and waitingFor gives the reason.
//   - All results are zero: the node was admitted to a cluster and may start Raft.
//   - err is not nil: waiting does not help.
func (b *startup) findCluster(ctx context.Context) (waitingFor error, canBootstrap bool, err error) {
	replies := b.others.pollNodes(ctx, b.nodesToPoll(), b.requestAdmission)
	if err := ctx.Err(); err != nil {
		return nil, false, err
	}
	if i := slices.IndexFunc(replies, func(reply PollResult) bool { return reply.admitted }); i >= 0 {
		return nil, false, b.storeAdmission(replies[i].admission)
	}

	b.foundingAtPeer = slices.ContainsFunc(replies, func(reply PollResult) bool { return reply.Hello.FoundingRequested })

	var missing errtext.ErrorList
	var refusals []string // the errors of the nodes that did not admit this node
	runningPeer := ""     // the name of a node whose cluster has already run
	var forbidden error   // why that cluster refuses to admit this node
	mismatch := ""        // describes a node with a different list of founding members
	for _, reply := range replies {
		switch {
		// ErrDuplicateNode means that another process runs under this node's name. The error is fatal if this node's data are
		// rolled back, because the data are then a copy of the other process's data. An empty node keeps waiting, as it may be
		// meant to replace that process.
		case errors.Is(reply.Err, peerrpc.ErrDuplicateNode) && b.data.own.RolledBack:
			return nil, false, b.data.DuplicateNodeError()
		case errors.Is(reply.Err, peerrpc.ErrDuplicateNode):
			missing.Add(fmt.Sprintf("%s (%v)", reply.Peer.Name, reply.Err), nil)
		case reply.Err != nil:
			missing.Add(reply.Peer.Name, reply.Err)
		case reply.Hello.HasRun && reply.Hello.ClusterVersion > state.MaxClusterVersion:
			return nil, false, registry.Errorf(registry.Invalid,
				"node %s, which runs version %s, is at cluster version %d, but this node's version %s supports only up to %d: "+
					"upgrade this node first",
				reply.Peer.Name, reply.Hello.Version, reply.Hello.ClusterVersion, b.cfg.Version, state.MaxClusterVersion)
		case reply.Hello.HasRun:
			runningPeer = reply.Peer.Name
			refusals = append(refusals, fmt.Sprintf("%s: %s", reply.Peer.Name, errtext.TextWithPrivateDetails(reply.refused)))
			if errors.Is(reply.refused, registry.Forbidden) {
				forbidden = reply.refused
			}
		case b.isFounder() && !samePeers(reply.Hello.Nodes, b.cfg.Nodes):
			mismatch = fmt.Sprintf("node %s was told the founding members %v, and this node %v: expected the same",
				reply.Peer.Name, reply.Hello.Nodes, b.cfg.Nodes)
		}
	}

	switch {
	case forbidden != nil:
		return fmt.Errorf("an operator: %w", forbidden), false, nil
	case runningPeer != "":
		waitingFor = fmt.Errorf("a leader of the cluster that %s belongs to", runningPeer)
		if lost := b.lostMajority(replies); len(lost) > 0 {
			return fmt.Errorf(`%w, but too many voters have no data or an older copy (%s): see "Quorum loss" in disaster.md`,
				waitingFor, strings.Join(lost, ", ")), false, nil
		}
		if missing.Len() > 0 {
			return fmt.Errorf("%w: there is no answer from %w", waitingFor, missing.Err()), false, nil
		}
		return errtext.AddPrivateDetails(waitingFor, refusals...), false, nil
	case mismatch != "":
		return errtext.AddPrivateDetails(errors.New("the same setting 'node' on all founding members"), mismatch), false, nil
	case missing.Len() > 0 && !b.isFounder():
		return fmt.Errorf("dcann cluster join on a member, or the other nodes: %w", missing.Err()), false, nil
	case missing.Len() > 0:
		return fmt.Errorf("the other nodes: %w", missing.Err()), false, nil
	case !b.isFounder():
		return errtext.AddPrivateDetails(errors.New("a cluster to be started by its founding members"), fmt.Sprint(b.cfg.Nodes)), false, nil
	}
	return nil, true, nil
}

// lostMajority returns the names of the voters whose data are empty or rolled back, if the remaining voters are too few to elect
// a leader. Otherwise it returns nil.
func (b *startup) lostMajority(replies []PollResult) (names []string) {
	lost := map[string]bool{b.cfg.Name: true}
	var newest HelloReply // among the nodes with usable data, the reply with the latest voter list
	for _, reply := range replies {
		switch hello := reply.Hello; {
		case reply.Err != nil:
		case hello.RolledBack || !hello.HasRun && !hello.HasData:
			lost[reply.Peer.Name] = true
		case hello.HasRun && hello.ConfigurationIndex >= newest.ConfigurationIndex:
			newest = hello
		}
	}

	for _, voter := range newest.Voters {
		if lost[voter.Name] {
			names = append(names, voter.Name)
		}
	}
	if 2*len(names) < len(newest.Voters) {
		return nil
	}
	slices.Sort(names)
	return names
}

// bootstrap writes the first log entry, if both log and state are empty. The entry is a configuration with the given servers as
// voters. Unlike raft.BootstrapCluster, bootstrap can be repeated after a crash between its steps.
//
// A node that bootstraps alone then jumps to a random, high term, in case it ever bootstraps a second cluster. That can happen
// if other nodes join its cluster, and it then loses its data while they are down. Raft assumes that entries with the same index
// and term are equal, so the two clusters must not share terms.
func bootstrap(log *raftlog.Log, st *state.Store, servers []raft.Server) error {
	index, _ := st.AppliedIndexAndTerm()
	last, err := log.LastIndex()
	if err != nil || index > 0 || last > 0 {
		return err
	}

	if term, err := log.GetUint64(raftlog.CurrentTermStoreKey); err == nil && term > 1 {
		return nil // the node has voted in an existing cluster
	}
	if err := log.SetUint64(raftlog.CurrentTermStoreKey, 1); err != nil {
		return err
	}

	data := raft.EncodeConfiguration(raft.Configuration{Servers: servers})
	first := &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: data, AppendedAt: time.Now()}
	if err := log.StoreLog(first); err != nil {
		return err
	}

	// Several founding members need no random term: they bootstrap again only if all of them have lost their data.
	if len(servers) > 1 {
		return nil
	}
	// Write the high term after the log entry. In the opposite order, a crash between the two writes would make the next start
	// skip the bootstrap, because of the check for term > 1 above.
	return log.SetUint64(raftlog.CurrentTermStoreKey, distantTerm(1))
}

// requestAdmission sends a hello to p. If p belongs to a cluster that has run, it asks p to admit this node.
func (b *startup) requestAdmission(ctx context.Context, p peerrpc.Peer) PollResult {
	reply := HelloFunc(b.sendHello).askForVoters(ctx, p)
	if reply.Err != nil || !reply.Hello.HasRun || reply.Hello.ClusterVersion > state.MaxClusterVersion {
		return reply
	}

	reply.admission, reply.refused = b.others.RequestAdmission(ctx, p.Name)
	reply.admitted = reply.refused == nil
	return reply
}

// quietTimer measures for how long the founding members have been ready to bootstrap without interruption.
type quietTimer struct{ since time.Time }

// observe records whether the cluster is ready to bootstrap, and returns how long it has been ready. An unreachable founding
// member restarts the timer, because an existing cluster may have contacted that member in the meantime.
func (s *quietTimer) observe(ready bool, now time.Time) time.Duration {
	switch {
	case !ready:
		s.since = time.Time{}
		return 0
	case s.since.IsZero():
		s.since = now
	}
	return now.Sub(s.since)
}

// nodesToPoll returns the nodes to poll while this node has no data: the founding members in this node's settings, and the peers
// that other nodes have reported.
func (b *startup) nodesToPoll() []peerrpc.Peer {
	return slices.Concat(b.cfg.Nodes, b.others.LearnedPeers())
}
