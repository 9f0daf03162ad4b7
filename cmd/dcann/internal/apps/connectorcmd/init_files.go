package connectorcmd

import (
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orginit"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
)

//go:embed settings.tmpl
var settingsTemplate string

// noCompany is a placeholder line in newly generated settings. The line is replaced once the company is registered.
const noCompany = `company: ""`

// datedScopes lists the scopes that "dcann connector init" offers besides those of OpenID Connect. Each maps to its shape (record
// schema).
var datedScopes = map[string]string{"purchases": "purchase", "transactions": "transaction",
	"listening": "listening", "viewing": "viewing"}

// initialSettings holds the flags that apply only when the command creates the settings file. settings.tmpl reads the exported
// fields.
type initialSettings struct {
	Company, SignKey, URL, Webhook, Purpose, Life, Retention string
	Scopes, RedirectURIs                                     []string
	wallets                                                  []string

	BackupRecipient string // an age public key; empty in a test country

	HTTP    string
	Epoch   uint64
	Wallets map[string]string
	Shapes  map[string]string // shape by scope
	Trust   map[string]any    // the trust file or root zone settings

	names []string // names of these flags
}

func (s *initialSettings) add(to *pflag.FlagSet) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.StringVar(&s.URL, "url", "", "`URL` of the connector on your domain, such as https://shop.example/passport")
	f.StringSliceVar(&s.Scopes, "scope", []string{"profile", "email"},
		"scopes that logins may request: profile, email, address, purchases, transactions, listening, viewing")
	f.StringVar(&s.Purpose, "purpose", "ServiceProvision", "why you need the data: see dcann vocabulary")
	f.StringVar(&s.Life, "life", "P365D", "how long a grant lasts")
	f.StringVar(&s.Retention, "retention", "",
		"promise to delete data within this time of reading it, such as P30D; your application must track that itself")
	f.StringArrayVar(&s.RedirectURIs, "redirect-uri", nil, "your application's login callback `URL`; can be repeated")
	f.StringVar(&s.Webhook, "webhook", "", "`URL` where your application receives events")
	f.StringArrayVar(&s.wallets, "wallet-url", nil, "`URL` of a wallet that the login page suggests; can be repeated")
	f.StringVar(&s.Company, "company", "", "your company's identifier, if already registered")
	f.StringVar(&s.SignKey, "sign-key", "", "with --company: signing key `file`, listed in its record")
	s.names = program.FlagNames(f)
	to.AddFlagSet(f)
}

// The method draft returns the text of a new settings file, and creates the keys and secrets that the settings refer to. It keeps
// any files that an earlier attempt created.
func (o *initOptions) draft(ctx context.Context) (_ []byte, err error) {
	s := &o.first
	switch {
	case s.URL == "" || len(s.RedirectURIs) == 0 || (o.name == "") == (s.Company == ""):
		return nil, errtag.Usagef("%s does not exist yet: to create it, give --url, --redirect-uri, and either --name or --company",
			o.path(settingsFile))
	case (s.Company == "") != (s.SignKey == ""):
		return nil, errtag.Usagef("--company and --sign-key must be used together")
	}
	if err := s.derive(); err != nil {
		return nil, err
	}

	files := map[string][]byte{"app.secret": []byte(rand.Text() + rand.Text() + "\n"),
		"app.webhook-secret": []byte(webhooks.NewSigningSecret() + "\n")}
	if s.Trust, err = o.dir.PrepareTrustSettings(files); err != nil {
		return nil, err
	}
	if s.Company != "" {
		err = o.adopt(ctx)
	} else {
		s.SignKey = orginit.SigningKeyFile
	}
	if err != nil {
		return nil, err
	}

	if err := o.dir.Create(files); err != nil {
		return nil, err
	}
	if s.Company == "" {
		if err := errors.Join(orginit.CreateKeyIfMissing(o.rotation), orginit.CreateKeyIfMissing(o.path(orginit.SigningKeyFile))); err != nil {
			return nil, err
		}
	}
	if s.BackupRecipient, err = o.dir.CreateBackupKeyIfRequired(ctx, registry.ID(s.Company)); err != nil {
		return nil, err
	}
	return orginit.RenderConfigTemplate(settingsTemplate, s)
}

// BehindProxy reports whether browsers reach the connector through a reverse proxy, as they do in production.
func (s initialSettings) BehindProxy() bool { return strings.HasPrefix(s.URL, "https://") }

// derive validates the flags, and computes the remaining fields from them.
func (s *initialSettings) derive() (err error) {
	s.URL = strings.TrimSuffix(input.TrimSpaceAndQuotes(s.URL), "/")
	s.HTTP = Kind.DefaultAddress
	s.Shapes = datedScopes
	s.Wallets = map[string]string{}
	// A localhost URL has no reverse proxy, so the connector listens on the URL's port.
	if port, local := strings.CutPrefix(s.URL, "http://localhost:"); local {
		port, _, _ = strings.Cut(port, "/")
		s.HTTP = "127.0.0.1:" + port
	}

	var known []string
	for _, some := range []map[string]string{login.ShapesByStandardScope, datedScopes} {
		for name := range some {
			known = append(known, name)
		}
	}
	slices.Sort(known)
	s.Scopes = slices.DeleteFunc(strings.Fields(strings.Join(s.Scopes, " ")), func(name string) bool { return name == "openid" })
	for i, typed := range s.Scopes {
		if s.Scopes[i], err = input.ParseChoice(typed, known...); err != nil {
			return errtag.Usagef("--scope %q: %v", typed, err)
		}
	}
	if len(s.Scopes) == 0 {
		return errtag.Usagef("at least one --scope is required, " +
			"since a company is accredited only for the data uses that it declares")
	}

	for _, typed := range s.wallets {
		u, err := url.Parse(input.TrimSpaceAndQuotes(typed))
		if err != nil || u.Host == "" {
			return errtag.Usagef("--wallet-url %q: expected https://host/", typed)
		}
		s.Wallets[u.Host] = u.String()
	}
	return nil
}

// adopt fills in the signing key's path and the epoch for a company that is already registered.
func (o *initOptions) adopt(ctx context.Context) error {
	s := &o.first
	id, err := program.ParseID(s.Company)
	if err != nil {
		return err
	}
	if _, _, err := o.session.Keyring().ResolvePublicKey(s.SignKey); err != nil {
		return err
	}

	r, err := o.dir.FetchOrgRecord(ctx, id, registry.RoleRecipient)
	if err != nil {
		return err
	}
	s.Company = string(id)
	s.Epoch = r.Organisation.Epoch
	s.SignKey, err = filepath.Abs(s.SignKey)
	return err
}
