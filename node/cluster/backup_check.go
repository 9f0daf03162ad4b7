package cluster

// This file handles a voter whose backups are newer than its data, as after a disk rollback. Such a voter could fork the
// registry's history, so it is put on hold. A sole voter then rejects writes. A voter with peers stays out of Raft until a leader
// has readmitted it (membership.StartupCheck).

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

// laterBackupsFile is the name of the file that stores laterBackups, in the Raft log's directory.
const laterBackupsFile = "later-backups"

var (
	errComparing = peerrpc.Unavailablef("this node is comparing its data with its backups: try again")

	errSoleVoterBehind = peerrpc.Unavailablef(behindBackups + ", so it writes, proves and backs up nothing. " +
		"If its disk was rolled back, stop it, and run dcann cluster reset and dcann restore. " +
		"To lose those writes instead, run dcann cluster recover --ignore-backups. " + overruleAdvice)

	errVoterBehind = peerrpc.Unavailablef(behindBackups + ", so it does not vote until a leader has brought it up to date. " +
		"If its disk was rolled back, start the other voters. If they are lost, run dcann cluster reset and dcann restore on each voter. " +
		overruleAdvice)

	errWillBeBehind = errors.New(behindBackups + ". If its disk was rolled back, it needs a leader among other voters, " +
		"or dcann cluster reset and dcann restore. " + overruleAdvice + " once the node runs")
)

const (
	behindBackups  = "this node's backups have later writes than its data"
	overruleAdvice = "If the files are forged or from a test restore, run dcann cluster overrule " + wire.OverruleBackups
)

// laterBackups records the evidence of a rollback: the last Raft index of each backup file that was ahead of this node's data.
// The indexes are stored because the comparison may not be repeatable after a restart. By then the files may be gone, or the node
// may have reached those indexes with different entries.
type laterBackups struct {
	Timeline  string   `json:"timeline"`
	Found     []uint64 `json:"found"`
	Overruled []uint64 `json:"overruled"`
}

// readLaterBackups reads laterBackupsFile in dir. It returns the zero value if the file is unreadable or missing. The file is
// normally missing.
func readLaterBackups(dir string) (later laterBackups) {
	text, _ := os.ReadFile(filepath.Join(dir, laterBackupsFile))
	if json.Unmarshal(text, &later) != nil {
		return laterBackups{}
	}
	return later
}

// IsBehindItsBackups reports whether the stopped node in dir has recorded that backups of this timeline are newer than its data.
// It returns false if an operator has lifted the hold. It relies on laterBackupsFile, because a new comparison could miss the
// rollback: the node's last index grows with each start and each check, and may have overtaken the backups.
func IsBehindItsBackups(dir, timeline string) bool {
	later := readLaterBackups(dir)
	return later.Timeline == timeline && len(later.Found) > 0
}

// CheckStoppedNodeNotBehindBackups returns an error if a stopped node's backups appear to be newer than its data. Such a node
// would be put on hold at its next start. The result is only a prediction, because the function opens neither the Raft log nor
// the state. dir is Config.Dir, and backupNames are the backup files that the node has no record of.
func CheckStoppedNodeNotBehindBackups(dir, nodeName string, backupNames []string, uptime *lastbackup.UptimeHistory) error {
	last := uptime.LastPeriod()
	isLater := func(f backups.FileWithRaftIndex) bool { return f.Node == nodeName && f.Last > last.Position }
	if IsBehindItsBackups(dir, last.Timeline) || slices.ContainsFunc(backups.FindRollbackCandidates(backupNames, uptime), isLater) {
		return errWillBeBehind
	}
	return nil
}

// backupCheck tracks the comparison of this node's data with its backups. The zero value means that the check has passed.
type backupCheck struct {
	running chan struct{}       // closed when the startup check ends; nil if there is no such check
	wasSole bool                // this node was the only voter when it started
	logEnd  uint64              // the index of this node's last entry when it started
	behind  lifecycle.LastError // why the node is on hold; nil if it is not

	mu    sync.Mutex
	later laterBackups
}

// err returns an error while the node must not write or sign: during the startup check, and while it is on hold.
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

// isBehind waits until the check has ended, and reports whether the node is on hold because its backups are newer than its data.
func (b *backupCheck) isBehind() bool { return b.allowBackup() != nil }

// holdsVote reports whether the node must stay out of Raft because it is behind its backups. A sole voter joins Raft regardless,
// so that it still serves lookups that need no proof.
func (b *backupCheck) holdsVote() bool { return !b.wasSole && b.isBehind() }

// allowBackup returns an error if the node is behind its backups. If such a node made a new backup, retention would delete the
// backups that have the newer data. allowBackup first waits for the startup check to end, so that the check does not mistake the
// new backup for evidence of a rollback.
func (b *backupCheck) allowBackup() error {
	if b.running != nil {
		<-b.running
	}
	if err := b.behind.Get(); err != nil {
		return registry.Errorf(registry.Conflict, "%v", err)
	}
	return nil
}

// startBackupCheck starts the check, if this node needs one. logEnd is the node's last index before Raft started. takesPart
// reports whether package startup allows the node to participate in Raft at once.
func (c *Cluster) startBackupCheck(logEnd uint64, takesPart bool) {
	b := &c.backupCheck
	b.logEnd = logEnd
	b.wasSole = logEnd > publish.FirstConfigurationIndex && startup.IsSoleVoter(c.raft.Members(), c.cfg.Name)
	b.later = readLaterBackups(c.cfg.Dir)

	switch {
	case c.cfg.Runs == nil || c.cfg.Replica || logEnd == publish.FirstConfigurationIndex:
	case takesPart && !b.wasSole:
		// A leader has admitted the node as a nonvoter, so nothing depends on the entries that it acknowledged earlier.
		_ = c.overruleBackups() // if this call fails, the node requests admission again at its next start
	case c.cfg.ListBackups != nil || len(b.later.Found) > 0:
		b.running = make(chan struct{})
		c.life.Go(c.compareAtStart)
	}
}

// compareAtStart compares the node's data with the files that Config.ListBackups returns.
func (c *Cluster) compareAtStart() {
	b := &c.backupCheck
	defer close(b.running)

	// After a crash, the state's timeline is known only once the Raft log has been replayed. Only a sole voter can wait for the
	// replay, because any other voter stays out of Raft until this check has ended.
	for began := time.Now(); b.wasSole && c.leadership.Leading() == nil && time.Since(began) < backupCheckWait; {
		if !c.life.Sleep(tickInterval / 5) {
			return
		}
	}
	timeline, err := c.BackupTimeline()
	if err != nil {
		return // a new timeline is about to begin
	}

	c.cfg.Runs.ExtendCurrentPeriod(timeline.ID, b.logEnd)
	files := backups.FindRollbackCandidates(c.listBackups(), c.cfg.Runs)
	if b.wasSole {
		c.compare(timeline, files, errSoleVoterBehind)
		return
	}

	// Ignore other voters' files: they are normally ahead of a node that was down.
	own := slices.DeleteFunc(files, func(f backups.FileWithRaftIndex) bool { return f.Node != c.cfg.Name })
	c.compare(timeline, own, errVoterBehind)
}

// PutOnHoldIfBehindBackups puts a sole voter on hold, which stops its writes, if a file in backupNames is newer than its data.
// backupNames are the files that a backup command has found, and that this node has no record of.
func (c *Cluster) PutOnHoldIfBehindBackups(backupNames []string) {
	if c.backupCheck.isBehind() {
		return
	}

	timeline, err := c.BackupTimeline()
	if err != nil || c.cfg.Replica {
		c.cfg.Runs.ExtendCurrentPeriod("", c.raft.LastIndex())
		return
	}
	c.cfg.Runs.ExtendCurrentPeriod(timeline.ID, c.raft.LastIndex())
	if startup.IsSoleVoter(c.raft.Members(), c.cfg.Name) {
		c.compare(timeline, backups.FindRollbackCandidates(backupNames, c.cfg.Runs), errSoleVoterBehind)
	}
}

// The method compare puts the node on hold if any of the files is ahead of the node's data. The argument "why" is the error that
// is reported during the hold.
func (c *Cluster) compare(timeline lastbackup.Timeline, files []backups.FileWithRaftIndex, why error) {
	b := &c.backupCheck
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.later.Timeline != timeline.ID {
		b.later = laterBackups{Timeline: timeline.ID}
	}

	for _, f := range files {
		end := b.logEnd
		if f.Node != c.cfg.Name || !b.wasSole { // the file may include entries that were added after this node started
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
	_ = c.saveLaterBackups(b.later) // if saving fails, the next start relies on the backup list alone
}

// listBackups calls Config.ListBackups, if it is set.
func (c *Cluster) listBackups() []string {
	if c.cfg.ListBackups == nil {
		return nil
	}

	// A voter with peers lists only its own backup files. Only files dated after its last entry can be ahead of its data.
	var series string
	if policy := c.data.State.Policy(); policy != nil && !c.backupCheck.wasSole {
		series = backups.RegistrySeriesName(policy.Country, c.cfg.Name)
	}
	since := c.data.State.LastLogEntryTime().Time()
	if now := time.Now(); since.After(now) {
		since = now
	}

	ctx, cancel := context.WithTimeout(c.life.Context(), backupCheckWait)
	defer cancel()
	names, err := c.cfg.ListBackups(ctx, series, since)
	if err != nil && c.life.Context().Err() == nil {
		c.cfg.event(event.BackupListingFailed, "this node cannot list its backups, so it may not notice a rollback of its disk", "error", err)
	}
	return names
}

func (c *Cluster) saveLaterBackups(later laterBackups) error {
	text, err := json.Marshal(later)
	if err != nil {
		return err
	}
	return vfsutil.ReplaceFile(filepath.Join(c.cfg.Dir, laterBackupsFile), text, 0o600)
}

// CheckNotBehindBackups returns an error while this node is on hold because its backups are newer than its data.
func (c *Cluster) CheckNotBehindBackups() error { return c.backupCheck.behind.Get() }

// overruleBackups lifts the hold. Later starts ignore the files that caused it.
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
	c.cfg.Runs.AcceptLossUntil(time.Now())
	b.behind.Set(nil)
	return nil
}
