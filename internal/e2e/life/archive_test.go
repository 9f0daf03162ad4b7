//go:build e2e && linux

package life

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/e2e/chaos/fleet"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// The names that docs/disaster.md uses.
const (
	copiesDir    = "copies"
	identityFile = "backup-key.txt"
)

// archive is the encrypted backups and change files that the operator keeps off the nodes' disks.
type archive struct {
	*operator
	recipient  string
	stopTimers map[*fleet.Node]func() // each waits for a running command
}

// newArchive makes a full backup on each voter, and starts their timers.
func newArchive(o *operator) *archive {
	identity, err := age.GenerateX25519Identity()
	o.must(err)
	o.must(os.WriteFile(o.path(identityFile), []byte(identity.String()+"\n"), 0o600))
	o.must(os.Mkdir(o.path(copiesDir), 0o700))

	a := &archive{operator: o, recipient: identity.Recipient().String(), stopTimers: map[*fleet.Node]func(){}}
	for _, n := range o.VoterNodes() {
		o.must(o.await(func() error { return a.save(n) }))
		a.startTimer(n)
	}
	return a
}

// save writes an encrypted backup of a node into the archive.
func (a *archive) save(n *fleet.Node, flags ...string) error {
	args := []string{"backup", "--config", n.ConfigFile(), "--dir", copiesDir, "--recipient", a.recipient}
	_, err := proc.Check(a.ctx, a.command(append(args, flags...)...))
	return err
}

// startTimer backs up a node's changes several times in each period of scrub-every, as the packages' timer does.
func (a *archive) startTimer(n *fleet.Node) {
	ctx, cancel := context.WithCancel(a.ctx)
	var timer sync.WaitGroup
	timer.Go(func() {
		for pause(ctx, a.scrubEvery/4) {
			if err := a.save(n, "--changes"); err != nil {
				a.logf("the timer of %s will try again: %v", n.Name, err)
			}
		}
	})

	a.stopTimers[n] = func() {
		cancel()
		timer.Wait()
	}
	a.t.Cleanup(a.stopTimers[n])
}

// fullBackups returns the names of the full backups, the oldest first.
func (a *archive) fullBackups() []string {
	entries, err := os.ReadDir(a.path(copiesDir))
	a.must(err)

	var files []os.FileInfo
	for _, entry := range entries {
		if full, _ := filepath.Match("*.backup.age", entry.Name()); full {
			info, err := entry.Info()
			a.must(err)
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b os.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })

	var names []string
	for _, file := range files {
		names = append(names, file.Name())
	}
	return names
}

// breakOneChain replaces a voter's disk, changes the leader and waits for a scrub, all between two of that voter's incremental
// backups. Its log then lacks entries, so it must make a full backup. The other voters' incremental backups continue.
func (a *archive) breakOneChain() {
	n, err := a.pickFollower(newRandom("dead disk"))
	a.must(err)
	a.stopTimers[n]()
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
