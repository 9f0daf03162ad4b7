//go:build e2e && linux

package life

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
	"github.com/dcann/dcann/scripts/e2e/chaos/load"
)

// This file simulates the backup failures that happen before all disks are lost.

const (
	backupMetric  = "dcann_backup_last_success_timestamp_seconds"
	changesMetric = "dcann_backup_changes_last_success_timestamp_seconds"

	// multipartPassports is enough passports to make a backup larger than the first part of a multipart upload, which is 8 MiB.
	multipartPassports = 9000
)

// lastSuccess holds the times of a node's last backup and last change file, from its metrics.
type lastSuccess struct{ backup, changes float64 }

func (a *archive) lastSuccessOf(n *fleet.Node) lastSuccess {
	backup, err := a.metric(n, backupMetric)
	a.must(err)
	changes, err := a.metric(n, changesMetric)
	a.must(err)
	return lastSuccess{backup, changes}
}

// loseBucket cuts the nodes off from the bucket until each has run an erasure scrub. Meanwhile writes must continue, and the
// backup metrics must not advance. Afterwards the scheduled backups must catch up without help.
func (a *archive) loseBucket(people *people) {
	began := time.Now()
	a.bucketLink.down.Store(true)
	a.awaitFailedRuns() // a backup that had already connected may still succeed

	before := map[*fleet.Node]lastSuccess{}
	for _, n := range a.VoterNodes() {
		before[n] = a.lastSuccessOf(n)
	}
	stories := len(people.all())

	if n := a.Nodes()[0]; a.save(n) == nil {
		a.must(fmt.Errorf("a backup of %s succeeds while the bucket is down", n.Name))
	}
	a.must(a.awaitScrubs())
	a.awaitFailedRuns()
	a.must(a.await(testkit.ConditionAsErrorFunc("writes go on without the bucket", func() bool { return len(people.all()) > stories+20 })))

	for n, want := range before {
		if got := a.lastSuccessOf(n); got != want {
			a.must(fmt.Errorf("the metrics of %s are %+v while the bucket is down: expected %+v", n.Name, got, want))
		}
	}
	a.logf("the bucket was down for %.0f s, in which %d stories ended", time.Since(began).Seconds(), len(people.all())-stories)

	a.bucketLink.down.Store(false)
	for n, old := range before {
		caughtUp := func() bool { return a.lastSuccessOf(n).changes > old.changes }
		a.must(a.await(testkit.ConditionAsErrorFunc("the timer of "+n.Name+" catches up", caughtUp)))
	}
	a.logf("the timers have caught up, and there are %d full backups", len(a.fullBackups()))
}

// awaitFailedRuns waits until one more scheduled backup has failed on each voter.
func (a *archive) awaitFailedRuns() {
	before := map[*fleet.Node]int64{}
	for n, timer := range a.timers {
		before[n] = timer.failures.Load()
	}

	for n, timer := range a.timers {
		failed := func() bool { return timer.failures.Load() > before[n] }
		a.must(a.await(testkit.ConditionAsErrorFunc("the timer of "+n.Name+" fails", failed)))
	}
}

// killUpload adds passports until a backup needs a multipart upload, and then kills a backup while it uploads over a slow link.
func (a *archive) killUpload() {
	const rate = 64 << 10 // at this rate, the first part would take two minutes

	n := a.Nodes()[0]
	a.site.Run("bench fill --registry %s -n %d --conns 1 --ids ids", n.URL(), multipartPassports)
	before := a.lastSuccessOf(n).backup

	thin, endpoint := a.bucket.newLink()
	thin.rate.Store(rate)
	cmd := a.site.Command("backup --keep 1 --config " + n.ConfigFile())
	cmd.Env = append(cmd.Env, "DCANN_BACKUP_ENDPOINT="+endpoint)
	backup := proc.Start(a.t, cmd)

	a.must(backup.AwaitCondition(a.ctx, testkit.ConditionAsErrorFunc("the upload is under way", func() bool { return thin.carried.Load() > 2*rate })))
	if code := backup.SignalAndWait(os.Kill); code != -1 {
		a.must(fmt.Errorf("the backup has ended with code %d before it was killed", code))
	}
	thin.rate.Store(0)

	var unfinished []string
	// A scheduled backup may be uploading too, so wait until only one upload is left.
	a.must(a.await(testkit.ConditionAsErrorFunc("the bucket has one unfinished upload", func() bool {
		unfinished = a.bucket.unfinishedUploads()
		return len(unfinished) == 1
	})))
	if slices.Contains(a.fullBackups(), unfinished[0]) {
		a.must(fmt.Errorf("the killed upload %s is listed as a backup", unfinished[0]))
	}
	if after := a.lastSuccessOf(n).backup; after != before {
		a.must(fmt.Errorf("%s of %s is %.0f after a killed upload: expected %.0f", backupMetric, n.Name, after, before))
	}
	a.logf("the upload of %s was killed", unfinished[0])
}

// testRestore is a single node that was restored for practice, and still has production's backup settings.
type testRestore struct {
	*archive
	url string
}

const testRestoreConfig = "drill.yaml"

// startTestRestore restores and starts a separate node while production keeps running. The restore needs the keys. It needs no
// --timeline flag, because the bucket has only one timeline so far.
func (a *archive) startTestRestore() *testRestore {
	address := testkit.FreeAddress(a.t)
	settings := fmt.Sprintf("country: %s\ndata: drill\nhttp: %s\n%s", fleet.Country, address, a.settings)
	a.must(os.WriteFile(a.site.Path(testRestoreConfig), []byte(settings), 0o600))

	a.site.Run("restore --config %s --identity %s --trust %s", testRestoreConfig, identityFile, a.trustFile())
	a.site.StartServer("drill", "serve --config %s", testRestoreConfig)

	d := &testRestore{archive: a, url: "http://" + address}
	d.backUp()
	return d
}

// backUp stores a backup of the practice node. It also stores a change file, which contains a passport that production lacks.
func (d *testRestore) backUp() {
	d.must(d.await(func() error { // the node may still be starting
		_, err := proc.ExecOutput(d.ctx, d.site.Command("backup --keep 1 --config "+testRestoreConfig))
		return err
	}))

	node, err := client.New(d.url, client.Options{Transport: d.transport, Retry: time.Minute})
	d.must(err)
	create, err := load.NewCreateOperation(fleet.Country)
	d.must(err)
	_, err = node.Submit(d.ctx, create.Bytes())
	d.must(err)

	d.logf("a drill has written a backup, and %s", d.site.Run("backup --config %s --changes", testRestoreConfig))
}
