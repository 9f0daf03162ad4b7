package operatorcmd

import (
	"cmp"
	"context"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/s3"
)

type backupListOptions struct {
	newest   bool
	timeline string
}

func newBackupListCommand(a *program.Session) *cobra.Command {
	var o backupListOptions
	c := &cobra.Command{
		Use:   "list [--config FILE] [DIR | BUCKET]",
		Short: "list the backups in a directory or a bucket",
		Long: `Lists the backups, each node's last change file, and the copies of a gate's journal, oldest first.
The location defaults to the backup-dir setting. Only file names are read; to verify a file, use
dcann backup show. "noncurrent" marks a file that a bucket has only as an old version.

--newest prints only the path of the latest backup that is not stale, damaged, empty or dated in the
future. Like dcann restore, it fails if two timelines overlap.`,
		Example: `  dcann backup list --config /etc/dcann/node.yaml
  dcann backup list /var/backups/dcann`,
		Args:        cli.OptionalArg("DIR"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	addAnyConfig(c)
	c.Flags().BoolVar(&o.newest, "newest", false, "print only the path of the newest good backup")
	c.Flags().StringVar(&o.timeline, "timeline", "", "list only the timeline with this `ID`")

	c.RunE = func(c *cobra.Command, args []string) error {
		settings, err := settingsToRead(a, c, args)
		if err != nil {
			return err
		}
		if len(args) > 0 {
			settings.Dir = args[0]
		}
		return runBackupList(c.Context(), a, o, settings)
	}
	return c
}

func addAnyConfig(c *cobra.Command) {
	c.Flags().String("config", "", "configuration `file` of the node, gate or connector, for backup-dir and bucket credentials")
}

// settingsToRead returns the backup settings in the file that --config names (see addAnyConfig). If the command's argument is a
// local path, no settings are needed, and the result is empty.
func settingsToRead(a *program.Session, c *cobra.Command, args []string) (settings.BackupSettings, error) {
	if len(args) > 0 && !s3.IsURL(args[0]) {
		return settings.BackupSettings{}, nil
	}

	config := c.Flags().Lookup("config")
	if err := a.SetFlagFromEnv(config); err != nil {
		return settings.BackupSettings{}, err
	}
	return settings.ReadBackupSettings(a, config.Value.String())
}

func runBackupList(ctx context.Context, a *program.Session, o backupListOptions, where settings.BackupSettings) error {
	if where.Dir == "" {
		return errtag.Usagef("dcann backup list expects DIR or a bucket, or a --config with the setting backup-dir")
	}
	in := backups.Input{Env: backupflags.NewBackupEnv(a, where)}
	defer in.Close()
	catalog, err := in.ListBackups(ctx, where.Dir)
	if err != nil {
		return err
	}

	if o.newest {
		path, err := catalog.NewestBackupPath(in.Env, o.timeline)
		if err != nil {
			return err
		}
		return a.Show(map[string]string{"file": path}, func(w io.Writer) { _ = program.PrintLine(w, "%s", path) })
	}

	files := []backups.ListEntry{}
	rows := [][]string{{"KIND", "TIME", "FILE", "TIMELINE", "NOTE"}}
	for _, f := range catalog.EntriesForDisplay() {
		if o.timeline != "" && f.Timeline != o.timeline {
			continue
		}

		note := strings.TrimPrefix(string(f.Condition), ".")
		if f.Noncurrent {
			note = strings.TrimSpace(note + " noncurrent")
		}
		files = append(files, f)
		rows = append(rows, []string{f.Kind, f.Time.Format(time.RFC3339), f.Path, cmp.Or(f.Timeline, "-"), cmp.Or(note, "-")})
	}
	return a.Show(map[string]any{"files": files}, func(w io.Writer) { program.PrintTable(w, rows) })
}
