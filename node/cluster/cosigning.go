package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
)

// cosigning is the publisher's side of the witnesses (DESIGN 11). Package notary talks to them. This type
// decides how long the log waits.
type cosigning struct {
	*core
	leadership *leadership
	objections *objections

	trust     *proof.Trust
	witnesses *notary.Witnesses   // nil if none is configured
	asking    *leaderTerm         // under which witnesses was made; nil before its first question
	question  notary.Consultation // has what is the same at each try
	exact     bool                // question.Inherited is from mostSigned, and no longer the first seal
	consulted bool                // a quorum of them has said what it saw

	since       time.Time // from when on the log has waited for a quorum; zero if it does not
	unwitnessed atomic.Uint64
}

const (
	consultWait = 10 * time.Second
	leastWait   = 3 * time.Second // or a busy registry would give up before any distant witness answers
	waitingPoll = 50 * time.Millisecond
)

// update looks whether the witnesses or the leadership have changed. Then all are consulted anew, and the
// answers to earlier requests are dropped.
func (g *cosigning) update(t *leaderTerm) {
	if g.cfg.Witnesses == nil {
		return
	}
	trust, transport := g.cfg.Witnesses(g.data.State.Policy().Country)
	if g.asking == t && (trust == g.trust || trust != nil && g.trust != nil && trust.Sum() == g.trust.Sum()) {
		return
	}
	if g.witnesses != nil {
		g.loops.Go(g.witnesses.Close)
	}
	before := g.witnesses
	g.trust = trust
	g.witnesses = nil
	g.asking = nil
	g.consulted = false
	if trust != nil {
		g.witnesses = notary.NewWitnesses(trust, transport, g.cfg.OnChange)
		g.witnesses.Remember(before)
	}
}

// close waits for the requests to witnesses, whose context is done.
func (g *cosigning) close() {
	if g.witnesses != nil {
		g.witnesses.Close()
	}
}

// consult asks the witnesses what they saw, once in each term. key is about to sign c.
func (g *cosigning) consult(ctx context.Context, t *leaderTerm, c proof.Checkpoint, key string) error {
	log := g.data.State.Log()
	if g.cfg.Zone != nil && log.Published() == nil { // it may have lost its disk, and only witnesses can tell
		if zone, _ := g.cfg.Zone(key); zone == (registry.ZoneVersion{}) {
			return errors.New("the new log cannot be cosigned yet: this node is waiting for the root zone, " +
				"which lists its witnesses")
		}
	}
	if err := g.objections.check(ctx, t, c.Origin, g.heard(t)); err != nil { // before update drops them
		return err
	}
	g.update(t)
	if g.witnesses == nil || g.consulted {
		return nil
	}
	if g.asking != t {
		if err := g.prepare(c, key); err != nil {
			return err
		}
		g.asking = t
		g.exact = false
	}
	if !g.exact {
		var most int64
		if most, g.exact = g.mostSigned(ctx, c.Epoch); g.exact {
			g.question.Inherited = min(g.question.Inherited, most)
		}
	}
	g.question.Next = c
	waiting, cancel := g.patience(ctx, t, c, consultWait)
	defer cancel()
	unconfirmed := g.witnesses.Consult(waiting, g.question)
	if err := cmp.Or(g.objections.check(ctx, t, c.Origin, g.heard(t)), unconfirmed); err != nil {
		return err
	}
	g.consulted = true
	g.since = time.Time{}
	return nil
}

// prepare makes the question for the witnesses. c is the first seal that they are asked about.
func (g *cosigning) prepare(c proof.Checkpoint, key string) (err error) {
	log := g.data.State.Log()
	q := notary.Consultation{Inherited: c.Size, Keys: append([]string{key}, g.data.State.Policy().Checkpoint...), Log: log,
		Sealed: func(size int64) bool { return endsInSeal(log, size) }}
	last := log.Published()
	if last == nil {
		g.cfg.OnChange("a new log begins; the trust files of its witnesses, auditors and users need this line: log " + key)
		last = new(state.Publication)
	}
	if last.Origin == c.Origin {
		q.Published = last.Note
		q.Keys = append(q.Keys, last.Key)
	}
	if last.Key != key {
		q.Empty, err = g.cfg.Notary.SignEmpty(c.Origin)
	}
	g.question = q
	return err
}

// endsInSeal reports whether the first size leaves may end in a seal. A leaf that cannot be read may be one.
func endsInSeal(log state.Log, size int64) bool {
	tile, err := log.PendingTile(merkle.Tile{Level: merkle.Entries, Index: (size - 1) / 256, Width: int((size-1)%256) + 1})
	if err != nil {
		return true
	}
	leaves, err := merkle.ParseEntries(tile)
	return err != nil || leaves[len(leaves)-1].Type() == merkle.TypeSeal
}

// heard returns what the witnesses have objected under t.
func (g *cosigning) heard(t *leaderTerm) []notary.Objection {
	if g.witnesses == nil || g.asking != t {
		return nil
	}
	return g.witnesses.Objections()
}

// gather returns the note of a signed checkpoint with its cosignatures. If no quorum has cosigned within
// QuorumWait, the note has only the cosignatures that came. After an objection it returns an error.
func (g *cosigning) gather(ctx context.Context, t *leaderTerm, c proof.Checkpoint) (string, error) {
	if g.witnesses == nil {
		return c.Note, nil
	}
	if g.since.IsZero() {
		g.since = time.Now()
	}
	waiting, cancel := g.patience(ctx, t, c, max(g.cfg.QuorumWait-time.Since(g.since), min(leastWait, g.cfg.QuorumWait)))
	defer cancel()
	cosigned, quorum := g.witnesses.Ask(ctx, c, g.data.State.Log()).Wait(waiting)
	if err := g.objections.check(ctx, t, c.Origin, g.heard(t)); err != nil {
		return "", err
	}
	if !quorum && !errors.Is(waiting.Err(), context.DeadlineExceeded) {
		return "", registry.Errorf(registry.Unavailable,
			"the checkpoint was abandoned before a quorum of witnesses had cosigned it")
	}
	_ = g.witnesses.EndOverrulings(g.objections.kept, c.Origin) // the next check reports the error
	g.since = time.Time{}
	if !quorum {
		g.unwitnessed.Add(1)
		g.cfg.OnChange(fmt.Sprintf("no quorum of witnesses has cosigned within %s, and within %s of the seal's time: "+
			"the checkpoint is published without one, and clients that demand it refuse all proofs", g.cfg.QuorumWait, proof.MaxSkew))
	}
	return cosigned, nil
}

// patience returns a context for a wait on behalf of c. It ends at the limit, when this node no longer
// leads, or when a witness objects to c. After leastWait, it also ends when MaxUnsealed entries follow c.
func (g *cosigning) patience(ctx context.Context, t *leaderTerm, c proof.Checkpoint, limit time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	witnesses, signed := g.witnesses, c.Note != "" // before signing, a witness may still add the proof to its objection
	g.loops.Go(func() {
		defer cancel()
		for began := time.Now(); ctx.Err() == nil && g.Err() == nil && g.leadership.leading() == t; {
			if limit > leastWait && time.Since(began) > leastWait && g.data.State.NextPosition() >= uint64(c.Size)+g.cfg.MaxUnsealed {
				return
			}
			if signed && len(g.objections.kept.Standing(c.Origin, witnesses.Objections()...)) > 0 {
				return
			}
			select {
			case <-time.After(waitingPoll):
			case <-ctx.Done():
			}
		}
	})
	return ctx, cancel
}
