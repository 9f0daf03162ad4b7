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

// An operator runs the routine jobs in lanes. The jobs in one lane run in sequence, and the lanes run concurrently.
type operator struct {
	*country

	// sender is the voter that is sending the replica's first snapshot. The operator never restarts that voter.
	sender atomic.Pointer[fleet.Node]

	inOutage sync.Mutex
	outages  atomic.Int64 // incremented at the start and end of each outage, so it is odd during an outage

	mu            sync.Mutex
	allowedCopies map[*fleet.Node]int
}

type job struct {
	name string
	do   func(*rand.Rand) error
}

// errDisturbed wraps a job's failure if an outage explains it. The job is then retried.
var errDisturbed = errors.New("a node was away meanwhile")

func newOperator(c *country) *operator {
	c.must(os.Mkdir(c.site.Path("backups"), 0o700))
	return &operator{country: c, allowedCopies: map[*fleet.Node]int{c.Replica(): 1}}
}

// The method work runs the jobs until the run's duration has passed and each job has run, or until the run fails.
func (o *operator) work() {
	restartFollower := job{"restart a follower", o.restartFollower}
	backups := []job{{"back up", o.backUp}, {"back up over a slow line", o.backUpSlowly}}
	renew := job{"renew the certificates", o.renewCertificates}

	// Some jobs must wait until the replica has joined. A cluster check needs all members, and a restart of the leader or the
	// replica would abort the snapshot transfer.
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

// The method lane runs each job once in random order, and then runs random jobs until the callback returns true.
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

// The method outage runs a job that may make other jobs fail. Only one such job runs at a time.
func (o *operator) outage(do func() error) error {
	o.inOutage.Lock()
	defer o.inOutage.Unlock()
	o.outages.Add(1)
	defer o.outages.Add(1)
	return do()
}

// unlessDisturbed runs a job. If the job fails during an outage or an election, the error wraps errDisturbed.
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

// members returns the voters, and the replica once it has joined.
func (o *operator) members() []*fleet.Node {
	if o.joined.Load() {
		return o.Nodes()
	}
	return o.VoterNodes()
}

// allowCopies sets the number of state snapshots that a node may install without failing the run.
func (o *operator) allowCopies(n *fleet.Node, copies int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.allowedCopies[n] = copies
}

// allowedInAll returns the sum of the limits that allowCopies has set.
func (o *operator) allowedInAll() (copies int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, allowed := range o.allowedCopies {
		copies += allowed
	}
	return copies
}

// checkNodes fails if a node has exited on its own, for example out of memory, or has installed more snapshots than allowed.
func (o *operator) checkNodes() error {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, n := range o.Nodes() {
		if exits := n.UnexpectedExitCounts(); len(exits) > 0 {
			return fmt.Errorf("%s has ended by itself: %v", n.Name, exits)
		}
		if copies := copiesOf(n); copies > o.allowedCopies[n] {
			return fmt.Errorf("%s has taken %d copies of the whole state: expected %d", n.Name, copies, o.allowedCopies[n])
		}
	}
	return nil
}

// copiesOf counts the snapshots that a node has installed. It counts messages in the server log, because a restart resets the
// metric. If the message's wording changes, joinSlowly detects that and fails.
func copiesOf(n *fleet.Node) int {
	log, _ := os.ReadFile(n.LogFile()) // a node that never ran has no log file
	return strings.Count(string(log), "has installed a copy of another node's state")
}
