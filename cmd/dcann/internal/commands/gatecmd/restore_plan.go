package gatecmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/resolver/gate"
)

// This file chooses the backup and the journals of a restore.

const acceptFlag = "accept-journal-copy"

const settingsAdvice = "to test only the right backup, give the gate's settings data and bucket"

// restorePlan is what a restore reads.
type restorePlan struct {
	backups.Outline                       // only its Backup is set if the operator has named that file
	Journals        []string              `json:"journals"` // the paths of the live ones
	Copies          []backups.JournalCopy `json:"journalCopies"`
	Accept          time.Time             `json:"acceptJournalCopy,omitzero"` // the value of acceptFlag that prevents a pause

	accepted    time.Time // its value as given
	alternative string    // a second backup that a test restore reads, because the real one might choose it
	chosenFrom  backups.Plan
	sources     backups.Journals
	catalogs    []backups.Catalog
}

func (p *restorePlan) close() {
	for _, f := range p.sources.Live {
		_ = f.Close()
	}
	for _, c := range p.catalogs {
		c.Close()
	}
}

// makePlan fills o.plan, which the caller closes. Unless only the plan is wanted, it also reads the copies of journals, so that
// their times are certain before anything is written.
func (o *restoreOptions) makePlan(ctx context.Context, a *program.Session) error {
	p := &o.plan
	for _, location := range o.replay {
		if err := o.addJournal(ctx, a, location); err != nil {
			return err
		}
	}
	if err := o.chooseBackup(ctx, a); err != nil {
		return err
	}
	o.checkPlainCopies(ctx, a)

	if !o.choice.PlanOnly {
		if err := p.sources.Verify(ctx, a, &o.input); err != nil {
			return err
		}
	}
	p.Copies = p.sources.Copies(a.Now())
	for _, c := range p.Copies {
		c.SayWarnings(a)
	}

	needed := slices.DeleteFunc(slices.Clone(p.Copies), p.seemsRetired)
	if len(needed) == 0 && len(p.Journals) == 0 {
		needed = p.Copies
	}
	p.Accept = oldestTime(needed)
	return nil
}

// chooseBackup sets the plan's outline, and adds the journals that are stored with that backup.
func (o *restoreOptions) chooseBackup(ctx context.Context, a *program.Session) error {
	if o.choice.File != "" {
		o.plan.Backup = o.choice.File
		return o.choice.CheckNamedFile()
	}

	plan, catalog, err := o.choice.Plan(ctx, a, &o.input, seriesPrefix(o.settings))
	o.plan.catalogs = append(o.plan.catalogs, catalog)
	if err != nil {
		return err
	}

	b := o.bestBackup(a, plan.Backups)
	o.plan.chosenFrom = plan
	o.plan.Outline = plan.Outline(a, b, time.Time{})
	return o.choice.AddJournals(a, catalog, plan, b, &o.plan.sources)
}

// bestBackup takes the newest backup, also a damaged one: an older one would lose every customer's latest files. It passes over
// backups without files if the files were on the gate's own disk. A test restore without the gate's settings cannot know that, so
// its plan gets both backups.
func (o *restoreOptions) bestBackup(a *program.Session, newestFirst []backups.Backup) backups.Backup {
	lacksFiles := func(b backups.Backup) bool { return strings.HasSuffix(b.Series, withoutFilesSuffix) }
	withFiles := slices.DeleteFunc(slices.Clone(newestFirst), lacksFiles)
	best := newestFirst[0]

	switch stores := o.role.stores; {
	case !lacksFiles(best) || stores.upstream != "":
	case len(withFiles) == 0:
		a.Say("WARNING: no backup there has the content of files, so the gate needs its bucket or its directory of files")
	case stores.bucket != "":
		a.Say("WARNING: the newest backup lacks the content of files. If the gate's bucket is lost too, give --until %s",
			withFiles[0].Time.Format(time.RFC3339))
	case o.rehearsal.Wanted() && o.settings.Service.Data == "":
		o.plan.alternative = withFiles[0].Path()
		a.Say("WARNING: the newest backup lacks the content of files, so a gate without a bucket would restore %s. "+
			"Both are tested: %s", o.plan.alternative, settingsAdvice)
	default:
		a.Say("WARNING: the newer backup %s is passed over, because it lacks the content of files", best.Path())
		best = withFiles[0]
	}

	if best.Condition == backups.Damaged {
		a.Say(`WARNING: some files were damaged when this backup was made. After the restore, "dcann gate file damaged" lists ` +
			"them, and the rehearsal of an earlier backup may give you good copies")
	}
	return best
}

// addJournal adds a live journal to the plan, or the journal of a piece.
func (o *restoreOptions) addJournal(ctx context.Context, a *program.Session, location string) error {
	p := &o.plan
	if backups.IsPiece(location) {
		catalog, err := backups.ReadCatalog(ctx, a, o.input.Settings, backups.Parent(location))
		if err != nil {
			return err
		}
		p.catalogs = append(p.catalogs, catalog)
		return p.sources.AddNamed(catalog, location)
	}

	f, err := os.Open(location)
	if err != nil {
		return program.Usage(err)
	}
	p.sources.Live = append(p.sources.Live, f)
	p.Journals = append(p.Journals, location)
	return nil
}

// checkPlainCopies adds the pieces beside each plain copy that stands in for a lost journal, because they may have later entries.
// If they have none, the copy counts as complete: scripts for 0.14.0 accept a copy by naming it.
func (o *restoreOptions) checkPlainCopies(ctx context.Context, a *program.Session) {
	p := &o.plan
	for _, f := range p.sources.Live {
		id, err := backups.JournalID(f) // the replay reports a file that is no journal
		if err != nil || p.hasOriginal(id) {
			continue
		}
		a.Say("WARNING: %s is only a copy of a journal, so a grant that was revoked after its last entry may work again", f.Name())

		catalog, err := backups.ReadCatalog(ctx, a, o.input.Settings, backups.Parent(f.Name()))
		if err != nil {
			a.Say("WARNING: cannot look for later entries beside that copy: %v", err)
			continue
		}
		p.catalogs = append(p.catalogs, catalog)
		p.sources.AddPiecesOf(a, catalog, id, p.Backup)
	}
}

// hasOriginal reports whether the plan has a journal in a file that is not a plain copy.
func (p *restorePlan) hasOriginal(id string) bool {
	return slices.ContainsFunc(p.sources.Live, func(f *os.File) bool {
		found, _ := backups.JournalID(f)
		return found == id && !backups.IsPlainCopy(f.Name())
	})
}

// seemsRetired reports whether a copy ends long before the backup. Only the backup's content says whether its gate still ran.
func (p *restorePlan) seemsRetired(c backups.JournalCopy) bool {
	return !c.Time.IsZero() && c.Time.Before(p.RecoveryPoint.Add(-backups.RetiredAfter))
}

// accepts reports whether the operator has accepted a copy of this time.
func (p *restorePlan) accepts(copied time.Time) bool {
	return !p.accepted.IsZero() && !copied.Before(p.accepted)
}

// distrusts reports whether a live journal lacks entries of a copy that the operator has not accepted. It is itself an older
// copy, or was rolled back. So it is not complete, even if it has outgrown that copy.
func (p *restorePlan) distrusts(live *os.File) bool {
	id, _ := backups.JournalID(live) // the replay reports a file that is no journal
	return slices.ContainsFunc(p.Copies, func(c backups.JournalCopy) bool { return c.ID == id && !p.accepts(c.Time) })
}

func oldestTime(copies []backups.JournalCopy) time.Time {
	if len(copies) == 0 {
		return time.Time{}
	}
	return slices.MinFunc(copies, func(a, b backups.JournalCopy) int { return a.Time.Compare(b.Time) }).Time
}

// Lines returns the text of the plan.
func (p *restorePlan) Lines() (lines []string) {
	if !p.RecoveryPoint.IsZero() {
		lines = p.Outline.Lines()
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
	case p.accepts(p.Accept):
		lines = append(lines, "you have accepted that revocations after "+accept+" may be lost")
	default:
		lines = append(lines,
			"revocations after "+accept+" may be lost, so all grants will be paused until their holders confirm them",
			"to accept that loss and keep the grants working, restore with --"+acceptFlag+" "+accept)
	}
	return lines
}

func (p *restorePlan) describeCopy(c backups.JournalCopy) string {
	if c.Time.IsZero() {
		return fmt.Sprintf("journal: the copy of %s is unusable or dated in the future, so all grants may be paused", c.ID)
	}

	line := fmt.Sprintf("journal: a copy of %s as of %s", c.ID, c.Time.Format(time.RFC3339))
	if p.seemsRetired(c) {
		line += "; it is needed only if its gate still ran at the backup"
	}
	return line
}

// explainPause names each journal for which a restore has paused the grants, and says how to avoid the pause.
func (o *restoreOptions) explainPause(a *program.Session, done gate.Restored) {
	var unaccepted []backups.JournalCopy
	missing := len(done.Journals()) == 0
	for _, j := range done.Journals() {
		switch j.State {
		case gate.JournalCopy:
			i := slices.IndexFunc(o.plan.Copies, func(c backups.JournalCopy) bool { return c.ID == j.ID })
			if i >= 0 {
				unaccepted = append(unaccepted, o.plan.Copies[i])
			}
		case gate.JournalShort:
			missing = true
			a.Say("the journal %s has %d bytes, but had %d at the backup, so it counts as missing", j.ID, j.Size, j.SizeAtBackup)
		case gate.JournalMissing:
			missing = true
			a.Say("the journal %s is missing", j.ID)
		}
	}

	remedy := "each gate's journal as --replay"
	if oldest := oldestTime(unaccepted); !missing && !oldest.IsZero() {
		remedy = "--" + acceptFlag + " " + oldest.Format(time.RFC3339)
	} else if o.choice.File != "" {
		remedy += ", or with the directory or bucket of the backups in place of the file"
	}

	switch {
	case o.rehearsal.Wanted():
		a.Say("to avoid the pause, restore with %s", remedy)
	case o.role.stores.store != "":
		a.Say("to avoid the pause, do not start the gate: restore again into an empty database, with %s", remedy)
	default:
		a.Say("to avoid the pause, do not start the gate: remove %s, and restore again with %s",
			filepath.Join(o.settings.Service.Data, rowsFile), remedy)
	}
}
