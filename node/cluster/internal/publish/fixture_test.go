package publish

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// testNode is node "a", the leader of the voters a, b and c. Its state and log signer are real. It also fakes Raft and the other
// voters, so that a test can produce replies and races that are rare in a real cluster.
type testNode struct {
	*Publisher
	t *testing.T

	term        *lifecycle.LeaderTerm    // nil if the node does not lead
	configIndex uint64                   // index of the current Raft configuration
	replies     map[string]RootHashReply // each voter's reply (a voter that is missing here is down)
	quarantined error
	next        proof.Checkpoint // checkpoint of the latest seal
}

// newTestNode returns a leader with one unpublished seal, on which all voters agree. It has no witnesses.
func newTestNode(t *testing.T) *testNode {
	n := newEmptyNode(t)
	n.raiseClusterVersion()
	n.installPolicy()
	n.seal()
	return n
}

// newEmptyNode returns a leader with an empty log, at a cluster version without seals.
func newEmptyNode(t *testing.T) *testNode {
	store, err := state.Open(t.TempDir(), state.Options{CacheBytes: 1 << 20})
	noError(t, err)
	life := lifecycle.New()
	t.Cleanup(func() {
		life.Close()
		life.WaitForGoroutines()
		noError(t, store.Close())
	})

	n := &testNode{t: t, term: &lifecycle.LeaderTerm{Term: 1}, configIndex: FirstConfigurationIndex}
	n.Publisher = n.newPublisher(store, life)
	return n
}

func (n *testNode) newPublisher(store *state.Store, life *lifecycle.Lifetime) *Publisher {
	signer := &logsigner.Signer{Host: "registry.example", Key: testkit.Key(), GuardPath: filepath.Join(n.t.TempDir(), "guard")}
	members := func() ([]raft.Server, uint64) { return n.Members().Servers, n.configIndex }
	objections := &WitnessObjections{
		LogSigner: signer, Store: signer.OpenObjectionStore(), State: store, Leader: n,
		ConfirmLeadership: func(context.Context) error { return nil },
	}

	return &Publisher{
		LogSigner: signer, Timeout: time.Minute, Life: life, State: store, CommittedMembers: members, Leader: n,
		Signer: &Signer{LogSigner: signer, State: store, StallTimeout: time.Hour},
		RootCheck: &RootHashCheck{
			Name: "a", Timeout: time.Minute, Life: life, Raft: n, State: store, Others: n, Objections: objections,
			WaitIndex:  func(context.Context, uint64) error { return nil },
			Quarantine: func(reason error) { n.quarantined = reason },
		},
		Cosigner: &CosignatureCollector{
			Name: "a", LogSigner: signer, Life: life, State: store, Others: n, Objections: objections, Leader: n,
			CommittedMembers: members,
		},
	}
}

func (n *testNode) raiseClusterVersion() {
	clusterVersion, err := n.State.ClusterVersionProposal(state.MaxClusterVersion)
	noError(n.t, err)
	n.apply(clusterVersion)
}

func (n *testNode) installPolicy(checkpointKeys ...string) {
	key := testkit.Key()
	policy := registry.DefaultPolicy("xz")
	policy.Version = 1
	policy.Checkpoint = checkpointKeys
	policy.Accreditation = []jws.Multikey{key.Public().Multikey()}
	policy.Iat = time.Now().Unix()
	signed, err := policy.Sign(key)
	noError(n.t, err)

	parsed, err := registry.ParseSignedPolicy([]byte(signed.Compact()))
	noError(n.t, err)
	proposal, _, err := n.State.ValidateAndBuildProposal(parsed, 0)
	noError(n.t, err)
	n.apply(proposal)
}

func (n *testNode) createPassport() {
	key := testkit.Key()
	record := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}}
	content := registry.Content{Act: registry.Create, Country: "xz", Record: record, Iat: time.Now().Unix()}
	op, err := content.Sign(key)
	noError(n.t, err)

	proposal, _, err := n.State.ValidateAndBuildProposal(op, registry.MillisOf(time.Now()))
	noError(n.t, err)
	n.apply(proposal)
}

// The method seal appends a seal to the log, and makes the other voters report the same root hash.
func (n *testNode) seal() {
	n.Life.WaitForGoroutines() // wait for outstanding calls, which read n.replies
	n.apply(state.SealProposal())
	n.next, _ = n.State.Log().UnpublishedCheckpoint(n.LogSigner.Host)

	reply := RootHashReply{Size: n.next.Size, Root: n.next.Root}
	n.replies = map[string]RootHashReply{"b": reply, "c": reply}
}

// The method apply commits one command, and returns the command's index.
func (n *testNode) apply(proposal state.Proposal) uint64 {
	batch := state.Batch{Time: registry.MillisOf(time.Now()), Commands: []state.Command{proposal.Command()}}
	data, err := batch.Encode()
	noError(n.t, err)

	last, _ := n.State.AppliedIndexAndTerm()
	results, err := n.State.ApplyBatch([]state.Entry{{Index: last + 1, Term: 1, Data: data}})
	noError(n.t, err)
	noError(n.t, results[0][0].Err)
	return last + 1
}

// publishNext tries to publish the latest seal.
func (n *testNode) publishNext() error { return n.signAndPropose(n.t.Context(), n.term, n.next) }

// wantSigned checks whether the log signer has signed the latest seal.
func (n *testNode) wantSigned(want bool) {
	n.t.Helper()
	if got := n.LogSigner.LastSignedCheckpointSize(n.next.Epoch) == n.next.Size; got != want {
		n.t.Errorf("checkpoint of size %d is signed: got %t, want %t", n.next.Size, got, want)
	}
}

// The next methods implement LeaderAppender, Raft and PeerCaller.

func (n *testNode) Leading() *lifecycle.LeaderTerm { return n.term }

func (n *testNode) AppendOwn(_ context.Context, proposal state.Proposal) (uint64, error) {
	return n.apply(proposal), nil
}

func (n *testNode) Members() raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}}}
}

func (n *testNode) IsStandalone() bool { return false }

func (n *testNode) Call(_ context.Context, name, _ string, _, reply any) error {
	prepared, up := n.replies[name]
	if !up {
		return errors.New("the voter is down")
	}
	*reply.(*RootHashReply) = prepared
	return nil
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
