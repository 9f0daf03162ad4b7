package connectorcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/apps/connector"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/internal/plumbing/service"
)

const (
	pathBackup     = "/v1/backup"
	pathBackupDone = pathBackup + lastbackup.ReportPath
)

// serveBackup answers at the operator's socket.
func serveBackup(c connector.Config) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		deadlines := http.NewResponseController(w)
		_ = errors.Join(deadlines.SetReadDeadline(time.Time{}), deadlines.SetWriteDeadline(time.Time{})) // it may take long
		// A failure leaves the last frame out, which the command notices.
		service.NoteFailure(r, connector.WriteBackup(r.Context(), w, c.Rows, c.Signer.ID))
	}
}

// serveBackupDone takes the report that a backup is verified and stored.
func serveBackupDone(last *lastbackup.Record) http.HandlerFunc {
	return server.Answer(func(*http.Request) (struct{}, error) { return struct{}{}, last.Set(time.Now()) })
}

func newBackupCommand(a *cli.Session) *cobra.Command {
	var output backups.Output
	c := Kind.Operating(a, &cobra.Command{
		Use:   "backup (--to FILE | --dir DIR)",
		Short: "copy the store of a running connector into one file",
		Long: `Copies customers, permissions and events as of one moment, while the connector goes on.

Keep it secret: it names your customers' passports, and has the keys of ID tokens. It has none of
their data, and neither your sign key nor your settings.`,
		Example: `  dcann connector backup --config connector.yaml --to connector-2026-07-01.backup
  dcann connector backup --config connector.yaml --dir /var/backups/dcann-connector --keep 7 --recipient age1…`,
		Args: cli.Exactly(),
	}, func(ctx context.Context, o *server.Operator, _ []string) error {
		return output.Save(a, backups.Source{
			Copy:   func(w io.Writer) (backups.Result, error) { return copyBackup(ctx, o, w) },
			Report: func() error { return o.Call(ctx, pathBackupDone, new(struct{})) },
		})
	})

	output.AddTo(c)
	return c
}

// copyBackup writes the connector's backup to w. It returns no error only if the backup is whole.
func copyBackup(ctx context.Context, o *server.Operator, w io.Writer) (backups.Result, error) {
	body, err := o.Stream(ctx, pathBackup)
	if err != nil {
		return backups.Result{}, err
	}
	defer body.Close()

	copied := io.TeeReader(body, w)
	got, invalid := connector.VerifyBackup(copied)
	if _, err := io.Copy(io.Discard, copied); err != nil { // a broken connection repeats its error
		return backups.Result{}, err
	}
	if invalid != nil {
		return backups.Result{}, errors.New("the connector sent an incomplete backup: see its log")
	}

	result := backups.Result{Summary: describeBackup(got) + ", verified", Series: backups.SeriesOf("connector", got.Company)}
	if got.Customers == 0 {
		result.Condition = backups.Empty
	}
	return result, nil
}

// ShowBackup verifies a connector's backup, and says what it holds.
func ShowBackup(_ context.Context, a *cli.Session, backup io.Reader) error {
	got, err := connector.VerifyBackup(backup)
	if err != nil {
		return err
	}

	shown := map[string]any{"kind": "connector", "company": got.Company, "created": got.Time, "rows": got.Rows,
		"customers": got.Customers}
	return a.Show(shown, func(w io.Writer) { _ = cli.PrintLine(w, "%s, verified", describeBackup(got)) })
}

func describeBackup(b connector.Backup) string {
	return fmt.Sprintf("backup of the connector of %s as of %s, %d rows", b.Company, b.Time.Format(time.RFC3339), b.Rows)
}

func newRestoreCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "restore BACKUP",
		Short: "fill the empty store of a connector from a backup",
		Long: `Puts what dcann connector backup wrote into a new directory, or into an empty database. BACKUP is a
file, or - for standard input. No connector may run there meanwhile. After a failure, run the
command again. An encrypted backup needs --identity.

The connector then reads the vaults' news since the backup, so it misses no revocation, and sends
those events again under new ids. A customer who came later is back with her next login. A customer
whom you have forgotten since is back too: forget her again.`,
		Example: "  dcann connector restore --config connector.yaml connector-2026-07-01.backup",
		Args:    cli.Exactly("BACKUP"),
	}
	s := Kind.Share(a, c, "config", "data", "store")

	var input backups.Input
	input.AddTo(c)

	c.RunE = func(c *cobra.Command, args []string) error {
		if err := s.Configure(); err != nil {
			return err
		}
		if s.Service.Data == "" {
			return cli.Usagef("--config or --data is required to locate the connector's data")
		}

		backup, err := input.Open(c.Context(), a, args[0])
		if err != nil {
			return err
		}
		defer backup.Close()

		done, err := restore(c.Context(), s, backup)
		if err != nil {
			return cli.ConfigError(backup.Cause(err))
		}

		a.Say("the restore brought back any customers that you removed after the backup was made: remove them again")
		return a.Did(done, "restored the %s", describeBackup(done))
	}
	return c
}

func restore(ctx context.Context, s *server.Settings, backup io.Reader) (none connector.Backup, err error) {
	lock, err := service.LockDir(s.Service.Data, slog.New(slog.NewTextHandler(s.Session.Stderr, nil)))
	if err != nil {
		return none, err
	}
	defer lock.Release()
	rows, err := openRows(ctx, roleOf(s).store, s.Service.Data)
	if err != nil {
		return none, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()

	return connector.Restore(ctx, backup, rows)
}
