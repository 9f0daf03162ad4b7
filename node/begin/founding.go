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
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// Poll is the longest pause before a waiting node asks the others again. A node without data pauses at most a
// quarter of HeartbeatTimeout. If a founder asked too late, the others would have elected a leader already,
// which would take its vote away.
const Poll = 300 * time.Millisecond

// foundOrJoin makes a node without data part of a cluster, and only of one.
//
// A node without a Network becomes the only voter. Any other node must not simply use the vote that its
// settings give it. A founding member whose disk was replaced has the same settings and no data, but it may
// have acknowledged entries on which a majority now depends. By voting again it could undo them. So a node
// without data asks all others first (DESIGN 9, "bootstrap-expect"):
//   - If all founding members answer, none has data, and for a while no member of an existing cluster greets
//     them (node/cluster/search.go), they found a cluster. All of them write the same first entry. A node that
//     knows of an earlier founding (Config.Founded) waits instead.
//   - If any node has data, there is a cluster already. Its leader takes this node's vote away before this
//     node runs Raft. It gives the vote back when the node has caught up, as it does for every newcomer.
//   - Otherwise this node waits.
//
// A node whose data turned out to be an older copy has also forgotten what it acknowledged (package cluster
// finds out). It is admitted like a node without data, but founds no cluster. The type restoreRecord says
// what a node may do after a restore from a backup.
//
// The result says whether this node takes part in Raft at once.
func (b *beginning) foundOrJoin(ctx context.Context) (takesPart bool, err error) {
	empty, err := b.data.empty()
	if err != nil {
		return false, err
	}
	if b.cfg.Net == nil {
		if err := b.data.startRestoredAlone(); err != nil {
			return false, err
		}
		self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(b.cfg.Name), Address: raft.ServerAddress(b.cfg.Name)}
		return true, bootstrap(b.data.Log, b.data.State, []raft.Server{self})
	}
	if err := b.others.connect(); err != nil {
		return false, err
	}
	if !empty && !b.data.own.Forgot {
		return false, b.awaitRestored(ctx)
	}

	err = b.awaitCluster(ctx, empty)
	return err == nil, err
}

// awaitCluster polls the peers until this node has bootstrapped a cluster or has been admitted to one. empty is false
// if the node has rolled-back data.
func (b *beginning) awaitCluster(ctx context.Context, empty bool) error {
	said := ""
	var quiet foundingWatch
	for {
		what, found, err := b.findCluster(ctx)
		if err != nil {
			return err
		}

		quietFor := quiet.observe(found, time.Now())
		if found {
			what = b.bootstrapBlocker(empty, quietFor)
			if what == "" {
				return bootstrap(b.data.Log, b.data.State, configurationOf(b.cfg.Nodes).Servers)
			}
		}
		if what == "" {
			return nil // admitted as a non-voter, so no majority depends on this node
		}

		if what != said {
			said = what
			b.cfg.OnWait(what)
		}
		select {
		case <-time.After(min(Poll, b.cfg.HeartbeatTimeout/4)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// bootstrapBlocker returns what this node must still wait for, although its peers have been ready to bootstrap for
// the time quietFor. It returns "" if the node may bootstrap.
func (b *beginning) bootstrapBlocker(empty bool, quietFor time.Duration) string {
	switch {
	case !empty:
		return "a node that has data: this node has an older copy, and the others have none"
	case b.cfg.Founded:
		return "a member of its registry: this node has run before and has no data now, so it founds no second registry"
	case quietFor < b.cfg.FoundingWait:
		return "a few seconds, in case this registry exists already: if no node of it calls, this one founds it"
	}
	return ""
}

// isFounder reports whether this node is one of the founding members.
func (b *beginning) isFounder() bool {
	return slices.ContainsFunc(b.cfg.Nodes, func(p calls.Peer) bool { return p.Name == b.cfg.Name })
}

func samePeers(a, b []calls.Peer) bool {
	byName := func(x, y calls.Peer) int { return strings.Compare(x.Name, y.Name) }
	a = slices.Clone(a)
	b = slices.Clone(b)
	slices.SortFunc(a, byName)
	slices.SortFunc(b, byName)
	return slices.Equal(a, b)
}

// storeAdmission stores the term in which this node was admitted, and the former members whose Raft messages
// it must drop. It runs before Raft.
func (b *beginning) storeAdmission(in AdmitReply) error {
	if err := b.data.recordToldRecovery(in.Recovered); err != nil {
		return err
	}

	known, err := b.data.Log.GetUint64(raftlog.KeyCurrentTerm)
	if err != nil && (!notFound(err) || known >= in.Term) {
		return err
	}
	if known < in.Term {
		if err := b.data.Log.SetUint64(raftlog.KeyCurrentTerm, in.Term); err != nil {
			return err
		}
	}

	// The identity comes last: after a crash before this write, the node asks for admission again.
	return b.data.stamp(in.Term)
}

// findCluster asks all other nodes once whether there is a cluster. If found is true, there is none, and this
// node must found one. If what is not empty, the node must wait for what it names. If both are zero, the node
// was admitted to a cluster, and may run Raft. An error means that waiting does not help.
func (b *beginning) findCluster(ctx context.Context) (what string, found bool, err error) {
	replies := b.others.askNodes(ctx, b.nodesToAsk(), b.requestAdmission)
	if err := ctx.Err(); err != nil {
		return "", false, err
	}
	if i := slices.IndexFunc(replies, func(m Answer) bool { return m.admitted }); i >= 0 {
		return "", false, b.storeAdmission(replies[i].in)
	}
	var missing []string
	begun := ""     // a node whose cluster has run
	forbidden := "" // why that cluster refuses to admit this node
	mismatch := ""  // describes a node that has another list of founding members
	for _, m := range replies {
		switch {
		// Without data, this node may be a replacement and not a copy.
		case errors.Is(m.Err, calls.ErrTwin) && b.data.own.Forgot:
			return "", false, b.data.CopyError()
		case m.Err != nil:
			missing = append(missing, fmt.Sprintf("%s at %s (%v)", m.Peer.Name, m.Peer.Address, m.Err))
		case m.Hello.Begun && m.Hello.Level > state.MaxLevel:
			return "", false, registry.Errorf(registry.Invalid,
				"node %s, which runs version %s, is at feature level %d, but this node's version %s supports levels up to %d: "+
					"upgrade this node first",
				m.Peer.Name, m.Hello.Version, m.Hello.Level, b.cfg.Version, state.MaxLevel)
		case m.Hello.Begun:
			begun = m.Peer.Name
			if errors.Is(m.refused, registry.Forbidden) {
				forbidden = m.refused.Error()
			}
		case b.isFounder() && !samePeers(m.Hello.Nodes, b.cfg.Nodes):
			mismatch = fmt.Sprintf("node %s was told the founding members %v, and this node %v: expected the same",
				m.Peer.Name, m.Hello.Nodes, b.cfg.Nodes)
		}
	}
	switch {
	case forbidden != "":
		return "an operator: " + forbidden, false, nil
	case begun != "":
		return fmt.Sprintf("a leader of the cluster that %s belongs to", begun), false, nil
	case mismatch != "":
		return mismatch, false, nil
	case len(missing) > 0 && !b.isFounder():
		return "dcann cluster join on a member, or the other nodes: " + strings.Join(missing, ", "), false, nil
	case len(missing) > 0:
		return "the other nodes: " + strings.Join(missing, ", "), false, nil
	case !b.isFounder():
		return fmt.Sprintf("a cluster to be begun by %v", b.cfg.Nodes), false, nil
	}
	return "", true, nil
}

// bootstrap writes the first entry, a configuration with servers as voters, if neither log nor state holds
// anything. Unlike raft.BootstrapCluster, it can be repeated after a crash between its steps.
//
// A node that founds a cluster alone goes on in a random, high term. It might lose its data and found a
// second cluster while other members are away. The two clusters must not share terms.
func bootstrap(log *raftlog.Log, st *state.Store, servers []raft.Server) error {
	index, _ := st.Applied()
	last, err := log.LastIndex()
	if err != nil || index > 0 || last > 0 {
		return err
	}
	if term, err := log.GetUint64(raftlog.KeyCurrentTerm); err == nil && term > 1 {
		return nil // the node has voted in an existing cluster
	}
	if err := log.SetUint64(raftlog.KeyCurrentTerm, 1); err != nil {
		return err
	}
	data := raft.EncodeConfiguration(raft.Configuration{Servers: servers})
	first := &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: data, AppendedAt: time.Now()}
	if err := log.StoreLog(first); err != nil {
		return err
	}
	if len(servers) > 1 { // a second bootstrap would need all of these nodes
		return nil
	}
	// Last: with this term and no log entry, a repeated bootstrap would do nothing.
	return log.SetUint64(raftlog.KeyCurrentTerm, distantTerm(1))
}

// requestAdmission says hello to another node and, if that node has begun, asks it to admit this one.
func (b *beginning) requestAdmission(ctx context.Context, p calls.Peer) Answer {
	m := Greeting(b.greet).askForVoters(ctx, p)
	if m.Err != nil || !m.Hello.Begun || m.Hello.Level > state.MaxLevel {
		return m
	}
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()
	m.refused = b.others.Call(ctx, p.Name, calls.MethodAdmit, AdmitRequest{Process: b.others.Process}, &m.in)
	m.admitted = m.refused == nil
	return m
}

// foundingWatch measures for how long a cluster could have been founded while nobody sent a greeting.
type foundingWatch struct{ since time.Time }

// observe takes whether the cluster could be founded now, and returns for how long that has been so. If a
// founder was missing in between, the time begins anew: members of an existing cluster may have greeted that
// founder.
func (s *foundingWatch) observe(could bool, now time.Time) time.Duration {
	switch {
	case !could:
		s.since = time.Time{}
		return 0
	case s.since.IsZero():
		s.since = now
	}
	return now.Sub(s.since)
}

// nodesToAsk returns the nodes that a node without data asks: the founders in its settings, and the told
// voters.
func (b *beginning) nodesToAsk() []calls.Peer { return slices.Concat(b.cfg.Nodes, b.others.Told()) }
