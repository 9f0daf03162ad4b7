//go:build e2e && linux

// Package life plays a country in which all routine jobs meet. People and companies use three voters and a distant replica,
// while the operator joins, restarts, backs up and checks them, and the nodes erase. Hours are shortened to seconds.
package life

import (
	"context"
	"flag"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/e2e"
	"github.com/dcann/dcann/internal/testkit"
)

var seed = flag.Uint64("seed", testkit.FaultSeed(), "chooses the people's stories, and the operator's jobs")

func TestMain(m *testing.M) { e2e.Main(m) }

// schedule has the periods of a run.
type schedule struct {
	scrubEvery  time.Duration
	eraseWithin time.Duration // a third of it must suffice for the join
	copyTime    time.Duration // how long the thin line takes for the state: longer than scrubEvery
	stall       time.Duration // how long the line also stands still in that copy
	duration    time.Duration // the jobs go on for at least so long, and until each was done
}

var (
	wholeRun = schedule{
		scrubEvery:  15 * time.Second,
		eraseWithin: 4 * time.Minute,
		copyTime:    18 * time.Second,
		stall:       30 * time.Second,
		duration:    5 * time.Minute,
	}
	shortRun = schedule{
		scrubEvery:  10 * time.Second,
		eraseWithin: 2 * time.Minute,
		copyTime:    12 * time.Second,
	}
)

func TestLife(t *testing.T) {
	testkit.NeedRoot(t)
	periods := wholeRun
	if testing.Short() {
		periods = shortRun
	}

	c := newCountry(t, periods)
	people := newPeople(c)
	operator := newOperator(c)

	traffic, endTraffic := context.WithCancel(c.ctx)
	var users sync.WaitGroup
	users.Go(func() { people.arrive(traffic) })
	users.Go(func() { c.check(lookUp(traffic, c, people)) })
	users.Go(func() { c.check(watchDeadline(traffic, c, people.secrets)) })

	operator.work()
	endTraffic()
	users.Wait()

	c.must(people.checkStories())
	c.must(checkRecords(c, people))
	c.must(checkErased(c, people.secrets))
	c.must(operator.compareNodes())
	c.must(operator.checkNodes())
}
