package publish

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/proof"
)

// The leader, a, signs a checkpoint only if one of the other two voters reports the same root hash. If both report another
// hash for the same size, the leader's own state is wrong, and it quarantines itself.
func TestMajorityMustConfirmRootBeforeSigning(t *testing.T) {
	for _, tc := range []struct {
		b, c           string // behaviour of the other two voters
		wantSigned     bool
		wantQuarantine bool
	}{
		{b: "agrees", c: "is down", wantSigned: true},
		{b: "agrees", c: "differs", wantSigned: true},
		{b: "is down", c: "is down"},
		{b: "differs", c: "is down"},
		{b: "is ahead", c: "is ahead"},
		{b: "differs", c: "differs", wantQuarantine: true},
	} {
		t.Run(fmt.Sprintf("b %s, c %s", tc.b, tc.c), func(t *testing.T) {
			n := newTestNode(t)
			for voter, behaviour := range map[string]string{"b": tc.b, "c": tc.c} {
				switch behaviour {
				case "is down":
					delete(n.replies, voter)
				case "differs":
					n.replies[voter] = RootHashReply{Size: n.next.Size, Root: [32]byte{1}}
				case "is ahead":
					n.replies[voter] = RootHashReply{Size: n.next.Size + 1, Root: [32]byte{1}}
				}
			}

			if err := n.publishNext(); (err == nil) != tc.wantSigned {
				t.Errorf("publishing: got %v, want success: %t", err, tc.wantSigned)
			}
			n.wantSigned(tc.wantSigned)
			if (n.quarantined != nil) != tc.wantQuarantine {
				t.Errorf("reason for a quarantine: got %v, want one: %t", n.quarantined, tc.wantQuarantine)
			}
		})
	}
}

// A checkpoint that was prepared in term 1 is not signed after that term, even if the node leads again.
func TestCheckpointIsNotSignedAfterLeaderTermEnds(t *testing.T) {
	for name, current := range map[string]*lifecycle.LeaderTerm{"deposed": nil, "elected again": {Term: 3}} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			ended := n.term
			n.term = current

			if err := n.signAndPropose(t.Context(), ended, n.next); !errors.Is(err, peerrpc.ErrNoLeader) {
				t.Errorf("publishing: got %v, want %v", err, peerrpc.ErrNoLeader)
			}
			n.wantSigned(false)
		})
	}
}

// Once a checkpoint is published, the node refuses to sign the next one with a key that the policy does not allow.
func TestPublishingFailsIfKeyIsNotInPolicy(t *testing.T) {
	n := newTestNode(t)
	noError(t, n.publishNext())
	n.seal()
	n.LogSigner.Key = testkit.Key()

	if err := n.publishNext(); err == nil || !strings.Contains(err.Error(), "key is not allowed") {
		t.Errorf("publishing: got %v, want a refusal of the key", err)
	}
	n.wantSigned(false)
}

// A restore changes the log's origin. The checkpoint keys in the policy name the old origin, so they stop matching. Every voter
// warns about the mismatch, but no voter becomes unhealthy.
func TestPolicyKeyForAnotherLogCausesWarningNotFault(t *testing.T) {
	n := newEmptyNode(t)
	otherLog, err := proof.VerifierKey("registry.example/xz/7", n.LogSigner.Key.Public())
	noError(t, err)
	n.raiseClusterVersion()
	n.installPolicy(otherLog)
	n.seal()
	n.term = nil

	if got := n.ReasonNotPublishing(); got == nil || !strings.Contains(got.Error(), "The policy's keys are for the log before a restore") {
		t.Errorf("got the warning %q, want one that blames the policy", got)
	}
	noError(t, n.Signer.Fault())
}

// A restored node holds the old timeline's log until a leader begins the new log. Meanwhile the node must not advise the operator
// to list the old log's key in the policy, because such a policy would stop all proofs.
func TestKeyCheckIsSkippedUntilNewTimelineBegins(t *testing.T) {
	n := newTestNode(t)
	noError(t, n.publishNext())
	n.LogSigner.Key = testkit.Key()
	if n.Signer.Fault() == nil {
		t.Fatal("a node with another key is healthy")
	}

	n.Signer.EndedTimeline = n.Signer.State.Timelines().Current().Number
	noError(t, n.Signer.Fault())
}

// An objection is a witness's claim that it has cosigned a checkpoint which this log lacks.
func TestWitnessObjectionFromFollowerBlocksSigning(t *testing.T) {
	n := newTestNode(t)
	objection := logsigner.Objection{Origin: n.next.Origin, Witness: "one", Size: 99}
	n.replies = map[string]RootHashReply{"b": {Size: n.next.Size, Root: n.next.Root, Objections: []logsigner.Objection{objection}}}

	if err := n.publishNext(); !errors.Is(err, objection) {
		t.Errorf("publishing: got %v, want %v", err, objection)
	}
	n.wantSigned(false)

	noError(t, n.Cosigner.Objections.Overrule("one"))
	noError(t, n.publishNext())
	n.wantSigned(true)
}

// A deposed leader ignores objections: the witness may have cosigned a newer leader's checkpoint, and storing the objection would
// stop a healthy log.
func TestDeposedLeaderIgnoresWitnessObjection(t *testing.T) {
	n := newTestNode(t)
	objections := n.Cosigner.Objections
	objections.ConfirmLeadership = func(context.Context) error { return errors.New("no majority") }
	received := []logsigner.Objection{{Origin: n.next.Origin, Witness: "one", Size: 99}}

	if err := objections.check(t.Context(), n.term, n.next.Origin, received); !errors.Is(err, peerrpc.ErrNoLeader) {
		t.Errorf("check: got %v, want %v", err, peerrpc.ErrNoLeader)
	}
	if got := objections.Active(); len(got) > 0 {
		t.Errorf("stored objections: got %v, want none", got)
	}
}
