package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups/frames"
	"github.com/dcann/dcann/registry"
)

// RestoreSelector selects the files that a restore reads, according to the operator's options. A test restore takes the same
// options, and so reads the same files.
type RestoreSelector struct {
	*Input
	Destination string    // the directory or bucket to choose from
	File        string    // alternative to Destination: a backup that the operator named
	BackupDir   string    // the server's backup-dir, which may have later changes than the named files
	Timeline    string    // if empty, the latest timeline is used, provided that it is unambiguous
	Until       time.Time // zero: restore everything
	PlanOnly    bool      // only print the plan, and restore nothing
	Print       func(PlanDescription) error

	// Backup is the path or URL of the selected backup. It is set when the restore of a gate or a connector is planned.
	Backup     string
	candidates []Backup // the backups of the last RestorePlan, newest first
}

// PlanDescription is a restore plan as shown to the operator. DescriptionLines returns the text output, and the value's exported
// fields are the JSON output.
type PlanDescription interface{ DescriptionLines() []string }

// PlanRestore lists Destination and any further locations, and plans a restore from the files whose series name has the given prefix.
func (ch *RestoreSelector) PlanRestore(ctx context.Context, seriesPrefix string, extraLocations ...string) (RestorePlan, error) {
	catalog, err := ch.ListRestoreCandidates(ctx, append([]string{ch.Destination}, extraLocations...)...)
	if err != nil {
		return RestorePlan{}, err
	}

	plan, err := catalog.FilterBySeriesPrefix(seriesPrefix).PlanRestore(RestoreTarget{Timeline: ch.Timeline, Until: ch.Until, Now: ch.Now()})
	knowsAncestors := strings.HasPrefix(seriesPrefix, RegistrySeriesName("", "")) // a registry's restore checks the earlier timelines itself
	if len(plan.Earlier) > 0 && err == nil && !knowsAncestors {
		plan.warn("this is the latest timeline. If it is from a test restore, or began on an empty disk, "+
			"name an earlier one with --timeline: %s",
			FormatTimelines(plan.Earlier))
	}
	ch.sayWarnings(plan)
	ch.candidates = plan.Backups
	return plan, err
}

// ListExtraFilesInBackupDir returns the files in BackupDir that the given catalog lacks. The directory may have been lost in the
// disaster, so a failure is only a warning.
func (ch *RestoreSelector) ListExtraFilesInBackupDir(ctx context.Context, alreadyListed Catalog) Catalog {
	if ch.BackupDir == "" || ch.BackupDir == ch.Destination || ch.File != "" && ch.File != "-" && ch.BackupDir == ParentLocation(ch.File) {
		return Catalog{}
	}

	// Probe with a short timeout first. Otherwise, if the bucket or network share is gone, this optional listing would wait for
	// the restore's full retry period.
	err := ch.probe(ctx, ch.BackupDir)
	var c Catalog
	if err == nil {
		c, err = ch.ListRestoreCandidates(ctx, ch.BackupDir)
	}
	if err != nil {
		ch.Say("WARNING: backup-dir cannot be listed, so any later changes in it are left out: %v", err)
		return Catalog{}
	}

	sizes := map[string]int64{}
	for _, f := range alreadyListed.files {
		sizes[f.Name] = f.Size
	}
	isGiven := func(f File) bool { return f.Size > 0 && sizes[f.Name] == f.Size }
	c.Backups = slices.DeleteFunc(c.Backups, func(b Backup) bool { return isGiven(b.File) })
	c.Changes = slices.DeleteFunc(c.Changes, func(f ChangeFile) bool { return isGiven(f.File) })
	c.JournalChanges = slices.DeleteFunc(c.JournalChanges, func(p JournalChangeFile) bool { return isGiven(p.File) })
	return c
}

// probe returns an error if a location cannot be listed within ShortRetry, or within a shorter --retry.
func (ch *RestoreSelector) probe(ctx context.Context, location string) error {
	env := ch.WithDefaultRetryPeriod(ShortRetry)
	env.Retry = new(min(*env.Retry, ShortRetry))
	env.listLimit = max(*env.Retry, startupWait)
	from, err := openStore(env, location, 0)
	if err != nil {
		return err
	}
	defer from.close()

	_, err = from.list(ctx, "no-such-file", "")
	return err
}

// Open opens a backup. If the backup is in the last RestorePlan, it uses Input.OpenCatalogFile, which has stricter checks.
// Otherwise it uses Input.Open.
func (ch *RestoreSelector) Open(ctx context.Context, location string) (*Reader, error) {
	if i := slices.IndexFunc(ch.candidates, func(b Backup) bool { return b.Path() == location }); i >= 0 {
		return ch.OpenCatalogFile(ctx, ch.candidates[i].File)
	}
	return ch.Input.Open(ctx, location)
}

// PlanConnectorRestore chooses the newest backup of a company's connector, and prints the plan unless the operator has named a file.
func (ch *RestoreSelector) PlanConnectorRestore(ctx context.Context, company registry.ID) error {
	if ch.File != "" {
		return ch.SelectExplicitBackupFile()
	}

	plan, err := ch.PlanRestore(ctx, OrganisationSeriesName("connector", company))
	if err != nil {
		return err
	}
	ch.Backup = plan.Backups[0].Path()
	return ch.Print(plan.Summarise(ch.Env, plan.Backups[0], time.Time{}))
}

// SelectExplicitBackupFile selects the backup file that the operator named, and fails if --timeline or --until is also set. Use
// it for servers without change files.
func (ch *RestoreSelector) SelectExplicitBackupFile() error {
	if ch.Timeline != "" || !ch.Until.IsZero() {
		return Usagef("--timeline and --until choose among backups: name their directory or bucket in place of one backup")
	}
	ch.Backup = ch.File
	return nil
}

// PlanSummary is the summary of a restore plan that is shown to the operator.
type PlanSummary struct {
	Timeline    string `json:"timeline"`
	Backup      string `json:"backup"`
	ChangeFiles int    `json:"changeFiles,omitzero"`
	// RecoveryPoint is estimated from the file names. It is zero if the restore reports the recovery point itself.
	RecoveryPoint time.Time `json:"recoveryPoint"`
}

// Summarise describes a restore from b, one of the plan's backups. It warns about files that exist only as old object versions.
func (p RestorePlan) Summarise(env Env, b Backup, restoreUntil time.Time) PlanSummary {
	o := PlanSummary{Timeline: p.Timeline.ID, Backup: b.Path(), RecoveryPoint: b.Time}
	files := []File{b.File}

	isPastUntil := func() bool { return !restoreUntil.IsZero() && o.RecoveryPoint.After(restoreUntil) }

	for _, f := range follow(b.Index, p.Changes) {
		if isPastUntil() {
			break
		}
		files = append(files, f.File)
		o.ChangeFiles++
		if f.Time.After(o.RecoveryPoint) {
			o.RecoveryPoint = f.Time
		}
	}
	if isPastUntil() {
		o.RecoveryPoint = restoreUntil.UTC()
	}

	env.WarnOfOldObjectVersions(files)
	return o
}

// WarnOfOldObjectVersions warns if any of the files exists in its bucket only as an old object version.
func (e Env) WarnOfOldObjectVersions(files []File) {
	replaced := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.version == "" })
	if len(replaced) > 0 {
		e.Say("WARNING: the restore reads the first versions of files that were later deleted or overwritten: %d, such as %s",
			len(replaced), replaced[0].Path())
	}
}

// DescriptionLines returns the summary as lines of text.
func (o PlanSummary) DescriptionLines() []string {
	lines := []string{"timeline: " + cmp.Or(o.Timeline, "none is named"), "backup: " + o.Backup}
	if o.ChangeFiles > 0 {
		lines = append(lines, fmt.Sprint("change files: ", o.ChangeFiles))
	}
	if o.RecoveryPoint.IsZero() {
		return lines
	}
	return append(lines, "recovery point: about "+o.RecoveryPoint.Format(time.RFC3339))
}

// SuggestOlderBackup takes the error for an unusable gate or connector backup, and adds advice on restoring an older backup.
// These servers have no change files for their data, so an older backup always loses data, and only the operator may choose it.
func (ch *RestoreSelector) SuggestOlderBackup(err error) error {
	lacksKey := errors.Is(err, ErrNoKey) || errors.Is(err, ErrWrongKey)
	fileFailed := IsAccessError(err) || errors.Is(err, ErrDamaged) || errors.Is(err, ErrNotEncrypted) ||
		errors.Is(err, frames.ErrDamaged)
	if !fileFailed || lacksKey || errors.Is(err, context.Canceled) {
		return err
	}

	i := slices.IndexFunc(ch.candidates, func(b Backup) bool { return b.Path() == ch.Backup })
	if i < 0 || i+1 == len(ch.candidates) {
		return err
	}
	return fmt.Errorf("%w. If %s stays unusable, --until %s restores the backup before it, and loses what has changed since",
		err, ch.Backup, ch.candidates[i+1].Time.Format(time.RFC3339))
}
