package gatecmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
)

func newEraseCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "erase PASSPORT",
		Short: "erase all data of a customer permanently",
		Long: `Permanently erases a customer. It revokes their grants, and deletes their folders, files, deleted
versions, grants, receipts, label and usage. With --upstream, it also deletes their folders there.
This cannot be undone, so export their usage for the final bill first. The customer stays erased
after a restore, provided that it replays the gate's revocation journal.

The grants of a customer who has moved to another vault are stopped, and not revoked. If the
passport's registry is down, the gate deletes the files now, and the rest once the registry is back.

Finding orphaned files (see dcann gate file orphans) and a few other leftovers requires a scan of
the whole vault. Unless the vault is tiny, the scan runs in the background, and the command says so.

If the upstream lists no folders, or has failed the gate's test, the command erases the rest, names
the folders that may remain there, and exits with 1. Delete them, and rerun it with --files-deleted.

With several gates, run the command on each, because each gate caches passports. It is safe to
rerun.`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	wait := c.Flags().Bool("wait", false, "scan the whole vault for leftovers now, at full speed")
	deleted := c.Flags().Bool("files-deleted", false, "confirm that you have deleted the upstream's folders that an earlier run named")
	return passportCommand(a, c, func(ctx context.Context, o *operator, id registry.ID) error {
		var found []gate.Customer
		if err := o.call(ctx, admin.PathCustomers, admin.Request{Passport: id}, &found); err != nil {
			return err
		}
		if len(found) == 0 {
			var orphans []gate.Orphan
			// Prompt even if this listing fails, because the erase may still find orphaned files and delete them.
			if err := o.longCall(ctx, admin.PathOrphans, admin.Request{Passport: id, Quick: true}, &orphans); err != nil || len(orphans) > 0 {
				found = []gate.Customer{{Passport: id, Files: int64(len(orphans))}}
			}
		}
		if len(found) > 0 {
			if err := confirmDeletion(ctx, a, found[0], "Erase this customer for good?"); err != nil {
				return err
			}
		}
		return runErase(ctx, o, admin.Request{Passport: id, Quick: !*wait, FilesDeleted: *deleted})
	})
}

func runErase(ctx context.Context, o *operator, in admin.Request) error {
	var done admin.EraseResponse
	if err := o.longCall(ctx, admin.PathErase, in, &done); err != nil {
		return fmt.Errorf("the erase has not finished, so run it again: %w", err)
	}

	if done.Remains != "" && done.Undecided != "" {
		o.Say("WARNING: the gate takes your confirmation only once the passport's registry responds: %s", done.Undecided)
	}
	if done.Remains != "" {
		return registry.Errorf(registry.Conflict, "the erase is not complete: %s. "+
			"Delete the customer's folders at the upstream, and run the command again with --files-deleted", done.Remains)
	}
	if len(done.Confirmed) > 0 {
		o.Say("you have confirmed the deletion of %s at the upstream", strings.Join(done.Confirmed, ", "))
	}

	if done.Held != "" {
		o.Say("WARNING: the customer's files stay in the bucket for now: %s", done.Held)
	}
	if done.Undecided != "" {
		o.Say("WARNING: the customer's grants give no access, but have not ended yet: %s", done.Undecided)
		return o.ReportSuccess(done, "erased the files of %s. The customer has the status erasing until the passport's registry responds, "+
			"and then the gate finishes the erase", in.Passport)
	}
	if done.Searching {
		o.Say("still waiting: the search of the whole vault for the customer's orphaned files, invitation and other remains. "+
			"The gate does it in the background, and logs its end for the customer %s. To search now, use --wait", gate.PassportAlias(in.Passport))
	} else if in.Quick {
		o.warnOfOrphans(ctx)
	}

	if !done.Known {
		o.Say("WARNING: this gate does not know the passport. Unless you have erased this customer before, " +
			`here or at another gate, check the passport with "dcann gate customer list". ` +
			"If a restore has lost this customer, a folder that you gave them at an upstream still has its files: " +
			`repeat "dcann gate place add", and erase again`)
		if done.Searching {
			return o.ReportSuccess(done, "the store has no customer %s. The gate will delete any orphaned files of that passport", in.Passport)
		}
		return o.ReportSuccess(done, "nothing was erased: the store has no customer %s. The gate has dropped any cached copy of that passport", in.Passport)
	}
	return o.ReportSuccess(done, "erased %s; earlier backups still have the customer's data, "+
		"so keep the revocation journal while you keep them", in.Passport)
}
