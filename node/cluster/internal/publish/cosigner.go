package publish

// This file collects the witnesses' cosignatures for checkpoints. The leader makes one checkpoint for each seal. A witness
// cosigns only a checkpoint that extends those that the witness has seen before. The witness objects to any other checkpoint.

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

const (
	// consultTimeout is how long one attempt to consult the witnesses may take.
	consultTimeout = 10 * time.Second

	// minWitnessWait is the minimum time to wait for the witnesses. Without it, a busy registry would move on to the next seal
	// before a distant witness has responded.
	minWitnessWait = 3 * time.Second

	// abortCheckInterval is how often a wait for the witnesses checks whether it should end early.
	abortCheckInterval = 50 * time.Millisecond
)

// WitnessConfigFunc returns the trust file that lists a country's witnesses, and the transport to those witnesses. The trust file
// is nil if there are no witnesses.
type WitnessConfigFunc func(registry.Country) (*proof.Trust, http.RoundTripper)

// CosignatureCollector gets checkpoints cosigned by the external witnesses. It decides when to ask, and how long to wait. Package
// logsigner implements the witness protocol.
//
// Only the Sealer's goroutine uses a CosignatureCollector. The exceptions are UnwitnessedCheckpointCount and LastWitnessError, which any
// goroutine may call.
type CosignatureCollector struct {
	Name      string // this node's name
	LogSigner *logsigner.Signer
	Witnesses WitnessConfigFunc // nil if no witnesses are configured
	Zone      ZoneVersionFunc   // nil if the node follows no root zone (the signed list of all registries)
	// QuorumTimeout is how long to wait for a quorum of cosignatures. After that, the checkpoint is published without a quorum.
	QuorumTimeout time.Duration
	// MaxUnsealed is how many entries may be added to the log while a checkpoint waits for cosignatures. At that limit, the
	// checkpoint is abandoned, so that the next seal can be made.
	MaxUnsealed uint64
	Event       event.Reporter

	Life             *lifecycle.Lifetime
	State            *state.Store
	CommittedMembers CommittedMembersFunc
	Others           PeerCaller
	Objections       *WitnessObjections
	Leader           LeaderAppender

	trust  *proof.Trust
	client *logsigner.WitnessClient // client for the witnesses in the trust file; nil if there are none

	// A new leader asks the witnesses what they have cosigned before it signs anything (consult.go). This consultation starts
	// over when the term or the witnesses change.
	term             *lifecycle.LeaderTerm // the term for which the consultation was prepared, or nil
	consultation     logsigner.LogConfirmationRequest
	maxSignedIsExact bool // consultation.MaxSignedSize is exact rather than an upper bound
	consulted        bool // a quorum of witnesses has responded

	waitingSince time.Time // when the wait for a quorum of cosignatures began, or zero if not waiting
	lacksQuorum  bool      // this node's last checkpoint got too few cosignatures
	unwitnessed  atomic.Uint64
	lastClient   atomic.Pointer[logsigner.WitnessClient] // copy of c.client that other goroutines may read
}

// LastWitnessError returns the error of this leader's last request to the named witness. It is nil on a node that does not lead.
func (c *CosignatureCollector) LastWitnessError(witnessName string) error {
	client := c.lastClient.Load()
	if client == nil || c.Leader.Leading() == nil {
		return nil
	}
	return client.LastWitnessError(witnessName)
}

// UnwitnessedCheckpointCount returns how many checkpoints were published without a quorum of cosignatures.
func (c *CosignatureCollector) UnwitnessedCheckpointCount() uint64 { return c.unwitnessed.Load() }

// The method close waits for the requests to the witnesses to end. The caller must have cancelled the requests' context.
func (c *CosignatureCollector) close() {
	if c.client != nil {
		c.client.Close()
	}
}

// The method collect asks the witnesses to cosign a signed checkpoint, and returns the signed note with the cosignatures
// appended. If there is no quorum within QuorumTimeout, the note has the cosignatures that did arrive. If a witness objects, the
// method returns an error.
func (c *CosignatureCollector) collect(ctx context.Context, term *lifecycle.LeaderTerm, checkpoint proof.Checkpoint) (string, error) {
	if c.client == nil {
		return checkpoint.Note, nil
	}

	// QuorumTimeout does not restart when a checkpoint is abandoned for a newer one. Otherwise a busy registry whose witnesses
	// are down would never publish. But each checkpoint gets at least minWitnessWait.
	if c.waitingSince.IsZero() {
		c.waitingSince = time.Now()
	}
	remaining := c.QuorumTimeout - time.Since(c.waitingSince)
	timeout := max(remaining, min(minWitnessWait, c.QuorumTimeout))
	waitCtx, cancel := c.waitContext(ctx, term, checkpoint, timeout)
	defer cancel()

	round := c.client.RequestCosignatures(ctx, checkpoint, c.State.Log())
	cosigned, signers := round.AwaitCosignatures(waitCtx)
	quorum := c.trust.IsFirstQuorum(signers)
	if err := c.checkObjections(ctx, term, checkpoint.Origin); err != nil {
		return "", err
	}
	timedOut := errors.Is(waitCtx.Err(), context.DeadlineExceeded)
	if !quorum && !timedOut {
		return "", registry.Errorf(registry.Unavailable,
			"the checkpoint was abandoned before a quorum of witnesses had cosigned it")
	}

	// An operator can overrule a witness's objection. The overruling expires once the witness cosigns again, so that a later
	// objection from the same witness blocks signing again.
	//
	// If the expiry cannot be written to disk, the next call of checkObjections reports the error.
	_ = c.client.ExpireOverruledObjections(c.Objections.Store, checkpoint.Origin)
	c.waitingSince = time.Time{}
	lackedQuorum := c.lacksQuorum
	c.lacksQuorum = !c.trust.IsQuorum(signers)
	if c.lacksQuorum {
		c.unwitnessed.Add(1)
	}

	switch {
	case quorum && c.lacksQuorum && !lackedQuorum: // only the root zone's quorum is missing: log that once, not per checkpoint
		const what = "the root zone's witnesses and auditors do not cosign: checkpoints are published with only the quorum " +
			"of the setting 'witnesses', and clients of the zone refuse all proofs"
		c.Event(event.NoWitnessQuorum, what, "size", checkpoint.Size)
	case !quorum:
		what := fmt.Sprintf("no quorum of witnesses has cosigned within %s, and within %s of the seal's time: "+
			"the checkpoint is published without one, and clients that demand it refuse all proofs",
			c.QuorumTimeout, proof.MaxSkew)
		c.Event(event.NoWitnessQuorum, what, "size", checkpoint.Size)
	}
	return cosigned, nil
}

// hasRecovered reports whether the witnesses have recovered: too few of them cosigned the last checkpoint, but a quorum of them
// is working again.
func (c *CosignatureCollector) hasRecovered() bool {
	return c.lacksQuorum && c.client != nil && c.client.HasWorkingQuorum()
}

// checkObjections stores the witnesses' objections from this term, and returns an error while any objection is active.
func (c *CosignatureCollector) checkObjections(ctx context.Context, term *lifecycle.LeaderTerm, origin string) error {
	var received []logsigner.Objection
	if c.client != nil && c.term == term {
		received = c.client.Objections()
	}
	return c.Objections.check(ctx, term, origin, received)
}

// waitContext returns the context for waiting on the witnesses. The context ends after the timeout. It ends earlier in these
// cases, in which waiting is pointless:
//   - This node no longer leads.
//   - Too many entries are waiting for the next seal.
//   - A witness objects.
//   - A new root zone has different witnesses or a different quorum.
func (c *CosignatureCollector) waitContext(
	ctx context.Context, term *lifecycle.LeaderTerm, checkpoint proof.Checkpoint, timeout time.Duration,
) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, timeout)

	// Copy these fields for the goroutine, because updateClient replaces them.
	client := c.client
	trust := c.trust

	c.Life.Go(func() {
		defer cancel()

		started := time.Now()
		for ctx.Err() == nil && c.Life.Err() == nil && c.Leader.Leading() == term {
			waitedEnough := timeout > minWitnessWait && time.Since(started) > minWitnessWait
			unsealedLimit := uint64(checkpoint.Size) + c.MaxUnsealed // a log position
			if waitedEnough && c.State.NextLogPosition() >= unsealedLimit {
				return
			}

			// An objection ends the wait for cosignatures. It does not end the consultation, in which the checkpoint is not
			// signed yet: the witness may still prove its objection by sending the conflicting checkpoint.
			signed := checkpoint.Note != ""
			if signed && len(c.Objections.Store.BlockingObjections(checkpoint.Origin, client.Objections()...)) > 0 {
				return
			}

			if latest, _ := c.Witnesses(c.State.Policy().Country); signed && !sameTrust(latest, trust) {
				return
			}

			timeutil.Sleep(ctx, abortCheckInterval)
		}
	})
	return ctx, cancel
}
