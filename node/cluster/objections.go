package cluster

import (
	"context"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
)

// objections stops the publisher while a witness says that it has cosigned another history (DESIGN 11). It is
// safe for concurrent use.
type objections struct {
	reads *reads
	kept  *notary.Objections // nil on a node that does not sign
}

func newObjections(r *reads) *objections {
	o := &objections{reads: r}
	if r.cfg.Notary != nil {
		o.kept = r.cfg.Notary.OpenObjections()
	}
	return o
}

// check keeps what witnesses have objected under t, and returns an error while an objection stands.
func (o *objections) check(ctx context.Context, t *leaderTerm, origin string, heard []notary.Objection) error {
	if heard = o.kept.Standing(origin, heard...); len(heard) > len(o.kept.Standing(origin)) {
		// If another node leads by now, the witness is right to have more, and nothing was lost.
		if _, err := o.reads.readIndex(ctx); err != nil || o.reads.leadership.leading() != t {
			return calls.ErrNoLeader
		}
	} else {
		heard = nil
	}
	unstored := o.kept.Add(heard...)
	if standing := o.standing(origin); standing != nil {
		return standing
	}
	return unstored
}

// standing returns the objection that the operator should see first, or nil.
func (o *objections) standing(origin string) (first error) {
	for _, objection := range o.kept.Standing(origin) {
		if first == nil || objection.Proved {
			first = objection
		}
	}
	return first
}

// exchange keeps the objections that another voter knows of, and returns those to the present log.
func (o *objections) exchange(theirs []notary.Objection) []notary.Objection {
	if o.kept == nil {
		return nil
	}
	_ = o.kept.Add(theirs...) // they stay in memory, and check reports the error when this node leads
	return o.kept.Of(o.origin())
}

// origin returns the name of the present log, or "" before its first seal.
func (o *objections) origin() string {
	log := o.reads.data.State.Log()
	c, due := log.Unpublished(o.reads.cfg.Notary.Host)
	if p := log.Published(); !due && p != nil {
		return p.Origin
	}
	return c.Origin
}

// Objections returns the objections of witnesses that keep the log from being signed. Only voters know them.
func (c *Cluster) Objections() []notary.Objection {
	done, err := c.acquireState()
	if err != nil {
		return nil
	}
	defer done()
	if o := c.sealer.publisher.cosigning.objections; o.kept != nil {
		return o.kept.Standing(o.origin())
	}
	return nil
}

// Overrule sets aside what a witness claims against the log. The other voters hear of that before the next
// checkpoint is signed. The errors are those of notary.Objections.Overrule.
func (c *Cluster) Overrule(witness string) error {
	done, err := c.acquireState()
	if err != nil {
		return err
	}
	defer done()
	o := c.sealer.publisher.cosigning.objections
	if o.kept == nil {
		return registry.Errorf(registry.NotFound, "this node does not sign the registry's log: run the command on a voter")
	}
	return o.kept.Overrule(o.origin(), witness)
}
