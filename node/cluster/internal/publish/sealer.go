package publish

// This file drives the registry's transparency log. "The log" below is that log and not the Raft log. The leader regularly
// proposes a seal: a command that adds the new log entries to the Merkle tree, followed by a seal leaf. Publisher then signs the
// log's size and root hash at that seal.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// idleInterval is the Sealer's longest sleep, which bounds how long a new leader takes to start sealing. state.Store.NextSealTime
// decides how often the log is sealed.
const idleInterval = time.Second

// resealAfter is how soon a checkpoint without a cosignature quorum is replaced, once the witnesses work again. Clients reject
// all proofs until that checkpoint is replaced. Without this limit, an idle registry would wait a minute for its next seal.
const resealAfter = 5 * time.Second

// Sealer seals the log while this node leads, and passes each seal to the Publisher.
//
// Seals need a minimum cluster version. Below that version, every node backfills instead: it builds the log's Merkle tree
// locally, in the background. The first seal after the upgrade then has few entries to add to the tree, and does not block writes
// for long.
type Sealer struct {
	Zone        ZoneVersionFunc // nil if the node follows no root zone
	Now         func() registry.Millis
	IsSoleVoter func() bool
	Timeout     time.Duration // limits the wait for a seal's Raft proposal

	Life      *lifecycle.Lifetime
	State     *state.Store
	Machine   *fsm.StateMachine
	Leader    LeaderAppender
	Writer    CommandProposer
	Signer    *Signer
	Publisher *Publisher

	// Only the goroutine of Run uses these fields.
	backfilling bool                 // the last backfill step succeeded, and more steps remain
	dryRunErr   error                // the last result of dryRun's trial seal
	loggedZone  registry.ZoneVersion // the last root zone version known to be in the log
}

// ZoneVersionFunc returns the version of the root zone that this node has verified, or zero. The root zone is the signed list of all
// registries. The second result is true if that version lists logKey, the public key of this registry's log.
type ZoneVersionFunc func(logKey string) (version registry.ZoneVersion, admitted bool)

// Run calls PublishAndProposeSeal whenever work may be due, until the node closes or fails.
func (s *Sealer) Run() {
	defer s.Publisher.Cosigner.close()
	ctx, cancel := context.WithCancel(s.Life.Context())
	defer cancel()

	for {
		// Subscribe before PublishAndProposeSeal reads the log, so that no entry is missed between the two calls. Wake only for
		// clients' writes, because a seal does not itself need to be sealed.
		const wakeOnSeals = false
		grown := s.State.NextAppendSignal(wakeOnSeals)
		pause, wakeOnGrowth := s.PublishAndProposeSeal(ctx)
		if !wakeOnGrowth {
			grown = nil
		}

		timer := time.NewTimer(pause)
		select {
		case <-grown:
		case <-timer.C:
		case <-s.Life.Closing():
		case <-s.Life.Failed():
		}
		timer.Stop()

		if ctx.Err() != nil || s.Life.Err() != nil {
			return
		}
	}
}

// PublishAndProposeSeal publishes the latest seal, and proposes the next one if it is due. It returns how long to sleep, and
// whether a new log entry should end the sleep early.
func (s *Sealer) PublishAndProposeSeal(ctx context.Context) (pause time.Duration, wakeOnNewEntry bool) {
	// The first entry of an empty log may enable seals, so that entry must wake the Sealer. Check whether the log is empty before
	// calling NextSealTime. In the opposite order, an entry that arrived between the two calls would be missed.
	logEmpty := s.State.NextLogPosition() == 0
	if _, sealsEnabled := s.State.NextSealTime(); !sealsEnabled {
		pause = s.backfill()
		return pause, logEmpty
	}

	term := s.Leader.Leading()
	isLeader := term != nil
	s.Signer.probe(isLeader) // followers test their key too
	if s.Writer.CheckWritable(term) != nil || s.State.CorruptionError() != nil {
		return idleInterval, false
	}

	// Only the latest seal is published. If that fails, the next seal replaces it.
	published := s.Publisher.publish(ctx, term)
	s.logZone(ctx, term)

	// Sleep until the next seal is due. After a failure to publish, new entries must not cut the sleep short. Otherwise each new
	// entry would cause another attempt.
	due, _ := s.State.NextSealTime()
	if last := s.State.Log().CurrentPublication(); last != nil && published && s.Publisher.Cosigner.hasRecovered() {
		if early := last.Time.Add(resealAfter); early.Before(due) {
			due = early
		}
	}
	registryTime := max(s.Now(), s.State.LastLogEntryTime())
	if wait := due.Sub(registryTime.Time()); wait > 0 {
		return min(wait, idleInterval), published
	}

	if err := s.dryRun(); err != nil {
		s.Publisher.logFailure(err)
		return idleInterval, false
	}

	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	if err := s.Writer.Propose(ctx, term, state.SealProposal()); err != nil {
		return idleInterval, false
	}
	return 0, true
}

// dryRun checks that a seal could be applied, if this node is the only voter. Unlike other nodes, a sole voter keeps running when
// it finds a damaged file. If the voter committed a seal that needs the damaged file, it could never apply that seal, even after
// a restart.
func (s *Sealer) dryRun() error {
	if !s.IsSoleVoter() {
		return nil
	}
	// Do not retry after damage was found. The damage is permanent, and each retry would read more entries.
	if !errors.Is(s.dryRunErr, merkle.Damaged) {
		s.dryRunErr = s.State.DryRunSeal()
	}

	if s.dryRunErr == nil || cause.IsLocalOSError(s.dryRunErr) {
		return s.dryRunErr
	}
	return fmt.Errorf("%w: restore a backup", s.dryRunErr)
}

// logZone appends a new version of the root zone to the Merkle log. After a failure, the next call tries again.
func (s *Sealer) logZone(ctx context.Context, term *lifecycle.LeaderTerm) {
	published := s.State.Log().CurrentPublication()
	if s.Zone == nil || published == nil {
		return
	}

	// Record the zone in the registry's log only if the zone lists this log's key. Any other zone may belong to another network,
	// and an entry for that zone could never be removed from the log.
	zone, admitted := s.Zone(published.Key)
	if !admitted || zone == s.loggedZone {
		return
	}

	proposal, err := s.State.ZoneProposal(zone)
	if err == nil {
		err = s.Writer.Propose(ctx, term, proposal)
	}
	if err == nil || errors.Is(err, registry.Conflict) { // Conflict means that the log already has this version or a later one
		s.loggedZone = zone
	}
}

// The method backfill adds the next log entries to the Merkle tree, unless the disk is full or damaged. It returns how long to
// sleep.
func (s *Sealer) backfill() time.Duration {
	if s.Writer.CheckSpace() != nil || s.State.DiskError() != nil || s.State.CorruptionError() != nil {
		return idleInterval
	}

	wasBackfilling := s.backfilling
	more, err := s.State.BackfillMerkleTrees()
	s.backfilling = err == nil && more
	if s.backfilling {
		return 0
	}

	if err != nil && s.State.CorruptionError() == nil { // the "maintenance" package handles a damaged file
		s.Life.Fail(err)
	}
	if err == nil && wasBackfilling {
		_ = s.Machine.Flush() // flush, so that the finished backfill survives a crash
	}
	return idleInterval
}
