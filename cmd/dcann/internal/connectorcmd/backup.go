package connectorcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/apps/connector"
	"github.com/dcann/dcann/internal/plumbing/service"
)

const pathBackup = "/v1/backup"

// serveBackup answers at the operator's socket.
func serveBackup(c connector.Config) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		deadlines := http.NewResponseController(w)
		_ = errors.Join(deadlines.SetReadDeadline(time.Time{}), deadlines.SetWriteDeadline(time.Time{})) // it may take long
		// A failure leaves the last frame out, which the command notices.
		service.NoteFailure(r, connector.WriteBackup(r.Context(), w, c.Rows, c.Signer.ID))
	}
}

func newBackupCommand(a *cli.Session) *cobra.Command {
	var to string
	c := Kind.Operating(a, &cobra.Command{
		Use:   "backup --to FILE",
		Short: "copy the store of a running connector into one file",
		Long: `Copies customers, permissions and events as of one moment, while the connector goes on. What comes
is verified while it is written, and the file gets its name only when it is whole and on disk. With
--to -, the exit code says whether it is whole.

Keep it secret: it names your customers' passports, and has the keys of ID tokens. It has none of
their data, and neither your sign key nor your settings.`,
		Example: "  dcann connector backup --config connector.yaml --to connector-2026-07-01.backup",
		Args:    cli.Exactly(),
	}, func(ctx context.Context, o *server.Operator, _ []string) error {
		var got connector.Backup
		err := a.WriteBackup(to, func(w io.Writer) error {
			body, err := o.Stream(ctx, pathBackup)
			if err != nil {
				return err
			}
			defer body.Close()
			pipe, into := io.Pipe()
			verified := make(chan error, 1)
			go func() {
				var err error
				got, err = connector.VerifyBackup(pipe)
				_, _ = io.Copy(io.Discard, pipe)
				verified <- err
			}()
			_, err = io.Copy(io.MultiWriter(w, into), body)
			_ = into.Close()
			if wrong := <-verified; err == nil && wrong != nil {
				return errors.New("the connector sent an incomplete backup: see its log")
			}
			return err
		})
		if err == nil {
			a.Say("%s, verified", describeBackup(got))
		}
		return err
	})
	c.Flags().StringVar(&to, "to", "", "new file to write, or - for standard output")
	cli.Required(c, "to")
	return c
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
command again.

The connector then reads the vaults' news since the backup, so it misses no revocation, and sends
those events again under new ids. A customer who came later is back with her next login. A customer
whom you have forgotten since is back too: forget her again.`,
		Example: "  dcann connector restore --config connector.yaml connector-2026-07-01.backup",
		Args:    cli.Exactly("BACKUP"),
	}
	s := Kind.Share(a, c, "config", "data", "store")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := s.Configure(); err != nil {
			return err
		}
		if s.Service.Data == "" {
			return cli.Usagef("--config or --data is required to locate the connector's data")
		}
		done, err := restore(c.Context(), s, args[0])
		if err != nil {
			return cli.ConfigError(err)
		}
		a.Say("the restore brought back any customers that you removed after the backup was made: remove them again")
		return a.Did(done, "restored the %s", describeBackup(done))
	}
	return c
}

func restore(ctx context.Context, s *server.Settings, path string) (none connector.Backup, err error) {
	backup := s.Session.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return none, cli.Usage(err)
		}
		defer f.Close()
		backup = f
	}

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
