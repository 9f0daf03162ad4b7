package logsigner

import (
	"context"
	"maps"
	"time"

	"github.com/dcann/dcann/registry/proof"
)

// This file decides how long a checkpoint waits for cosignatures. A registry can have two quorums: the first consists of the
// registry's own witnesses, and the second consists of the root zone's witnesses (see proof.Trust.WithWitnessesOf). Some clients
// require the first quorum, and others require the second. A checkpoint is published only once, so it should satisfy both.

// reportedAttempts is the number of failed requests after which a witness is considered down. A single failure may be just a
// broken connection.
const reportedAttempts = 2

// CosigningRound collects the cosignatures for one checkpoint.
type CosigningRound struct {
	checkpoint proof.Checkpoint
	trust      *proof.Trust
	began      time.Time
	awaited    map[string]bool // witnesses that have not responded yet, and whose previous response came within stragglerWait
	// The map "working" holds a timeout for each witness that has yet to cosign. The timeout limits the wait for the second
	// quorum. It is measured from the round's start, and is 0 for a witness that is down.
	working map[string]time.Duration
	answers chan cosignature
}

// AwaitCosignatures returns the checkpoint with its cosignatures, and the witnesses that count toward a quorum. If a
// cosignature's time differs from the checkpoint's time by more than proof.MaxSkew, the cosignature is included but does not
// count. Call AwaitCosignatures only once.
//
// The call waits for the first quorum until ctx is done. It waits for the second quorum only while enough witnesses are working
// to complete that quorum. An outage in the second quorum therefore does not delay clients that need only the first.
func (r *CosigningRound) AwaitCosignatures(ctx context.Context) (cosignedCheckpoint string, signers map[string]bool) {
	cosignedCheckpoint = r.checkpoint.Note
	signers = map[string]bool{}
	failures := map[string]int{}
	var stragglersEnd time.Time
	for {
		var timeout <-chan time.Time
		if r.trust.IsFirstQuorum(signers) {
			wait := r.waitForSecondQuorum(signers)
			if wait <= 0 && stragglersEnd.IsZero() {
				stragglersEnd = time.Now().Add(stragglerWait)
			}
			if wait <= 0 && len(r.awaited) > 0 {
				wait = time.Until(stragglersEnd)
			}
			if wait <= 0 {
				return cosignedCheckpoint, signers
			}
			timeout = time.After(wait)
		}

		select {
		case s := <-r.answers:
			cosignedCheckpoint += s.line
			signers[s.name] = timely(s.at, r.checkpoint)
			delete(r.awaited, s.name)
			if s.line == "" {
				failures[s.name]++
			}
			if s.line != "" || failures[s.name] == reportedAttempts {
				delete(r.working, s.name)
			}
		case <-timeout:
		case <-ctx.Done():
			return cosignedCheckpoint, signers
		}
	}
}

// waitForSecondQuorum returns how much longer to wait for the second quorum: the time until the next working witness times out.
// It returns 0 if the given signers already satisfy all quorums, or if the working witnesses cannot complete the quorums.
func (r *CosigningRound) waitForSecondQuorum(signers map[string]bool) time.Duration {
	expected := maps.Clone(signers)
	wait := QuorumTimeout
	for name, patience := range r.working {
		if left := patience - time.Since(r.began); left > 0 {
			expected[name] = true
			wait = min(wait, left)
		} else if patience > 0 {
			delete(r.awaited, name)
		}
	}

	if r.trust.IsQuorum(signers) || !r.trust.IsQuorum(expected) {
		return 0
	}
	return wait
}
