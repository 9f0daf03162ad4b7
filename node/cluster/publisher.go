package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
)

// publisher turns the newest seal into a published checkpoint (DESIGN 11). It compares the root with a
// majority, signs, has witnesses cosign, and proposes the checkpoint. Writes never wait for it. Only the
// sealer's goroutine publishes.
type publisher struct {
	*core
	leadership *leadership
	reads      *reads
	cosigning  *cosigning
	signing    atomic.Bool // sign is running

	reported time.Time // when the operator was last told that nothing is published; zero if that has ended
}

// publish publishes the newest seal, if that is still to do. It returns false if it should be tried again
// later.
func (p *publisher) publish(ctx context.Context, t *leaderTerm) bool {
	log := p.data.State.Log()
	if p.cfg.Notary == nil {
		if log.Published() != nil {
			p.report(errNoKey)
		}
		return true
	}
	c, due := log.Unpublished(p.cfg.Notary.Host)
	if !due {
		return true
	}
	err := p.signAndPropose(ctx, t, c)
	if err == nil || p.leadership.leading() == t && p.ctx.Err() == nil && registry.KindOf(err) == registry.Internal {
		p.report(err) // other errors come with a change of leader, and pass by themselves
	}
	return err == nil
}

func (p *publisher) signAndPropose(ctx context.Context, t *leaderTerm, c proof.Checkpoint) error {
	key, err := notary.VerifierKey(c.Origin, p.cfg.Notary.Key.Public())
	if err != nil {
		return err
	}
	if err := p.leadership.fitness.signer.checkKey(key); err != nil {
		return err
	}
	if err := p.agree(ctx, c); err != nil {
		return err
	}
	if err := p.cosigning.consult(ctx, t, c, key); err != nil {
		return err
	}
	if c.Note, err = p.sign(t, c); err != nil {
		return err
	}
	signed, err := p.cosigning.gather(ctx, t, c)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.cfg.ProposeTimeout)
	defer cancel()
	proposal, err := state.CheckpointProposal(key, signed)
	if err == nil {
		_, err = p.leadership.appendOwn(ctx, proposal)
	}
	return err
}

// sign signs c if this node still leads.
func (p *publisher) sign(t *leaderTerm, c proof.Checkpoint) (string, error) {
	p.signing.Store(true)
	defer p.signing.Store(false)
	_, members := p.data.CommittedMembers()
	if p.leadership.leading() != t {
		return "", calls.ErrNoLeader
	}
	return p.leadership.fitness.signer.sign(c, members)
}

// reportEvery is how often the operator is told that nothing is published.
const reportEvery = time.Minute

// report tells the operator why nothing is published or, for nil, that this has ended.
func (p *publisher) report(err error) {
	switch {
	case err == nil && !p.reported.IsZero():
		p.reported = time.Time{}
		p.cfg.OnChange("the log is published again")
	case err != nil && time.Since(p.reported) > reportEvery:
		p.reported = time.Now()
		p.cfg.OnChange("the log is not published: " + err.Error())
	}
}

// rootRequest and rootReply also carry the objections to the log. So a majority of the voters has them on
// disk, and each later leader hears of them before it signs.
type rootRequest struct {
	Index      uint64             `cbor:"1,keyasint"`
	Objections []notary.Objection `cbor:"2,keyasint,omitempty"`
	WantSigned bool               `cbor:"3,keyasint,omitempty"`
}

type rootReply struct {
	Size       int64              `cbor:"1,keyasint"`
	Root       [32]byte           `cbor:"2,keyasint"`
	Objections []notary.Objection `cbor:"3,keyasint,omitempty"`
	Signed     *notary.Last       `cbor:"4,keyasint,omitempty"` // nil if the node cannot tell, as one of an earlier release
}

// onRoot answers the leader's agree and mostSigned.
func (p *publisher) onRoot(ctx context.Context, q rootRequest) (rootReply, error) {
	ctx, cancel := context.WithTimeout(ctx, hashWait)
	defer cancel()
	if err := p.reads.WaitIndex(ctx, q.Index); err != nil {
		return rootReply{}, err
	}
	size, root := p.data.State.Log().Head()
	r := rootReply{Size: size, Root: root, Objections: p.cosigning.objections.exchange(q.Objections)}
	// In this order: a leader that was deposed a moment ago may still sign once.
	if q.WantSigned && p.cfg.Notary != nil && p.leadership.leading() == nil && !p.signing.Load() {
		r.Signed = p.cfg.Notary.Last()
	}
	return r, nil
}

// lateRoots is how long the remaining voters may take to answer after agree has returned. To give up a call
// closes its connection, so that should not be usual.
const lateRoots = time.Second

// agree returns nil once a majority of the voters has the root of c. If a majority has another, this node
// ends.
func (p *publisher) agree(ctx context.Context, c proof.Checkpoint) error {
	ctx, giveUp := context.WithTimeout(ctx, p.cfg.ProposeTimeout)
	defer giveUp()
	index, _ := p.data.State.Applied()
	request := rootRequest{Index: index, Objections: p.cosigning.objections.exchange(nil)}
	voters := begin.VotersAmong(p.members())
	replies := make(chan rootReply, len(voters))
	asking, cancel := p.untilQuit()
	defer time.AfterFunc(lateRoots, cancel)
	for _, name := range voters {
		p.loops.Go(func() {
			r := rootReply{Size: c.Size, Root: c.Root}
			if name != p.cfg.Name {
				r = rootReply{}
				_ = p.others.Call(asking, name, calls.MethodRoot, request, &r) // no reply is no vote
				p.cosigning.objections.exchange(r.Objections)
			}
			replies <- r
		})
	}
	votes := make(map[merkle.Hash]int)
	for range voters {
		var r rootReply
		select {
		case r = <-replies:
		case <-ctx.Done():
		}
		if r.Size != c.Size {
			continue
		}
		votes[r.Root]++
		if votes[r.Root] <= len(voters)/2 {
			continue
		}
		if r.Root != c.Root {
			p.endUnfit(fmt.Errorf("the log of node %s has the root hash %s at size %d, but a majority of the voters has %s, "+
				"so nothing was signed: %s",
				p.cfg.Name, c.Root, c.Size, merkle.Hash(r.Root), state.IfRootDiffers))
			return errStopped
		}
		return nil
	}
	return fmt.Errorf("%d of %d voters confirm the log's root hash at size %d: expected a majority; "+
		"dcann cluster check --full shows which nodes do not answer or have another hash", votes[c.Root], len(voters), c.Size)
}
