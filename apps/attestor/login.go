package attestor

import (
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

const (
	loginLife  = 15 * time.Minute
	cookieName = "dcann-attestor-login"
)

// pending is a login in progress. It is kept in an encrypted cookie rather than on the server, so anonymous requests
// cannot fill the server's memory. The cookie also ensures that the identity provider's response is valid only in the
// browser that started the login.
type pending struct {
	// These fields come from the wallet's authorization request.
	Passport                   registry.ID
	Kind                       grant.LinkKind
	Redirect, State, Challenge string
	Fragment                   bool

	// These fields belong to the attestor's own request to the identity provider.
	OwnState, Nonce, Verifier string
	Until                     int64
}

func (a *Attestor) authorize(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	p := pending{Redirect: q.Get("redirect_uri"), State: q.Get("state"), Challenge: q.Get("code_challenge"),
		Fragment: q.Get("response_mode") == "fragment", OwnState: rand.Text(), Nonce: rand.Text(),
		Verifier: oauth2.GenerateVerifier(), Until: a.Now().Add(loginLife).Unix()}

	switch {
	case len(q["redirect_uri"]) != 1 || !slices.Contains(a.Wallets, p.Redirect) && !attest.IsLoopbackURL(p.Redirect):
		a.OnLogin("unlisted_wallet")
		http.Error(w, "This attestor does not know your wallet, so it does not log you in. Use a wallet that it lists, "+
			"or run the command dcann link get.", http.StatusBadRequest)
		return
	case p.State == "" || len(p.State) > grant.MaxNonce ||
		strings.ContainsFunc(p.State, func(c rune) bool { return c < ' ' || c > '~' }):
		a.OnLogin("invalid_request")
		http.Error(w, "Your wallet sent an invalid state parameter: expected 1 to 256 printable ASCII characters.",
			http.StatusBadRequest)
		return
	}
	if no := a.complete(&p, q); no != nil {
		a.back(w, r, p, "", no)
		return
	}

	s := a.state.Load()
	address, err := s.login.address(r.Context(), s.origin, p, a.Now())
	if err != nil {
		a.Log.Warn("the login provider did not accept a pushed authorization request", "error", err)
		a.back(w, r, p, "", refuse("server_error", "the attestor could not begin your login: try again, or tell its staff"))
		return
	}

	plain, _ := json.Marshal(p) // cannot fail, because all strings in p are ASCII
	a.setCookie(w, jws.EncodeBase64(a.cookies.Seal(nil, nil, plain, nil)), int(loginLife/time.Second))
	http.Redirect(w, r, address, http.StatusSeeOther)
}

// The method complete validates the remaining parameters, and sets p.Passport and p.Kind. The caller has already checked
// redirect_uri and state, so it is safe to report an error by redirecting to the wallet.
func (a *Attestor) complete(p *pending, q url.Values) *refusal {
	passport, badID := registry.ParseID(q.Get("client_id"))
	kind := slices.IndexFunc(a.Kinds, func(k grant.LinkKind) bool { return k.VCT() == q.Get("scope") })
	challenge, _ := jws.DecodeBase64(p.Challenge)

	switch {
	case repeated(q):
		return refuse("invalid_request", "a parameter appears twice")
	case q.Get("response_type") != "code":
		return refuse("unsupported_response_type", "response_type: expected code")
	case !slices.Contains([]string{"", "query", "fragment"}, q.Get("response_mode")):
		return refuse("invalid_request", "response_mode: expected query or fragment")
	case badID != nil:
		return refuse("invalid_request", "client_id: expected the identifier of a passport")
	case kind < 0:
		return refuse("invalid_scope", "scope: expected one of the kinds in scopes_supported")
	case len(challenge) != 32 || q.Get("code_challenge_method") != "S256":
		return refuse("invalid_request", "expected a code_challenge of the method S256")
	}

	p.Passport = passport
	p.Kind = a.Kinds[kind]
	return nil
}

func repeated(values url.Values) bool {
	for _, v := range values {
		if len(v) > 1 {
			return true
		}
	}
	return false
}

func (a *Attestor) setCookie(w http.ResponseWriter, value string, seconds int) {
	http.SetCookie(w, &http.Cookie{Name: a.cookieName(), Value: value, Path: "/", MaxAge: seconds, HttpOnly: true,
		SameSite: http.SameSiteLaxMode, Secure: a.secure()})
}

func (a *Attestor) secure() bool { return strings.HasPrefix(a.state.Load().origin, "https:") }

// cookieName adds the __Host- prefix on https, which stops other hosts in the domain from setting the cookie.
func (a *Attestor) cookieName() string {
	if a.secure() {
		return "__Host-" + cookieName
	}
	return cookieName
}

// pendingOf returns this browser's pending login, if it has not expired and its state matches the
// identity provider's response.
func (a *Attestor) pendingOf(r *http.Request) (p pending, ok bool) {
	cookie, err := r.Cookie(a.cookieName())
	if err != nil {
		return p, false
	}
	encrypted, _ := jws.DecodeBase64(cookie.Value)
	plain, err := a.cookies.Open(nil, nil, encrypted, nil)
	ok = err == nil && json.Unmarshal(plain, &p) == nil && p.OwnState == r.URL.Query().Get("state") && a.Now().Unix() < p.Until
	return p, ok
}

// callback handles the identity provider's response, and redirects the browser to the wallet with a code.
func (a *Attestor) callback(w http.ResponseWriter, r *http.Request) {
	p, ok := a.pendingOf(r)
	if !ok {
		a.OnLogin("unknown_login")
		http.Error(w, "This login is too old, or was not begun in this browser. Allow cookies, and begin again in your wallet.",
			http.StatusBadRequest)
		return
	}
	a.setCookie(w, "", -1)

	s := a.state.Load()
	person, err := s.login.finish(r.Context(), s.origin, p, r.URL.Query(), a.Now)
	if err != nil {
		a.back(w, r, p, "", a.refusalFor(err))
		return
	}

	claims, no := a.claimsOf(person, p.Kind)
	code := ""
	if no == nil {
		code, no = a.codes.add(issued{pending: p, account: person.account, claims: claims, until: a.Now().Add(codeLife)})
	}
	a.back(w, r, p, code, no)
}

// refusalFor returns the error to show the holder for a failed login. It logs errors that only the operator can fix.
func (a *Attestor) refusalFor(err error) *refusal {
	if no, ok := errors.AsType[*refusal](err); ok {
		return no
	}
	if errors.Is(err, errNoAuthTime) {
		a.Log.Error("this OpenID Connect provider cannot be used to issue identity links", "error", err)
		return refuse("server_error", "the attestor's login does not say when you logged in (auth_time), so it cannot give links. "+
			"Trying again does not help: tell its staff")
	}
	a.Log.Warn("the attestor rejected the login provider's answer", "error", err)
	return refuse("server_error", "the attestor could not verify your login: try again, or tell its staff")
}

// claimsOf returns the person's claims for the given kind of identity link.
func (a *Attestor) claimsOf(user *person, kind grant.LinkKind) (map[string]any, *refusal) {
	claims, wrong := attest.NormaliseClaims(kind, user.claims, a.Now())
	if wrong != nil {
		a.Log.Warn("the login provider sent malformed claims, which are left out", "error", wrong)
	}
	unflagged := slices.DeleteFunc(user.unflagged, func(name string) bool { return !slices.Contains(kind.Claims(), name) })
	if len(unflagged) > 0 {
		a.Log.Warn("the login provider did not mark some claims as verified (NAME_verified: true), so they are left out. "+
			"If it verifies them all without saying so, set --oidc-require-verified=false",
			"claims", unflagged)
	}

	switch {
	case len(claims) > 0:
		if user.noInfo != nil {
			a.noInfo.Do(func() {
				a.Log.Warn("the login provider's userinfo endpoint cannot be used, "+
					"so claims are read only from the ID token", "error", user.noInfo)
			})
		}
		return claims, nil
	case user.noInfo != nil:
		return nil, a.refusalFor(fmt.Errorf("%w, and the ID token has no usable claim of the kind %s", user.noInfo, kind))
	}
	return nil, refuse("invalid_scope", "your account has nothing to confirm for a link of the kind %s", kind)
}

// The method back redirects the browser to the wallet, with a code or an error.
func (a *Attestor) back(w http.ResponseWriter, r *http.Request, p pending, code string, no *refusal) {
	answer := url.Values{"state": {p.State}, "iss": {a.state.Load().origin + attest.PathIssuer}}
	if no != nil {
		a.OnLogin(no.code)
		answer.Set("error", no.code)
		answer.Set("error_description", no.text)
	} else {
		answer.Set("code", code)
	}

	separator := "?"
	if p.Fragment {
		separator = "#"
	} else if strings.Contains(p.Redirect, "?") {
		separator = "&"
	}
	http.Redirect(w, r, p.Redirect+separator+answer.Encode(), http.StatusSeeOther)
}
