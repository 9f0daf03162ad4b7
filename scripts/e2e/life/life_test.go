//go:build e2e && linux

// Package life tests a country's registry while all routine jobs overlap. Holders and companies use three voters and a distant
// replica. Meanwhile the operator joins, restarts, backs up and checks the nodes, and the nodes scrub erased data. Finally all
// disks are lost, and the registry is restored from a bucket. Hours are shortened to seconds.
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

// schedule holds the timing parameters of a run.
type schedule struct {
	scrubEvery  time.Duration
	eraseWithin time.Duration // must leave time for the join, even on a busy machine
	copyTime    time.Duration // duration of a snapshot transfer over the slow link; longer than scrubEvery
	stall       time.Duration // how long the link stalls during the snapshot transfer
	duration    time.Duration // the minimum run time; each job also runs at least once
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

// TestNoWriteIsLostDuringRegistryMaintenance checks three things while the operator runs the routine jobs: no acknowledged write
// is lost, proofs stay fresh, and erased data leaves the disks in time. With -short, it skips the loss of all disks and the
// restore.
func TestNoWriteIsLostDuringRegistryMaintenance(t *testing.T) {
	testkit.FailUnlessRoot(t)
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
	release := released.Latest()
	oldBinary, err := release.BinaryPath(t.Context())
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
	olderBackup := archive.newestBackup() // the change files cover every write after this backup
	practice := archive.startTestRestore()
	archive.breakOneChain()
	endTraffic()

	// Two customers sign up. One uses the current wallet, and the other uses the previous release's wallet. No full backup
	// contains their passports, so the restore needs the change files.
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
	practice.backUp() // the newest files in the bucket now belong to the test restore

	archive.checkOlderBackup(olderBackup, lost)
	archive.checkRefusal()
	archive.restoreAll(lost)
	inspect(operator, people)
	for _, customer := range customers {
		customer.checkAccess()
	}
}

// startTraffic starts the holders, the companies, and the scan for overdue erasures. The returned function stops them all, and
// waits for them to finish.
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

// inspect runs the final checks on the records, the erasures and the nodes. The traffic must have ended.
func inspect(o *operator, people *people) {
	o.must(people.checkStories())
	o.must(checkRecords(o.country, people))
	o.must(checkErased(o.country, people.secrets))
	o.must(o.await(o.compareNodes))
	o.must(o.checkNodes())
}
