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
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
)

func newBackupCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "backup (--to FILE | --dir DIR)",
		Short: "copy a running gate into one file",
		Long: `Copies the places, files, grants and receipts as of one moment, while the gate goes on. The files in
the vault of --upstream are not in it.

A damaged file stops no backup of the others: the backup is written, and the exit code is 1.

A backup has all your customers' data, and none of the gate's keys. It lacks later revocations,
deletions and blocks: a restore takes them from the gate's journal, the file of --revocations.`,
		Example: `  dcann gate backup --config gate.yaml --to vault-2026-07-01.backup
  dcann gate backup --config gate.yaml --dir /var/backups/dcann-gate --keep 7 --recipient age1…`,
		Args: cli.Exactly(),
	}

	var output backups.Output
	withoutFiles := c.Flags().Bool("without-files", false,
		"leave out the content of files, for a bucket that has backups of its own")
	atGate(a, c, func(ctx context.Context, o *operator, _ []string) error {
		return runBackup(ctx, o, &output, *withoutFiles)
	})

	output.AddTo(c)
	return c
}

func runBackup(ctx context.Context, o *operator, output *backups.Output, withoutFiles bool) error {
	var result backups.Result
	err := output.Save(ctx, o.Session, backups.Source{
		Copy: func(w io.Writer) (_ backups.Result, err error) {
			result, err = o.backup(ctx, w, withoutFiles)
			return result, err
		},
		Report: func() error { return o.call(ctx, pathBackupDone, call{}, new(call)) },
	})
	if err != nil {
		return err
	}

	if result.Condition == backups.Damaged { // a script that saw success would rotate the good backups away
		return grant.Errorf(vault.Damaged, "the backup was written, but some files are damaged: keep this backup, "+
			"and keep your earlier backups too, since they may have intact copies")
	}
	return nil
}

// backup writes the gate's backup to w. It returns no error only if the backup is whole.
func (o *operator) backup(ctx context.Context, w io.Writer, withoutFiles bool) (backups.Result, error) {
	body, err := o.send(ctx, pathBackup, call{WithoutFiles: withoutFiles})
	if err != nil {
		return backups.Result{}, err
	}
	defer body.Close()

	out := &countingWriter{w: w, progress: o.Progress("backup")}
	defer out.progress.End()

	got, err := verify(ctx, io.TeeReader(body, out))
	result := backupResult(got, out.done)
	result.History = lastbackup.HistoryOf(body.answer.Header)
	return result, cmp.Or(body.failure, err)
}

func backupResult(got gate.Restored, size int64) backups.Result {
	result := backups.Result{
		Summary: fmt.Sprintf("%s, %s, %s", describe(got), cli.ByteCount(size), verdict(got)),
		Series:  backups.SeriesOf("gate", got.Provider),
	}
	if !got.Files { // it must not displace a backup that has them
		result.Series += "-without-files"
	}

	switch {
	case got.Damaged > 0:
		result.Condition = backups.Damaged
	case got.Customers == 0:
		result.Condition = backups.Empty
	}
	return result
}

func describe(r gate.Restored) string {
	files := "with"
	if !r.Files {
		files = "without"
	}
	return fmt.Sprintf("backup of %s as of %s, %s the content of files", r.Provider, r.Time.Format(time.RFC3339), files)
}

// countingWriter shows how much it has written.
type countingWriter struct {
	w        io.Writer
	progress *cli.Progress
	done     int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.done += int64(n)
	c.progress.At(c.done, 0)
	return n, err
}

func newRestoreCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "restore BACKUP",
		Short: "fill the empty store of a gate from a backup",
		Long: `Puts what dcann gate backup wrote into a new directory, or into an empty database. BACKUP is a file,
or - for standard input. No gate may run there meanwhile. After a failure, run the command again.
An encrypted backup needs --identity.

A backup lacks later revocations, deletions and blocks. So the restore replays the gate's journal
(--revocations), if that exists, and the journals of --replay. Give it those of all gates that have
run since the backup, as they were last written: an older copy lets revoked grants live again. If
the backup knows of a journal that is missing, all grants are paused until their holders confirm
them. Accesses since the backup are forgotten, so the frequencies of grants count anew.

--migrate moves a single gate to other stores. Make the backup while the gate runs with --read-only,
and leave it so until it starts on the new stores, with the same journal. No write is lost then.
The command refuses a backup that is older than the gate's last write.`,
		Example: `  dcann gate restore --config gate.yaml vault-2026-07-01.backup
  dcann gate restore --data ./new --replay ./old/revocations vault-2026-07-01.backup`,
		Args: cli.Exactly("BACKUP"),
	}
	s := Kind.Share(a, c, "config", "data", "revocations", "store", "bucket", "bucket-endpoint", "bucket-region",
		"bucket-instance-role")
	r := s.Role.(*role)

	var input backups.Input
	input.AddTo(c)
	replay := c.Flags().StringArray("replay", nil, "another gate's journal; can be repeated")
	migrate := c.Flags().Bool("migrate", false,
		"move to other stores without loss: the gate must have been read-only since before the backup")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := cmp.Or(s.Configure(), r.stores.check()); err != nil {
			return err
		}
		if s.Service.Data == "" {
			return cli.Usagef("the restore needs the gate's data directory: give --config or --data")
		}

		backup, err := input.Open(c.Context(), a, args[0])
		if err != nil {
			return err
		}
		defer backup.Close()

		done, err := r.restore(c.Context(), s, backup, *replay, *migrate)
		if err != nil {
			return cli.ConfigError(backup.Cause(err))
		}

		if done.Paused > 0 {
			a.Say("WARNING: a revocation journal is missing, so %d grants are paused until their holders confirm them. "+
				"Any deletions, removals and blocks that only the missing journal recorded are undone", done.Paused)
		}
		if done.Damaged > 0 || done.Customers == 0 {
			a.Say("%s", verdict(done))
		}
		if !done.Files && r.stores.upstream == "" {
			a.Say("WARNING: this backup does not include the customers' files: " +
				"the gate can serve files only if its bucket or its directory of files still has them")
		}
		if !*migrate {
			a.Say("the access counts of grants are reset: a company may repeat the accesses that it has made since the backup")
		}
		return a.Did(done, "restored the %s; later revocations replayed: %d; other acts: %d", describe(done), done.Revoked,
			done.Replayed)
	}
	return c
}

// restore opens the journals, and only then the stores.
func (r *role) restore(ctx context.Context, s *server.Settings, backup io.Reader, replay []string,
	migrate bool) (_ gate.Restored, err error) {
	if err := r.stores.loadUpstream(s.Service.Data); err != nil {
		return gate.Restored{}, err
	}
	if _, err := os.Stat(r.revocationsPath(s)); migrate && (err != nil || len(replay) > 0) {
		return gate.Restored{}, cli.Usagef("--migrate cannot be used with --replay, and needs the gate's journal at %s: "+
			"set --revocations to the journal file of the old, read-only gate", r.revocationsPath(s))
	} else if !errors.Is(err, fs.ErrNotExist) {
		replay = append(replay, r.revocationsPath(s))
	}

	var journals []io.Reader
	for _, name := range replay {
		f, err := os.Open(name)
		if err != nil {
			return gate.Restored{}, cli.Usage(err)
		}
		defer f.Close()
		journals = append(journals, f)
	}

	lock, err := service.LockDir(s.Service.Data, slog.New(slog.NewTextHandler(s.Session.Stderr, nil)))
	if err != nil {
		return gate.Restored{}, err
	}
	defer lock.Release()
	to, err := r.stores.open(ctx, s.Service.Data)
	if err != nil {
		return gate.Restored{}, err
	}
	defer func() { err = errors.Join(err, to.close()) }()

	if migrate {
		return gate.MigrateJournal(ctx, backup, to.rows, to.blobs, r.revocationsPath(s))
	}
	return gate.Restore(ctx, backup, to.rows, to.blobs, journals...)
}
