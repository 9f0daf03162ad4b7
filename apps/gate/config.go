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

// Config has the settings of a Gate. Provider, Key, Trust, Rows, Revocations, and Blobs or Upstream are required.
// The zero value of any other field means its default.
type Config struct {
	Settings

	// Provider is the organisation that runs the vault. The first endpoint in its record is the gate's base URL
	// (its OAuth issuer).
	Provider registry.ID

	// Key signs receipts, and acceptances (statements that the vault stores a strand). The provider's record must list it as
	// a sign key, under KeyID if that is not empty.
	Key   jws.Signer
	KeyID string

	// ReloadKey returns the key that is to replace Key, and may be nil. The gate changes to that key once the provider's record
	// lists it, under KeyID if that is not empty. It is called for each request, so it must be quick.
	ReloadKey func() jws.Signer

	// Trust and Resolver configure the resolver with which the gate gets proved records from the registries. The gate
	// overwrites Resolver.MaxStale and Resolver.Backoff. Resolver.Now is the gate's clock, too. Without
	// Resolver.Timeout, a node may be silent for 3 s (10 s if it is slow), and take resolver.GenerousTimeout in all.
	Trust    resolver.Trust
	Resolver resolver.Options

	// Rows stores the gate's state. File contents go to Blobs, or to the existing server Upstream. The gate closes none of
	// them.
	Rows     storage.Rows
	Blobs    storage.Blobs
	Upstream *upstream.Vault

	// Revocations is the path of the gate's journal, which gets each revocation, deletion and block. Put it on another
	// disk than Rows, and give each gate its own: New refuses a journal that another gate has open. The gate also
	// writes two small files, with ".seen" and ".lock" after that name.
	Revocations string

	// TempDir is where the replay of a long journal keeps a temporary file, of about the journal's size. A backup keeps its list
	// of files there too, unless the variable TMPDIR is set. Default: os.TempDir.
	TempDir string

	// AcceptLoss lets the gate start once although it lacks data from before this time: see ErrWrongStore. It deletes
	// nothing. It must not be in the future, and has no effect after a day.
	AcceptLoss time.Time

	// LostParts says which losses AcceptLoss covers: PartStore, PartFiles or PartJournal. If it is nil, one loss is covered.
	LostParts []string

	// SoleJournal says that no other gate uses Rows. A missing journal is then a loss, if a gate has run on the store.
	SoleJournal bool

	// SignOfPast is called if the store is new and the gate sees no sign of an earlier one. It returns a sentence with other
	// evidence of that, or "". It may be nil.
	SignOfPast func(context.Context) string

	// NoticeTransport sends notices to the domains of companies. The default is fetch.NewTransport(nil), which allows only
	// https and public addresses. If provider and company are in test countries, http://localhost:PORT is always allowed.
	NoticeTransport http.RoundTripper

	// HasRoom reports whether uploads may go on. Use it to keep disk space free for receipts and revocations.
	// Default: always.
	HasRoom func() bool

	// TrustedProxies are the networks whose X-Forwarded-For header is trusted. LimitLoopback applies the per-address rate
	// limits to clients on this machine, too.
	TrustedProxies []netip.Prefix
	LimitLoopback  bool

	// Log gets the gate's own failures. It never gets a token, a disclosure or a passport. Default: none.
	Log *slog.Logger

	// OnAnswer is called after each request, for metrics. route is one of metadata, token, places, holder,
	// grants, receipts, news, deleted, data and other. reason is empty for a success. It must not block.
	OnAnswer func(route string, status int, reason grant.Reason, took time.Duration)
}

// Settings are the part of Config that an operator sets directly.
type Settings struct {
	Limits

	// Outage is the maximum age of a proof under which a grant still allows reading, while a country's registry is
	// unreachable. The maximum is well below tokens.KeepKeys, so that whatever can be read can be revoked.
	Outage time.Duration `default:"1h" min:"5m" max:"12h" help:"how long grants keep allowing reads while a country is unreachable: 5m to 12h"`

	// Invitations lets only passports with an invitation become customers.
	Invitations bool `help:"require a code from dcann gate invite for new customers"`

	// Price and Terms are published in the gate's metadata, and wallets show them when a person chooses a vault. Price is
	// "free", or such as "2.50 EUR/month" or "20 EUR/year". Terms is an https URL. The gate collects no money.
	Price string `help:"the price that wallets show, such as free, \"2.50 EUR/month\" or \"20 EUR/year\""`
	Terms string `help:"https URL of your terms for customers, which wallets link to"`

	// KeepGrants is how long after its expiry a grant is kept, with its receipts.
	KeepGrants time.Duration `min:"24h" never:"0s" help:"delete a grant and its receipts this long after it expires, such as 8760h for a year (default never: keep them permanently)"`

	// ScrubEvery is how often the gate reads and checks all files. It sets its pace by their number and size.
	ScrubEvery time.Duration `flag:"scrub-files-every" default:"7d" min:"24h" help:"how often the integrity check reads all files: at least 24h"`

	// ReadOnly is for the time in which the provider copies the store with Migrate. The gate then accepts only the writes
	// that also go to the journal, from which the copy gets them. Holders can read and revoke. A company's read is rejected
	// if it needs a new receipt.
	ReadOnly bool `help:"reject writes during a migration to another store; holders can still read and revoke"`

	// NoNotices turns off the notices that the gate posts to companies. They then learn of revocations by polling.
	NoNotices bool `help:"do not notify companies: they must poll for revocations and changes"`
}

// Limits bound what one passport, one grant or one IP address may use. A place is the folder of one strand of a holder's
// data, and to deposit a grant is to upload it to the gate. A field that is 0 has its default.
type Limits struct {
	// Per passport. Live data and the trash together may be twice as much. With an upstream, the gate does not enforce Files
	// and Bytes.
	Places int64 `flag:"max-places" default:"64" min:"1" help:"maximum folders (places) per passport"`
	Files  int64 `flag:"max-files" default:"100000" min:"1" help:"maximum files per passport"`
	Bytes  int64 `flag:"max-bytes" default:"10GiB" min:"1B" setting:"size" help:"storage quota per passport, in bytes or as 512MiB"`

	Grants    int64 `flag:"max-grants" default:"1000" min:"1" help:"maximum live grants per passport"`
	Deposits  int64 `flag:"max-deposits" default:"2000" min:"1" help:"maximum new grants per passport per day"`
	FileBytes int64 `flag:"max-file-bytes" default:"4GiB" min:"1B" setting:"size" help:"maximum file size"`

	// Per grant, over its lifetime.
	AppendFiles int64 `flag:"max-append-files" default:"1000" min:"1" help:"maximum files that a company can append per grant"`
	AppendBytes int64 `flag:"max-append-bytes" default:"100MiB" min:"1B" setting:"size" help:"maximum bytes that a company can append per grant"`

	RequestsPerSecond float64 `default:"1000" never:"-1" setting:"rate" help:"rate limit per client address, or never to disable"`
	LookupsPerSecond  float64 `default:"5" never:"-1" setting:"rate" help:"rate limit per client address for requests that cause a registry lookup, or never to disable"`
}

const day = 24 * time.Hour

// complete validates c, and fills in the defaults.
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
	c.Log = slog.New(aliasHandler{c.Log.Handler(), c.Provider})
	if c.HasRoom == nil {
		c.HasRoom = func() bool { return true }
	}
	if c.NoticeTransport == nil {
		c.NoticeTransport = fetch.NewTransport(nil)
	}

	r := &c.Resolver
	r.MaxStale = tokens.KeepKeys
	r.Backoff = true
	if r.Timeout == 0 {
		r.Silence = cmp.Or(r.Silence, 3*time.Second)
		r.Timeout = resolver.GenerousTimeout
	}
	if r.Transport == nil {
		r.Transport = outbound.Failover(registryclient.NewTransport())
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

// Validate applies no defaults, so it refuses a limit of 0, which means "none" or "no limit" to people.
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
	return accounts.Limits{Places: l.Places, Files: l.Files, Bytes: l.Bytes}
}
