package companycmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// companyOptions are the options of every command that acts for a company.
type companyOptions struct {
	session *program.Session
	keyFile string
	private bool
}

func (a *companyOptions) addKeyFlags(c *cobra.Command) {
	c.Flags().StringVar(&a.keyFile, "key", "", "signing key file; must be listed in the company's record")
	a.session.Zone.AddTo(c.Flags())
}

// addVaultFlags adds the flags that a command needs to contact a vault, and returns c. c.RunE must already be set.
func (a *companyOptions) addVaultFlags(c *cobra.Command) *cobra.Command {
	a.addKeyFlags(c)
	c.Flags().BoolVar(&a.private, "allow-private", false, "allow vaults at private or loopback addresses (DCANN_ALLOW_PRIVATE)")
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		return a.session.SetFlagFromEnv(c.Flags().Lookup("allow-private"))
	}
	cli.RequireFlags(c, "key")
	return c
}

// grantOptions are the options of every command that uses a grant.
type grantOptions struct {
	companyOptions
	grantFile string
}

func newGrantOptions(s *program.Session) grantOptions {
	return grantOptions{companyOptions: companyOptions{session: s}}
}

// withCompany creates a client that signs for the company with the given ID, and passes it to the "run" callback. The optional
// "replaced" callback is called when a grant is replaced by its successor (see company.Options.OnReplaced).
func (a *companyOptions) withCompany(ctx context.Context, id registry.ID, replaced func(_, _ *grant.Grant),
	run func(*company.Company) error) error {
	key, err := a.session.Keyring().LoadSigner(a.keyFile)
	if err != nil {
		return err
	}

	p, err := proving.New(ctx, a.session, id)
	if err != nil {
		return err
	}
	defer p.Resolver.Close()
	own, err := p.Resolve(ctx, id, a.session.Retry)
	if err != nil {
		return err
	}
	by, err := proving.NewGrantSigner(own, key)
	if err != nil {
		return err
	}

	transport, err := a.session.Network().StrictGateTransport(a.private)
	if err != nil {
		return err
	}
	c := company.New(by, p.Resolver, company.Options{Transport: transport, OnReplaced: replaced})
	defer c.Close()
	return run(c)
}

// withGrant reads the newest grant in the grant file, and passes it to the "run" callback with a client for the grant's company.
// If the grant is replaced during the call, its successor is appended to the file.
func (a *grantOptions) withGrant(ctx context.Context, run func(*company.Company, *grant.Grant) error) error {
	file := a.grantFile
	saved, err := program.ReadTextFile(file, program.MaxGrantFileSize)
	if err != nil {
		return err
	}

	text := string(saved)
	signed := program.FindLastJWS(text)
	if signed == "" {
		return errtag.Usagef("%s has no grant: expected the output of dcann fetch grant", file)
	}
	g, err := grant.Parse(signed)
	switch {
	case err != nil:
		return errtag.Usagef("the file %s contains an invalid grant (expected the output of dcann fetch grant): %v", file, err)
	case g.Open():
		return errtag.Usagef("%s is an open grant, for everybody: read its strands with any HTTP client, without a token", file)
	}

	replaced := func(_, successor *grant.Grant) {
		text = strings.TrimSpace(text) + "\n" + successor.Text() + "\n"
		a.session.Say("the grant was replaced by %s at the vault %s", successor.Name, successor.Aud)
		if err := outfile.ReplaceContent(file, []byte(text)); err != nil {
			a.session.Say("WARNING: the grant file could not be updated: %v. Save this replacement grant yourself, "+
				"since the old vault may close: %s",
				err, successor.Text())
		}
	}
	return a.withCompany(ctx, g.Grantee.ID, replaced, func(c *company.Company) error { return run(c, g) })
}

// withAccess is like withGrant, but also opens a company.Access for the grant. It therefore fails if the grant has ended.
func (a *grantOptions) withAccess(ctx context.Context, run func(*company.Access) error) error {
	return a.withGrant(ctx, func(c *company.Company, g *grant.Grant) error {
		access, err := c.Resume(ctx, g)
		if err != nil {
			return err
		}
		return run(access)
	})
}

func provedCompany(ctx context.Context, s *program.Session, id registry.ID) (grant.Party, error) {
	p, err := proving.New(ctx, s, id)
	if err != nil {
		return grant.Party{}, err
	}
	defer p.Resolver.Close()
	proved, err := p.Resolve(ctx, id, s.Retry)
	if err != nil {
		return grant.Party{}, err
	}
	return resolver.Party(proved, nil), nil
}
