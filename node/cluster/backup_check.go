package cluster

// This file keeps a sole voter from continuing a past that its backups contradict, as after a rollback of its disk. Other voters
// learn that from their peers (membership.StartupCheck).

import (
	"context"
	"encoding/json/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/vfsutil"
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

	errBehindBackups = peerrpc.Unavailable("this node's backups have later writes than its data, so it writes, proves and backs up nothing. " +
		"If its disk was rolled back, stop it, and run dcann cluster reset and dcann restore. " +
		"To lose those writes instead, run dcann cluster recover --ignore-backups. " +
		"If the files are a drill's or forged, run dcann cluster overrule " + wire.OverruleBackups)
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

// ForecastHold returns the error with which a node would be held at its next start, as far as its files show that without being
// opened. dir is Config.Dir, and names are the backups that the node has no record of.
func ForecastHold(dir, node string, names []string, runs *lastbackup.Runs) error {
	last := runs.Last()
	isLater := func(f backups.IndexedFile) bool { return f.Node == node && f.Last > last.Position }
	if WasBehindBackups(dir, last.Timeline) || slices.ContainsFunc(backups.IndexedFiles(names, runs), isLater) {
		return errBehindBackups
	}
	return nil
}

// backupCheck is the state of the check. The zero value has passed it.
type backupCheck struct {
	running chan struct{} // closed at the end; nil if this node makes no check at its start
	wasSole bool          // the node was the only voter at its start
	logEnd  uint64        // the index of the last entry that the node had at its start
	behind  atomic.Bool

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

	if b.behind.Load() {
		return errBehindBackups
	}
	return nil
}

// allowBackup waits until the check has ended, so that the check does not find a file with this run's entries. It refuses for a
// node that is behind, whose backup would displace the better files.
func (b *backupCheck) allowBackup() error {
	if b.running != nil {
		<-b.running
	}
	if b.behind.Load() {
		return registry.Errorf(registry.Conflict, "%v", errBehindBackups)
	}
	return nil
}

// needsBackupCheck reports whether a sole voter has backups to compare with, or remembers later ones.
func (c *Cluster) needsBackupCheck() bool {
	return c.cfg.Runs != nil && (c.cfg.ListBackups != nil || len(readLaterBackups(c.cfg.Dir).Found) > 0)
}

// compareAtStart runs the check on the files of Config.ListBackups.
func (c *Cluster) compareAtStart() {
	b := &c.backupCheck
	defer close(b.running)

	// After a crash, the state knows its timeline only once the log is applied.
	for began := time.Now(); c.leadership.Leading() == nil && time.Since(began) < backupCheckWait; {
		if !c.life.Sleep(tickInterval / 5) {
			return
		}
	}
	timeline, err := c.BackupHistory()
	if err != nil {
		return // a new timeline is about to begin
	}

	c.cfg.Runs.Note(timeline.ID, b.logEnd)
	c.compare(timeline, c.listBackups())
}

// CompareWithBackups runs the check on files that a backup command has found, and that this node has no record of.
func (c *Cluster) CompareWithBackups(names []string) {
	if c.backupCheck.allowBackup() != nil {
		return
	}

	timeline, err := c.BackupHistory()
	if err != nil || !startup.SoleVoter(c.raft.Members(), c.cfg.Name) {
		c.cfg.Runs.Note("", c.raft.LastIndex())
		return
	}
	c.cfg.Runs.Note(timeline.ID, c.raft.LastIndex())
	c.compare(timeline, names)
}

// compare holds the node if one of the files goes past its data.
func (c *Cluster) compare(timeline lastbackup.Timeline, names []string) {
	b := &c.backupCheck
	b.mu.Lock()
	defer b.mu.Unlock()

	b.later = readLaterBackups(c.cfg.Dir)
	if b.later.Timeline != timeline.ID {
		b.later = laterBackups{Timeline: timeline.ID}
	}

	for _, f := range backups.IndexedFiles(names, c.cfg.Runs) {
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

	b.behind.Store(true)
	c.cfg.event(event.OutdatedData, errBehindBackups.Error(), "member", c.cfg.Name, "index", slices.Max(b.later.Found))
	_ = c.saveLaterBackups(b.later) // without the file, the next start goes by the backups alone
}

// listBackups calls Config.ListBackups, if there is one.
func (c *Cluster) listBackups() []string {
	if c.cfg.ListBackups == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(c.life.Context(), backupCheckWait)
	defer cancel()
	names, err := c.cfg.ListBackups(ctx)
	if err != nil {
		c.cfg.event(event.BackupsUnlisted, "this node cannot list its backups, so it would not notice a rollback of its disk", "error", err)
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
func (c *Cluster) BehindBackups() error {
	if c.backupCheck.behind.Load() {
		return errBehindBackups
	}
	return nil
}

// overruleBackups lets the node continue. Later starts ignore the same files.
func (c *Cluster) overruleBackups() error {
	b := &c.backupCheck
	b.mu.Lock()
	defer b.mu.Unlock()

	later := laterBackups{Timeline: b.later.Timeline, Overruled: slices.Concat(b.later.Overruled, b.later.Found)}
	if err := c.saveLaterBackups(later); err != nil {
		return err
	}
	b.later = later
	c.cfg.Runs.Accept(time.Now())
	b.behind.Store(false)
	return nil
}
