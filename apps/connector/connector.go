// Package connector assembles a company's connector (docs/apps/connector.md). For the company's applications, the connector is an
// OpenID Connect provider (package login), a REST API (package api) and a webhook sender (package webhooks). The "customers"
// package stores the connector's data, and the "updates" package keeps that data current.
//
// Start reading at the "customers" package. Backup and restore are in backup.go.
package connector

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/connector/updates"
	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// Settings holds the options that a company sets in the connector's configuration.
type Settings struct {
	URL   string        `arg:"URL" help:"issuer URL, where browsers reach --http on your accredited domain; may include a path"`
	Epoch uint64        `default:"1" help:"the company's epoch; after a sale, sign-ins fail until the new owner raises it"`
	Poll  time.Duration `min:"1s" max:"24h" help:"how often to poll each vault, in case a notification is lost: 1s to 24h"`

	Scopes       login.Scopes
	Applications []customers.Application
	Wallets      []login.Wallet
	Offers       []updates.Offer
}

// MaxProofAgeDuringOutage is how old a cached proof may be and still be accepted for a read while the registry is unreachable. A
// gate has the same default.
const MaxProofAgeDuringOutage = time.Hour

// Config holds a Connector's settings and dependencies. The caller closes Rows and the resolvers.
type Config struct {
	Settings
	Signer   grant.Signer
	Rows     storage.Rows
	Resolver *resolver.Resolver
	Trust    resolver.Trust // the same trust configuration that Resolver uses

	// ReadResolver is used for calls to vaults under stored grants. Its MaxStale is MaxProofAgeDuringOutage. Sign-ins, offers,
	// appends and identity links always use Resolver. Default: Resolver.
	ReadResolver *resolver.Resolver

	Vaults http.RoundTripper // see company.Options.Transport
	Nodes  http.RoundTripper // see resolver.Options.Transport
	Hooks  http.RoundTripper // see webhooks.Config.Transport

	// CheckFirstStart, if not nil, is called when the store has never been used. If it returns an error, Open fails.
	CheckFirstStart func(context.Context) error

	Clients *limit.ClientIdentifier // default: no proxy is trusted
	Log     *slog.Logger            // default: logs are discarded
}

// Connector holds a connector's HTTP handlers and components. It is safe for concurrent use.
type Connector struct {
	Public *http.ServeMux // for browsers, vaults and OpenID Connect clients
	API    http.Handler   // only for the company's applications

	Store    *customers.Store
	Login    *login.Provider
	Updates  *updates.Updater
	Webhooks *webhooks.Sender

	company *company.Company // uses Config.ReadResolver
	strict  *company.Company // uses Config.Resolver
	health  health
}

// Open validates the settings, and opens the store. It does not contact any registry or vault. The caller must call Close.
func Open(ctx context.Context, config Config) (*Connector, error) {
	unused, err := inspectStore(ctx, config.Rows)
	if unused && config.CheckFirstStart != nil {
		err = config.CheckFirstStart(ctx)
	}
	if err != nil {
		return nil, err
	}
	c, err := assemble(ctx, config)
	if err != nil {
		return nil, err
	}

	if unused {
		if _, err := LoadOrCreateTimeline(ctx, config.Rows); err != nil {
			c.Close()
			return nil, err
		}
	}

	// Register the routes here and not in assemble. Settings.Check also calls assemble, and must not log the routes.
	c.Login.RegisterRoutes(c.Public)
	return c, nil
}

func assemble(ctx context.Context, config Config) (*Connector, error) {
	config.Log = cmp.Or(config.Log, slog.New(slog.DiscardHandler))
	config.Epoch = cmp.Or(config.Epoch, 1)

	options := company.Options{Transport: config.Vaults}
	c := &Connector{
		company: company.New(config.Signer, cmp.Or(config.ReadResolver, config.Resolver), options),
		strict:  company.New(config.Signer, config.Resolver, options),
		health:  health{config: config},
	}
	if err := c.join(ctx, config); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (c *Connector) join(ctx context.Context, config Config) (err error) {
	id := config.Signer.ID
	c.Store, err = customers.Open(ctx, config.Rows, c.company,
		customers.Options{Company: id, Applications: config.Applications, Log: config.Log})
	if err != nil {
		return err
	}

	c.Login, err = login.New(login.Config{Issuer: config.URL, ID: id, Epoch: config.Epoch, Company: c.strict, Store: c.Store,
		Rows: config.Rows, Resolver: config.Resolver, Scopes: config.Scopes, Wallets: config.Wallets, Clients: config.Clients,
		Log: config.Log})
	if err != nil {
		return err
	}

	c.Updates, err = updates.New(updates.Config{URL: config.URL, ID: id, Company: c.company, Admissions: c.strict, Store: c.Store,
		Resolver: config.Resolver, Trust: config.Trust, Transport: config.Nodes, Poll: config.Poll, Offers: config.Offers,
		Clients: config.Clients, Log: config.Log})
	if err != nil {
		return err
	}

	if c.Webhooks, err = webhooks.New(c.Store, webhooks.Config{Transport: config.Hooks, Log: config.Log}); err != nil {
		return err
	}

	public := http.NewServeMux()
	c.Updates.RegisterRoutes(public)
	c.Public = public
	c.API = api.New(api.Config{Store: c.Store, Rows: config.Rows, Company: c.strict, Resolver: config.Resolver,
		ScopeRequest: config.Scopes.BuildGrantRequest, Log: config.Log})
	return nil
}

// Run does the background work until ctx ends.
func (c *Connector) Run(ctx context.Context) {
	var all sync.WaitGroup
	for _, run := range []func(context.Context){c.Updates.Run, c.Webhooks.Run, c.health.run} {
		all.Go(func() { run(ctx) })
	}
	all.Wait()
}

// Close closes the connections to vaults.
func (c *Connector) Close() {
	c.company.Close()
	c.strict.Close()
}

// Check validates the settings as Open would. It does no I/O.
func (s Settings) Check(companyID registry.ID) error {
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return err
	}
	c, err := assemble(context.Background(), Config{Settings: s, Signer: grant.Signer{ID: companyID, KeyID: "check", Key: key},
		Rows: storage.NopStore{}, Resolver: new(resolver.Resolver)})
	if err == nil {
		c.Close()
	}
	return err
}
