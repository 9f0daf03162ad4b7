package backupflags

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
)

// Restore holds the flags and the argument of a restore command.
type Restore struct {
	backups.RestoreSelector
	TestRestore           backups.TestRestore
	IsTestRestore         bool
	AllowSingleBackupPlan bool // allow --plan when SOURCE is a single backup

	session    *program.Session
	identities IdentityFiles
}

const restoreHelp = `

SOURCE is a directory or s3://BUCKET/PREFIX, and defaults to the backup-dir setting. The command
selects the files and prints its plan; --plan stops there. SOURCE can also be a single backup, or -
for standard input. Encrypted files need --identity.

--rehearse DIR runs a test restore, which is safe next to a running server. It restores into DIR,
verifies the copy, and reports the result and the duration. It only reads the backups, and never
writes to the locations in your configuration. The copy is unencrypted, so delete it afterwards.

For scheduled tests, add --unattended, which deletes the copy, and fails if the recovery point is
older than --max-age. Run it on a machine that hosts no server. Give that machine its own key, and
add the key as a second backup recipient.

If two timelines overlap, as after starting a server on a test restore, you must choose one with
--timeline. If a file is damaged or unreadable, the command uses others that reach the same recovery
point. It retries an unavailable bucket for 5 minutes, and resumes where it stopped; --retry changes
that limit.`

// AddTo registers the flags, their help and the optional SOURCE argument on c. The command must call Configure, LocateBackup and
// CloseAndRecordOutcome.
func (r *Restore) AddTo(c *cobra.Command) {
	c.Long += restoreHelp
	c.Args = cli.OptionalArg("SOURCE")
	r.identities.AddTo(c)

	f := c.Flags()
	f.StringVar(&r.Timeline, "timeline", "", "restore the timeline with this `ID`, from dcann backup list")
	f.String("until", "", "restore only data up to this `time`, such as 2026-07-01T14:30:00Z")
	f.BoolVar(&r.PlanOnly, "plan", false, "only print the names of the files that would be restored")
	f.StringVar(&r.TestRestore.Dir, "rehearse", "", "run a test restore in this scratch `directory`, which must be new or empty")
	program.EditedFile.MarkFlagAsOutput(f, "rehearse")
	f.BoolVar(&r.TestRestore.Unattended, "unattended", false,
		"with --rehearse: delete the copy, and fail if the recovery point is too old")
	f.DurationVar(&r.TestRestore.MaxAge, "max-age", 0,
		"with --unattended: maximum age of the recovery point (default 1h; 30h for a gate's or a connector's full backup)")
	f.StringVar(&r.TestRestore.MetricsFile, "metrics-file", "",
		"with --unattended: write the result to this `file`, for Prometheus's node exporter")
	program.MetricsFile.MarkFlagAsOutput(f, "metrics-file")
}

// Configure binds r to a session, and rejects conflicting flags.
func (r *Restore) Configure(s *program.Session) error {
	f := s.Command.Flags()
	r.session = s
	r.Print = r.printPlan
	// Changed is true even if the value is empty. This keeps an unset shell variable from turning a test into a real restore.
	r.IsTestRestore = f.Changed("rehearse")
	r.TestRestore.Env = backups.Env{Now: s.Now, Say: s.Say}
	r.TestRestore.Began = s.Now()
	r.TestRestore.Log = slog.New(slog.NewTextHandler(s.Stderr, nil))
	r.TestRestore.Report = r.printFindings

	switch {
	case r.TestRestore.Unattended && (!r.IsTestRestore || f.Changed("plan")):
		return errtag.Usagef("--unattended works only with --rehearse, and without --plan")
	case !r.TestRestore.Unattended && (f.Changed("max-age") || f.Changed("metrics-file")):
		return errtag.Usagef("--max-age and --metrics-file work only with --rehearse and --unattended")
	case f.Changed("max-age") && r.TestRestore.MaxAge <= 0:
		return errtag.Usagef("--max-age is %s: expected a positive duration, such as 30h", r.TestRestore.MaxAge)
	}
	return nil
}

// LocateBackup determines the backup source from args, or else from the backup-dir setting. An empty argument is an error,
// because it may come from an unset shell variable and must not start a restore.
func (r *Restore) LocateBackup(backupSettings settings.BackupSettings, args []string) error {
	r.Input = r.identities.NewBackupInput(r.session, backupSettings)
	r.Env = r.WithDefaultRetryPeriod(backups.LongRetry)
	r.BackupDir = backupSettings.Dir
	r.Timeline = strings.ToLower(input.CleanToken(r.Timeline))

	switch {
	case len(args) == 0 && backupSettings.Dir == "":
		return errtag.Usagef("the setting backup-dir is not set: name the directory or the bucket with the backups, or one backup")
	case len(args) == 0:
		r.Destination = backupSettings.Dir
	case args[0] == "":
		return errtag.Usagef("SOURCE is empty: expected a directory, a bucket or a backup")
	case backups.IsDirOrBucket(args[0]):
		r.Destination = args[0]
	case r.PlanOnly && !r.AllowSingleBackupPlan:
		return errtag.Usagef("--plan chooses among files, but SOURCE is no directory or bucket: dcann backup show describes one backup")
	default:
		r.File = args[0]
	}

	var err error
	r.Until, err = ParseTimeFlag(r.session.Command, "until")
	return err
}

// CloseAndRecordOutcome closes the connections, and records the outcome of an unattended test restore. It returns restoreErr,
// with any advice added.
func (r *Restore) CloseAndRecordOutcome(ctx context.Context, serverName string, restoreErr error) error {
	if r.Input != nil {
		r.Close()
	}
	return r.TestRestore.WriteMetrics(ctx, serverName, r.SuggestOlderBackup(restoreErr))
}

// ParseTimeFlag parses the named flag as a time, and returns the zero time if the flag is unset. It requires a time zone, because
// a wrong guess could lose hours of data.
func ParseTimeFlag(c program.Command, flagName string) (time.Time, error) {
	flag := c.Flags().Lookup(flagName)
	if !flag.Changed {
		return time.Time{}, nil
	}

	text := strings.ToUpper(input.CleanToken(flag.Value.String()))
	text = strings.NewReplacer("UTC", "Z", "T", "").Replace(text)
	for _, clock := range []string{"15:04:05Z07:00", "15:04:05Z0700", "15:04Z07:00", "15:04Z0700"} {
		if t, err := time.Parse(time.DateOnly+clock, text); err == nil && !t.IsZero() {
			return t, nil
		}
	}
	return time.Time{}, errtag.Usagef("--%s is %q: expected a date, a time and its zone, "+
		"such as 2026-07-01T14:30:00Z or 2026-07-01T16:30+02:00", flagName, flag.Value)
}

// printPlan prints the restore plan: as the command's result with --plan, and otherwise as progress messages.
func (r *Restore) printPlan(plan backups.PlanDescription) error {
	if r.PlanOnly {
		return r.show(plan, plan.DescriptionLines()...)
	}

	for _, line := range plan.DescriptionLines() {
		r.Say("%s", line)
	}
	return nil
}

func (r *Restore) printFindings(found backups.TestRestoreResult, dir string, took time.Duration) error {
	verdict := "passed"
	if found.Problem != nil {
		verdict = "found problems"
	}
	shown := map[string]any{"passed": found.Problem == nil, "directory": dir, "seconds": took.Seconds(), "found": found.Details}
	return r.show(shown, found.Summary, fmt.Sprintf("the test restore %s after %s", verdict, took))
}

func (r *Restore) show(result any, lines ...string) error {
	return r.session.Show(result, func(w io.Writer) {
		for _, line := range lines {
			_ = program.PrintLine(w, "%s", line)
		}
	})
}
