package publish

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/logsigner"
)

// A new leader queries the voters for the largest checkpoint that any node has signed. If some replies are missing, an honest
// witness may have a larger checkpoint than any reply shows. The leader must not mistake that checkpoint for evidence of a
// rollback.
func TestLargestSignedSizeIsUnknownUnlessAllVotersReply(t *testing.T) {
	const timeline = 2
	n := newTestNode(t)

	// In every case, voter b has signed size 5 under the founding configuration. The largest size is known only if two conditions
	// hold. First, all voters must reply. Second, the members must not have changed since the founding, or since a voter signed
	// in this timeline.
	//
	// configIndex is the index of the current Raft configuration. Each reply carries the configuration index under which the
	// voter signed.
	for _, tc := range []struct {
		name        string
		configIndex uint64
		c           *logsigner.SignedCheckpointInfo // nil if voter c is down
		wantSize    int64
		wantKnown   bool
	}{
		{name: "founding members", configIndex: FirstConfigurationIndex, c: &logsigner.SignedCheckpointInfo{}, wantSize: 5, wantKnown: true},
		{name: "a voter is down", configIndex: FirstConfigurationIndex, wantSize: 5},
		{name: "members changed since", configIndex: 9, c: &logsigner.SignedCheckpointInfo{TimelineNumber: timeline, Size: 7, ConfigIndex: 8}, wantSize: 7},
		{name: "same members", configIndex: 9, c: &logsigner.SignedCheckpointInfo{TimelineNumber: timeline, Size: 7, ConfigIndex: 9}, wantSize: 7, wantKnown: true},
		{name: "earlier epoch", configIndex: 9, c: &logsigner.SignedCheckpointInfo{TimelineNumber: timeline - 1, Size: 7, ConfigIndex: 9}, wantSize: 5},
		{name: "unknown configuration", configIndex: 0, c: &logsigner.SignedCheckpointInfo{TimelineNumber: timeline, Size: 7}, wantSize: 7},
	} {
		n.configIndex = tc.configIndex
		n.replies = map[string]RootHashReply{"b": {Signed: &logsigner.SignedCheckpointInfo{TimelineNumber: timeline, Size: 5, ConfigIndex: FirstConfigurationIndex}}}
		if tc.c != nil {
			n.replies["c"] = RootHashReply{Signed: tc.c}
		}

		size, known := n.Cosigner.largestSigned(t.Context(), timeline)
		if size != tc.wantSize || known != tc.wantKnown {
			t.Errorf("%s: got size %d, known %t; want %d, %t", tc.name, size, known, tc.wantSize, tc.wantKnown)
		}
	}
}

// All voters reply, but the Raft configuration changes during the calls, so a voter may have been missed.
func TestLargestSignedSizeIsUnknownIfMembersChange(t *testing.T) {
	n := newTestNode(t)
	n.replies = map[string]RootHashReply{"b": {Signed: &logsigner.SignedCheckpointInfo{}}, "c": {Signed: &logsigner.SignedCheckpointInfo{}}}
	var configIndex uint64
	n.Cosigner.CommittedMembers = func() ([]raft.Server, uint64) {
		configIndex++ // the first call returns FirstConfigurationIndex
		return n.Members().Servers, configIndex
	}

	if size, known := n.Cosigner.largestSigned(t.Context(), n.next.Epoch); known {
		t.Errorf("got the known size %d, want it unknown", size)
	}
}

// A node reports its last signed checkpoint only when it is neither leading nor signing. Otherwise the reply could be outdated.
func TestLastCheckpointIsWithheldWhileLeadingOrSigning(t *testing.T) {
	n := newTestNode(t)
	noError(t, n.publishNext())
	reported := func() *logsigner.SignedCheckpointInfo {
		reply, err := n.HandleRootHashRequest(t.Context(), RootHashRequest{WantSigned: true})
		noError(t, err)
		return reply.Signed
	}

	if got := reported(); got != nil {
		t.Errorf("leader: got %+v, want nil", got)
	}

	n.term = nil
	n.signing.Store(true)
	if got := reported(); got != nil {
		t.Errorf("deposed while signing: got %+v, want nil", got)
	}

	n.signing.Store(false)
	if got := reported(); got == nil || got.Size != n.next.Size {
		t.Errorf("follower: got %+v, want size %d", got, n.next.Size)
	}
}

// To test its key, a follower signs the published checkpoint again. That signature must not change what the follower reports to
// later leaders.
func TestSigningAgainKeepsRecordedRaftConfigIndex(t *testing.T) {
	n := newTestNode(t)
	n.configIndex = 7
	noError(t, n.publishNext())

	n.configIndex = 9
	noError(t, n.Signer.signAgain(n.next))
	if got := n.LogSigner.LastSignedCheckpoint().ConfigIndex; got != 7 {
		t.Errorf("recorded configuration index: got %d, want 7", got)
	}
}
