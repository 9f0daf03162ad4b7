package connectorcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/apps/connector"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orginit"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

const settingsFile = "connector.yaml"

type initOptions struct {
	session  *program.Session
	flags    *pflag.FlagSet
	dir      orginit.ConfigDir
	name     string
	rotation string
	first    initialSettings
}

func newInitCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "init --dir DIR --name NAME --url URL --redirect-uri URL",
		Short: "generate a connector's configuration and keys, and register your company",
		Long: `Writes ` + settingsFile + `, keys and secrets to a directory, and registers the company with the uses
that its scopes need. It then prints what the registry operator must accredit, and which paths on
your domain to route to the connector. The connector trusts the same root zone or trust file as
this command.

You can rerun it at any time with only --dir; it never overwrites a file. It registers the uses
that new scopes in ` + settingsFile + ` need, and prints the remaining steps.

If the company is already registered, pass --company and --sign-key instead of --name.`,
		Example: `  dcann connector init --dir connector --name "Corner Shop" --url https://shop.example/passport \
      --scope profile,address,purchases --redirect-uri https://shop.example/callback \
      --webhook https://shop.example/webhook --wallet-url https://wallet.example/
  dcann connector init --dir connector`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	f := c.Flags()
	o := &initOptions{session: a, flags: f, dir: orginit.ConfigDir{Session: a}}
	f.StringVar(&o.dir.Name, "dir", "", "directory for the settings, the keys and the data")
	program.EditedFile.MarkFlagAsOutput(f, "dir")
	f.StringVar(&o.name, "name", "", "the company's legal name")
	f.StringVar(&o.rotation, "key", "", "the company's rotation key, which adds uses (default DIR/"+orginit.RotationKeyFile+")")
	o.first.add(f)
	a.Zone.AddTo(f)
	c.RunE = func(c *cobra.Command, _ []string) error { return program.ClassifyConfigError(o.run(c.Context())) }
	cli.RequireFlags(c, "dir")
	return c
}

func (o *initOptions) path(name string) string { return o.dir.Path(name) }

func (o *initOptions) run(ctx context.Context) error {
	o.rotation = cmp.Or(o.rotation, o.path(orginit.RotationKeyFile))
	text, err := os.ReadFile(o.path(settingsFile))
	isNew := errors.Is(err, fs.ErrNotExist)
	if err := o.session.RejectUnusedPassphrase(cli.EncryptKeysAdvice, o.rotation, o.first.SignKey); err != nil && isNew {
		return err
	}

	if isNew {
		text, err = o.draft(ctx)
	} else if slices.ContainsFunc(o.first.names, o.flags.Changed) {
		o.session.Say("%s exists and was not changed: to change a setting, edit it", o.path(settingsFile))
	}
	if err != nil {
		return err
	}

	id, settings, err := o.read(ctx, text)
	if err != nil {
		return err
	}
	uses, err := usesOf(settings)
	if err != nil {
		return err
	}

	if id == "" {
		// The outbox keeps the signed operation until this command succeeds, so a rerun gets the same identifier.
		company := &registry.Record{Roles: []registry.Role{registry.RoleRecipient}, Uses: uses}
		if id, err = o.dir.RegisterOrg(ctx, company, o.name, settings.URL, o.rotation); err != nil {
			return err
		}
		if !isNew {
			return errtag.Usagef("the company is registered, but the settings do not name it yet; add this line to %s: company: %s",
				o.path(settingsFile), id)
		}
		text = bytes.Replace(text, []byte(noCompany), []byte("company: "+id), 1)
	}
	if isNew {
		if err := durable.Create(o.path(settingsFile), text, 0o600); err != nil {
			return err
		}
	}

	record, err := o.complete(ctx, id, uses)
	if err != nil {
		return err
	}
	return o.report(record, settings, uses)
}

// The method read parses and validates the settings text as the connector does. The returned id is empty if the settings do not
// name a company yet.
func (o *initOptions) read(ctx context.Context, text []byte) (id registry.ID, none connector.Settings, _ error) {
	s := Kind.AddFlagsToSubcommand(o.session, nil)
	r := roleOf(s)
	if err := settings.SetFlagsFromYAML(s.Flags, bytes.NewReader(text), o.path(settingsFile)); err != nil {
		return "", none, err
	}

	var err error
	var checked registry.ID
	if typed := s.Flags.Lookup("company").Value.String(); typed != "" {
		id, err = input.ParseID(typed)
		checked = id
	} else { // the company has no ID yet, so validate with a dummy ID in the right country
		var country registry.Country
		country, err = o.dir.CountryOfOrg(ctx, "")
		checked = registry.ID("did:dcann:" + string(country) + ":bciqd5lspvuwjfzknd5ye6wotcnxbiyqv3upf3szih35g36u5km5ripy")
	}
	if err != nil {
		return "", none, err
	}

	err = cmp.Or(r.Check(s), r.readTrees())
	if err == nil {
		err = r.settings.Check(checked)
	}
	if err != nil {
		return "", none, errtag.Usage(err)
	}
	return id, r.settings, nil
}

// usesOf returns one use per purpose. Each use has the classes of all scopes with that purpose, because a login may request those
// scopes together.
func usesOf(s connector.Settings) (uses []registry.Purpose, _ error) {
	classes := map[string][]string{}
	for name := range s.Scopes {
		ask, err := s.Scopes.BuildGrantRequest([]string{name}, time.Now())
		if err != nil {
			return nil, err
		}
		classes[ask.Purpose] = append(classes[ask.Purpose], ask.Classes()...)
	}
	for _, purpose := range slices.Sorted(maps.Keys(classes)) {
		slices.Sort(classes[purpose])
		uses = append(uses, registry.Purpose{Purpose: []string{purpose}, Class: slices.Compact(classes[purpose])})
	}
	return uses, nil
}

// The function uncovered returns the needed uses that no existing use covers. It compares only purposes and classes, not bounds.
func uncovered(needed, have []registry.Purpose) []registry.Purpose {
	return slices.DeleteFunc(slices.Clone(needed), func(n registry.Purpose) bool {
		return slices.ContainsFunc(have, func(h registry.Purpose) bool {
			return slices.Contains(h.Purpose, n.Purpose[0]) &&
				!slices.ContainsFunc(n.Class, func(class string) bool { return !slices.Contains(h.Class, class) })
		})
	})
}

// The type listed holds the part of a company's record that a connector depends on.
type listed struct {
	Domain string             `json:"domain"`
	Uses   []registry.Purpose `json:"uses"`
}

// The method complete adds any missing uses to the company's record, and returns the record.
func (o *initOptions) complete(ctx context.Context, id registry.ID, uses []registry.Purpose) (wire.Record, error) {
	r, err := o.dir.FetchOrgRecord(ctx, id, registry.RoleRecipient)
	var has listed
	if err == nil {
		err = wire.Decode(r.Record, &has)
	}
	if err != nil || len(uncovered(uses, has.Uses)) == 0 {
		return r, err
	}

	if _, err := os.Stat(o.rotation); err != nil {
		return r, errtag.Usagef("the scopes ask for purposes or data classes that the company's record lacks: " +
			"to add them to the record, " +
			"give the company's rotation key with --key")
	}

	change := signing.NewChange(o.session)
	change.Record = string(id)
	change.KeyFile = o.rotation
	add := func(_ context.Context, _ signing.Context, history *registry.Replay) (*wallet.Draft, error) {
		d := wallet.Update(history)
		d.Record.Uses = append(d.Record.Uses, uncovered(uses, d.Record.Uses)...) // existing uses stay accredited
		return d, nil
	}
	if _, _, err := change.DraftAndSubmit(ctx, add); err != nil {
		return r, err
	}
	return o.dir.FetchOrgRecord(ctx, id, registry.RoleRecipient)
}

// The method report prints the company's status and the remaining setup steps.
func (o *initOptions) report(r wire.Record, s connector.Settings, uses []registry.Purpose) error {
	var has listed
	issuer, err := url.Parse(s.URL)
	if err = cmp.Or(err, wire.Decode(r.Record, &has)); err != nil {
		return err
	}
	if host := issuer.Hostname(); issuer.Host != has.Domain && !strings.HasSuffix("."+host, "."+has.Domain) {
		return errtag.Usagef("the connector's URL %s is not on the company's domain %q: change the setting 'url' in %s",
			s.URL, has.Domain, o.path(settingsFile))
	}

	root := issuer.Scheme + "://" + has.Domain
	paths := []string{s.URL + "/*", root + accreditation.DomainFilePath, root + "/.well-known/dcann-notices"}
	if len(s.Offers) > 0 {
		paths = append(paths, root+grant.PathOffers)
	}

	waiting := []string{}
	for _, use := range uncovered(uses, r.AccreditedUses) {
		var classes []string
		for _, class := range use.Class {
			classes = append(classes, input.TermName(class))
		}
		waiting = append(waiting, input.TermName(use.Purpose[0])+":"+strings.Join(classes, "+"))
	}

	file := o.path(settingsFile)
	status := r.Organisation.Status
	result := map[string]any{"company": r.ID, "status": status, "config": file, "issuer": s.URL, "paths": paths,
		"unaccredited": waiting}

	return o.session.Show(result, func(w io.Writer) {
		fmt.Fprintf(w, "company %s is %s\n\n1. Start the connector:\n   dcann connector --config %s\n", r.ID, status, file)
		fmt.Fprintf(w, "2. Forward these URLs to the connector:\n   %s\n", strings.Join(paths, "\n   "))
		if status == registry.OrgActive && len(waiting) == 0 {
			fmt.Fprint(w, "3. The registry's operator has accredited the company, and the uses of all its scopes.\n")
		} else {
			fmt.Fprintf(w, "3. Ask the registry's operator to accredit that identifier, with:\n   domain %s\n", has.Domain)
			for _, use := range waiting {
				fmt.Fprintf(w, "   use %s\n", use)
			}
		}
		fmt.Fprintf(w, "4. Give your application the issuer %s, and its id and secrets from %s.\n", s.URL, file)
		o.dir.PrintKeySafekeepingAdvice(w)
	})
}
