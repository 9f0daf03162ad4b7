package attestor

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"sync"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

const (
	codeLife = 5 * time.Minute
	maxCodes = 20_000 // limit on unredeemed codes (an account has at most one)
)

// issued is a finished login whose code the wallet has not yet redeemed.
type issued struct {
	pending
	account string
	claims  map[string]any
	until   time.Time
	taken   bool // true while a token request is redeeming the code
}

// codes holds the unredeemed authorization codes, and the signed assertions with which wallets have authenticated. It ensures
// that each is used only once. Both are kept only in memory, so a restart ends every login in progress.
type codes struct {
	mu         sync.Mutex
	byCode     map[string]issued
	byAccount  map[string]string
	assertions map[string]time.Time // used assertions, with their expiry times
}

// add returns a new code. It invalidates the account's previous code, so that one customer cannot reach maxCodes alone.
func (c *codes) add(i issued) (string, *refusal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byCode == nil {
		c.byCode = map[string]issued{}
		c.byAccount = map[string]string{}
		c.assertions = map[string]time.Time{}
	}

	delete(c.byCode, c.byAccount[i.account])
	if len(c.byCode) >= maxCodes {
		return "", refuse(unavailable, "too many logins are in progress: try again in a few minutes")
	}

	code := rand.Text()
	c.byCode[code] = i
	c.byAccount[i.account] = code
	return code, nil
}

// take reserves a code for one caller at a time. The caller must then call settle.
func (c *codes) take(code string, now time.Time) (issued, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, ok := c.byCode[code]
	if !ok || i.taken || timeutil.ElapsedBetween(i.until, now) >= 0 {
		return issued{}, false
	}
	i.taken = true
	c.byCode[code] = i
	return i, true
}

// settle deletes a reserved code. If err is a server-side failure, it only removes the reservation, so that the wallet
// can retry.
func (c *codes) settle(code string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	no, told := errors.AsType[*refusal](err)
	ownTrouble := err != nil && (!told || no.code == unavailable)
	if i, ok := c.byCode[code]; ok && ownTrouble {
		i.taken = false
		c.byCode[code] = i
		return
	}
	delete(c.byCode, code)
}

// The method use records a verified assertion, and reports whether the assertion is new. Call it only after codes.take has
// succeeded.
func (c *codes) use(a *grant.Assertion) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := string(a.Client) + a.Jti
	_, used := c.assertions[key]
	c.assertions[key] = a.Until
	return !used
}

func (c *codes) sweep(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.byCode, func(_ string, i issued) bool { return now.After(i.until) })
	maps.DeleteFunc(c.byAccount, func(_, code string) bool { _, waits := c.byCode[code]; return !waits })
	maps.DeleteFunc(c.assertions, func(_ string, until time.Time) bool { return now.After(until) })
}

// The handler token exchanges a code for an attestation.
func (a *Attestor) token(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 2*grant.MaxText)
	attestation, err := a.redeem(r)
	if err == nil {
		a.OnLogin("attested")
		reply(w, http.StatusOK, attest.TokenResponse{Attestation: attestation.Text()})
		return
	}

	no, told := errors.AsType[*refusal](err)
	if !told {
		a.Log.Error("an attestation could not be issued", "request_id", requestlog.SuppressFailureLog(w), "error", err)
		no = refuse(unavailable, "the attestor is unavailable: try again later")
	}

	status := http.StatusBadRequest
	switch no.code {
	case "invalid_client":
		status = http.StatusUnauthorized
		w.Header().Set("WWW-Authenticate", `Bearer realm="dcann"`) // RFC 9110 requires this header on a 401
	case unavailable:
		status = http.StatusServiceUnavailable
	}

	switch {
	case !told:
		a.OnLogin("server_error")
	case no.reason != "":
		a.OnLogin("account_linked")
	default:
		a.OnLogin(no.code)
	}
	reply(w, status, attest.TokenResponse{Error: no.code, Description: no.text, Reason: no.reason})
}

func (a *Attestor) redeem(r *http.Request) (_ *grant.Attestation, err error) {
	err = r.ParseForm()
	form := r.PostForm
	now := a.Now()
	switch {
	case err != nil || repeated(form):
		return nil, refuse("invalid_request", "expected a form of at most 16 KiB, with no parameter twice")
	case form.Get("grant_type") == "":
		return nil, refuse("invalid_request", "grant_type is missing: expected authorization_code")
	case form.Get("grant_type") != "authorization_code":
		return nil, refuse("unsupported_grant_type", "grant_type: expected authorization_code")
	}

	login, ok := a.codes.take(form.Get("code"), now)
	if !ok {
		return nil, refuse("invalid_grant", "the code is unknown, used or too old: log in again")
	}
	defer func() { a.codes.settle(form.Get("code"), err) }()

	switch verifier := form.Get("code_verifier"); {
	case len(verifier) < 43 || oauth2.S256ChallengeFromVerifier(verifier) != login.Challenge:
		return nil, refuse("invalid_grant", "code_verifier is not that of this login")
	case form.Get("redirect_uri") != login.Redirect:
		return nil, refuse("invalid_grant", "redirect_uri is not that of this login")
	}
	if err := a.authenticate(r.Context(), form, login.Passport); err != nil {
		return nil, err
	}

	exp := now.Unix() + int64(a.Life)*24*60*60
	attestation, err := grant.Attested{Sub: login.Passport, Kind: login.Kind, Assurance: a.Assurance, Iat: now.Unix(), Exp: exp,
		Claims: login.claims}.Sign(a.Signer)
	if err != nil {
		return nil, err
	}
	return attestation, a.link(r.Context(), login.account, AccountLink{login.Passport, exp})
}

// authenticate checks that the caller has an auth key of the passport that started the login.
func (a *Attestor) authenticate(ctx context.Context, form url.Values, passport registry.ID) error {
	assertion, err := grant.ParseAssertion(form.Get("client_assertion"), a.state.Load().origin+attest.PathIssuer, a.Now())
	switch {
	case form.Get("client_assertion_type") != vault.AssertionType:
		return refuse("invalid_client", "client_assertion_type: expected %s", vault.AssertionType)
	case err != nil:
		return refuse("invalid_client", "client_assertion: %v", err)
	case assertion.Client != passport:
		return refuse("invalid_grant", "the login was begun for another passport")
	}

	holder := resolver.Party(a.Resolver.Find(ctx, string(passport), resolver.Query{RecordOnly: true, Linearizable: true}))
	if holder.Unproved != nil || holder.Moving {
		return refuse(unavailable, "the passport cannot be verified with its registry now: try again later")
	}
	if _, err := assertion.Verify(holder.Record, registry.UseAuth); err != nil {
		return refuse("invalid_client", "client_assertion: %v", err)
	}
	if !a.codes.use(assertion) {
		return refuse("invalid_client", "client_assertion: it was used before")
	}
	return nil
}

// The method link connects the account to a passport. It fails if the account is already linked to another passport, unless that
// passport is deactivated and the deactivation is final.
func (a *Attestor) link(ctx context.Context, account string, want AccountLink) error {
	other, err := a.Accounts.link(account, want, "", a.Now())
	if err != nil || other.Passport == "" {
		return err
	}

	_, err = a.Resolver.Find(ctx, string(other.Passport), resolver.Query{RecordOnly: true, Fresh: true})
	if old, ok := errors.AsType[*resolver.Error](err); ok && old.Kind == resolver.Gone {
		if final := old.Result.FinalAt; old.Result.Status != registry.Erased && final != 0 {
			free := min(registry.Millis(final).Time().Unix(), other.Until)
			return accountLinked("this account is linked to a passport whose deactivation can still be undone. Log in again after %s",
				time.Unix(free, 0).UTC().Add(time.Minute).Format("2 January 2006, 15:04 MST"))
		}
		other, err = a.Accounts.link(account, want, other.Passport, a.Now())
		if err != nil || other.Passport == "" {
			return err
		}
	}

	return accountLinked("this account is linked to another passport until %s. Deactivate that passport and wait until that is "+
		"final, or if you have lost it, ask the attestor to release your account",
		time.Unix(other.Until, 0).UTC().Format("2 January 2006"))
}

func accountLinked(format string, args ...any) *refusal {
	no := refuse("invalid_grant", format, args...)
	no.reason = attest.ReasonAccountAlreadyLinked
	return no
}
