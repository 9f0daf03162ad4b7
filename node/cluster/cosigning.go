package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// cosigning is the publisher's side of the witnesses (DESIGN 11). Package notary talks to them. This type
// decides how long the log waits.
type cosigning struct {
	*core
	office    *office
	trust     *proof.Trust
	witnesses *notary.Witnesses // nil if none is configured

	asking, consulted *leadership // under which the witnesses are asked what they saw, and a quorum has said it
	inherited         int64       // size of the first seal under asking

	since       time.Time // from when on the log has waited for a quorum; zero if it does not
	unwitnessed atomic.Uint64
}

const (
	consultWait = 10 * time.Second
	leastWait   = 3 * time.Second // or a busy registry would give up before any distant witness answers
	waitingPoll = 50 * time.Millisecond
)

// update looks whether the witnesses have changed. New ones are consulted, as under a new leader.
func (g *cosigning) update() {
	if g.cfg.Witnesses == nil {
		return
	}
	trust, transport := g.cfg.Witnesses(g.data.State.Policy().Country)
	if trust == g.trust || trust != nil && g.trust != nil && trust.Sum() == g.trust.Sum() {
		return
	}
	if g.witnesses != nil {
		g.loops.Go(g.witnesses.Close)
	}
	before := g.witnesses
	g.trust, g.witnesses, g.asking, g.consulted = trust, nil, nil, nil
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
func (g *cosigning) consult(ctx context.Context, t *leadership, c proof.Checkpoint, key string) error {
	log := g.data.State.Log()
	if g.cfg.Zone != nil && log.Published() == nil { // it may have lost its disk, and only witnesses can tell
		if zone, _ := g.cfg.Zone(key); zone == (registry.ZoneVersion{}) {
			return errors.New("a new log waits for the root zone, which names its witnesses")
		}
	}
	if g.update(); g.witnesses == nil || g.consulted == t {
		return nil
	}
	if g.asking != t {
		g.asking, g.inherited = t, c.Size
		if log.Published() == nil {
			g.cfg.OnChange("a new log begins; the trust files of its witnesses, auditors and users need this line: log " + key)
		}
	}
	q := notary.Consultation{Next: c, Inherited: g.inherited, Keys: append([]string{key}, g.data.State.Policy().Checkpoint...),
		Log: log}
	if last := log.Published(); last != nil && last.Origin == c.Origin {
		q.Published, q.Keys = last.Note, append(q.Keys, last.Key)
	}
	ctx, cancel := g.patience(ctx, t, c, consultWait)
	defer cancel()
	if err := g.witnesses.Consult(ctx, q); err != nil {
		return err
	}
	g.consulted, g.since = t, time.Time{}
	return nil
}

// gather returns the note of a signed checkpoint with its cosignatures. If no quorum has cosigned within
// QuorumWait, the note has only the cosignatures that came.
func (g *cosigning) gather(ctx context.Context, t *leadership, c proof.Checkpoint) (string, error) {
	if g.witnesses == nil {
		return c.Note, nil
	}
	if g.since.IsZero() {
		g.since = time.Now()
	}
	waiting, cancel := g.patience(ctx, t, c, max(g.cfg.QuorumWait-time.Since(g.since), min(leastWait, g.cfg.QuorumWait)))
	defer cancel()
	cosigned, quorum := g.witnesses.Ask(ctx, c, g.data.State.Log()).Wait(waiting)
	if !quorum && !errors.Is(waiting.Err(), context.DeadlineExceeded) {
		return "", registry.Errorf(registry.Unavailable, "the checkpoint was given up before a quorum had cosigned it")
	}
	if g.since = (time.Time{}); !quorum {
		g.unwitnessed.Add(1)
		g.cfg.OnChange(fmt.Sprintf("no quorum of witnesses has cosigned within %s, and within %s of the seal's time: "+
			"the checkpoint is published without one, and clients that demand it refuse all proofs", g.cfg.QuorumWait, proof.MaxSkew))
	}
	return cosigned, nil
}

// patience returns a context for a wait on behalf of c. It ends at the limit, or when this node no longer
// leads. After leastWait, it also ends when MaxUnsealed entries follow c.
func (g *cosigning) patience(ctx context.Context, t *leadership, c proof.Checkpoint, limit time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	g.loops.Go(func() {
		defer cancel()
		for began := time.Now(); ctx.Err() == nil && g.Err() == nil && g.office.leading() == t; {
			if limit > leastWait && time.Since(began) > leastWait && g.data.State.NextPosition() >= uint64(c.Size)+g.cfg.MaxUnsealed {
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
