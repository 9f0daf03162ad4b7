package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/apps/holder"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/program/render"
)

type vaultExportOptions struct {
	Access
	file string
}

func newVaultExportCommand(s *program.Session) *cobra.Command {
	opts := new(vaultExportOptions)
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "export all your files, grants and receipts to a ZIP file",
		Long: `Exports the files of all strands with their times and digests, your grants, and their receipts. The
export contains no keys, and is not encrypted. If your vault disappears, dcann strand move
--from-copy restores the export to another provider.

The export is read back before it gets its final name. If a file is damaged or a vault is
unreachable, the command reports it, saves the rest, and fails. An incomplete export is discarded if
it adds nothing to the one at FILE.

Data in an existing export at FILE is preserved, unless you are known to have deleted or overwritten
it. Files that changed without a record, as in your provider's own web app, are saved in
NAME.replaced.TIME.zip. If anything else is missing, the whole old export is kept as NAME.TIME.zip.
If a vault appears to have lost files, the new export gets that name instead, and the command fails.`,
		Example: `  dcann vault export copy.zip`,
		Args:    cli.Exactly("FILE"),
		RunE: func(c *cobra.Command, args []string) error {
			if opts.file = args[0]; opts.file == "-" || opts.file == "" {
				return program.Usagef("the exported copy must be written to a file, so that it can be read back and verified")
			}
			return withPassport(c.Context(), opts, runVaultExport)
		},
	}
	opts.AddFlags(s, c, false)
	return c
}

func runVaultExport(ctx context.Context, opts *vaultExportOptions, p *holder.Passport) error {
	showProgress(opts.session, p.Exports)
	made, err := p.Exports.Export(ctx, opts.file)
	if made == nil {
		return err
	}
	return errors.Join(err, opts.session.Did(made, "%s", contentInWords(made)))
}

// showProgress shows how far an export is with each strand.
func showProgress(s *program.Session, of *holder.Exports) {
	var line *program.Progress
	of.Progress = func(strand string, copied, total int64) {
		if line == nil {
			line = s.Progress(strand)
		}
		line.At(copied, total)
		if copied >= total {
			line.End()
			line = nil
		}
	}
}

func contentInWords(c *holder.Copy) string {
	return fmt.Sprintf("%s has %s of %s, and %s", c.File, render.Counted(c.Files, "file", "files"),
		render.Counted(c.Strands, "strand", "strands"), render.Counted(c.Grants, "grant", "grants"))
}

// copyInWords says how old her last copy is.
func copyInWords(c *holder.Copy) string {
	if c == nil {
		return "none from this device: dcann vault export makes one"
	}
	words := holder.Age(c.Made, time.Now()) + ", in " + c.File
	if !c.Whole {
		words += " (not whole)"
	}
	if _, err := os.Stat(c.File); err != nil {
		words += " (not there now)"
	}
	return words
}
