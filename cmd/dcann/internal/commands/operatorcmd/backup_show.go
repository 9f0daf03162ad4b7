package operatorcmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry/proof"
)

// ShowBackupFunc verifies a gate's or a connector's backup, and prints a description of it.
type ShowBackupFunc func(context.Context, *program.Session, io.Reader) error

func newBackupShowCommand(a *program.Session, ofGate, ofConnector ShowBackupFunc) *cobra.Command {
	var identities backupflags.IdentityFiles
	c := &cobra.Command{
		Use:   "show FILE",
		Short: "verify and describe a backup of a registry, a gate or a connector",
		Long: `Reads a whole backup, verifies its checksums, and prints its origin and time. It needs no node and
writes nothing. FILE is a path, a bucket URL from dcann backup list, or - for standard input. The
exit code is 1 if the backup is truncated or modified.`,
		Example: `  dcann backup show xa-2026-07-01.backup
  dcann backup show --identity backup-key.txt xa.backup.age`,
		Args:        cli.ExactArgs("FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			settings, err := settingsToRead(a, c, args)
			if err != nil {
				return err
			}

			in, err := identities.NewBackupInput(a, settings).Open(c.Context(), args[0])
			if err != nil {
				return err
			}
			defer in.Close()

			if err := showBackup(c.Context(), a, bufio.NewReader(in), in.Size, ofGate, ofConnector); err != nil {
				return fmt.Errorf("%s: %w", args[0], in.UnderlyingReadError(err))
			}
			return nil
		},
	}

	identities.AddTo(c)
	addAnyConfig(c)
	return c
}

func showBackup(ctx context.Context, a *program.Session, in *bufio.Reader, size int64, ofGate, ofConnector ShowBackupFunc) error {
	start, _ := in.Peek(32) // any error is returned by the next read
	switch {
	case strings.HasPrefix(string(start), archive.ChangeFilePrefix):
		return showChanges(a, in)
	case strings.HasPrefix(string(start), "dcann-gate-backup"):
		return ofGate(ctx, a, in)
	case strings.HasPrefix(string(start), "dcann-connector-backup"):
		return ofConnector(ctx, a, in)
	}

	p := a.NewProgress("verify")
	h, err := archive.Verify(p.WrapReader(in, size))
	p.ClearLine()
	if err != nil {
		return err
	}

	shown := struct {
		Kind           string     `json:"kind"`
		Country        string     `json:"country"`
		Node           string     `json:"node"`
		Created        time.Time  `json:"created"`
		AsOf           *time.Time `json:"asOf,omitzero"` // set only for a stale backup of known age
		Stale          bool       `json:"stale,omitzero"`
		Version        string     `json:"version"`
		ClusterVersion uint32     `json:"level"`
		Position       uint64     `json:"position"`
		Bytes          int64      `json:"bytes"`
		Origin         string     `json:"origin,omitzero"`
		LogSize        int64      `json:"logSize,omitzero"`
	}{
		Kind: "registry", Country: h.Country, Node: h.Node, Created: h.Created, AsOf: h.AsOf, Stale: h.AsOf != nil,
		Version: h.Version, ClusterVersion: h.ClusterVersion, Position: h.Position, Bytes: h.ContentSize(),
	}

	log := "none was published"
	if last, err := proof.ParseCheckpoint(h.Published); err == nil {
		shown.Origin = last.Origin
		shown.LogSize = last.Size
		log = fmt.Sprintf("%s, published up to size %d", last.Origin, last.Size)
	}

	warnOfStale(a, h)
	return a.Show(shown, func(w io.Writer) {
		program.PrintTable(w, [][]string{
			{"registry", "country " + h.Country},
			{"made", fmt.Sprintf("%s on node %s", h.Created.Format(time.RFC3339), h.Node)},
			{"release", fmt.Sprintf("%s, cluster version %d", h.Version, h.ClusterVersion)},
			{"journal", fmt.Sprintf("up to %d", h.Position)},
			{"log", log},
			{"size", program.FormatBytes(shown.Bytes) + ", verified"},
		})
	})
}
