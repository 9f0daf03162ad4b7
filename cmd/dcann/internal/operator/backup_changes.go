package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/replay"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// runBackupChanges is dcann backup --changes.
func runBackupChanges(ctx context.Context, op *admin, output *backups.Output, stale bool) error {
	if !output.InDir() {
		return cli.Usagef("--changes continues the files in a directory: give --dir in place of --to")
	}
	head, err := op.changes(ctx, io.Discard, backups.Range{}, new(backups.Range))
	if err != nil {
		return err
	}

	var h archive.ChangesHeader
	saved, err := output.SaveChanges(ctx, op.app, backups.ChangeSource{
		Series:   seriesOf(head.Country, head.Node),
		Timeline: replay.TimelineOf(head.Incarnation),
		Head:     backups.Range{Last: head.Index, Term: head.Term},
		Full:     op.backupSource(ctx, false, new(archive.Header)),
		Manifest: func() (lastbackup.Sizes, error) { return op.manifest(ctx) },
		Copy: func(w io.Writer, previous backups.Range, r *backups.Range) (err error) {
			h, err = op.changes(ctx, w, previous, r)
			if err == nil && h.Incarnation != head.Incarnation {
				err = registry.Errorf(registry.Unavailable, "the registry was restored meanwhile: run the command again")
			}
			return err
		},
	})
	if err != nil {
		return err
	}

	if err := showSavedChanges(op.app, saved, h); err != nil {
		return err
	}
	return op.reportChanges(ctx, h, stale)
}

func showSavedChanges(a *cli.Session, saved backups.SavedChanges, h archive.ChangesHeader) error {
	if saved.File == "" {
		a.Say("no changes on node %s since its last file, which ends at index %d", h.Node, h.Index)
	} else {
		a.Say("changes of country %s after index %d, up to %d, made on node %s, verified", h.Country, h.After, h.Index, h.Node)
	}

	return a.Show(saved, func(w io.Writer) {
		for _, path := range []string{saved.Backup, saved.File} {
			if path != "" {
				fmt.Fprintln(w, path)
			}
		}
	})
}

// reportChanges tells the node that all acknowledged changes are stored. What a node that is cut off has given is worth keeping,
// but must not silence the alert.
func (o *admin) reportChanges(ctx context.Context, h archive.ChangesHeader, staleAllowed bool) error {
	const mayLack = "the changes of node %s are stored, but it cannot confirm that it has all acknowledged writes: " +
		"see dcann cluster status"
	if h.Stale && !staleAllowed {
		return registry.Errorf(registry.Unavailable, mayLack, h.Node)
	}
	if h.Stale {
		o.app.Say("WARNING: "+mayLack, h.Node)
		return nil
	}

	if err := o.post(ctx, wire.PathChanges+lastbackup.ReportPath, nil); err != nil {
		o.app.Say("the changes are stored, but the node's metric %s may not show it: %v", lastbackup.ChangesMetric, err)
	}
	return nil
}

// changes writes the node's changes that follow a range to w, and returns no error only if they are whole. With the zero Range,
// it gets only a header. It sets r to their range before it writes.
func (o *admin) changes(ctx context.Context, w io.Writer, previous backups.Range, r *backups.Range) (archive.ChangesHeader, error) {
	res, err := o.ask(ctx, http.MethodGet, fmt.Sprintf("%s?after=%d&term=%d", wire.PathChanges, previous.Last, previous.Term), nil)
	if errors.Is(err, registry.Unverifiable) { // the plain 404 of an older release
		err = fmt.Errorf("the node at %s does not give its changes: if it still runs an earlier release, restart it", o.address.where)
	}
	if err != nil {
		return archive.ChangesHeader{}, err
	}
	defer res.Body.Close()

	h, body, err := peekHeader(res.Body, archive.ReadChangesHeader)
	if err == nil {
		*r = backups.Range{After: h.After, Last: h.Index, Term: h.Term}
		_, err = archive.ReadChanges(io.TeeReader(body, w), nil)
	}
	if err != nil {
		return h, registry.Errorf(registry.Unavailable, "the changes of the node at %s did not arrive whole: %v: see its log",
			o.address.where, err)
	}
	return h, nil
}

// showChanges is dcann backup show for a change file.
func showChanges(a *cli.Session, in io.Reader) error {
	h, err := archive.ReadChanges(in, nil)
	if err != nil {
		return err
	}

	shown := struct {
		Kind string `json:"kind"`
		archive.ChangesHeader
	}{"changes", h}
	return a.Show(shown, func(w io.Writer) {
		cli.PrintTable(w, [][]string{
			{"changes", "country " + h.Country},
			{"made", fmt.Sprintf("%s on node %s", h.Created.Format(time.RFC3339), h.Node)},
			{"release", h.Version},
			{"entries", fmt.Sprintf("after index %d, up to %d, verified", h.After, h.Index)},
			{"state hash", h.StateHash},
		})
	})
}
