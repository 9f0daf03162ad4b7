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
	"github.com/dcann/dcann/apps/gate/internal/parties"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	registryclient "github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
)

// Config has the settings of a Gate. Provider, Key, Trust, Rows, and Blobs or Upstream are required. The zero
// value of any other field means its default.
type Config struct {
	// Provider is the organisation that runs the vault. The first endpoint in its record is the gate's base URL
	// (its OAuth issuer).
	Provider registry.ID

	// Key signs receipts, and acceptances (statements that the vault stores a strand). The provider's record must list it as
	// a sign key, under KeyID if that is not empty.
	Key   jws.Signer
	KeyID string

	// Trust and Resolver configure the resolver with which the gate gets proved records from the registries. The gate
	// overwrites Resolver.MaxStale and Resolver.Backoff. Resolver.Now is the gate's clock, too. Without
	// Resolver.Timeout, a node may be silent for 3 s (10 s if it is slow), and take resolver.GenerousTimeout in all.
	Trust    resolver.Trust
	Resolver resolver.Options

	// Outage is the maximum age of a proof under which a grant still allows reading, while a country's registry is
	// unreachable. Default 1 hour; 5 minutes to 12 hours.
	Outage time.Duration

	// Rows stores the gate's state. File contents go to Blobs, or to the existing server Upstream. The gate closes none of
	// them.
	Rows     storage.Rows
	Blobs    storage.Blobs
	Upstream *upstream.Vault

	// Revocations is the path of the gate's journal, which gets each revocation, deletion and block. Put it on another
	// disk than Rows, and give each gate its own: New refuses a journal that another gate has open. The gate also
	// writes two small files, with ".seen" and ".lock" after that name.
	// Without a journal, the gate cannot detect that its store has lost commits, and Restore pauses all grants.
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

	// Invitations lets only passports with an invitation become customers.
	Invitations bool

	// Price and Terms are published in the gate's metadata, and wallets show them when a person chooses a vault. Price is
	// "free", or such as "2.50 EUR/month" or "20 EUR/year". Terms is an https URL. The gate collects no money.
	Price, Terms string

	// KeepGrants is how long after its expiry a grant is kept, with its receipts. At least a day. Default: forever.
	KeepGrants time.Duration

	// ScrubEvery is how often the gate reads and checks all files. It sets its pace by their number and size. Default 7 days;
	// at least a day.
	ScrubEvery time.Duration

	// ReadOnly is for the time in which the provider copies the store with Migrate. The gate then accepts only the writes
	// that also go to the journal, from which the copy gets them. Holders can read and revoke. A company's read is rejected
	// if it needs a new receipt.
	ReadOnly bool

	// NoNotices turns off the notices that the gate posts to companies. They then learn of revocations by polling.
	NoNotices bool

	// NoticeTransport sends notices to the domains of companies. The default is fetch.NewTransport(nil), which allows only
	// https and public addresses. If provider and company are in test countries, http://localhost:PORT is always allowed.
	NoticeTransport http.RoundTripper

	// HasRoom reports whether uploads may go on. Use it to keep disk space free for receipts and revocations.
	// Default: always.
	HasRoom func() bool

	Limits Limits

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

// Limits bound what one passport, one grant or one IP address may use. A place is the folder of one strand of a holder's
// data, and to deposit a grant is to upload it to the gate. A field that is 0 takes its value from DefaultLimits.
type Limits struct {
	// Per passport. Live data and the trash together may be twice as much. With an upstream, the gate does not enforce Files
	// and Bytes.
	Places, Files, Bytes int64

	Grants   int64 // live grants per passport
	Deposits int64 // grants deposited per passport and day

	FileBytes int64 // per file

	AppendFiles, AppendBytes int64 // per grant, over its lifetime

	RequestsPerSecond float64 // per address; negative for no limit
	LookupsPerSecond  float64 // requests per address that make the gate query a registry; negative for no limit
}

// DefaultLimits returns the limits of a gate that has no others.
func DefaultLimits() Limits {
	return Limits{Places: registry.MaxStrands, Files: 100_000, Bytes: 10 << 30, Grants: 1000, Deposits: 2000, FileBytes: 4 << 30,
		AppendFiles: 1000, AppendBytes: 100 << 20, RequestsPerSecond: 1000, LookupsPerSecond: 5}
}

// Lifetimes and maximum ages.
const (
	DefaultOutage     = time.Hour
	DefaultScrubEvery = 7 * day

	// TokenLife is 5 minutes.
	TokenLife = tokens.Life
	// KeepDeleted is the time in the trash, 4 days. It outlasts the three days that a holder has to recover a stolen passport.
	KeepDeleted = accounts.KeepDeleted
	// KeepKeys is a day. While a registry is unreachable, its last proof lets a client revoke and list for that long.
	KeepKeys = tokens.KeepKeys

	day       = 24 * time.Hour
	maxOutage = 12 * time.Hour // well below KeepKeys, so that whatever can be read can be revoked
)

// complete validates c, and fills in the defaults.
func (c *Config) complete() error {
	if _, err := registry.ParseID(string(c.Provider)); err != nil {
		return fmt.Errorf("provider: %w", err)
	}

	c.Outage = cmp.Or(c.Outage, DefaultOutage)
	c.ScrubEvery = cmp.Or(c.ScrubEvery, DefaultScrubEvery)
	switch {
	case c.Key == nil || c.Trust == nil || c.Rows == nil:
		return errors.New("gate.Config needs the fields Key, Trust and Rows")
	case (c.Blobs == nil) == (c.Upstream == nil):
		return errors.New("gate.Config needs either the field Blobs or Upstream")
	case c.KeepGrants != 0 && c.KeepGrants < day:
		return fmt.Errorf("gate.Config.KeepGrants is %s: expected at least %s, or 0 to keep grants forever", c.KeepGrants, day)
	case c.ScrubEvery < day:
		return fmt.Errorf("gate.Config.ScrubEvery is %s: expected at least %s", c.ScrubEvery, day)
	case c.Outage < parties.MaxProofAge || c.Outage > maxOutage:
		return fmt.Errorf("the setting 'outage' is %s: expected %s to %s", c.Outage, parties.MaxProofAge, maxOutage)
	}
	if err := CheckOffer(c.Price, c.Terms); err != nil {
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
	r.MaxStale = KeepKeys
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
	return c.Limits.complete()
}

var (
	priceForm = regexp.MustCompile(`^(free|\d{1,7}(\.\d{1,2})? [A-Z]{3}/(month|year))?$`)
	termsForm = regexp.MustCompile(`^(https://[a-z0-9][a-z0-9.:-]*([/?#][!#-;=?-\[\]-~]{0,255})?)?$`)
)

// CheckOffer validates the syntax of Config.Price and Config.Terms. Both may be empty.
func CheckOffer(price, terms string) error {
	switch {
	case !priceForm.MatchString(price):
		return fmt.Errorf(`price is %q: expected free, or such as "2.50 EUR/month" or "20 EUR/year"`, price)
	case !termsForm.MatchString(terms):
		return fmt.Errorf("the setting 'terms' is %q: expected a URL such as https://vault.example/terms", terms)
	}
	return nil
}

func (l *Limits) complete() error {
	d := DefaultLimits()
	l.Places = cmp.Or(l.Places, d.Places)
	l.Files = cmp.Or(l.Files, d.Files)
	l.Bytes = cmp.Or(l.Bytes, d.Bytes)
	l.Grants = cmp.Or(l.Grants, d.Grants)
	l.Deposits = cmp.Or(l.Deposits, d.Deposits)
	l.FileBytes = cmp.Or(l.FileBytes, d.FileBytes)
	l.AppendFiles = cmp.Or(l.AppendFiles, d.AppendFiles)
	l.AppendBytes = cmp.Or(l.AppendBytes, d.AppendBytes)
	l.RequestsPerSecond = cmp.Or(l.RequestsPerSecond, d.RequestsPerSecond)
	l.LookupsPerSecond = cmp.Or(l.LookupsPerSecond, d.LookupsPerSecond)

	all := []int64{l.Places, l.Files, l.Bytes, l.Grants, l.Deposits, l.FileBytes, l.AppendFiles, l.AppendBytes}
	for _, n := range all {
		if n < 0 || n > 1<<60 {
			return fmt.Errorf("a limit in the gate's settings is %d: expected 1 to 2^60", n)
		}
	}
	return nil
}

// quota returns the limits on what one customer stores.
func (l Limits) quota() accounts.Limits {
	return accounts.Limits{Places: l.Places, Files: l.Files, Bytes: l.Bytes}
}
