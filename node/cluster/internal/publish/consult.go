package publish

// This file implements the check that a new leader makes before it signs its first checkpoint.
//
// If all disks of the registry were rolled back, no node would know that a longer log was signed before, and the leader would
// sign a fork. To prevent that, the leader first consults the witnesses: it requests the latest checkpoint that each witness has
// cosigned. If that checkpoint is not part of this log, the witness's reply is an objection. Nothing is signed while an objection
// is active.

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

const errUnconfirmed publicError = "the leader is waiting for a quorum of witnesses and auditors"

// consult returns nil if the checkpoint may be signed. For that, a quorum of witnesses must have been queried in this term, and
// no witness may dispute the log. The argument "key" is the public key that matches this node's checkpoint key.
func (c *CosignatureCollector) consult(ctx context.Context, term *lifecycle.LeaderTerm, checkpoint proof.Checkpoint, key string) error {
	if err := c.checkWitnessesKnown(key); err != nil {
		return err
	}

	// The witness client keeps received objections only in memory. Persist them first, because updateClient may replace the
	// client.
	if err := c.checkObjections(ctx, term, checkpoint.Origin); err != nil {
		return err
	}
	c.updateClient(term)
	if c.client == nil || c.consulted { // there are no witnesses, or they were already consulted in this term
		return nil
	}

	// The first attempt in a term prepares the consultation. Later attempts reuse it.
	if c.term != term {
		if err := c.prepareConsultation(checkpoint, key); err != nil {
			return err
		}
		c.term = term
		c.maxSignedIsExact = false
	}
	// MaxSignedSize is the largest log size that an earlier leader may have signed. If a witness reports a larger size, that is
	// an objection. MaxSignedSize starts as an upper bound, and becomes exact once the voters report what they have signed.
	if !c.maxSignedIsExact {
		if size, known := c.largestSigned(ctx, checkpoint.Epoch); known {
			c.consultation.MaxSignedSize = min(c.consultation.MaxSignedSize, size)
			c.maxSignedIsExact = true
		}
	}
	c.consultation.Next = checkpoint

	waitCtx, cancel := c.waitContext(ctx, term, checkpoint, consultTimeout)
	defer cancel()
	consultErr := c.client.ConfirmLogIsCurrent(waitCtx, c.consultation)

	// Store any objection even if the consultation failed. The objection's error takes precedence over consultErr.
	if err := c.checkObjections(ctx, term, checkpoint.Origin); err != nil {
		return err
	}
	if consultErr != nil {
		return errtext.AddPrivateDetails(errUnconfirmed, errtext.TextForOperator(consultErr))
	}

	c.consulted = true
	c.waitingSince = time.Time{}
	return nil
}

// checkWitnessesKnown returns an error if the log has no published checkpoint, and the root zone is not loaded yet. The log may
// be new, or the node may have lost its disk. Only the witnesses can tell these cases apart, and the root zone lists the
// witnesses.
func (c *CosignatureCollector) checkWitnessesKnown(key string) error {
	if c.Zone == nil || c.State.Log().CurrentPublication() != nil {
		return nil
	}
	if zone, _ := c.Zone(key); zone == (registry.ZoneVersion{}) {
		return publicError("the new log cannot be cosigned yet: this node is waiting for the root zone, " +
			"which lists its witnesses")
	}
	return nil
}

// updateClient replaces the witness client if the term or the set of witnesses has changed. The consultation then starts over,
// and replies to earlier requests are dropped.
func (c *CosignatureCollector) updateClient(term *lifecycle.LeaderTerm) {
	if c.Witnesses == nil {
		return
	}
	trust, transport := c.Witnesses(c.State.Policy().Country)
	if c.term == term && sameTrust(trust, c.trust) {
		return
	}

	previous := c.client
	if previous != nil {
		c.Life.Go(previous.Close)
	}

	c.trust = trust
	c.client = nil
	c.term = nil
	c.consulted = false
	if trust != nil {
		c.client = logsigner.NewWitnessClient(trust, transport, nil)
		c.client.Event = c.Event
		c.client.CopyStateFrom(previous)
		if last := c.State.Log().CurrentPublication(); last != nil {
			c.client.InitFromCheckpoint(last.Checkpoint)
		}
	}
	c.lastClient.Store(c.client)
}

func sameTrust(a, b *proof.Trust) bool {
	if a == b {
		return true
	}
	return a != nil && b != nil && a.Sum() == b.Sum()
}

// prepareConsultation fills in the parts of the consultation that stay the same at each attempt. The argument is the first
// checkpoint that this leader wants to sign. The log only grows, so no earlier leader can have signed a larger checkpoint.
func (c *CosignatureCollector) prepareConsultation(first proof.Checkpoint, key string) error {
	log := c.State.Log()
	c.consultation = logsigner.LogConfirmationRequest{
		MaxSignedSize: first.Size,
		Keys:          append([]string{key}, c.State.Policy().Checkpoint...),
		Log:           log,
		EndsInSeal:    func(size int64) bool { return mayEndInSeal(log, size) },
	}

	last := log.CurrentPublication()
	if last == nil {
		what := "a new log begins; the trust files of its witnesses, auditors and users need this line: log " + key
		c.Event(event.NewLog, what, "key", key)
		last = new(state.Publication)
	}
	// The origin is the name of a log. A checkpoint that was published under another name says nothing about this log.
	if last.Origin == first.Origin {
		c.consultation.Published = last.Note
		c.consultation.Keys = append(c.consultation.Keys, last.Key)
	}

	// A witness reveals its latest size only in reply to a checkpoint that is signed with the current key. If no published
	// checkpoint is signed with that key, sign a checkpoint of size 0. Such a checkpoint cannot contradict any log.
	var err error
	if last.Key != key {
		c.consultation.Empty, err = c.LogSigner.SignEmptyCheckpoint(first.Origin)
	}
	return err
}

// mayEndInSeal reports whether the first "size" leaves of the log end in a seal. Checkpoints are signed only at seals, so a false
// result means that this size was never signed. If the leaf cannot be read, the result is true.
func mayEndInSeal(log state.Log, size int64) bool {
	const tileWidth = 256 // leaves per tile
	last := size - 1
	tile, err := log.TileIncludingUnpublished(merkle.Tile{Level: merkle.EntriesLevel, Index: last / tileWidth, Width: int(last%tileWidth) + 1})
	if err != nil {
		return true
	}

	leaves, err := merkle.ParseEntryBundle(tile)
	return err != nil || leaves[len(leaves)-1].Type() == merkle.TypeSeal
}
