//go:build e2e && linux

package life

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// operator does the routine jobs. They run in lanes: the jobs of one lane follow each other, and the lanes overlap.
type operator struct {
	*country

	sender atomic.Pointer[fleet.Node] // of the replica's first copy, while that runs; it is not restarted

	inOutage sync.Mutex
	outages  atomic.Int64 // raised at the start and at the end of each outage, so it is odd during one

	mu            sync.Mutex
	allowedCopies map[*fleet.Node]int
}

type job struct {
	name string
	do   func(*rand.Rand) error
}

// errDisturbed marks the failure of a job that an outage explains. The job is then repeated.
var errDisturbed = errors.New("a node was away meanwhile")

func newOperator(c *country) *operator {
	c.must(os.Mkdir(c.site.Path("backups"), 0o700))
	return &operator{country: c, allowedCopies: map[*fleet.Node]int{c.Replica(): 1}}
}

// work returns when the run's duration is over and each job was done, or when the run has failed.
func (o *operator) work() {
	restartFollower := job{"restart a follower", o.restartFollower}
	backups := []job{{"back up", o.backUp}, {"back up over a slow line", o.backUpSlowly}}
	renew := job{"renew the certificates", o.renewCertificates}

	// A check needs all members, and a restart of either side would end the copy. So those jobs wait for the join.
	var lanes sync.WaitGroup
	lanes.Go(func() { o.check(o.joinSlowly()) })
	lanes.Go(func() { o.lane(o.joined.Load, restartFollower) })
	lanes.Go(func() { o.lane(o.joined.Load, renew) })
	lanes.Go(func() { o.lane(o.joined.Load, backups...) })
	lanes.Wait()

	// After the join, all kinds of jobs run.
	over := func() bool { return time.Since(o.began) > o.duration }
	outages := []job{
		restartFollower,
		{"restart the replica", o.restartReplica},
		{"restart the leader", o.restartLeader},
		{"transfer the leadership", o.transferLeadership},
	}
	compare := job{"check the cluster", func(*rand.Rand) error { return o.compareNodes() }}
	lanes.Go(func() { o.lane(over, outages...) })
	lanes.Go(func() { o.lane(over, renew, compare) })
	lanes.Go(func() { o.lane(over, backups...) })
	lanes.Wait()
}

// lane does its jobs in random order: each once, and then until over returns true.
func (o *operator) lane(over func() bool, jobs ...job) {
	random := newRandom(fmt.Sprint(jobs[0].name, len(jobs)))
	rest := int64(o.scrubEvery) / int64(len(jobs))

	for due := shuffled(random, jobs); len(due) > 0 || !over(); due = due[1:] {
		if len(due) == 0 {
			due = append(due, pick(random, jobs))
		}
		if !timeutil.Sleep(o.ctx, time.Duration(random.Int64N(rest))) {
			return
		}

		next := due[0]
		began := time.Now()
		err := next.do(random)
		switch {
		case errors.Is(err, errDisturbed):
			o.logf("%s: failed, but %v", next.name, errDisturbed)
			due = append(due, next)
		case err != nil:
			o.check(fmt.Errorf("%s: %w", next.name, err))
		default:
			o.logf("%s: %.1f s", next.name, time.Since(began).Seconds())
		}
		o.check(o.checkNodes())
	}
}

// outage runs a job that may make others fail. Only one runs at a time.
func (o *operator) outage(do func() error) error {
	o.inOutage.Lock()
	defer o.inOutage.Unlock()
	o.outages.Add(1)
	defer o.outages.Add(1)
	return do()
}

// unlessDisturbed runs a job that must succeed, unless it meets an outage or an election.
func (o *operator) unlessDisturbed(do func() error) error {
	outages := o.outages.Load()
	_, termBefore, err := o.awaitLeader()
	if err != nil {
		return err
	}

	failure := do()
	if failure == nil {
		return nil
	}

	_, term, err := o.awaitLeader()
	if err != nil {
		return err
	}
	if outages%2 == 1 || o.outages.Load() != outages || term != termBefore {
		return fmt.Errorf("%w: %w", errDisturbed, failure)
	}
	return failure
}

// members returns the nodes that serve.
func (o *operator) members() []*fleet.Node {
	if o.joined.Load() {
		return o.Nodes()
	}
	return o.VoterNodes()
}

// allowCopies sets how many snapshots of the whole state a node may have received.
func (o *operator) allowCopies(n *fleet.Node, copies int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.allowedCopies[n] = copies
}

// allowedInAll returns the sum of the snapshots that all nodes may have received.
func (o *operator) allowedInAll() (copies int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, allowed := range o.allowedCopies {
		copies += allowed
	}
	return copies
}

// checkNodes fails if a node has ended by itself, as for its memory, or has needed a copy of the state without cause.
func (o *operator) checkNodes() error {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, n := range o.Nodes() {
		if exits := n.Exits(); len(exits) > 0 {
			return fmt.Errorf("%s has ended by itself: %v", n.Name, exits)
		}
		if copies := copiesOf(n); copies > o.allowedCopies[n] {
			return fmt.Errorf("%s has taken %d copies of the whole state: expected %d", n.Name, copies, o.allowedCopies[n])
		}
	}
	return nil
}

// copiesOf counts the snapshots that a node has installed. It reads the log, because a restart resets the metric.
// joinSlowly fails if the message changes.
func copiesOf(n *fleet.Node) int {
	log, _ := os.ReadFile(n.LogFile()) // a node that never ran has none
	return strings.Count(string(log), "has installed a copy of another node's state")
}
