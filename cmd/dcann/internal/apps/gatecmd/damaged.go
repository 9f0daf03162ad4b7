package gatecmd

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func newDamagedCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "damaged",
		Short: "list the files whose content is missing or has changed",
		Long: `Lists the damaged files found by reads, backups and the weekly integrity check, with the time,
cause, blob, passport and file name. To repair a file, copy a good version of its blob into the
bucket or DATA/files. The gate rechecks it within an hour. With --upstream, the gate cannot detect
damage.`,
		Example:     "  dcann gate file damaged --config gate.yaml --scrub",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	scrub := c.Flags().Bool("scrub", false, "first run an integrity check of all files, at full speed")

	return adminCommand(a, c, func(ctx context.Context, o *operator, _ []string) error {
		var all []gate.DamagedFile
		if err := o.longCall(ctx, admin.PathDamagedFiles, admin.Request{Scrub: *scrub}, &all); err != nil {
			return err
		}
		if *scrub {
			o.warnOfOrphans(ctx)
		}

		return a.Show(all, func(w io.Writer) {
			if len(all) == 0 {
				a.Say("the gate has found no damaged files")
			}
			for _, f := range all {
				if f.Deleted {
					f.Name += " (a deleted version)"
				}
				_ = program.PrintLine(w, "%s  %-10s  %s  %s  %s/%s", f.Since.Format(time.DateOnly), f.Why, f.Blob, f.Passport, f.Path, f.Name)
			}
		})
	})
}
