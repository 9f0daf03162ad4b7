package gatebackups

import (
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/registry"
)

// This file chooses the backup and the revocation journals of a gate's restore.

// AcceptJournalCopyFlag is the name of the flag that sets RestoreOptions.AcceptedCopyTime.
const AcceptJournalCopyFlag = "accept-journal-copy"

// CancelledInvitationsWarning warns the operator that a restore without the complete revocation journal cancels open invitations.
// It applies to gates with an upstream.
const CancelledInvitationsWarning = "without the whole journal, the restore ends all open invitations that carry folders: " +
	`to replace their codes, rerun "dcann gate invite" with a new --out`

// HowToTestOnlyOneBackup tells the operator how to avoid testing a second backup (RestorePlan.Alternative).
const HowToTestOnlyOneBackup = "to test only the right backup, give the gate's setting data, and its bucket or upstream if it has one"

// RestoreOptions describe the gate being restored.
type RestoreOptions struct {
	Provider         registry.ID // empty if the provider is unknown
	Replay           []string    // paths of live journals, or locations of change files
	AcceptedCopyTime time.Time   // a journal copy from this time or later is treated as complete

	// ServedTimelines lists the timelines that the gates ran on, as recorded beside their live journals.
	ServedTimelines []string

	Migrating bool // true for a migration, whose backup is complete and needs no stored journal
	NoChanges bool // use only the named backup and the files in Replay

	IsTestRestore bool

	// These say where the customers' files are stored. If none is set, the files are on the gate's own disk.
	HasUpstream, HasBucket, StoresUnknown bool
}

// RestorePlan lists the backup and the revocation journals that a gate's restore will read.
type RestorePlan struct {
	backups.PlanSummary               // if the operator named the backup file, only Backup is set
	Journals            []string      `json:"journals"` // the paths of the live journals
	Copies              []JournalCopy `json:"journalCopies"`
	// Accept is the value that the operator can pass to --accept-journal-copy, so that the restore does not pause the grants.
	Accept time.Time `json:"acceptJournalCopy,omitzero"`

	// Alternative is the path of a second backup that a real restore might choose. A test restore checks it too.
	Alternative string `json:"-"`

	choice  *backups.RestoreSelector
	gate    RestoreOptions
	sources journals
	// The field "plain" lists the plain copies that the operator named in place of lost journals. A copy's time is its file's
	// modification time.
	plain   []JournalCopy
	folders []string // the directories of the plain copies
	opened  []io.Closer
}

// NewRestorePlan chooses the files for a gate's restore, and prints the plan. Unless PlanOnly is set, it also verifies the
// journal copies, so that their times are known before anything is written. The caller must close the plan, even after an error.
func NewRestorePlan(ctx context.Context, selector *backups.RestoreSelector, options RestoreOptions) (*RestorePlan, error) {
	p := &RestorePlan{choice: selector, gate: options}
	for _, location := range options.Replay {
		if err := p.addJournal(ctx, location); err != nil {
			return p, err
		}
	}
	p.findPlainCopies()
	if err := p.chooseBackup(ctx); err != nil {
		return p, err
	}

	if !selector.PlanOnly {
		if err := p.sources.Verify(ctx, selector.Input); err != nil {
			return p, err
		}
	}
	p.Copies = p.sources.CopiesToReplay(selector.Now())
	for _, c := range p.Copies {
		c.sayWarnings(selector.Env)
	}

	needed := slices.DeleteFunc(slices.Clone(p.Copies), p.seemsRetired)
	if len(needed) == 0 && len(p.Journals) == 0 {
		needed = p.Copies
	}
	p.plain = slices.DeleteFunc(p.plain, func(plain JournalCopy) bool { // superseded by its journal's change files
		return slices.ContainsFunc(p.Copies, func(c JournalCopy) bool { return c.ID == plain.ID })
	})
	p.Accept = OldestCopyTime(append(needed, p.plain...))

	if selector.File != "" && len(p.AllJournalCopies()) == 0 && !selector.PlanOnly { // the operator named every file, so print no plan
		return p, nil
	}
	return p, selector.Print(p)
}

// AllJournalCopies returns p.Copies, plus the plain copies that replace a lost journal.
func (p *RestorePlan) AllJournalCopies() []JournalCopy { return slices.Concat(p.Copies, p.plain) }

// OpenJournals returns the journals to replay, in two groups. The first holds the journals that count as complete. The second
// holds copies that may be incomplete, and replaying such a copy pauses the grants.
func (p *RestorePlan) OpenJournals(ctx context.Context) (complete, copies []io.Reader) {
	for _, f := range p.sources.Live {
		if p.distrusts(f) {
			copies = append(copies, f)
		} else {
			complete = append(complete, f)
		}
	}

	for _, c := range p.Copies {
		for _, version := range openCopy(ctx, p.choice.Input, c) {
			p.opened = append(p.opened, version)
			if p.accepts(c.Time) {
				complete = append(complete, version)
			} else {
				copies = append(copies, version)
			}
		}
	}
	return complete, copies
}

func (p *RestorePlan) Close() {
	for _, journal := range p.opened {
		_ = journal.Close()
	}
}

// chooseBackup selects the backup, fills in p.PlanSummary, and adds the journals that are stored with that backup.
func (p *RestorePlan) chooseBackup(ctx context.Context) error {
	ch := p.choice
	if ch.File != "" {
		return p.takeNamedBackup(ctx)
	}

	plan, err := ch.PlanRestore(ctx, backups.OrganisationSeriesName("gate", p.gate.Provider))
	if err != nil {
		return err
	}

	if err := p.checkIsOwn(plan); err != nil {
		return err
	}

	b := p.bestBackup(plan.Backups)
	ch.Backup = b.Path()
	p.PlanSummary = plan.Summarise(ch.Env, b, time.Time{})
	plan.Catalog = p.withFurtherChangeFiles(ctx, plan.Catalog)
	return addJournals(ch, plan, b, &p.sources)
}

func (p *RestorePlan) changesNothing() bool { return p.gate.IsTestRestore || p.choice.PlanOnly }

// checkIsOwn returns an error if there are several timelines, and this gate may never have run on the latest one. A test restore
// could have created that timeline while the gate was down.
func (p *RestorePlan) checkIsOwn(plan backups.RestorePlan) error {
	served := func(t backups.Timeline) bool { return slices.Contains(p.gate.ServedTimelines, t.ID) }
	all := append(plan.Earlier, plan.Timeline)

	switch {
	case len(plan.Earlier) == 0 || served(plan.Timeline):
		return nil
	case slices.ContainsFunc(plan.Earlier, served):
		return backups.AmbiguousTimelineError("the latest timeline is not the one that this gate has served, so it may be from a test restore", all)
	case len(p.gate.ServedTimelines) == 0 && !p.changesNothing():
		return backups.AmbiguousTimelineError("without the gate's journal, nothing shows whether the latest timeline served your customers, "+
			"or is from a test restore", all)
	}
	return nil
}

// withFurtherChangeFiles returns c plus the change files from two more places: the gate's backup-dir, and the directory of each
// plain journal copy. The backup may have been copied to a place that lacks those change files. Restoring it without them would
// undo later erasures.
func (p *RestorePlan) withFurtherChangeFiles(ctx context.Context, c backups.Catalog) backups.Catalog {
	ch := p.choice
	if more := ch.ListExtraFilesInBackupDir(ctx, c); len(more.JournalChanges) > 0 {
		ch.Say("the restore also considers the copies of journals in %s. To leave them out, as after a break-in, "+
			"name one backup and add --no-changes", more)
		c = withChangeFiles(c, more)
	}

	more, err := ch.ListBackups(ctx, p.folders...)
	if err != nil {
		ch.Say("WARNING: cannot look for later entries beside the plain copy: %v", err)
	}
	return withChangeFiles(c, more)
}

// withChangeFiles returns c plus the change files from the catalog "more" that c lacks. It also adds that catalog's backups,
// because their times show when the timelines of the added files were in use.
func withChangeFiles(c, more backups.Catalog) backups.Catalog {
	known := map[string]bool{}
	for _, p := range c.JournalChanges {
		known[p.Path()] = true
	}
	added := backups.FilterJournalChangeFiles(more.JournalChanges, func(p changeFile) bool { return !known[p.Path()] })
	if len(added) == 0 {
		return c
	}

	c.Backups = slices.Concat(c.Backups, more.Backups)
	slices.SortStableFunc(c.Backups, func(a, b backups.Backup) int { return a.Time.Compare(b.Time) })
	c.JournalChanges = slices.Concat(c.JournalChanges, added)
	slices.SortStableFunc(c.JournalChanges, backups.CompareJournalChangeFiles)
	return c
}

// listBeside lists the directory or bucket that contains the named backup. A failure is only a warning, because a restore must
// work without list permission.
func (p *RestorePlan) listBeside(ctx context.Context) backups.Catalog {
	ch := p.choice
	if ch.File == "-" {
		return backups.Catalog{}
	}

	catalog, err := ch.ListRestoreCandidates(ctx, backups.ParentLocation(ch.File))
	if err != nil {
		ch.Say("WARNING: cannot look for copies of the journal beside the backup: %v", err)
	}
	return catalog
}

// takeNamedBackup uses the backup that the operator has named, and adds the journals that are stored beside it or in backup-dir.
func (p *RestorePlan) takeNamedBackup(ctx context.Context) error {
	ch := p.choice
	p.Backup = ch.File
	if ch.PlanOnly && ch.File != "-" && !s3.IsURL(ch.File) { // PlanOnly never opens the file, so check that it exists
		if _, err := os.Stat(ch.File); err != nil {
			return backups.Usagef("%w", err)
		}
	}
	if p.gate.Migrating || p.gate.NoChanges || !ch.Until.IsZero() {
		return ch.SelectExplicitBackupFile()
	}
	ch.Backup = ch.File
	catalog := p.withFurtherChangeFiles(ctx, p.listBeside(ctx))

	if b := backups.ParseBackupName(path.Base(ch.File)); b.Timeline != "" {
		if ch.Timeline != "" && ch.Timeline != b.Timeline {
			return backups.Usagef("--timeline is %.30q, but the backup is of the timeline %s", ch.Timeline, b.Timeline)
		}
		return p.addJournalsBeside(catalog, b)
	}
	catalog = catalog.FilterBySeriesPrefix(backups.OrganisationSeriesName("gate", p.gate.Provider))
	return addOwnJournals(ch, catalog, p.gate.ServedTimelines, p.changesNothing(), &p.sources)
}

// addJournalsBeside adds the journals in c that must be replayed after b, just as if b had been chosen automatically from c.
func (p *RestorePlan) addJournalsBeside(c backups.Catalog, b backups.Backup) error {
	own := backups.Timeline{ID: b.Timeline, Owner: backups.SeriesOwner(b.Series), Last: b.Time}
	for _, t := range c.FilterBySeriesPrefix(own.Owner).Timelines() {
		if t.ID == own.ID {
			own = t
		}
	}
	return addJournals(p.choice, backups.RestorePlan{Catalog: c, Timeline: own}, b, &p.sources)
}

// bestBackup returns the newest backup, even if it is damaged, because restoring an older one would lose every customer's latest
// files. If the gate keeps the files on its own disk, backups without file content are skipped. If the files' location is
// unknown, p.Alternative is set to the newest backup with file content.
func (p *RestorePlan) bestBackup(newestFirst []backups.Backup) backups.Backup {
	lacksFiles := func(b backups.Backup) bool { return strings.HasSuffix(b.Series, withoutFilesSuffix) }
	withFiles := slices.DeleteFunc(slices.Clone(newestFirst), lacksFiles)
	best := newestFirst[0]

	switch {
	case !lacksFiles(best) || p.gate.HasUpstream:
	case len(withFiles) == 0:
		p.choice.Say("WARNING: no backup there has the content of files, so the gate needs its bucket or its directory of files")
	case p.gate.HasBucket:
		p.choice.Say("WARNING: the newest backup lacks the content of files. If the gate's bucket is lost too, give --until %s",
			withFiles[0].Time.Format(time.RFC3339))
	case p.gate.StoresUnknown:
		p.Alternative = withFiles[0].Path()
		p.choice.Say("WARNING: the newest backup lacks the content of files, so a gate with local files would restore %s. "+
			"Both are tested: %s", p.Alternative, HowToTestOnlyOneBackup)
	default:
		p.choice.Say("WARNING: the newer backup %s is passed over, because it lacks the content of files", best.Path())
		best = withFiles[0]
	}

	if best.Condition == backups.Damaged {
		p.choice.Say(`WARNING: some files were damaged when this backup was made. After the restore, "dcann gate file damaged" lists ` +
			"them, and a test restore of an earlier backup may give you good copies")
	}
	return best
}

// addJournal adds a journal to the plan. The location names either a live journal or one change file of a stored journal.
func (p *RestorePlan) addJournal(ctx context.Context, location string) error {
	if backups.IsJournalChangeFile(path.Base(location)) {
		catalog, err := p.choice.ListBackups(ctx, backups.ParentLocation(location))
		if err != nil {
			return err
		}
		return p.sources.addNamed(catalog, location, !p.gate.NoChanges)
	}

	f, err := os.Open(location)
	if err != nil {
		return backups.Usagef("%w", err)
	}
	p.opened = append(p.opened, f)
	p.sources.Live = append(p.sources.Live, f)
	p.Journals = append(p.Journals, location)
	return nil
}

// findPlainCopies records which files in p.sources.Live are only plain copies of a lost journal. It also records the directory of
// each copy, because change files in that directory may have later entries.
func (p *RestorePlan) findPlainCopies() {
	for _, f := range p.sources.Live {
		id, err := ReadJournalIDFrom(f) // if f is not a journal, the replay will report the error
		if err != nil || p.hasOriginal(id) {
			continue
		}
		p.choice.Say("%s is only a copy of a journal", f.Name())

		copied := JournalCopy{ID: id}
		if info, err := f.Stat(); err == nil {
			copied.Time = info.ModTime().UTC().Truncate(time.Second)
		}
		p.plain = append(p.plain, copied)
		p.folders = append(p.folders, backups.ParentLocation(f.Name()))
	}
}

// hasOriginal reports whether the plan has the journal with this ID in a file that is not a plain copy.
func (p *RestorePlan) hasOriginal(id string) bool {
	return slices.ContainsFunc(p.sources.Live, func(f *os.File) bool {
		found, _ := ReadJournalIDFrom(f)
		return found == id && !datedCopyName.MatchString(filepath.Base(f.Name()))
	})
}

// seemsRetired reports whether a journal copy ends so long before the backup that its gate had probably been retired. Only the
// backup's content can show for certain whether that gate was still running.
func (p *RestorePlan) seemsRetired(c JournalCopy) bool {
	return !c.Time.IsZero() && c.Time.Before(p.RecoveryPoint.Add(-retiredAfter))
}

// The method accepts reports whether the operator has agreed, with AcceptJournalCopyFlag, to treat a journal copy from the given
// time as complete.
func (p *RestorePlan) accepts(copied time.Time) bool {
	return !p.gate.AcceptedCopyTime.IsZero() && !copied.Before(p.gate.AcceptedCopyTime)
}

// The method distrusts reports whether a journal file must be treated as incomplete. A file is incomplete if it is a plain copy,
// or if it lacks entries that a stored copy has. Comparing lengths is not enough: a rolled-back journal may have grown longer
// than the stored copy. The operator can override the result with AcceptJournalCopyFlag.
func (p *RestorePlan) distrusts(live *os.File) bool {
	id, _ := ReadJournalIDFrom(live) // if the file is not a journal, the replay will report the error
	return slices.ContainsFunc(p.AllJournalCopies(), func(c JournalCopy) bool { return c.ID == id && !p.accepts(c.Time) })
}

// OldestCopyTime returns the earliest time among the journal copies, or zero if there are none.
func OldestCopyTime(copies []JournalCopy) time.Time {
	if len(copies) == 0 {
		return time.Time{}
	}
	return slices.MinFunc(copies, func(a, b JournalCopy) int { return a.Time.Compare(b.Time) }).Time
}

// DescriptionLines describes the plan for the operator.
func (p *RestorePlan) DescriptionLines() (lines []string) {
	lines = []string{"backup: " + p.Backup}
	if !p.RecoveryPoint.IsZero() {
		lines = p.PlanSummary.DescriptionLines()
	}
	for _, path := range p.Journals {
		lines = append(lines, "journal: "+path)
	}
	for _, c := range p.Copies {
		lines = append(lines, p.describeCopy(c))
	}

	accept := p.Accept.Format(time.RFC3339)
	switch {
	case len(p.Journals)+len(p.Copies) == 0:
		lines = append(lines, "journal: none, so all grants will be paused until their holders confirm them")
	case p.Accept.IsZero():
		return lines
	case p.accepts(p.Accept):
		return append(lines, "you have accepted that revocations after "+accept+" may be lost")
	default:
		lines = append(lines,
			"revocations after "+accept+" may be lost, so all grants will be paused until their holders confirm them",
			"to accept that loss and keep the grants working, restore with --"+AcceptJournalCopyFlag+" "+accept)
	}
	if p.gate.HasUpstream {
		lines = append(lines, CancelledInvitationsWarning)
	}
	return lines
}

func (p *RestorePlan) describeCopy(c JournalCopy) string {
	if c.Time.IsZero() {
		return fmt.Sprintf("journal: the copy of %s is unusable or dated in the future, so all grants may be paused", c.ID)
	}

	line := fmt.Sprintf("journal: a copy of %s as of %s", c.ID, c.Time.Format(time.RFC3339))
	if p.seemsRetired(c) {
		line += "; it is needed only if its gate still ran at the backup"
	}
	return line
}

const withoutFilesSuffix = "-without-files"

// BackupSeriesName returns the name of a gate's backup series. Backups without files form a separate series, so that retention
// never deletes a backup with files in favour of one without.
func BackupSeriesName(provider registry.ID, withFiles bool) string {
	if withFiles {
		return backups.OrganisationSeriesName("gate", provider)
	}
	return backups.OrganisationSeriesName("gate", provider) + withoutFilesSuffix
}
