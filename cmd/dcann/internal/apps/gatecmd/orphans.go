package gatecmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func newOrphansCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "orphans",
		Short: "list the stored files that are missing from the gate's index",
		Long: `Lists orphans: files in the bucket or DATA/files that are missing from the store after a restore or
failover. With --upstream, they are folders. The gate keeps them, because an orphan may be a
customer's only copy.

Erasing a customer deletes the orphans that can be traced to them. For an untraceable orphan,
written by another program, inspect the content, and return or delete it yourself.`,
		Example:     "  dcann gate file orphans --config gate.yaml",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	passport := c.Flags().String("passport", "", "list only this passport's orphans")
	return adminCommand(a, c, func(ctx context.Context, o *operator, _ []string) (err error) {
		var in admin.Request
		if c.Flags().Changed("passport") {
			if in.Passport, err = program.ParseID(*passport); err != nil {
				return err
			}
		}
		var all []gate.Orphan
		if err := o.longCall(ctx, admin.PathOrphans, in, &all); err != nil {
			return err
		}
		return a.Show(all, func(w io.Writer) {
			if len(all) == 0 {
				a.Say("the gate has found no orphaned file")
			}
			for _, f := range all {
				_ = program.PrintLine(w, "%s  %s", f.Name, map[bool]string{true: "traceable", false: "untraceable"}[f.Traceable])
			}
		})
	})
}

// warnOfOrphans prints a warning with the number of orphaned files, if there are any.
func (o *operator) warnOfOrphans(ctx context.Context) {
	var all []gate.Orphan
	if err := o.longCall(ctx, admin.PathOrphans, admin.Request{}, &all); err != nil {
		o.Say("WARNING: the gate could not search for orphaned files: %v", err)
	}

	untraceable := 0
	for _, f := range all {
		if !f.Traceable {
			untraceable++
		}
	}
	if len(all) > 0 {
		o.Say(`WARNING: the gate keeps orphaned files: %d, of which %d cannot be traced to a customer. `+
			`"dcann gate file orphans" lists them`, len(all), untraceable)
	}
}
