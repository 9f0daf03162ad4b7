//go:build e2e && linux

// Package life plays a country in which all routine jobs meet. People and companies use three voters and a distant replica,
// while the operator joins, restarts, backs up and checks them, and the nodes erase. At last all disks are lost, and the country
// is restored from a bucket. Hours are shortened to seconds.
package life

import (
	"context"
	"flag"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e"
	"github.com/dcann/dcann/scripts/e2e/released"
)

var seed = flag.Uint64("seed", testkit.FaultSeed(), "chooses the people's stories, and the operator's jobs")

func TestMain(m *testing.M) { e2e.Main(m) }

// schedule has the periods of a run.
type schedule struct {
	scrubEvery  time.Duration
	eraseWithin time.Duration // it must leave room for the join, also on a busy machine
	copyTime    time.Duration // how long the thin line takes for the state: longer than scrubEvery
	stall       time.Duration // how long the line also stands still in that copy
	duration    time.Duration // the jobs go on for at least so long, and until each was done
}

var (
	wholeRun = schedule{
		scrubEvery:  15 * time.Second,
		eraseWithin: 5 * time.Minute,
		copyTime:    18 * time.Second,
		stall:       30 * time.Second,
		duration:    4 * time.Minute,
	}
	shortRun = schedule{
		scrubEvery:  10 * time.Second,
		eraseWithin: 3 * time.Minute,
		copyTime:    12 * time.Second,
	}
)

// TestLife checks that no acknowledged write is lost, proofs stay fresh, and erased data leaves the disks in time, whatever
// the operator does meanwhile. With -short, it leaves out the disaster.
func TestLife(t *testing.T) {
	testkit.NeedRoot(t)
	if testing.Short() {
		playRoutine(t)
	} else {
		playRoutineAndDisaster(t)
	}
}

func playRoutine(t *testing.T) {
	c := newCountry(t, shortRun)
	people := newPeople(c)
	operator := newOperator(c)

	endTraffic := startTraffic(c, people)
	operator.work()
	endTraffic()
	inspect(operator, people)
}

func playRoutineAndDisaster(t *testing.T) {
	release := released.Last()
	oldBinary, err := release.Binary(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	c := newCountry(t, wholeRun)
	bucket := newBucket(c)
	people := newPeople(c)
	operator := newOperator(c)

	endTraffic := startTraffic(c, people)
	operator.work()
	archive := newArchive(operator, bucket)
	archive.loseBucket(people)
	olderBackup := archive.newestBackup() // from here on, the change files have no gap
	drill := archive.startDrill()
	archive.breakOneChain()
	endTraffic()

	// Two customers sign up, with today's wallet and with the last release's. Their passports are in no full backup, so the
	// restore needs the incremental ones.
	customers := []*customer{
		{country: c, name: "today", binary: c.site.Program},
		{country: c, name: release.String(), binary: oldBinary},
	}
	vault := startVault(c)
	for _, customer := range customers {
		customer.signUp(vault)
	}
	inspect(operator, people)

	archive.killUpload()
	lost := archive.loseAll()
	drill.backUp() // so the newest files are the drill's

	archive.checkOlderBackup(olderBackup, lost)
	archive.checkRefusal()
	archive.restoreAll(lost)
	inspect(operator, people)
	for _, customer := range customers {
		customer.checkAccess()
	}
}

// startTraffic starts people, companies, and the search for overdue erasures. end waits until they have stopped.
func startTraffic(c *country, people *people) (end func()) {
	ctx, cancel := context.WithCancel(c.ctx)
	var running sync.WaitGroup
	running.Go(func() { people.arrive(ctx) })
	running.Go(func() { c.check(lookUp(ctx, c, people)) })
	running.Go(func() { c.check(watchDeadline(ctx, c, people.secrets)) })

	end = func() {
		cancel()
		running.Wait()
	}
	c.t.Cleanup(end)
	return end
}

// inspect checks a country whose traffic has ended.
func inspect(o *operator, people *people) {
	o.must(people.checkStories())
	o.must(checkRecords(o.country, people))
	o.must(checkErased(o.country, people.secrets))
	o.must(o.await(o.compareNodes))
	o.must(o.checkNodes())
}
