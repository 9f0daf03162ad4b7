package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// NewBackupCommand returns dcann backup.
func NewBackupCommand(a *cli.Session, ofGate, ofConnector ShowBackup) *cobra.Command {
	var from nodeFlags
	var output backups.Output
	var stale bool
	c := &cobra.Command{
		Use:   "backup --config FILE (--to FILE | --dir DIR)",
		Short: "copy a running registry into one file",
		Long: `Copies all that a running node has, as of one moment, into one file with checksums, while the
node goes on. Any node can be asked; a read replica spares the others the reading. The node
first reads all of its state, minutes for a large one, so that no damage gets into the backup.

A node refuses if it cannot confirm that it has every acknowledged write: the cluster has no
leader, or the node is cut off or no longer a member. Ask another node. If there is none, --stale
takes what the node has, and says as of when that is.

The file holds everything, also what people share with a few only: keep it as safe as a node.
The accreditation key is not in it, nor are the certificates of the nodes.`,
		Example: `  dcann backup --config D/r1/node.yaml --to xa-2026-07-01.backup
  dcann backup --config /etc/dcann/node.yaml --dir /var/backups/dcann --keep 7 --recipient age1…
  dcann restore --config E/n1/node.yaml xa-2026-07-01.backup`,
		Args: cli.Exactly(),
	}

	from.add(c)
	c.Flags().BoolVar(&stale, "stale", false, "also from a node that cannot confirm that it has all that was acknowledged")

	c.RunE = func(c *cobra.Command, _ []string) error {
		address, err := from.address(a, c)
		if err != nil {
			return err
		}

		return runBackup(c.Context(), dial(a, address, long(a, c)), &output, stale)
	}

	output.AddTo(c)
	c.AddCommand(newBackupShowCommand(a, ofGate, ofConnector))
	return c
}

func runBackup(ctx context.Context, op *admin, output *backups.Output, stale bool) error {
	var h archive.Header
	err := output.Save(ctx, op.app, backups.Source{
		Copy: func(w io.Writer) (_ backups.Result, err error) {
			var history lastbackup.History
			h, history, err = op.backup(ctx, w, stale)
			return backupResult(h, history), err
		},
		Report: func() error { return op.reportBackup(ctx) },
	})
	if err != nil {
		return err
	}

	warnOfStale(op.app, h)
	return nil
}

func backupResult(h archive.Header, history lastbackup.History) backups.Result {
	result := backups.Result{Summary: describeArchive(h) + ", verified", Series: "registry-" + h.Country + "-" + h.Node,
		History: history}
	if h.AsOf != nil {
		result.Condition = backups.Stale
	}
	return result
}

func sizeOf(h archive.Header) (size int64) {
	for _, f := range h.Files {
		size += f.Size
	}
	return size
}

func describeArchive(h archive.Header) string {
	return fmt.Sprintf("%s of country %s, journal up to %d, index %d, %s, made on node %s",
		h.Kind, h.Country, h.Position, h.Index, cli.ByteCount(sizeOf(h)), h.Node)
}

// warnOfStale warns when the node could not confirm that its archive had every acknowledged write.
func warnOfStale(a *cli.Session, h archive.Header) {
	switch {
	case h.AsOf == nil:
	case h.AsOf.IsZero():
		a.Say("WARNING: the backup is stale: node %s had no contact with a leader, "+
			"so the backup may lack writes that other nodes acknowledged",
			h.Node)
	default:
		a.Say("WARNING: the backup is stale: its data is from %s, %s before the backup was made, "+
			"and may lack writes acknowledged since",
			h.AsOf.Format(time.RFC3339), h.Created.Sub(*h.AsOf).Round(time.Second))
	}
}

// backup writes the node's archive to w. It returns no error only if the archive is whole. The kind of the
// error is Unavailable if the connection broke off.
func (o *admin) backup(ctx context.Context, w io.Writer, stale bool) (h archive.Header, history lastbackup.History, _ error) {
	path := wire.PathBackup
	if stale {
		path += "?stale=true"
	}

	res, err := o.ask(ctx, http.MethodGet, path, nil)
	if err != nil {
		return h, history, err
	}
	defer res.Body.Close()

	p := o.app.Progress("backup")
	defer p.End()

	h, err = archive.Verify(io.TeeReader(p.Reader(res.Body, res.ContentLength), w))
	var damaged *archive.DamagedError
	switch {
	case errors.As(err, &damaged):
		return h, history, fmt.Errorf("the backup of the node at %s failed: %w", o.address.where, err)
	case err != nil:
		return h, history, registry.Errorf(registry.Unavailable, "the backup of the node at %s failed: %v", o.address.where, err)
	}
	return h, lastbackup.HistoryOf(res.Header), nil
}

// reportBackup tells the node that its backup is verified and stored.
func (o *admin) reportBackup(ctx context.Context) error {
	err := o.post(ctx, wire.PathBackup+lastbackup.ReportPath, nil)
	if errors.Is(err, registry.Unverifiable) { // the plain 404 of an older release, which would be blamed on a proxy
		return errors.New("the node does not know this call")
	}
	return err
}

// NewRestoreCommand returns dcann restore.
func NewRestoreCommand(a *cli.Session) *cobra.Command {
	var file string
	var input backups.Input
	var rehearsal backups.Rehearsal
	c := &cobra.Command{
		Use:   "restore --config FILE ARCHIVE",
		Short: "begin a node or a cluster from a backup",
		Long: `Puts what dcann backup wrote into the empty data directory of a node that does not run. The
archive is verified as it is read; one that is cut off or altered is refused whole, and leaves
nothing behind. ARCHIVE - reads standard input. An encrypted backup needs --identity.

For a new cluster, after the old one was lost: dcann cluster init --policy, with the policy of
the old one (or the old cluster's own node.yaml files, and new data directories), then restore
the same archive on each founding node, then start them. The registry goes on where the backup
was made: what was acknowledged later is lost, so take the newest.

A node that is to be added to a running cluster needs no backup: it gets everything when it is
joined.`,
		Example: `  dcann restore --config D/n1/node.yaml xa-2026-07-01.backup
  dcann restore --config D/n2/node.yaml xa-2026-07-01.backup
  dcann restore --config D/n3/node.yaml xa-2026-07-01.backup
  dcann restore --rehearse scratch xa-2026-07-01.backup`,
		Args: cli.Exactly("ARCHIVE"),
	}

	input.AddTo(c)
	rehearsal.AddTo(c)
	c.Flags().StringVar(&file, "config", "", "file that the node will be started with (dcann serve --config)")
	c.RunE = func(c *cobra.Command, args []string) error {
		restore := func(config node.Config) (archive.Header, error) {
			return restoreNode(c.Context(), a, config, &input, args[0])
		}
		if rehearsal.Wanted() {
			return rehearse(c.Context(), a, &rehearsal, file, restore)
		}
		if file == "" {
			return cli.Usagef("%s needs --config: see %[1]s --help", c.CommandPath())
		}

		config, err := serve.ConfigOf(a, file)
		if err != nil {
			return err
		}

		h, err := restore(config)
		if err != nil {
			return err
		}

		a.Say("%s, was restored into %s", describeArchive(h), config.Data)
		warnOfStale(a, h)
		if last, err := proof.ParseCheckpoint(h.Published); err == nil {
			a.Say("the backup has %d published entries of the log %s. "+
				"The restore ends that log and starts one under a new origin (log name). Run dcann trust, "+
				"and send the line that begins with 'log' to the registry's witnesses, its users and the board of its root zone",
				last.Size, last.Origin)
		}
		a.Say("the registry will use this machine's clock, which says %s: if that is wrong, set the clock before you start the node",
			a.Now().UTC().Format(time.RFC3339))
		return nil
	}

	return c
}

// restoreNode fills the data directory of config from the backup at path.
func restoreNode(ctx context.Context, a *cli.Session, config node.Config, input *backups.Input, path string) (h archive.Header, _ error) {
	in, err := input.Open(ctx, a, path)
	if err != nil {
		return h, err
	}
	defer in.Close()

	p := a.Progress("restore")
	h, err = node.Restore(ctx, config, in, p.At)
	p.End()
	switch {
	case errors.Is(err, context.Canceled):
		return h, registry.Errorf(registry.Unavailable, "interrupted: nothing was restored, and %s is still empty", config.Data)
	case err != nil:
		return h, cli.ConfigError(in.Cause(err))
	}
	return h, nil
}
