package login

import (
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// Config holds a Provider's settings and dependencies.
type Config struct {
	// Issuer is a URL on the company's accredited domain. The URL may have a path.
	Issuer  string
	ID      registry.ID // the company's ID
	Company *company.Company
	Store   *customers.Store // also provides the applications and the clock
	Rows    storage.Rows     // the same rows that Store uses
	Scopes  Scopes
	Wallets []Wallet // the wallets that the login page suggests

	// Epoch is the ownership epoch that the company's record must have. A sale raises the epoch in the registry, after which the
	// connector rejects all sign-ins. Default: 1.
	Epoch    uint64
	Resolver *resolver.Resolver // the same resolver that Company uses

	Clients *limit.ClientIdentifier // default: no proxy is trusted
	// Log defaults to a logger that discards everything. The zitadel/oidc library uses slog's default logger instead (see
	// NewRateLimitedLogger).
	Log *slog.Logger
}

// Wallet is a browser wallet that the login page suggests.
type Wallet struct{ Name, URL string }

var (
	scopeName  = regexp.MustCompile(`^[A-Za-z0-9._:/-]{1,64}$`)
	issuerForm = regexp.MustCompile(`^(https://[a-z0-9.-]+|http://localhost)(:[0-9]+)?(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)*$`)
)

// validate checks the configuration. It does no I/O, so it cannot check the company's accreditation.
func (c *Config) validate() error {
	if !issuerForm.MatchString(c.Issuer) {
		return fmt.Errorf("url %.80q: expected https://host or https://host/path, with the host in lower case", c.Issuer)
	}

	for _, w := range c.Wallets {
		if _, ok := c.walletURL(w.URL); !ok || w.Name == "" {
			return fmt.Errorf("the wallet %.80q in the settings is invalid: expected a name and an https URL", w.URL)
		}
	}
	if err := c.validateScopes(); err != nil {
		return err
	}

	for _, a := range c.Store.Applications() {
		if !slices.Contains([]customers.AuthCodeBinding{"", customers.BindPKCE, customers.BindNonce, customers.BindState}, a.Require) {
			return fmt.Errorf("application %s: the setting 'require' is %.40q: expected pkce, nonce or state", a.ID, a.Require)
		}
		for _, name := range a.Scopes {
			if _, ok := c.Scopes[name]; !ok && name != "openid" {
				return fmt.Errorf("application %s has the scope %.40q, which is not defined: add it to the setting 'scopes'",
					a.ID, name)
			}
		}
		for _, address := range a.RedirectURIs {
			if !validRedirectURI(address) {
				return fmt.Errorf("application %s has the redirect URI %.80q: expected https, or http on localhost, and no fragment",
					a.ID, address)
			}
		}
	}
	return nil
}

// validRedirectURI reports whether address is an https URL, or an http URL on localhost, without a fragment.
func validRedirectURI(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return false
	}
	if strings.Contains(address, "#") || len(address) > grant.MaxURL {
		return false
	}

	local := limit.IsLoopbackHost(u.Host) || localhost(u)
	return u.Scheme == "https" || u.Scheme == "http" && local
}

// validateScopes checks each scope's format by signing a request for it with a throwaway key.
func (c *Config) validateScopes() error {
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(c.Scopes)) {
		if !scopeName.MatchString(name) || name == "openid" || name == "offline_access" {
			return fmt.Errorf("scope %.40q has an invalid name: expected letters, "+
				"digits and ._:/- (the names openid and offline_access are reserved)", name)
		}
		ask, err := c.Scopes.BuildGrantRequest([]string{name}, time.Now())
		if err != nil {
			return err
		}

		ask.RedirectURI = c.Issuer + pathAnswer
		ask.State = "state"
		ask.Nonce = "nonce"
		if _, err := ask.Sign(grant.Signer{ID: c.ID, KeyID: "check", Key: key}, time.Now(), time.Minute); err != nil {
			return fmt.Errorf("scope %s: %w", name, err)
		}
	}
	return nil
}

// walletURL normalizes a wallet's address, and reports whether a browser may be redirected to it. The "https://"
// prefix is optional. The connector never fetches the address.
func (c *Config) walletURL(typed string) (string, bool) {
	typed, _, _ = strings.Cut(strings.TrimSpace(typed), "#")
	if !strings.Contains(typed, "://") {
		typed = "https://" + typed
	}

	u, err := url.Parse(typed)
	if err != nil || u.Hostname() == "" || u.User != nil {
		return "", false
	}
	odd := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`\<>"`, r) }
	if len(typed) > grant.MaxURL || strings.ContainsFunc(typed, odd) {
		return "", false
	}

	u.Host = strings.ToLower(u.Host)
	if u.Path == "" {
		u.Path = "/"
	}
	localTest := u.Scheme == "http" && localhost(u) && c.ID.Country().UserAssigned()
	return u.String(), u.Scheme == "https" || localTest
}

func localhost(u *url.URL) bool { return strings.HasSuffix("."+u.Hostname(), ".localhost") }
