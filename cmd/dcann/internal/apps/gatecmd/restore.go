package gatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/apps/gate/gatebackups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// restoreOptions are the flags of "dcann gate restore".
type restoreOptions struct {
	backupflags.Restore
	settings  *settings.Settings
	role      *role
	replay    []string
	migrate   bool
	noChanges bool
	accepted  time.Time

	plan *gatebackups.RestorePlan
}

func newRestoreCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "restore --config FILE [--identity KEY] [SOURCE]",
		Short: "restore a gate from a backup",
		Long: `Restores a backup from dcann gate backup into a new directory or an empty database. No gate may use
the target during the restore. If the command fails, rerun it. With a bucket or an upstream, start
the restored gate, then run dcann gate promote. The restore refuses to run if a running gate uses
the same --bucket.

To recover later revocations, deletions and blocks, the restore replays every gate's journal to the
end, even with --until. It reads this gate's journal (--revocations) and those given with --replay.
For the others, it uses the copies in backup-dir, and in SOURCE or beside it. If it cannot tell
whether a copy is from your gate or from a test restore, it refuses until you give --timeline or
--no-changes.

--no-changes reads only the named backup, this gate's journal, and the files given with --replay.
Use it after a break-in. Revocations and erasures that only other copies have are then undone.

A copy may miss recent revocations. So if a journal is missing or is only a copy, all grants are
paused until their holders confirm them. To keep grants working instead, run --plan, and pass the
copy time that it prints to --accept-journal-copy. The record of accesses since the backup is lost,
so the grants' frequency limits start counting again.

--migrate moves a single gate to other stores without losing writes. Take the backup while the gate
runs with --read-only. Keep the gate read-only until you restart it on the new stores, with the same
journal. The command rejects a backup that is older than the gate's last write.`,
		Example: `  dcann gate restore --config /etc/dcann/gate.yaml --plan
  dcann gate restore --config /etc/dcann/gate.yaml --identity backup-key.txt
  dcann gate restore --config gate.yaml --identity backup-key.txt --accept-journal-copy 2026-07-01T14:30:00Z
  dcann gate restore --config gate.yaml --rehearse ./scratch vault-2026-07-01.backup
  dcann gate restore --data ./new --replay ./old/revocations vault-2026-07-01.backup`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	s := Kind.AddFlagsToSubcommand(a, c, "config", "data", "revocations", "store", "bucket", "bucket-endpoint", "bucket-region",
		"bucket-instance-role")
	o := &restoreOptions{settings: s, role: roleOf(s)}
	o.AllowSingleBackupPlan = true

	o.AddTo(c)
	c.Flags().StringArrayVar(&o.replay, "replay", nil,
		"another gate's journal, or a copy from dcann backup list; can be repeated")
	c.Flags().String(gatebackups.AcceptJournalCopyFlag, "",
		"keep grants working if the journal copies reach this `time`; later revocations are lost")
	c.Flags().BoolVar(&o.noChanges, "no-changes", false, "restore the named backup without looking for copies of journals")
	c.Flags().BoolVar(&o.migrate, "migrate", false,
		"move to other stores without loss; the gate must have been read-only since before the backup")
	c.RunE = func(c *cobra.Command, args []string) error {
		err := o.complete(c, args)
		if err == nil {
			err = runRestore(c.Context(), a, o)
		}
		return o.CloseAndRecordOutcome(c.Context(), "gate", err)
	}
	return c
}

func runRestore(ctx context.Context, a *program.Session, o *restoreOptions) (err error) {
	nextSecond := a.Now().Truncate(time.Second).Add(time.Second)

	data := o.settings.Service.Data
	stores := &o.role.stores
	o.plan, err = gatebackups.NewRestorePlan(ctx, &o.RestoreSelector, gatebackups.RestoreOptions{Provider: providerIn(o.settings), Replay: o.replay,
		AcceptedCopyTime: o.accepted,
		ServedTimelines:  servedTimelines(o.replay), Migrating: o.migrate, NoChanges: o.noChanges, IsTestRestore: o.IsTestRestore,
		HasUpstream: stores.upstream != "", HasBucket: stores.bucket != "", StoresUnknown: o.IsTestRestore && data == ""})
	defer o.plan.Close()
	if err != nil || o.PlanOnly {
		return err
	}

	backup, err := o.Open(ctx, o.plan.Backup)
	if err != nil {
		return err
	}
	defer backup.Close()

	if o.IsTestRestore {
		return o.TestRestore.Run(ctx, data, func(ctx context.Context, dir string) (backups.TestRestoreResult, error) {
			// Use the default stores, which are all under dir, and ignore the gate's store settings.
			done, err := o.restore(ctx, backup, new(storeSettings), dir)
			if err != nil {
				return backups.TestRestoreResult{}, program.ClassifyConfigError(backup.UnderlyingReadError(err))
			}

			found := o.findings(a, done)
			if err := o.testAlternative(ctx, dir, &found); err != nil {
				// The main backup passed the test. Clear its name, so that the error does not suggest an older backup.
				o.Backup = ""
				return found, fmt.Errorf("%s, which a gate with local files would restore: %w; %s",
					o.plan.Alternative, err, gatebackups.HowToTestOnlyOneBackup)
			}
			return found, nil
		})
	}

	if stores.bucket != "" && !o.migrate {
		a.Say("checking that no running gate uses the bucket, which can take half a minute")
	}
	done, err := o.restore(ctx, backup, stores, data)
	if err != nil {
		return program.ClassifyConfigError(backup.UnderlyingReadError(err))
	}

	lastbackup.EndTimeline(data)

	// Wait for the next second. If the restored gate's first backup file had the same timestamp as the old gate's last, the two
	// timelines would seem to overlap.
	o.WaitUntil(ctx, nextSecond)

	o.warn(a, done)
	return a.ReportSuccess(done, "restored the %s; later revocations replayed: %d; other acts: %d", describe(done), done.Revoked, done.Replayed)
}

// servedTimelines returns the timeline IDs recorded in the .origin files of these journals.
func servedTimelines(journals []string) (served []string) {
	for _, path := range journals {
		origin := admin.ReadJournalOrigin(path)
		if id, err := gatebackups.ReadJournalID(path); err == nil && id == origin.Journal {
			served = append(served, origin.Timeline)
		}
	}
	return served
}

// testAlternative tests a second backup that a real restore might choose, if the plan has one. It restores that backup into a
// temporary subdirectory of dir, and adds the backup's recovery point to *found.
func (o *restoreOptions) testAlternative(ctx context.Context, dir string, found *backups.TestRestoreResult) (err error) {
	if o.plan.Alternative == "" {
		return nil
	}

	backup, err := o.Open(ctx, o.plan.Alternative)
	if err != nil {
		return err
	}
	defer backup.Close()

	dir = filepath.Join(dir, "alternative")
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	withoutJournals := *o
	withoutJournals.plan = new(gatebackups.RestorePlan)
	done, err := withoutJournals.restore(ctx, backup, new(storeSettings), dir)
	if err != nil {
		return backup.UnderlyingReadError(err)
	}
	if done.Damaged > 0 || done.DamagedRows > 0 {
		return grant.Errorf(vault.Damaged, "some of its files or rows are damaged")
	}

	point := backups.RecoveryPoint{DataName: "a gate with local files", Time: done.Time, MaxAge: backups.MaxFullAge}
	found.RecoveryPoints = append(found.RecoveryPoints, point)
	return nil
}

// The method complete loads and validates the settings, and adds the gate's own journal to o.replay.
func (o *restoreOptions) complete(c *cobra.Command, args []string) (err error) {
	s := o.settings
	if err := cmp.Or(o.Configure(s.Session), s.ApplyEnvAndConfigFile(), o.role.stores.check()); err != nil {
		return err
	}
	if err := o.LocateBackup(s.Backups, args); err != nil {
		return err
	}
	o.accepted, err = backupflags.ParseTimeFlag(c, gatebackups.AcceptJournalCopyFlag)
	if err != nil {
		return err
	}

	switch {
	case o.noChanges && (o.File == "" || o.Timeline != "" || !o.Until.IsZero()):
		return errtag.Usagef("--no-changes restores one backup alone: name that backup, and leave out --timeline and --until")
	case o.migrate && o.File == "":
		return errtag.Usagef("--migrate needs the backup that you made while the gate was read-only: name that file")
	case o.IsTestRestore && o.migrate:
		return errtag.Usagef("--rehearse cannot be used with --migrate: leave out --migrate to test the backup")
	case !o.IsTestRestore && !o.PlanOnly && s.Service.Data == "":
		return errtag.Usagef("the restore needs the gate's data directory: give --config or --data")
	case s.Service.Data == "" && o.role.revocations == "":
		return nil // --plan and --rehearse can run without settings
	}

	journal := o.role.revocationsPath(s)
	_, err = os.Stat(journal)
	if o.migrate && (err != nil || len(o.replay) > 0) {
		return errtag.Usagef("--migrate cannot be used with --replay, and needs the gate's journal at %s: "+
			"set --revocations to the journal file of the old, read-only gate", journal)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		o.replay = append(o.replay, journal)
	}
	return nil
}

// The method restore loads the backup into the given stores, and replays the journals of o.plan.
func (o *restoreOptions) restore(ctx context.Context, backup io.Reader, stores *storeSettings, data string) (_ gate.RestoreResult, err error) {
	if err := stores.loadUpstream(data); err != nil {
		return gate.RestoreResult{}, err
	}

	options := gate.RestoreOptions{TempDir: data, IsTestRestore: o.IsTestRestore}
	options.Journals, options.JournalCopies = o.plan.OpenJournals(ctx)

	lock, err := httpservice.LockDir(data, slog.New(slog.NewTextHandler(o.settings.Session.Stderr, nil)))
	if err != nil {
		return gate.RestoreResult{}, err
	}
	defer lock.Release()
	to, err := stores.open(ctx, data)
	if err != nil {
		return gate.RestoreResult{}, err
	}
	defer func() { err = errors.Join(err, to.close()) }()

	if o.migrate {
		return gate.MigrateFromBackup(ctx, backup, to.rows, to.blobs, o.role.revocationsPath(o.settings))
	}
	return gate.Restore(ctx, backup, to.rows, to.blobs, options)
}

// warn prints what the restored gate lacks, and what its operator must still do.
func (o *restoreOptions) warn(a *program.Session, done gate.RestoreResult) {
	if done.Paused > 0 {
		a.Say("WARNING: a revocation journal is missing or may be incomplete, so %d grants are paused until their holders "+
			"confirm them. Any deletions, removals and blocks in its lost entries are undone", done.Paused)
		o.explainPause(a, done)
	}
	if done.Damaged > 0 || done.Customers == 0 {
		a.Say("%s", verdict(done))
	}
	if !done.Files && o.role.stores.upstream == "" {
		a.Say("WARNING: this backup does not include the customers' files: " +
			"the gate can serve files only if its bucket or its directory of files still has them")
	}
	if o.migrate {
		return
	}

	if o.role.stores.upstream != "" && lackedJournal(done) {
		a.Say("WARNING: %s", gatebackups.CancelledInvitationsWarning)
	}
	if err := o.role.checkJournalDir(o.settings); err != nil {
		a.Say("WARNING: %v", err)
	}
	a.Say("the access counts of grants are reset: a company may repeat the accesses that it has made since the backup")
	if o.role.stores.bucket != "" || o.role.stores.upstream != "" {
		a.Say(`the restored gate serves, but its jobs delete nothing in the bucket or the upstream until you run "dcann gate promote"`)
	}
}

// lackedJournal reports whether any journal that the restore needed was missing, truncated, or only available as a copy.
func lackedJournal(done gate.RestoreResult) bool {
	for _, j := range done.JournalReports() {
		if j.State == gate.JournalCopy || j.State == gate.JournalShort || j.State == gate.JournalMissing {
			return true
		}
	}
	return len(done.JournalReports()) == 0
}

// The method findings summarises a test restore, and warns about anything that the test could not check.
func (o *restoreOptions) findings(a *program.Session, done gate.RestoreResult) backups.TestRestoreResult {
	if done.Paused > 0 || len(o.replay)+len(o.plan.Copies) == 0 {
		a.Say("WARNING: a revocation journal is missing or may be incomplete, so a restore would pause %d grants, "+
			"and undo later deletions", done.Paused)
		o.explainPause(a, done)
	}
	if !done.Files {
		a.Say("WARNING: this backup does not include the customers' files, so they were not checked: test their own backups too")
	}
	if done.Customers == 0 {
		a.Say("%s", verdict(done))
	}

	found := backups.TestRestoreResult{Details: done}
	found.RecoveryPoints = []backups.RecoveryPoint{{DataName: "the gate", Time: done.Time, MaxAge: backups.MaxFullAge}}
	found.RecoveryPoints = append(found.RecoveryPoints, o.journalPoints(done)...)
	found.Summary = fmt.Sprintf("%s; customers: %d; damaged files: %d; damaged rows: %d; later revocations replayed: %d; other acts: %d",
		describe(done), done.Customers, done.Damaged, done.DamagedRows, done.Revoked, done.Replayed)
	if done.Damaged > 0 || done.DamagedRows > 0 {
		found.Problem = grant.Errorf(vault.Damaged, "some files or rows in this backup are damaged: keep your earlier backups, "+
			"since they may have intact copies")
	}
	return found
}

// journalPoints returns the recovery point of each journal that was missing, truncated, or only available as a copy.
func (o *restoreOptions) journalPoints(done gate.RestoreResult) (points []backups.RecoveryPoint) {
	if len(done.JournalReports()) == 0 && len(o.plan.Journals) == 0 {
		return []backups.RecoveryPoint{{DataName: "the gate's journal", Time: o.plan.Accept, MaxAge: backups.MaxIncrementalAge}}
	}

	for _, j := range done.JournalReports() {
		point := backups.RecoveryPoint{DataName: "the journal " + j.ID, MaxAge: backups.MaxIncrementalAge}
		i := slices.IndexFunc(o.plan.Copies, func(c gatebackups.JournalCopy) bool { return c.ID == j.ID })

		switch {
		case j.State == gate.JournalMissing || j.State == gate.JournalShort:
			points = append(points, point)
		case i >= 0:
			point.Time = o.plan.Copies[i].Time
			points = append(points, point)
		}
	}
	return points
}

// explainPause lists the missing or truncated journals that made the restore pause all grants, and explains how to avoid the
// pause.
func (o *restoreOptions) explainPause(a *program.Session, done gate.RestoreResult) {
	var unaccepted []gatebackups.JournalCopy
	missing := len(done.JournalReports()) == 0
	for _, j := range done.JournalReports() {
		switch j.State {
		case gate.JournalCopy:
			copies := o.plan.AllJournalCopies()
			i := slices.IndexFunc(copies, func(c gatebackups.JournalCopy) bool { return c.ID == j.ID })
			if i >= 0 {
				unaccepted = append(unaccepted, copies[i])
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
	if oldest := gatebackups.OldestCopyTime(unaccepted); !missing && !oldest.IsZero() {
		remedy = "--" + gatebackups.AcceptJournalCopyFlag + " " + oldest.Format(time.RFC3339)
	} else if o.File != "" {
		remedy += ", or with the directory or bucket of the backups in place of the file"
	}

	switch {
	case o.IsTestRestore:
		a.Say("to avoid the pause, restore with %s", remedy)
	case o.role.stores.store != "":
		a.Say("to avoid the pause, do not start the gate: restore again into an empty database, with %s", remedy)
	default:
		a.Say("to avoid the pause, do not start the gate: remove %s, and restore again with %s",
			filepath.Join(o.settings.Service.Data, rowsFile), remedy)
	}
}
