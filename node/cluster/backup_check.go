package cluster

// This file keeps a voter from continuing a past that its backups contradict, as after a rollback of its disk. A sole voter then
// refuses writes. One of several stays out of Raft until a leader has admitted it again (membership.StartupCheck).

import (
	"context"
	"encoding/json/v2"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/publish"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// backupCheckWait limits each of the check's two waits: for the node's first term as leader, and for the list of backups.
const backupCheckWait = 5 * time.Second

// laterBackupsFile has the laterBackups, beside the Raft log.
const laterBackupsFile = "later-backups"

var (
	errComparing = peerrpc.Unavailable("this node is comparing its data with its backups: try again")

	errSoleVoterBehind = peerrpc.Unavailable(behindBackups + ", so it writes, proves and backs up nothing. " +
		"If its disk was rolled back, stop it, and run dcann cluster reset and dcann restore. " +
		"To lose those writes instead, run dcann cluster recover --ignore-backups. " + overruleAdvice)

	errVoterBehind = peerrpc.Unavailable(behindBackups + ", so it does not vote until a leader has brought it up to date. " +
		"If its disk was rolled back, start the other voters. If they are lost, run dcann cluster reset and dcann restore on each voter. " +
		overruleAdvice)

	errWillBeBehind = errors.New(behindBackups + ". If its disk was rolled back, it needs a leader among other voters, " +
		"or dcann cluster reset and dcann restore. " + overruleAdvice + " once the node runs")
)

const (
	behindBackups  = "this node's backups have later writes than its data"
	overruleAdvice = "If the files are forged or from a test restore, run dcann cluster overrule " + wire.OverruleBackups
)

// laterBackups are the last Raft indexes of the files that went past this node's data at a start. They are stored, because a
// later start may not see these files, or may have reached their indexes with other entries.
type laterBackups struct {
	Timeline  string   `json:"timeline"`
	Found     []uint64 `json:"found"`
	Overruled []uint64 `json:"overruled"`
}

// readLaterBackups returns the zero value if dir has no such file, which is usual.
func readLaterBackups(dir string) (later laterBackups) {
	text, _ := os.ReadFile(filepath.Join(dir, laterBackupsFile))
	if json.Unmarshal(text, &later) != nil {
		return laterBackups{}
	}
	return later
}

// WasBehindBackups reports whether the stopped node in dir has found later writes in the backups of this timeline, and was not
// overruled. Its last index does not tell, because that grows with each start and each check.
func WasBehindBackups(dir, timeline string) bool {
	later := readLaterBackups(dir)
	return later.Timeline == timeline && len(later.Found) > 0
}

// ForecastHold returns an error if a node would be held at its next start, as far as its files show that without being
// opened. dir is Config.Dir, and names are the backups that the node has no record of.
func ForecastHold(dir, node string, names []string, runs *lastbackup.Runs) error {
	last := runs.Last()
	isLater := func(f backups.IndexedFile) bool { return f.Node == node && f.Last > last.Position }
	if WasBehindBackups(dir, last.Timeline) || slices.ContainsFunc(backups.IndexedFiles(names, runs), isLater) {
		return errWillBeBehind
	}
	return nil
}

// backupCheck is the state of the check. The zero value has passed it.
type backupCheck struct {
	running chan struct{}       // closed at the end; nil if this node makes no check at its start
	wasSole bool                // the node was the only voter at its start
	logEnd  uint64              // the index of the last entry that the node had at its start
	behind  lifecycle.LastError // why the node is held

	mu    sync.Mutex
	later laterBackups
}

// err returns why the node may neither write nor sign, or nil.
func (b *backupCheck) err() error {
	if b.running != nil {
		select {
		case <-b.running:
		default:
			return errComparing
		}
	}
	return b.behind.Get()
}

// isBehind waits until the check has ended, and reports whether the node is held.
func (b *backupCheck) isBehind() bool { return b.allowBackup() != nil }

// holdsVote is isBehind for one of several voters. A sole voter takes part in Raft anyway, and so still answers plain lookups.
func (b *backupCheck) holdsVote() bool { return !b.wasSole && b.isBehind() }

// allowBackup waits until the check has ended, so that the check does not find a file with this run's entries. It refuses for a
// node that is behind, whose backup would displace the better files.
func (b *backupCheck) allowBackup() error {
	if b.running != nil {
		<-b.running
	}
	if err := b.behind.Get(); err != nil {
		return registry.Errorf(registry.Conflict, "%v", err)
	}
	return nil
}

// startBackupCheck begins the check, if this node needs one. logEnd is the last index that it had before Raft started, and
// takesPart is that of startup.Ready.
func (c *Cluster) startBackupCheck(logEnd uint64, takesPart bool) {
	b := &c.backupCheck
	b.logEnd = logEnd
	b.wasSole = logEnd > publish.FoundingIndex && startup.SoleVoter(c.raft.Members(), c.cfg.Name)
	b.later = readLaterBackups(c.cfg.Dir)

	switch {
	case c.cfg.Runs == nil || c.cfg.Replica || logEnd == publish.FoundingIndex:
	case takesPart && !b.wasSole:
		// A leader has admitted the node without a vote, so nothing depends on what it had acknowledged before.
		_ = c.overruleBackups() // after an error, the next start only asks for admission again
	case c.cfg.ListBackups != nil || len(b.later.Found) > 0:
		b.running = make(chan struct{})
		c.life.Go(c.compareAtStart)
	}
}

// compareAtStart runs the check on the files of Config.ListBackups.
func (c *Cluster) compareAtStart() {
	b := &c.backupCheck
	defer close(b.running)

	// After a crash, the state knows its timeline only once the log is applied. Only a sole voter can wait for that.
	for began := time.Now(); b.wasSole && c.leadership.Leading() == nil && time.Since(began) < backupCheckWait; {
		if !c.life.Sleep(tickInterval / 5) {
			return
		}
	}
	timeline, err := c.BackupHistory()
	if err != nil {
		return // a new timeline is about to begin
	}

	c.cfg.Runs.Note(timeline.ID, b.logEnd)
	files := backups.IndexedFiles(c.listBackups(), c.cfg.Runs)
	if b.wasSole {
		c.compare(timeline, files, errSoleVoterBehind)
		return
	}

	// Another voter's files may be ahead of any node that was down.
	own := slices.DeleteFunc(files, func(f backups.IndexedFile) bool { return f.Node != c.cfg.Name })
	c.compare(timeline, own, errVoterBehind)
}

// CompareWithBackups runs a sole voter's check on files that a backup command has found, and that this node has no record of.
func (c *Cluster) CompareWithBackups(names []string) {
	if c.backupCheck.isBehind() {
		return
	}

	timeline, err := c.BackupHistory()
	if err != nil || c.cfg.Replica {
		c.cfg.Runs.Note("", c.raft.LastIndex())
		return
	}
	c.cfg.Runs.Note(timeline.ID, c.raft.LastIndex())
	if startup.SoleVoter(c.raft.Members(), c.cfg.Name) {
		c.compare(timeline, backups.IndexedFiles(names, c.cfg.Runs), errSoleVoterBehind)
	}
}

// compare holds the node with the error why if one of the files goes past its data.
func (c *Cluster) compare(timeline lastbackup.Timeline, files []backups.IndexedFile, why error) {
	b := &c.backupCheck
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.later.Timeline != timeline.ID {
		b.later = laterBackups{Timeline: timeline.ID}
	}

	for _, f := range files {
		end := b.logEnd
		if f.Node != c.cfg.Name || !b.wasSole { // a replica may have backed up entries of this run, or a leader sent older ones
			end = max(end, c.raft.LastIndex())
		}
		if f.Last > end && !slices.Contains(b.later.Overruled, f.Last) && !slices.Contains(b.later.Found, f.Last) {
			b.later.Found = append(b.later.Found, f.Last)
		}
	}
	if len(b.later.Found) == 0 {
		return
	}

	b.behind.Set(why)
	c.cfg.event(event.OutdatedData, why.Error(), "member", c.cfg.Name, "index", slices.Max(b.later.Found))
	_ = c.saveLaterBackups(b.later) // without the file, the next start goes by the backups alone
}

// listBackups calls Config.ListBackups, if there is one.
func (c *Cluster) listBackups() []string {
	if c.cfg.ListBackups == nil {
		return nil
	}

	// One of several voters needs only its own files, and those that go past its data are dated after its last entry.
	var series string
	if policy := c.data.State.Policy(); policy != nil && !c.backupCheck.wasSole {
		series = backups.RegistrySeries(policy.Country, c.cfg.Name)
	}
	since := c.data.State.LastTime().Time()
	if now := time.Now(); since.After(now) {
		since = now
	}

	ctx, cancel := context.WithTimeout(c.life.Context(), backupCheckWait)
	defer cancel()
	names, err := c.cfg.ListBackups(ctx, series, since)
	if err != nil && c.life.Context().Err() == nil {
		c.cfg.event(event.BackupsUnlisted, "this node cannot list its backups, so it may not notice a rollback of its disk", "error", err)
	}
	return names
}

func (c *Cluster) saveLaterBackups(later laterBackups) error {
	text, err := json.Marshal(later)
	if err != nil {
		return err
	}
	return vfsutil.Replace(filepath.Join(c.cfg.Dir, laterBackupsFile), text, 0o600)
}

// BehindBackups returns an error while this node's backups contradict its data.
func (c *Cluster) BehindBackups() error { return c.backupCheck.behind.Get() }

// overruleBackups lets the node continue. Later starts ignore the same files.
func (c *Cluster) overruleBackups() error {
	b := &c.backupCheck
	b.mu.Lock()
	defer b.mu.Unlock()

	if len(b.later.Found) > 0 {
		later := laterBackups{Timeline: b.later.Timeline, Overruled: slices.Concat(b.later.Overruled, b.later.Found)}
		if err := c.saveLaterBackups(later); err != nil {
			return err
		}
		b.later = later
	}
	c.cfg.Runs.Accept(time.Now())
	b.behind.Set(nil)
	return nil
}
