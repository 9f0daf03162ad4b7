package holdercmd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/text"
)

func short(g *holder.Grant) string { return string(g.Name[:holder.ShortGrantIDLen]) }

type grantListOptions struct {
	WalletOptions
	all   bool
	check bool
}

func newGrantListCommand(s *program.Session) *cobra.Command {
	opts := new(grantListOptions)
	c := &cobra.Command{
		Use:   "list",
		Short: "list your grants",
		Long: `Lists the grants that have not ended, across all your vaults. The status is "live", or explains why
the grant is not working:

  paused, missing   the vault was restored from a backup: dcann grant confirm, or revoke
  key-gone          the key that signed it was removed: dcann grant renew, or revoke
  unconfirmed       the vault reports it as ended, but has no receipt: dcann grant revoke
  unknown           the vault is unreachable; the exit code is 3
  unreadable        possibly signed by a newer release, and possibly active: upgrade, or revoke

Any other status is the error that the vault returns to the company. Problems on the company's side,
such as epoch-changed after a sale, appear only with --check.`,
		Example: `  dcann grant list
  dcann grant list --all -o json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, _ []string) error {
			return withPassport(c.Context(), opts, runGrantList)
		},
	}
	opts.AddFlags(s, c)
	c.Flags().BoolVar(&opts.check, "check", false, "look up the companies; this reveals to their registry who has your grants")
	c.Flags().BoolVar(&opts.all, "all", false, "include revoked, replaced, dropped and expired grants")
	return c
}

func runGrantList(ctx context.Context, opts *grantListOptions, p *holder.Passport) error {
	find := p.Grants.List
	if opts.all {
		find = func(ctx context.Context) ([]*holder.Grant, error) { return p.Grants.FindIncludingEnded(ctx) }
	}
	list, unreached := find(ctx)
	unreached = cmp.Or(p.Closing.CheckNotClosed(), unreached)
	list = slices.DeleteFunc(list, func(g *holder.Grant) bool { return g.HasEnded() && !opts.all })

	switch {
	case len(list) > 0 || unreached != nil:
	case opts.all:
		opts.session.Say("you have not given any grants")
	default:
		opts.session.Say("you have no grant in force: --all also lists those that have ended")
	}

	if opts.check {
		unreached = errors.Join(unreached, p.Grants.RefreshCompanyStatus(ctx, list))
	}
	return errors.Join(showGrants(opts.session, list), unreached)
}

func showGrants(s *program.Session, list []*holder.Grant) error {
	return render.PrintTableOrJSON(s, list, "GRANT\tSTATUS\tUNTIL\tTO\tSTRANDS\tVAULT", func(g *holder.Grant) []string {
		strands := strings.Join(g.Strands, ",")
		if len(g.Shapes) > 0 {
			strands += " (only " + strings.Join(g.Shapes, ",") + text.PrefixIfNotEmpty(" since ", g.Since) + ")"
		}
		until := "?"
		if !g.Expires.IsZero() {
			until = g.Expires.Format(time.DateOnly)
		}
		return []string{short(g), g.Status, until, g.Company, cmp.Or(strands, "?"), g.Vault}
	})
}

func newGrantShowCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:         "show GRANT",
		Short:       "describe a grant in plain language",
		Example:     `  dcann grant show bciqk3v5xa2m`,
		Args:        cli.ExactArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}, runGrantShow)
}

func runGrantShow(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	found, err := p.Grants.Find(ctx, opts.args[0])
	if found == nil {
		return err
	}
	return errors.Join(err, opts.session.Show(found, func(w io.Writer) {
		for _, g := range found {
			for _, line := range append(g.DescriptionLines(), "Status: "+g.Status) {
				_ = program.PrintLine(w, "%s", line)
			}
		}
	}))
}
