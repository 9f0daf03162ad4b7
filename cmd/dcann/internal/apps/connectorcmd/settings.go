package connectorcmd

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/apps/connector"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/connector/updates"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/companycmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/settingtag"
)

const (
	defaultAPI = "127.0.0.1:7481"
	minSecret  = 24 // characters
)

// The type role holds the settings that are specific to a connector.
type role struct {
	settings   connector.Settings // incomplete until Load has run
	api, store string
	private    bool
	acceptLoss time.Time

	defaults, scopes, applications, wallets, offers settings.YAMLMapping
}

func roleOf(s *settings.Settings) *role { return orgrole.OrgRoleOf(s.Role).(*role) }

func (r *role) Add(s *settings.Settings) {
	f := s.Flags
	s.Forecast = r.forecast
	r.settings.Poll = updates.DefaultPollInterval
	settings.BindStructFlags(f, &r.settings)
	f.StringVar(&r.api, "api", defaultAPI, "host:port of the API, served over plain HTTP; keep it private")
	settings.AnnotateFlags(f, settings.ListenAddressAnnotation, "api")
	f.StringVar(&r.store, "store", "",
		"postgres://USER@HOST/DATABASE, for several connectors, with the password in PGPASSWORD or PGPASSFILE "+
			"(default DATA/"+rowsFile+")")
	f.BoolVar(&r.private, "allow-private", false, "allow vaults at private addresses")
	f.TimeVar(&r.acceptLoss, "accept-loss", time.Time{}, []string{time.RFC3339},
		"serve although the backups up to this `time` are later than the store; the connector's error gives the value")
	f.Var(&r.scopes, "scopes", "what each scope requests, by scope name: months, and the flags of dcann request")
	f.Var(&r.defaults, "scope-defaults", "default settings for all scopes, such as purpose and life")
	f.Var(&r.applications, "applications",
		"by client id: secret[-file], redirect-uris, scopes, require, webhook, webhook-secret[-file]")
	f.Var(&r.wallets, "wallets", "wallet URLs that the login page suggests, by name")
	f.Var(&r.offers, "offers", "the offers to publish, by id: title, tags, scopes, application, redirect-uri")
}

func (r *role) Check(s *settings.Settings) error {
	r.settings.URL = strings.TrimSuffix(input.TrimSpaceAndQuotes(r.settings.URL), "/")
	if _, _, err := net.SplitHostPort(r.api); err != nil {
		return fmt.Errorf("--api is %q: expected host:port", r.api)
	}
	if r.settings.Epoch == 0 {
		return errors.New("the setting 'epoch' is 0: expected the company's ownership epoch, " +
			"which starts at 1 (dcann org show prints it)")
	}
	if lastbackup.IsInFuture(r.acceptLoss, time.Now()) {
		return errors.New("the time in --accept-loss is in the future: expected the value that the connector's error gives")
	}
	return cmp.Or(s.RequireNonEmpty("url"), settingtag.Validate(r.settings))
}

func (r *role) Load(s *settings.Settings) error {
	if err := r.readTrees(); err != nil {
		return err
	}
	id, err := input.ParseID(s.Flags.Lookup("company").Value.String())
	if err != nil {
		return err
	}
	return r.settings.Check(id)
}

// readTrees parses the settings whose values are YAML mappings, and reads the files that they refer to.
func (r *role) readTrees() error {
	r.settings.Scopes = login.Scopes{}
	for _, part := range []struct {
		name string
		tree *settings.YAMLMapping
		add  func(settings.YAMLEntry) error
	}{
		{"scopes", &r.scopes, r.addScope}, {"applications", &r.applications, r.addApplication},
		{"wallets", &r.wallets, r.addWallet}, {"offers", &r.offers, r.addOffer},
	} {
		entries, err := part.tree.Entries()
		if err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
		for _, e := range entries {
			if err := part.add(e); err != nil {
				return fmt.Errorf("%s: %.40s: %w", part.name, e.Name, err)
			}
		}
	}

	if len(r.settings.Applications) == 0 {
		return errors.New("the setting 'applications' needs at least one entry: dcann connector init writes one")
	}
	return nil
}

func (r *role) addScope(e settings.YAMLEntry) error {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	read := companycmd.AddAccessRequestFlags(f)
	months := f.Int("months", 0, "")
	f.Lookup("since").Hidden = true
	f.Lookup("redirect-uri").Hidden = true
	settings.AnnotateFlags(f, settings.IsPath, "terms-file")
	if err := e.ApplyToFlags(f); err != nil {
		return err
	}

	if shape, ok := login.ShapesByStandardScope[e.Name]; ok && !f.Changed("shape") {
		_ = f.Set("shape", shape) // cannot fail
	}
	ownUse := f.Changed("action") || f.Changed("frequency")
	if err := r.defaults.ApplyToFlags(f); err != nil {
		return fmt.Errorf("scope-defaults: %w", err)
	}
	if !ownUse && !f.Changed("shape") && !f.Changed("class") { // identity links need no default action or frequency
		f.Lookup("action").Changed = false
		f.Lookup("frequency").Changed = false
	}

	switch {
	case !f.Changed("shape") && !f.Changed("class") && !f.Changed("link"):
		return fmt.Errorf("the scope asks for nothing: expected the setting 'shape', 'class' or 'link' (line %d)", e.Line)
	case !f.Changed("purpose") || !f.Changed("life"):
		return fmt.Errorf("the settings 'purpose' and 'life' must be set, in the scope or under 'scope-defaults' (line %d)", e.Line)
	}

	ask, err := read()
	if err != nil {
		return fmt.Errorf("%v (line %d, where each flag is a setting without the dashes)", err, e.Line)
	}
	r.settings.Scopes[e.Name] = login.Scope{Permission: ask.Permission, Months: *months, Life: ask.Life, Links: ask.Links}
	return nil
}

// parseApplication parses an application's settings. Secret files are not read until the returned functions are called.
func parseApplication(e settings.YAMLEntry) (a customers.Application, secret, webhookSecret func() ([]string, error), err error) {
	a.ID = e.Name
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.StringArrayVar(&a.RedirectURIs, "redirect-uris", nil, "")
	f.StringSliceVar(&a.Scopes, "scopes", nil, "")
	f.StringVar((*string)(&a.Require), "require", string(customers.BindPKCE), "")
	f.StringVar(&a.WebhookURL, "webhook", "", "")
	secret = addSecret(f, "secret")
	webhookSecret = addSecret(f, "webhook-secret")

	err = e.ApplyToFlags(f)
	return a, secret, webhookSecret, err
}

func (r *role) addApplication(e settings.YAMLEntry) error {
	a, secret, webhookSecret, err := parseApplication(e)
	if err != nil {
		return err
	}

	secrets, err := secret()
	if err != nil {
		return err
	}
	webhookSecrets, err := webhookSecret()
	if err != nil {
		return err
	}

	shared := func(b customers.Application) bool { return slices.ContainsFunc(secrets, b.MatchesSecret) }
	switch {
	case secrets == nil || slices.ContainsFunc(secrets, func(s string) bool { return len(s) < minSecret }):
		return fmt.Errorf(`expected a secret of at least %d characters, such as that of "openssl rand -hex 32"`, minSecret)
	case slices.ContainsFunc(r.settings.Applications, shared):
		return errors.New("another application has the same secret: give each its own, " +
			"since the API identifies an application by its secret")
	}

	a.Secret = secrets[0]
	a.WebhookSecret = strings.Join(webhookSecrets, " ")
	if len(secrets) == 2 {
		a.SecondSecret = secrets[1]
	}
	a.Scopes = strings.Fields(strings.Join(a.Scopes, " ")) // OpenID Connect separates scopes with spaces
	r.settings.Applications = append(r.settings.Applications, a)
	return nil
}

// addSecret adds the settings NAME and NAME-file to f. The returned function reads up to two secrets, one per line, from
// whichever of them the user has given.
func addSecret(f *pflag.FlagSet, name string) func() ([]string, error) {
	text := f.String(name, "", "")
	file := f.String(name+"-file", "", "")
	settings.AnnotateFlags(f, settings.IsPath, name+"-file")

	return func() ([]string, error) {
		if *file != "" && *text != "" {
			return nil, fmt.Errorf("set either %s or %[1]s-file, not both", name)
		}
		if *file != "" {
			saved, err := program.ReadTextFile(*file, 4<<10)
			if err != nil {
				return nil, fmt.Errorf("%s-file: %w", name, err)
			}
			*text = string(saved)
		}

		var secrets []string
		for line := range strings.Lines(*text) {
			secret := strings.TrimSpace(line)
			if strings.ContainsFunc(secret, func(c rune) bool { return c <= ' ' || c > '~' }) {
				return nil, fmt.Errorf("%s: expected only the secret, in ASCII and without spaces", name)
			}
			if secret != "" {
				secrets = append(secrets, secret)
			}
		}
		if len(secrets) > 2 {
			return nil, fmt.Errorf("%s: there are %d lines: expected one secret, "+
				"or two while you replace an old secret with a new one", name, len(secrets))
		}
		return secrets, nil
	}
}

func (r *role) addWallet(e settings.YAMLEntry) error {
	urls, err := e.Values()
	if err != nil || len(urls) != 1 {
		return fmt.Errorf("expected one URL after the wallet's name (line %d)", e.Line)
	}
	r.settings.Wallets = append(r.settings.Wallets, login.Wallet{Name: e.Name, URL: input.TrimSpaceAndQuotes(urls[0])})
	return nil
}

func (r *role) addOffer(e settings.YAMLEntry) (err error) {
	o := updates.Offer{}
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.StringVar(&o.Title, "title", "", "")
	f.StringSliceVar(&o.Tags, "tags", nil, "")
	f.StringVar(&o.Application, "application", "", "")
	scopes := f.StringSlice("scopes", nil, "")
	page := f.String("redirect-uri", "", "")
	if err := e.ApplyToFlags(f); err != nil {
		return err
	}

	if o.Ask, err = r.settings.Scopes.BuildGrantRequest(strings.Fields(strings.Join(*scopes, " ")), time.Now()); err != nil {
		return err
	}
	o.ID = e.Name
	o.RedirectURI = *page
	r.settings.Offers = append(r.settings.Offers, o)
	return nil
}
