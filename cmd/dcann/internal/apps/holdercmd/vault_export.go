package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
)

func newVaultExportCommand(s *program.Session) *cobra.Command {
	c := new(argsOptions).bind(s, &cobra.Command{
		Use:   "export FILE",
		Short: "export all your files, grants and receipts to a ZIP file",
		Long: `Writes your files, grants and receipts to a ZIP file, with each file's time and digest. The export
is not encrypted, and contains no keys. If your vault disappears, use dcann strand move --from-copy
to restore the export at another provider.

The command verifies the export before it saves it as FILE. If a file is damaged or a vault is
unreachable, the command exports everything else, reports what is missing, and fails. It discards
an incomplete export that adds nothing to the existing FILE.

If FILE is an earlier export, the command replaces it. It drops an old file only if your wallet or
your vault recorded that you deleted or overwrote that file. Other old data is kept:
  - If files changed without such a record, for example in your provider's web app, their old
    versions are saved in NAME.replaced.TIME.zip.
  - If the new export lacks anything else, the earlier export is kept as NAME.TIME.zip.
  - If a vault seems to have lost files, FILE stays unchanged. The new export is saved as
    NAME.TIME.zip, and the command fails.`,
		Example:     `  dcann vault export copy.zip`,
		Args:        cli.ExactArgs("FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}, runVaultExport)
	cli.MarkLastArgAsOutput(c, program.EditedFile)
	return c
}

const encryptAfterwards = "leave it out, and encrypt the ZIP file afterwards, for example with age"

func runVaultExport(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	if err := opts.session.RejectUnusedPassphrase(encryptAfterwards); err != nil {
		return err
	}

	showProgress(opts.session, p.Exports)
	made, err := p.Exports.Export(ctx, opts.args[0])
	if made == nil {
		return err
	}
	return errors.Join(err, opts.session.ReportSuccess(made, "%s", contentInWords(made)))
}

// showProgress displays an export's progress for each strand.
func showProgress(s *program.Session, of *holder.Exporter) {
	var line *program.Progress
	of.Progress = func(strand string, copied, total int64) {
		if line == nil {
			line = s.NewProgress(strand)
		}
		line.SetBytesDone(copied, total)
		if copied >= total {
			line.ClearLine()
			line = nil
		}
	}
}

func contentInWords(c *holder.ExportSummary) string {
	return fmt.Sprintf("%s has %s of %s, and %s", c.File, text.CountWithNoun(c.Files, "file", "files"),
		text.CountWithNoun(c.Strands, "strand", "strands"), text.CountWithNoun(c.Grants, "grant", "grants"))
}

// copyInWords describes the age and location of the holder's last export.
func copyInWords(c *holder.ExportSummary) string {
	if c == nil {
		return "none from this device: dcann vault export makes one"
	}
	words := holder.FormatAge(c.Made, time.Now()) + ", in " + c.File
	if !c.Whole {
		words += " (not whole)"
	}
	if _, err := os.Stat(c.File); err != nil {
		words += " (not there now)"
	}
	return words
}
