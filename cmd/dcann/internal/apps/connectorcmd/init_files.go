package connectorcmd

import (
	"bytes"
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"filippo.io/age"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

//go:embed settings.tmpl
var settingsTemplate string

// noCompany stands in the first settings until the company is registered.
const noCompany = `company: ""`

// datedScopes are the scopes that init offers beside those of OpenID Connect, with their shapes.
var datedScopes = map[string]string{"purchases": "purchase", "transactions": "transaction",
	"listening": "listening", "viewing": "viewing"}

// firstSettings are the flags that only go into a new file. settings.tmpl reads the exported fields.
type firstSettings struct {
	Company, SignKey, URL, Webhook, Purpose, Life, Retention string
	Scopes, RedirectURIs                                     []string
	wallets                                                  []string

	BackupRecipient string // an age public key; empty in a test country

	HTTP    string
	Epoch   uint64
	Wallets map[string]string
	Shapes  map[string]string // of scopes
	Trust   map[string]any    // the settings that say whom the connector believes

	names []string // of the flags
}

func (s *firstSettings) add(to *pflag.FlagSet) {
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

// draft returns the text of new settings, and writes the files that they name. It keeps those of an earlier try.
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
		"app.webhook-secret": []byte(webhooks.NewSecret() + "\n")}
	if s.Trust, err = o.trust(files); err != nil {
		return nil, err
	}
	if s.Company != "" {
		err = o.adopt(ctx)
	} else {
		s.SignKey = signFile
	}
	if err != nil {
		return nil, err
	}

	if err := durable.MakeDir(o.dir, 0o700); err != nil {
		return nil, errtag.Usagef("--dir: %w", err)
	}
	for name, content := range files {
		if err := durable.Create(o.path(name), content, 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
	}
	if s.Company == "" {
		if err := errors.Join(makeKey(o.rotation), makeKey(o.path(signFile))); err != nil {
			return nil, err
		}
	}
	if s.BackupRecipient, err = o.makeBackupKey(ctx); err != nil {
		return nil, err
	}

	var text bytes.Buffer
	tmpl := template.Must(template.New("").Funcs(template.FuncMap{"yaml": inline}).Parse(settingsTemplate))
	err = tmpl.Execute(&text, s)
	return text.Bytes(), err
}

// BehindProxy reports whether browsers reach the connector by way of a proxy, as they do in production.
func (s firstSettings) BehindProxy() bool { return strings.HasPrefix(s.URL, "https://") }

// derive sets the fields that follow from the flags.
func (s *firstSettings) derive() (err error) {
	s.URL = strings.TrimSuffix(input.Trim(s.URL), "/")
	s.HTTP = Kind.HTTP
	s.Shapes = datedScopes
	s.Wallets = map[string]string{}
	if port, local := strings.CutPrefix(s.URL, "http://localhost:"); local { // no proxy stands in between
		port, _, _ = strings.Cut(port, "/")
		s.HTTP = "127.0.0.1:" + port
	}

	var known []string
	for _, some := range []map[string]string{login.StandardShapes, datedScopes} {
		for name := range some {
			known = append(known, name)
		}
	}
	slices.Sort(known)
	s.Scopes = slices.DeleteFunc(strings.Fields(strings.Join(s.Scopes, " ")), func(name string) bool { return name == "openid" })
	for i, typed := range s.Scopes {
		if s.Scopes[i], err = input.OneOf(typed, known...); err != nil {
			return errtag.Usagef("--scope %q: %v", typed, err)
		}
	}
	if len(s.Scopes) == 0 {
		return errtag.Usagef("at least one --scope is required, " +
			"since a company is accredited only for the data uses that it declares")
	}

	for _, typed := range s.wallets {
		u, err := url.Parse(input.Trim(typed))
		if err != nil || u.Host == "" {
			return errtag.Usagef("--wallet-url %q: expected https://host/", typed)
		}
		s.Wallets[u.Host] = u.String()
	}
	return nil
}

// adopt takes the key and the epoch of a company that is registered already.
func (o *initOptions) adopt(ctx context.Context) error {
	s := &o.first
	id, err := program.ParseID(s.Company)
	if err != nil {
		return err
	}
	if _, _, err := o.session.Keyring().PublicKey(s.SignKey); err != nil {
		return err
	}

	r, err := o.record(ctx, id)
	if err != nil {
		return err
	}
	s.Company = string(id)
	s.Epoch = r.Organisation.Epoch
	s.SignKey, err = filepath.Abs(s.SignKey)
	return err
}

// trust returns the settings with which the connector believes what this command does. It adds the files that they name.
func (o *initOptions) trust(files map[string][]byte) (_ map[string]any, err error) {
	a := o.session
	settings := map[string]any{}
	if a.CA != "" {
		if settings["ca"], err = filepath.Abs(a.CA); err != nil {
			return nil, err
		}
	}

	zone, err := a.Zone.Config(a)
	if errors.Is(err, program.ErrNoZone) {
		settings["trust"] = "trust.txt"
		settings["registry"] = a.Registry
		files["trust.txt"], _, err = cli.TrustText(a)
		return settings, err
	}

	for i, source := range zone.Sources {
		if err == nil && !strings.Contains(source, "://") {
			zone.Sources[i], err = filepath.Abs(source)
		}
	}
	settings["zone"] = zone.Sources
	settings["zone-root"] = "root.json"
	files["root.json"] = zone.Root
	return settings, err
}

// makeKey writes a new key, unless the file exists.
func makeKey(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return err
	}
	return wallet.CreateKey(path, key)
}

// makeBackupKey returns the recipient of the connector's backups, if its country needs one. It keeps the key of an earlier try.
func (o *initOptions) makeBackupKey(ctx context.Context) (recipient string, _ error) {
	country, err := o.country(ctx, registry.ID(o.first.Company))
	if err != nil || !backups.NeedsEncryption(country) {
		return "", err
	}

	path := o.path(backupKeyFile)
	text, recipient, err := backups.NewKey()
	if err == nil {
		err = durable.Create(path, text, 0o600)
	}
	if !errors.Is(err, fs.ErrExist) {
		return recipient, err
	}

	text, err = os.ReadFile(path)
	if err != nil {
		return "", err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err == nil {
		switch key := identities[0].(type) {
		case *age.X25519Identity:
			return key.Recipient().String(), nil
		case *age.HybridIdentity:
			return key.Recipient().String(), nil
		}
	}
	return "", errtag.Usagef("%s is not a plain key of age-keygen: move it away", path)
}

// inline returns a value as one line of YAML.
func inline(v any) (string, error) {
	var n yaml.Node
	if err := n.Encode(v); err != nil {
		return "", err
	}
	if n.Kind != yaml.ScalarNode {
		n.Style = yaml.FlowStyle
	} else if strings.Contains(n.Value, "\n") {
		n.Style = yaml.DoubleQuotedStyle
	}
	text, err := yaml.Marshal(&n)
	return strings.TrimSpace(string(text)), err
}
