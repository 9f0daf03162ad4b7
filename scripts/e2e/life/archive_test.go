//go:build e2e && linux

package life

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"sync/atomic"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

const identityFile = "backup-key.txt"

// An archive manages the encrypted backups and change files that the operator stores in a bucket.
type archive struct {
	*operator
	bucket     *bucket
	bucketLink *link  // the network link from all nodes to the bucket
	settings   string // the backup settings for a node's config file
	timeline   string // the production cluster's timeline
	timers     map[*fleet.Node]*timer
}

type timer struct {
	stop     func() // stops the timer and waits for a running backup
	failures atomic.Int64
}

// newArchive adds the bucket to each voter's config file, takes a full backup of each voter, and starts the backup timers.
func newArchive(o *operator, b *bucket) *archive {
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	o.must(err)
	o.must(os.WriteFile(o.site.Path(identityFile), []byte(identity.String()+"\n"), 0o600))

	bucketLink, endpoint := b.newLink()
	a := &archive{operator: o, bucket: b, bucketLink: bucketLink, timers: map[*fleet.Node]*timer{}}
	a.settings = fmt.Sprintf("backup-dir: %s\nbackup-endpoint: %s\nbackup-credentials: %q\nbackup-recipients: [%s]\n",
		backupDir, endpoint, b.credentialsFile, identity.Recipient())

	for _, n := range o.VoterNodes() {
		text, err := os.ReadFile(n.ConfigFile())
		o.must(err)
		o.must(os.WriteFile(n.ConfigFile(), append(text, a.settings...), 0o600))

		o.must(o.await(func() error { return a.save(n) }))
		o.must(o.await(func() error { return a.save(n, "--changes") }))
		a.startTimer(n)
	}

	a.timeline = a.list()[0].Timeline
	return a
}

// save writes an encrypted backup of a node into the archive.
func (a *archive) save(n *fleet.Node, flags ...string) error {
	args := []string{"backup", "--config", n.ConfigFile(), "--retry", "0s"}
	_, err := proc.ExecOutput(a.ctx, a.site.CommandForProgram(a.site.Program, append(args, flags...)...))
	return err
}

// startTimer simulates the backup timer that the packages install. It backs up a node's changes four times per erasure scrub
// interval (the scrub-every setting).
func (a *archive) startTimer(n *fleet.Node) {
	ctx, cancel := context.WithCancel(a.ctx)
	var running sync.WaitGroup
	t := &timer{stop: func() {
		cancel()
		running.Wait()
	}}
	a.timers[n] = t
	a.t.Cleanup(t.stop)

	running.Go(func() {
		for timeutil.Sleep(ctx, a.scrubEvery/4) {
			err := a.save(n, "--changes")
			if err == nil {
				continue
			}

			t.failures.Add(1)
			if !a.bucketLink.down.Load() {
				a.logf("the timer of %s will try again: %v", n.Name, err)
			}
		}
	})
}

type listedFile struct{ Kind, File, Timeline string }

// list returns the files that "dcann backup list" prints, oldest first.
func (a *archive) list() []listedFile {
	var listing struct{ Files []listedFile }
	out := a.site.Run("backup list --config %s -o json", a.Nodes()[0].ConfigFile())
	a.must(json.Unmarshal([]byte(out), &listing))
	return listing.Files
}

// fullBackups returns the URLs of the production cluster's full backups, oldest first.
func (a *archive) fullBackups() (urls []string) {
	for _, f := range a.list() {
		if f.Kind == "backup" && f.Timeline == a.timeline {
			urls = append(urls, f.File)
		}
	}
	return urls
}

func (a *archive) newestBackup() string {
	all := a.fullBackups()
	return all[len(all)-1]
}

// breakOneChain creates a gap in one voter's sequence of change files. Between two change files, it replaces the voter's disk,
// changes the leader, and waits for an erasure scrub. The voter's Raft log then lacks the entries for the next change file, so
// the voter must take a full backup. The other voters' change files have no gap.
func (a *archive) breakOneChain() {
	n, err := a.pickFollower(newRandom("dead disk"))
	a.must(err)
	a.timers[n].stop()
	a.must(a.await(func() error { return a.save(n, "--changes") }))
	before := len(a.fullBackups())

	a.must(a.replaceDisk(n))
	a.must(a.transferLeadership(newRandom("new leader")))
	a.must(a.awaitScrubs())

	a.must(a.await(func() error { return a.save(n, "--changes") }))
	if after := len(a.fullBackups()); after <= before {
		a.must(fmt.Errorf("there are %d full backups after %s has lost its log: expected more than %d", after, n.Name, before))
	}
	a.startTimer(n)
	a.logf("between two files of %s, it has taken a copy, the leader has changed, and all have scrubbed", n.Name)
}
