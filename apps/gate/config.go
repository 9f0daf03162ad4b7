package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"regexp"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/registry"
	registryclient "github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
)

// Config configures a Gate. Provider, Key, Trust, Rows, Revocations, and either Blobs or Upstream are required. Other fields take
// their default if they are zero.
type Config struct {
	Settings

	// Provider is the organisation that runs the vault. The first endpoint in its record is the gate's base URL
	// (its OAuth issuer).
	Provider registry.ID

	// Key signs receipts, and acceptances (statements that the vault stores a strand). The provider's record must list Key as a
	// signing key. If KeyID is set, the key must be listed under that ID.
	Key   jws.Signer
	KeyID string

	// ReloadKey returns the key that will replace Key. The gate switches to the new key once the provider's record lists it. If
	// KeyID is set, the new key must be listed under that ID. ReloadKey may be nil. It is called for each request, so it must be
	// fast.
	ReloadKey func() jws.Signer

	// Trust and Resolver configure the resolver with which the gate fetches verified records from the registries. The gate
	// overwrites Resolver.MaxStale and Resolver.Backoff, and uses Resolver.Now as its own clock. If Resolver.Timeout is zero, a
	// request to a node may stall for 3 s (10 s if the node is slow), and take resolver.GenerousTimeout in total.
	Trust    resolver.Trust
	Resolver resolver.Options

	// Rows stores the gate's state. File contents go to Blobs, or to the existing server Upstream. The gate closes none of
	// them.
	Rows     storage.Rows
	Blobs    storage.Blobs
	Upstream *upstream.Client

	// Revocations is the path of the gate's revocation journal, which records each revocation, deletion and block. Put it on a
	// different disk from Rows. Each gate needs its own journal: New rejects one that another gate has open. The gate also writes
	// two small files at the same path, with the suffixes ".seen" and ".lock".
	Revocations string

	// TempDir is a directory for temporary files. Replaying a long journal needs a file about as large as the journal. A backup
	// writes its file list to TempDir too, unless the environment variable TMPDIR is set. Default: os.TempDir.
	TempDir string

	// AcceptLoss lets the gate start once despite missing data (see ErrDataMissing). The operator accepts the loss of data that
	// was written up to this time. Setting AcceptLoss deletes nothing. The time must not be in the future, and has no effect once
	// it is a day old.
	AcceptLoss time.Time

	// LostParts lists the losses that AcceptLoss covers: PartStore, PartFiles or PartJournal. If it is nil, AcceptLoss applies
	// only if exactly one part is lost.
	LostParts []string

	// SoleJournal declares that no other gate shares Rows. With this setting, a missing journal counts as data loss if any gate
	// has already run on the store.
	SoleJournal bool

	// FindEarlierStore is called if the store is new and the gate finds no trace of an earlier store. The function looks for such
	// a trace elsewhere. It returns a sentence that describes the trace, or "" if there is none. FindEarlierStore may be nil.
	FindEarlierStore func(context.Context) string

	// NoticeTransport sends notices to the domains of companies. The default is fetch.NewTransport(nil), which allows only
	// https and public addresses. If provider and company are in test countries, http://localhost:PORT is always allowed.
	NoticeTransport http.RoundTripper

	// HasRoom reports whether there is enough disk space to accept uploads. Use it to keep space free for receipts and
	// revocations. Default: always true.
	HasRoom func() bool

	// TrustedProxies are the networks whose X-Forwarded-For header is trusted. LimitLoopback applies the per-address rate
	// limits to clients on this machine, too.
	TrustedProxies []netip.Prefix
	LimitLoopback  bool

	// Log receives the gate's own failures. Tokens, disclosures and passport IDs are never logged. Default: no logging.
	Log *slog.Logger

	// OnResponse is called after each request, for metrics. The route is one of "metadata", "token", "places", "holder",
	// "grants", "receipts", "news", "deleted", "data" and "other". The reason is empty on success. OnResponse must not block.
	OnResponse func(route string, status int, reason grant.Reason, took time.Duration)
}

// Settings are the part of Config that an operator sets directly.
type Settings struct {
	Limits

	// Outage limits how long grants keep allowing reads while a country's registry is unreachable. It is measured as the age of
	// the last proof. Revocations have a much longer limit, tokens.MaxProofAgeDuringOutage, so a holder can always revoke a grant
	// that still allows reads.
	Outage time.Duration `default:"1h" min:"5m" max:"12h" help:"how long grants keep allowing reads while a country is unreachable: 5m to 12h"`

	// Invitations requires new customers to have an invitation.
	Invitations bool `help:"require a code from dcann gate invite for new customers"`

	// Price and Terms are published in the gate's metadata, and wallets show them when a person chooses a vault. Price is "free",
	// or an amount such as "2.50 EUR/month" or "20 EUR/year". Terms is an https URL. The gate does not collect payments.
	Price string `help:"the price that wallets show, such as free, \"2.50 EUR/month\" or \"20 EUR/year\""`
	Terms string `help:"https URL of your terms for customers, which wallets link to"`

	// KeepGrants is how long a grant and its receipts are kept after the grant expires.
	KeepGrants time.Duration `min:"24h" never:"0s" help:"delete a grant and its receipts this long after it expires, such as 8760h for a year (default never: keep them permanently)"`

	// ScrubEvery is how often the integrity check reads and verifies all files. The check paces itself by their number and size.
	ScrubEvery time.Duration `flag:"scrub-files-every" default:"7d" min:"24h" help:"how often the integrity check reads all files: at least 24h"`

	// ReadOnly is set while the provider copies the store with MigrateFromBackup. The gate then accepts only writes that are recorded in
	// the revocation journal, so that they can be replayed on the copy. Holders can read and revoke. A company's read is rejected
	// if it needs a new receipt.
	ReadOnly bool `help:"reject writes during a migration to another store; holders can still read and revoke"`

	// NoNotices turns off the notices that the gate posts to companies. They then learn of revocations by polling.
	NoNotices bool `help:"do not notify companies: they must poll for revocations and changes"`
}

// Limits bound what one passport, one grant or one IP address may use. Places counts folders, and Deposits counts grants uploaded
// to the gate. A zero field takes its default.
type Limits struct {
	// Limits per passport. Live data and the trash together may use twice these amounts. With an upstream, the gate does not
	// enforce Files and Bytes.
	Places int64 `flag:"max-places" default:"64" min:"1" help:"maximum folders (places) per passport"`
	Files  int64 `flag:"max-files" default:"100000" min:"1" help:"maximum files per passport"`
	Bytes  int64 `flag:"max-bytes" default:"10GiB" min:"1B" setting:"size" help:"storage quota per passport, in bytes or as 512MiB"`

	Grants    int64 `flag:"max-grants" default:"1000" min:"1" help:"maximum live grants per passport"`
	Deposits  int64 `flag:"max-deposits" default:"2000" min:"1" help:"maximum new grants per passport per day"`
	FileBytes int64 `flag:"max-file-bytes" default:"4GiB" min:"1B" setting:"size" help:"maximum file size"`

	// Limits per grant, over its lifetime.
	AppendFiles int64 `flag:"max-append-files" default:"1000" min:"1" help:"maximum files that a company can append per grant"`
	AppendBytes int64 `flag:"max-append-bytes" default:"100MiB" min:"1B" setting:"size" help:"maximum bytes that a company can append per grant"`

	RequestsPerSecond float64 `default:"1000" never:"-1" setting:"rate" help:"rate limit per client address, or never to disable"`
	LookupsPerSecond  float64 `default:"5" never:"-1" setting:"rate" help:"rate limit per client address for requests that cause a registry lookup, or never to disable"`
}

const day = 24 * time.Hour

// The method complete validates c, and fills in the defaults.
func (c *Config) complete() error {
	if _, err := registry.ParseID(string(c.Provider)); err != nil {
		return fmt.Errorf("provider: %w", err)
	}

	c.Settings = settingtag.WithDefaults(c.Settings)
	switch {
	case c.Key == nil || c.Trust == nil || c.Rows == nil || c.Revocations == "":
		return errors.New("gate.Config needs the fields Key, Trust, Rows and Revocations")
	case (c.Blobs == nil) == (c.Upstream == nil):
		return errors.New("gate.Config needs either the field Blobs or Upstream")
	}
	if err := c.Validate(); err != nil {
		return err
	}

	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	c.Log = slog.New(didRedactingHandler{c.Log.Handler(), c.Provider})
	if c.HasRoom == nil {
		c.HasRoom = func() bool { return true }
	}
	if c.NoticeTransport == nil {
		c.NoticeTransport = fetch.NewTransport(nil)
	}

	r := &c.Resolver
	r.MaxStale = tokens.MaxProofAgeDuringOutage
	r.Backoff = true
	if r.Timeout == 0 {
		r.Silence = cmp.Or(r.Silence, 3*time.Second)
		r.Timeout = resolver.GenerousTimeout
	}
	if r.Transport == nil {
		r.Transport = outbound.WrapWithFailover(registryclient.NewTransport())
	}
	if r.Now == nil {
		r.Now = time.Now
	}

	if c.AcceptLoss.After(r.Now()) {
		return fmt.Errorf("the time in --accept-loss is in the future: expected a time up to %s",
			r.Now().UTC().Format(time.RFC3339))
	}
	return nil
}

var (
	priceForm = regexp.MustCompile(`^(free|\d{1,7}(\.\d{1,2})? [A-Z]{3}/(month|year))?$`)
	termsForm = regexp.MustCompile(`^(https://[a-z0-9][a-z0-9.:-]*([/?#][!#-;=?-\[\]-~]{0,255})?)?$`)
)

// Validate checks the settings without applying defaults. It rejects a limit of 0, which an operator could mean as either "none"
// or "no limit".
func (s Settings) Validate() error {
	largest := max(s.Places, s.Files, s.Bytes, s.Grants, s.Deposits, s.FileBytes, s.AppendFiles, s.AppendBytes)
	switch {
	case !priceForm.MatchString(s.Price):
		return fmt.Errorf(`price is %q: expected free, or such as "2.50 EUR/month" or "20 EUR/year"`, s.Price)
	case !termsForm.MatchString(s.Terms):
		return fmt.Errorf("the setting 'terms' is %q: expected a URL such as https://vault.example/terms", s.Terms)
	case largest > 1<<60:
		return fmt.Errorf("a limit in the gate's settings is %d: expected 1 to 2^60", largest)
	}
	return settingtag.Validate(s)
}

// quota returns the limits on what one customer stores.
func (l Limits) quota() accounts.Limits {
	return accounts.Limits{Folders: l.Places, Files: l.Files, Bytes: l.Bytes}
}
