package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
)

type pingRequest struct {
	WantReport bool `cbor:"1,keyasint,omitempty"` // the caller looks for a successor
}

type pingReply struct {
	Report    *followRequest `cbor:"1,keyasint,omitempty"`
	Witnesses bool           `cbor:"2,keyasint,omitempty"` // its last probe reached a quorum of them

	earlier bool // the node runs a release that knows no ping
}

// contacts knows whether this voter and a majority can call each other. Each voter pings all others. Silence is
// counted in rounds, so a pause of this process is not held against the network. Safe for concurrent use.
type contacts struct {
	*core
	fault lastError

	mu       sync.Mutex
	with     map[string]*contact // the other voters
	surveyed time.Time           // when a leader last asked for this node's report
}

type contact struct {
	unheard, unreached int // rounds since it called this node, and since it answered
	pinging            bool
	witnesses          bool // pingReply.Witnesses
}

// silentRounds is the least number of rounds in Config.ReportWait.
const silentRounds = 5

// probe pings the other voters, from when this node takes part in Raft until it closes.
func (c *contacts) probe(p *participation) {
	every := min(probeEvery, max(c.cfg.ReportWait/silentRounds, followEvery))
	c.repeat(every, func() {
		if p.started() {
			c.fault.set(c.round(max(int(c.cfg.ReportWait/every), silentRounds)))
		}
	})
}

// round sends one ping to each voter. It returns an error if too many have been silent for limit rounds.
func (c *contacts) round(limit int) error {
	voters := begin.VotersAmong(c.members())
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.with
	c.with = make(map[string]*contact, len(voters))
	if !slices.Contains(voters, c.cfg.Name) {
		return nil
	}
	var faults []string
	for _, name := range voters {
		if name == c.cfg.Name {
			continue
		}
		k := before[name]
		if k == nil {
			k = new(contact)
		}
		c.with[name] = k
		k.unheard++
		k.unreached++
		if k.unreached > limit {
			faults = append(faults, name+" does not answer")
		} else if k.unheard > limit {
			faults = append(faults, fmt.Sprintf("%s does not reach it at %s", name, c.cfg.Address))
		}
		if !k.pinging {
			k.pinging = true
			c.loops.Go(func() { c.refresh(name, k) })
		}
	}
	if len(voters)-len(faults) > len(voters)/2 {
		return nil
	}
	return fmt.Errorf("node %s is not in touch with a majority of the voters: %s", c.cfg.Name, strings.Join(faults, ", "))
}

func (c *contacts) refresh(name string, k *contact) {
	ctx, cancel := context.WithTimeout(c.ctx, c.cfg.ReportWait/2)
	defer cancel()
	r, err := c.ping(ctx, name, pingRequest{})
	c.mu.Lock()
	defer c.mu.Unlock()
	k.pinging = false
	k.witnesses = r.Witnesses
	if err == nil {
		k.unreached = 0
	}
	if r.earlier && c.raft.State() != raft.Leader { // it calls only its leader
		k.unheard = 0
	}
}

// ping calls a voter. An earlier release refuses the method, and is called with one that it knows.
func (c *contacts) ping(ctx context.Context, name string, q pingRequest) (r pingReply, err error) {
	err = c.others.Call(ctx, name, calls.MethodPing, q, &r)
	if refusal, ok := errors.AsType[*calls.Unreached](err); ok && strings.Contains(refusal.Error(), "does not know") {
		err = c.others.Call(ctx, name, calls.MethodConfirm, calls.None{}, nil)
		r.earlier = err == nil
	}
	return r, err
}

// heard notes a call from another node.
func (c *contacts) heard(from string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.with[from]; k != nil {
		k.unheard = 0
	}
}

// pinged notes a ping. For a leader only reports count, since it cannot propose without them.
func (c *contacts) pinged(from string, q pingRequest) {
	if c.raft.State() != raft.Leader {
		c.heard(from)
	}
	if q.WantReport {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.surveyed = time.Now()
	}
}

// inSurvey reports whether a leader that looks for a successor has asked this node lately.
func (c *contacts) inSurvey() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.surveyed) < c.cfg.ReportWait
}

// reachingWitnesses returns a voter that says that it reaches the witnesses, or "".
func (c *contacts) reachingWitnesses() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, k := range c.with {
		if k.witnesses {
			return name
		}
	}
	return ""
}
