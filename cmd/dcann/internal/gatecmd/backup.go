package gatecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
)

func newBackupCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "backup (--to FILE | --dir DIR)",
		Short: "back up a running gate to a file",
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
	s := Kind.Share(a, c, "config", "data", "admin", "revocations")
	c.RunE = func(c *cobra.Command, _ []string) error {
		socket, err := s.Socket()
		if err != nil {
			return err
		}
		if err := output.Configure(s.Backups); err != nil {
			return err
		}

		ctx := c.Context()
		backUp := func() error { return runBackup(ctx, &operator{a, socket}, &output, *withoutFiles) }
		copyJournal := func() error { return output.CopyJournal(ctx, a, s.Role.(*role).revocationsPath(s)) }
		return output.Run(ctx, a, backUp, copyJournal)
	}

	output.AddTo(c)
	output.AddIncrementalFlag(c, "journal-every", "with --every: also copy the journal to --dir at this `interval`, unencrypted")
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
