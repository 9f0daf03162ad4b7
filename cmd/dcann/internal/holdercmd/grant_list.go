package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry/grant"
)

// ShortName is how much of a grant's name is shown. The first four characters of all names are the same.
const ShortName = 12

func short(g *holder.Grant) string { return string(g.Name[:ShortName]) }

func newGrantListCommand(s *cli.Session) *cobra.Command {
	var all, check bool
	c := holding(s, &cobra.Command{
		Use:   "list",
		Short: "list your grants",
		Long: `Lists the grants that have not ended, at all your vaults. The status is live, or says why a
grant allows nothing now:

  paused, missing   the vault was restored from a backup: dcann grant confirm, or revoke
  key-gone          the key that signed it was removed: dcann grant renew, or revoke
  unconfirmed       the vault says that it has ended, but shows no receipt: dcann grant revoke
  unknown           the vault does not answer; the exit code is 3

Any other is the reason that the vault gives the company. Those that lie with the company, such
as epoch-changed after a sale, show with --check.`,
		Example: `  dcann grant list
  dcann grant list --all -o json`,
		Args: cli.Exactly(),
	}, false, func(ctx context.Context, h *holder.Holder, _ []string) error {
		list, unreached := h.Grants(ctx)
		list = slices.DeleteFunc(list, func(g *holder.Grant) bool { return g.Ended() && !all })
		switch {
		case len(list) > 0 || unreached != nil:
		case all:
			s.Say("you have given no grant")
		default:
			s.Say("you have no grant in force: --all also lists those that have ended")
		}
		if check {
			unreached = errors.Join(unreached, h.CheckCompanies(ctx, list))
		}
		return errors.Join(showGrants(s, list), unreached)
	})
	c.Flags().BoolVar(&check, "check", false, "look the companies up; their registry can then tell whom you grant to")
	c.Flags().BoolVar(&all, "all", false, "also those that were revoked, replaced or dropped, or have expired")
	return c
}

func showGrants(s *cli.Session, list []*holder.Grant) error {
	return render.ShowTable(s, list, "GRANT\tSTATUS\tUNTIL\tTO\tSTRANDS\tVAULT", func(g *holder.Grant) []string {
		return []string{short(g), g.Status, g.Expires.Format(time.DateOnly), g.Company, strings.Join(g.Strands, ","), g.Vault}
	})
}

// eachGrant completes a command that does something with each grant that its arguments name, and lists the results.
// One that fails does not keep it from the others.
func eachGrant(s *cli.Session, c *cobra.Command, asks bool,
	do func(context.Context, *holder.Holder, *holder.Grant) ([]*holder.Grant, error)) *cobra.Command {
	c.Args = cli.AtLeast("GRANT")
	return holding(s, c, asks, func(ctx context.Context, h *holder.Holder, args []string) error {
		found, failed := h.Find(ctx, args...)
		var done []*holder.Grant
		for _, g := range found {
			if slices.ContainsFunc(done, func(d *holder.Grant) bool { return d.Name == g.Name }) {
				continue // as the successor of an earlier one
			}
			results, err := do(ctx, h, g)
			done, failed = append(done, results...), errors.Join(failed, err)
		}
		if done == nil {
			return failed
		}
		return errors.Join(showGrants(s, done), failed)
	})
}

func newGrantShowCommand(s *cli.Session) *cobra.Command {
	return holding(s, &cobra.Command{
		Use:     "show GRANT",
		Short:   "show a grant in words",
		Example: `  dcann grant show bciqk3v5xa2m`,
		Args:    cli.Exactly("GRANT"),
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		found, err := h.Find(ctx, args[0])
		if found == nil {
			return err
		}
		return errors.Join(err, s.Show(found, func(w io.Writer) {
			for _, g := range found {
				for _, line := range append(g.Lines(), "Status: "+g.Status) {
					_ = cli.PrintLine(w, "%s", line)
				}
			}
		}))
	})
}

func newGrantRevokeCommand(s *cli.Session) *cobra.Command {
	return eachGrant(s, &cobra.Command{
		Use:   "revoke GRANT…",
		Short: "take grants back, at once and for good",
		Long: `Ends grants. Once your vault has answered, it lets no read through, and your wallet keeps its
signed receipt of that. What the company has read before, it keeps as long as it has promised.

The successors that a renewal or a move has given a grant end with it. A grant that a restored
vault has lost, and does not take again, is dropped without a receipt.`,
		Example: `  dcann grant revoke bciqk3v5xa2m
  dcann grant revoke "Corner Shop"`,
	}, false, func(ctx context.Context, h *holder.Holder, g *holder.Grant) ([]*holder.Grant, error) {
		return h.Revoke(ctx, g)
	})
}

func newGrantRenewCommand(s *cli.Session) *cobra.Command {
	var days lifeFlag
	c := eachGrant(s, &cobra.Command{
		Use:   "renew GRANT…",
		Short: "give grants successors, whose life begins now",
		Long: `Signs the same grant anew with this device's key, and ends the old one. Your vault sends the
company on to the successor, so it need not ask you again.`,
		Example: `  dcann grant renew bciqk3v5xa2m --days 30`,
	}, true, func(ctx context.Context, h *holder.Holder, g *holder.Grant) ([]*holder.Grant, error) {
		life, err := days.life(s.Command)
		if err != nil {
			return nil, err
		}
		if g, err = h.Renew(ctx, g, life); g == nil {
			return nil, err
		}
		return []*holder.Grant{g}, err
	})
	days.add(c, 0, "a shorter life than you gave at first")
	return c
}

func newGrantConfirmCommand(s *cli.Session) *cobra.Command {
	return eachGrant(s, &cobra.Command{
		Use:   "confirm GRANT…",
		Short: "let grants go on that a restored vault has paused or lost",
		Long: `A vault that was restored from a backup may not know what you have revoked since, so it
pauses your grants. Confirm those that still hold, and revoke the others.`,
		Example: `  dcann grant confirm bciqk3v5xa2m`,
	}, true, func(ctx context.Context, h *holder.Holder, g *holder.Grant) ([]*holder.Grant, error) {
		if err := h.Resume(ctx, g); err != nil {
			return nil, err
		}
		return []*holder.Grant{g}, nil
	})
}

func NewReceiptsCommand(s *cli.Session) *cobra.Command {
	return holding(s, &cobra.Command{
		Use:   "receipts [GRANT…]",
		Short: "see who read what, and what you are owed",
		Long: `Lists what your vaults have signed: each grant, each access, each revocation. One access is
up to an hour of reads of one strand. It also adds up the money that companies have promised.

Each signature is verified, and that no receipt of a grant is missing or follows its
revocation. If one is, the exit code is 1. Your wallet directory keeps them as evidence.
After the restore of a vault from a backup, it is no fault that receipts are lost.`,
		Example: `  dcann receipts
  dcann receipts -o json bciqk3v5xa2m`,
		Args: cobra.ArbitraryArgs,
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		grants, unreached := h.History(ctx, args...)
		if grants == nil && unreached != nil {
			return unreached
		}
		all, faults := h.Receipts(ctx, grants)
		if faults == nil {
			s.Say("verified %s, and their chains", render.Counted(len(all.Receipts), "receipt", "receipts"))
		}
		shown := s.Show(all, func(w io.Writer) {
			render.WriteTable(w, all.Receipts, "TIME\tEVENT\tWHO\tWHAT\tGRANT", func(r holder.Receipt) []string {
				return []string{render.When(r.Time), string(r.Event), r.Company, strings.Join(r.Strands, ",") + render.After("/", r.File),
					string(r.Grant[:ShortName])}
			})
			if slices.ContainsFunc(all.Receipts, func(r holder.Receipt) bool { return r.Event == grant.EventRestored }) {
				_ = cli.PrintLine(w, "%s: %s", grant.EventRestored, render.RestoredMeans)
			}
			for _, o := range all.Owed {
				_ = cli.PrintLine(w, "%s has promised you %s %s so far, for grant %s", o.Company, o.Amount, o.Currency,
					o.Grant[:ShortName])
			}
		})
		if faults != nil && unreached != nil { // the exit code is that of the fault
			unreached = fmt.Errorf("%v", unreached)
		}
		return errors.Join(faults, unreached, shown)
	})
}
