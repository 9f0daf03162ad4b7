package companycmd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/proving"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// asCompany is a command that acts for a company, with the flags that all of them have.
type asCompany struct {
	session *cli.Session
	keyFile string
	private bool
}

func newAsCompany(s *cli.Session, c *cobra.Command) *asCompany {
	as := &asCompany{session: s}
	c.Flags().StringVar(&as.keyFile, "key", "", "key file of a sign key that the company's record lists")
	s.Zone.Add(c.Flags())
	return as
}

// atVault is newAsCompany for a command that reaches a vault.
func atVault(s *cli.Session, c *cobra.Command, run func(context.Context, *asCompany, []string) error) *cobra.Command {
	as := newAsCompany(s, c)
	c.Flags().BoolVar(&as.private, "allow-private", false, "reach a vault at a private or loopback address (DCANN_ALLOW_PRIVATE)")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := s.FromEnv(c.Flags().Lookup("allow-private")); err != nil {
			return err
		}
		return run(c.Context(), as, args)
	}
	cli.Required(c, "key")
	return c
}

// with calls run with the company id. replaced is company.Options.OnReplaced.
func (a *asCompany) with(ctx context.Context, id registry.ID, replaced func(_, _ *grant.Grant),
	run func(*company.Company) error) error {
	key, err := a.session.Keyring().Key(a.keyFile)
	if err != nil {
		return err
	}
	p, err := proving.New(ctx, a.session)
	if err != nil {
		return err
	}
	defer p.Resolver.Close()
	own, err := p.Resolve(ctx, id, a.session.Retry)
	if err != nil {
		return err
	}
	by, err := proving.SignKeyOf(own, key)
	if err != nil {
		return err
	}
	transport, err := a.session.Network().VaultTransport(a.private)
	if err != nil {
		return err
	}
	c := company.New(by, p.Resolver, company.Options{Transport: transport, OnReplaced: replaced})
	defer c.Close()
	return run(c)
}

// withGrant calls run with the newest grant in a file, and its grantee. A successor is added to the file.
func (a *asCompany) withGrant(ctx context.Context, file string, run func(*company.Company, *grant.Grant) error) error {
	saved, err := cli.ReadText(file, 1<<20)
	if err != nil {
		return err
	}
	text := string(saved)
	all := signedText.FindAllString(text, -1)
	if all == nil {
		return cli.Usagef("%s has no grant: expected what dcann fetch grant has printed", file)
	}
	g, err := grant.Parse(all[len(all)-1])
	switch {
	case err != nil:
		return cli.Usagef("%s: expected what dcann fetch grant has printed: %v", file, err)
	case g.Open():
		return cli.Usagef("%s is an open grant: read its strands with any HTTP client, without a token", file)
	}
	replaced := func(_, successor *grant.Grant) {
		text = strings.TrimSpace(text) + "\n" + successor.Text() + "\n"
		a.session.Say("the grant was replaced by %s at %s", successor.Name, successor.Aud)
		if err := rewrite(file, text); err != nil {
			a.session.Say("WARNING: %v. Keep this successor in its place, since the old vault may close: %s", err, successor.Text())
		}
	}
	return a.with(ctx, g.Grantee.ID, replaced, func(c *company.Company) error { return run(c, g) })
}

// withAccess is withGrant for a grant that must not have ended.
func (a *asCompany) withAccess(ctx context.Context, file string, run func(*company.Access) error) error {
	return a.withGrant(ctx, file, func(c *company.Company, g *grant.Grant) error {
		access, err := c.Resume(ctx, g)
		if err != nil {
			return err
		}
		return run(access)
	})
}

// signedText finds a compact JWS, also in quotes or in the output of -o json.
var signedText = regexp.MustCompile(`[\w-]{20,}\.[\w-]{20,}\.[\w-]*`)

// rewrite replaces the content of a regular file.
func rewrite(file, text string) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New(file + " is not a regular file")
	}
	if file, err = filepath.EvalSymlinks(file); err != nil {
		return err
	}
	return durable.WriteFile(file, []byte(text), info.Mode().Perm())
}
