package holdercmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// eachGrant calls the "do" callback on each grant that matches the user's search words, and prints the resulting grants. It
// continues after a failure. The optional "then" callbacks receive all the results before they are printed.
func eachGrant(ctx context.Context, s *program.Session, find func(context.Context, ...string) ([]*holder.Grant, error), words []string,
	do func(context.Context, *holder.Grant) ([]*holder.Grant, error), then ...func([]*holder.Grant)) error {
	found, failed := find(ctx, words...)
	var done []*holder.Grant
	for _, g := range found {
		if slices.Contains(done, g) {
			continue // already handled as the successor of an earlier grant
		}
		results, err := do(ctx, g)
		done = append(done, results...)
		failed = errors.Join(failed, err)
	}
	if done == nil {
		return failed
	}

	for _, f := range then {
		f(done)
	}
	return errors.Join(showGrants(s, done), failed)
}

func newGrantRevokeCommand(s *program.Session) *cobra.Command {
	opts := &argsOptions{revoking: true}
	return opts.bind(s, &cobra.Command{
		Use:   "revoke GRANT…",
		Short: "revoke grants immediately and permanently",
		Long: `Permanently revokes grants, including their successors from renewals or moves. Once your vault
confirms, it allows no more reads, and your wallet saves the signed receipt. The company can keep
data that it has already read, for as long as it promised.

If the company has other grants, the command lists them ("remaining" in JSON). To revoke them all,
pass the company's name.

If the vault does not respond, the exit code is 3, and the next command that lists your grants
completes the revocation. Revoking works even if this machine's clock is wrong, or this wallet
cannot read the grant. If a vault has lost the grant in a restore and refuses to store it again,
your wallet drops the grant without a receipt.`,
		Example: `  dcann grant revoke bciqk3v5xa2m
  dcann grant revoke "Corner Shop"`,
		Args:        cli.MinimumArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Emergency},
	}, runGrantRevoke)
}

func runGrantRevoke(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	return eachGrant(ctx, opts.session, p.Grants.FindRevocable, opts.args, p.Revocations.Revoke, func(ended []*holder.Grant) {
		remaining := map[registry.ID][]grant.Name{}
		for _, g := range ended {
			if _, known := remaining[g.Grantee]; !known {
				remaining[g.Grantee] = sayRemaining(opts.session, p.Grants.CachedForCompany(ctx, g.Grantee))
			}
			g.Remaining = remaining[g.Grantee]
		}
	})
}

// sayRemaining prints the grants that one company still holds, and returns their IDs.
func sayRemaining(s *program.Session, held []*holder.Grant) (names []grant.Name) {
	if len(held) == 0 {
		return nil
	}
	s.Say("the company %s still has %s:", held[0].Company, text.CountWithNoun(len(held), "grant", "grants"))
	for _, line := range holder.SummarizeGrants(held) {
		s.Say("%s", line)
	}
	s.Say("to revoke them all: dcann grant revoke %s", held[0].Grantee)
	for _, g := range held {
		names = append(names, g.Name)
	}
	return names
}

type grantRenewOptions struct {
	WalletOptions
	days   lifeFlag
	grants []string
}

func newGrantRenewCommand(s *program.Session) *cobra.Command {
	opts := new(grantRenewOptions)
	c := &cobra.Command{
		Use:   "renew GRANT…",
		Short: "renew grants, starting now",
		Long: `Signs a new grant with the same terms, using this device's key, and ends the old one. Your vault
redirects the company to the new grant, so it does not have to ask you again. An expired grant cannot
be renewed: start again at the company's site.`,
		Example:     `  dcann grant renew bciqk3v5xa2m --days 30`,
		Args:        cli.MinimumArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grants = args
			return withPassport(c.Context(), opts, runGrantRenew)
		},
	}
	opts.AddFlags(s, c)
	opts.days.add(c, 0, "renew for fewer days than the original grant")
	return c
}

func runGrantRenew(ctx context.Context, opts *grantRenewOptions, p *holder.Passport) error {
	life, err := opts.days.life()
	if err != nil {
		return err
	}
	return eachGrant(ctx, opts.session, p.Grants.Find, opts.grants, func(ctx context.Context, g *holder.Grant) ([]*holder.Grant, error) {
		next, err := p.Successors.Renew(ctx, g, life)
		if next == nil {
			return nil, err
		}
		return []*holder.Grant{next}, err
	})
}

func newGrantConfirmCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:   "confirm GRANT…",
		Short: "reactivate grants that a restored vault has paused or lost",
		Long: `Reactivates grants after your vault was restored from a backup. A restored vault pauses your grants,
because it may have missed revocations. Confirm the ones that you still want, and revoke the rest.
If another device has replaced a lost grant, that grant is dropped and its successor applies.`,
		Example:     `  dcann grant confirm bciqk3v5xa2m`,
		Args:        cli.MinimumArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
	}, runGrantConfirm)
}

func runGrantConfirm(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	return eachGrant(ctx, opts.session, p.Grants.Find, opts.args, func(ctx context.Context, g *holder.Grant) ([]*holder.Grant, error) {
		if err := p.Consent.ReinstateGrant(ctx, g); err != nil {
			return nil, err
		}
		return []*holder.Grant{g}, nil
	})
}
