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
	witnesses *notary.Witnesses // nil if none is configured

	consulted   *leadership // under which a quorum has said what it saw
	since       time.Time   // from when on the log has waited for a quorum; zero if it does not
	unwitnessed atomic.Uint64
}

const (
	consultWait = 10 * time.Second
	waitingPoll = 50 * time.Millisecond
)

func newCosigning(o *office) *cosigning {
	g := &cosigning{core: o.core, office: o}
	if o.cfg.Witnesses != nil {
		g.witnesses = notary.NewWitnesses(o.cfg.Witnesses, o.cfg.OnChange)
	}
	return g
}

// close waits for the requests to witnesses, whose context is done.
func (g *cosigning) close() {
	if g.witnesses != nil {
		g.witnesses.Close()
	}
}

// consult asks the witnesses what they saw, once in each term. key is about to sign c.
func (g *cosigning) consult(ctx context.Context, t *leadership, c proof.Checkpoint, key string) error {
	if g.witnesses == nil || g.consulted == t {
		return nil
	}
	log := g.data.State.Log()
	q := notary.Consultation{Next: c, Keys: append([]string{key}, g.data.State.Policy().Checkpoint...), Log: log}
	if last := log.Published(); last != nil && last.Origin == c.Origin {
		q.Published, q.Keys = last.Note, append(q.Keys, last.Key)
	}
	ctx, cancel := g.patience(ctx, t, c, time.Now().Add(consultWait))
	defer cancel()
	if err := g.witnesses.Consult(ctx, q); err != nil {
		return err
	}
	g.consulted, g.since = t, time.Time{}
	return nil
}

// gather returns the note of a signed checkpoint with its cosignatures. If no quorum has cosigned within
// QuorumWait, it has those that there are.
func (g *cosigning) gather(ctx context.Context, t *leadership, c proof.Checkpoint) (string, error) {
	if g.witnesses == nil {
		return c.Note, nil
	}
	if g.since.IsZero() {
		g.since = time.Now()
	}
	waiting, cancel := g.patience(ctx, t, c, g.since.Add(g.cfg.QuorumWait))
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

// patience returns a context for a wait on behalf of c. It ends at a deadline, when this node no longer
// leads, or when MaxUnsealed entries follow c.
func (g *cosigning) patience(ctx context.Context, t *leadership, c proof.Checkpoint, deadline time.Time) (context.Context, func()) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	g.loops.Go(func() {
		defer cancel()
		for ctx.Err() == nil && g.Err() == nil && g.office.leading() == t && g.data.State.NextPosition() < uint64(c.Size)+g.cfg.MaxUnsealed {
			select {
			case <-time.After(waitingPoll):
			case <-ctx.Done():
			}
		}
	})
	return ctx, cancel
}
