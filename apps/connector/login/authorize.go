package login

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
	"github.com/zitadel/schema"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
)

// login is an application's validated authorization request.
type login struct {
	ID          string   `json:"i"` // also used as the nonce in the request to the wallet
	Began       int64    `json:"t"`
	Application string   `json:"a"`
	RedirectURI string   `json:"r"`
	Scopes      []string `json:"o"`
	Challenge   string   `json:"c"`          // empty without PKCE
	State       string   `json:"s,omitzero"` // the application's state parameter
	Nonce       string   `json:"n,omitzero"` // the application's nonce parameter
	Language    string   `json:"l,omitzero"`
	FormPost    bool     `json:"f,omitzero"` // the application wants response_mode=form_post
	Consent     bool     `json:"k,omitzero"` // the application sent prompt=consent

	Expected registry.ID `json:"e,omitzero"` // the only passport that may sign in, taken from id_token_hint
}

func (l *login) expires() time.Time { return time.Unix(l.Began, 0).Add(loginLife) }

var (
	challengeForm = regexp.MustCompile(`^[A-Za-z0-9_-]{43}$`)
	printable     = regexp.MustCompile(`^[ -~]*$`)
)

func (p *Provider) authorize(w http.ResponseWriter, r *http.Request, keys *keySet) error {
	decoder := schema.NewDecoder()
	decoder.IgnoreUnknownKeys(true)
	asked, err := op.ParseAuthorizeRequest(r, decoder)
	if err != nil {
		return misconfigured("its request cannot be read: send a query or a form of at most 16 KiB, with a number in max_age")
	}

	app, ok := p.config.Store.Application(asked.ClientID)
	switch {
	case !ok:
		return misconfigured("client_id is not an application in the connector's settings: send a name that is listed under applications")
	case !slices.Contains(app.RedirectURIs, asked.RedirectURI):
		return misconfigured("redirect_uri is not listed for this application in the connector's settings: " +
			"add it to redirect-uris, exactly as the client sends it")
	}

	now := p.now()
	l := &login{ID: newID(now), Began: now.Unix(), Application: app.ID, RedirectURI: asked.RedirectURI,
		Challenge: asked.CodeChallenge, State: asked.State, Nonce: asked.Nonce, Language: languageOf(r),
		FormPost: asked.ResponseMode == oidc.ResponseModeFormPost,
		Consent:  slices.Contains(asked.Prompt, oidc.PromptConsent),
		Scopes:   slices.DeleteFunc(union(asked.Scopes, nil), func(s string) bool { return s == "" || s == oidc.ScopeOfflineAccess })}
	returning := p.jar.get(r, cookieWorked) != ""
	if returning && !slices.Contains(asked.Prompt, oidc.PromptNone) { // delete the cookie now, while the response header still has room
		p.jar.set(w, cookieWorked, "", -time.Second)
	}

	if err := p.begin(w, r, keys, l, app, asked); err != nil {
		return p.redirectWithError(w, r, l, err)
	}
	p.begun.Add(1)

	if returning {
		wallet, ok := p.config.walletURL(p.jar.get(r, cookieWallet))
		if ok && !slices.Contains(asked.Prompt, oidc.PromptSelectAccount) {
			return p.toWallet(w, r, keys, l, wallet, "&returning=1")
		}
	}
	return p.showWallets(w, r, l, nil)
}

func (p *Provider) begin(w http.ResponseWriter, r *http.Request, keys *keySet, l *login, app customers.Application,
	asked *oidc.AuthRequest,
) error {
	if err := checkRequest(r.Form, asked); err != nil {
		return err
	}
	if err := checkBinding(app, asked); err != nil {
		return err
	}
	if !slices.Contains(l.Scopes, oidc.ScopeOpenID) {
		return oidc.ErrInvalidScope().WithDescription("scope must have openid: add it to the client's scopes")
	}

	if err := p.readHint(l, asked.IDTokenHint); err != nil {
		return err
	}

	p.dropUnknownScopes(l, app)
	encrypted, err := keys.encrypt(asCookie, l)
	switch {
	case err != nil:
		return err
	case len(encrypted) > maxLogin:
		return oidc.ErrInvalidRequest().WithDescription("state and nonce are too long: keep them within 1,500 characters together")
	}

	if _, err := p.request(r.Context(), l, l.ID); err != nil { // fail early, before the holder chooses a wallet
		return err
	}
	p.jar.addLogin(w, r, l.ID, encrypted)
	return nil
}

// readHint restricts a login to the subject of its id_token_hint, if it has one (OpenID Connect Core, 3.1.2.2).
//
// It checks neither the hint's expiry nor its signature, because an application's session can outlive the key that signed the
// hint. A forged hint is harmless: it can only make the login fail.
func (p *Provider) readHint(l *login, hint string) error {
	if hint == "" {
		return nil
	}

	var claims oidc.TokenClaims
	_, err := oidc.ParseToken(hint, &claims)
	if err == nil {
		l.Expected, err = registry.ParseID(claims.Subject)
	}
	if err != nil || claims.Issuer != p.config.Issuer {
		return oidc.ErrInvalidRequest().WithDescription("id_token_hint is not an ID token of this connector: send one that is, or none")
	}
	return nil
}

// dropUnknownScopes ignores the scopes that the application does not have (OpenID Connect Core, 3.1.2.1).
func (p *Provider) dropUnknownScopes(l *login, app customers.Application) {
	var known, unknown []string
	for _, name := range l.Scopes {
		if name == oidc.ScopeOpenID || slices.Contains(app.Scopes, name) {
			known = append(known, name)
		} else {
			unknown = append(unknown, name)
		}
	}
	l.Scopes = known
	if unknown != nil {
		p.config.Log.Warn("ignoring scopes in a login request that are not configured for the application",
			"application", app.ID, "scopes", describe(strings.Join(unknown, " ")))
	}
}

// checkBinding rejects a login whose binding is weaker than its application requires. It always rejects
// incomplete PKCE parameters.
func checkBinding(app customers.Application, asked *oidc.AuthRequest) error {
	const pkce = "send a code_challenge with code_challenge_method=S256"
	switch {
	case asked.CodeChallengeMethod == oidc.CodeChallengeMethodS256 && challengeForm.MatchString(asked.CodeChallenge):
		return nil
	case asked.CodeChallengeMethod != "" || asked.CodeChallenge != "":
		return oidc.ErrInvalidRequest().WithDescription("PKCE is incomplete or plain: " + pkce)
	}

	sent := customers.BindNonce
	if asked.Nonce == "" {
		sent = customers.BindState
	}
	switch {
	case asked.Nonce == "" && asked.State == "":
		return oidc.ErrInvalidRequest().WithDescription("the request has no PKCE, no nonce and no state: " + pkce)
	case app.Require == sent || app.Require == customers.BindState:
		return nil
	}
	return oidc.ErrInvalidRequest().WithDescription("PKCE is required: %s, or set 'require: %s' for the application %s "+
		"in the connector's settings", pkce, sent, app.ID)
}

// checkRequest accepts only the authorization code flow.
func checkRequest(form url.Values, asked *oidc.AuthRequest) error {
	for name, values := range form {
		if len(values) > 1 && name != "resource" { // RFC 8707 allows several resources
			return oidc.ErrInvalidRequest().WithDescription("the request has %.40s twice: send it once", name)
		}
	}

	switch {
	case asked.RequestParam != "":
		return oidc.ErrRequestNotSupported().WithDescription("send plain parameters in place of request")
	case form.Get("request_uri") != "":
		return &oidc.Error{ErrorType: "request_uri_not_supported", Description: "send plain parameters in place of request_uri"}
	case asked.ResponseType != oidc.ResponseTypeCode:
		return &oidc.Error{ErrorType: "unsupported_response_type", Description: "response_type must be code: set that in the client"}
	case asked.ResponseMode != "" && asked.ResponseMode != oidc.ResponseModeQuery && asked.ResponseMode != oidc.ResponseModeFormPost:
		return oidc.ErrInvalidRequest().WithDescription("response_mode must be query or form_post")
	case !printable.MatchString(asked.State + asked.Nonce):
		return oidc.ErrInvalidRequest().WithDescription("state and nonce must be printable ASCII")
	case slices.Contains(asked.Prompt, oidc.PromptNone):
		return oidc.ErrLoginRequired().WithDescription("the connector keeps no session: send the login without prompt=none")
	}
	return nil
}

// The method request builds and signs the message that is sent to the wallet. This message is too large to keep in a cookie, so
// the provider builds it again to check the wallet's response.
func (p *Provider) request(ctx context.Context, l *login, state string) (*grant.Request, error) {
	ask, err := p.config.Scopes.BuildGrantRequest(l.Scopes, time.Unix(l.Began, 0))
	if err != nil {
		return nil, oidc.ErrInvalidScope().WithDescription("%v", err)
	}
	ask.SignIn = true
	ask.RedirectURI = p.config.Issuer + pathAnswer
	ask.State = state
	ask.Nonce = l.ID

	request, err := p.config.Company.Request(ctx, ask, max(l.expires().Sub(p.now()), time.Second))
	if errors.Is(err, jws.ErrExternalSigner) {
		return nil, err // a signer outage is not the application's fault
	}
	if err == nil {
		err = p.checkEpoch(ctx, false)
	}
	if err != nil && (grant.ReasonOf(err) == "" || !customers.IsOutage(err)) {
		p.config.Log.Warn("the request to the customer's wallet "+
			"could not be created for this login", "application", l.Application, "error", err)
		return nil, oidc.ErrUnauthorizedClient().WithDescription("%v", err)
	}
	return request, err
}

// checkEpoch returns an error if the company was sold. Verifying the wallet's signed sign-in would not detect a sale, because the
// sign-in contains no epoch.
func (p *Provider) checkEpoch(ctx context.Context, fresh bool) error {
	self := resolver.Party(p.config.Resolver.Find(ctx, string(p.config.ID), resolver.Query{RecordOnly: true, Fresh: fresh}))
	switch {
	case self.Unproved != nil:
		return self.Unproved
	case self.Epoch != p.config.Epoch:
		return grant.Errorf(grant.EpochChanged, "the company is in ownership epoch %d, "+
			"and the connector's settings have epoch %d: after a sale or a merger, the new owner must update the setting",
			self.Epoch, p.config.Epoch)
	}
	return nil
}

// loginOf returns the login with this ID. The login must have started in the same browser, and must not have expired. Its
// redirect URI must still be configured.
func (p *Provider) loginOf(r *http.Request, keys *keySet, id string) (*login, bool) {
	l := new(login)
	if !keys.decrypt(asCookie, p.jar.get(r, cookieLogin+id), l) || l.ID != id || !p.now().Before(l.expires()) {
		return nil, false
	}
	app, _ := p.config.Store.Application(l.Application)
	return l, slices.Contains(app.RedirectURIs, l.RedirectURI)
}

// The handler choose redirects the browser to the chosen wallet, or back to the application if the holder pressed Cancel. Another
// site cannot forge this request without knowing the login's ID.
func (p *Provider) choose(w http.ResponseWriter, r *http.Request, keys *keySet) error {
	l, ok := p.loginOf(r, keys, r.PostFormValue("login"))
	if !ok {
		return errNoLogin
	}
	if r.PostForm.Has("cancel") {
		p.jar.dropLogin(w, l.ID)
		return p.redirectWithError(w, r, l, errCancelled)
	}

	typed := r.PostFormValue("wallet")
	wallet, ok := p.config.walletURL(typed)
	if !ok {
		return p.showWallets(w, r, l, &typed)
	}
	return p.toWallet(w, r, keys, l, wallet, "")
}

// toWallet redirects the browser to the wallet with the signed request. The "hint" argument holds extra parameters for the
// wallet's URL, such as "&returning=1".
func (p *Provider) toWallet(w http.ResponseWriter, r *http.Request, keys *keySet, l *login, wallet, hint string) error {
	state, err := keys.encrypt(asState, l.ID)
	if err != nil {
		return err
	}
	request, err := p.request(r.Context(), l, state)
	if err != nil {
		return p.redirectWithError(w, r, l, err)
	}
	if size := len(url.QueryEscape(wallet)); size <= grant.MaxURL && size+cookieExtra <= headerRoom(w) {
		p.jar.set(w, cookieWallet, wallet, walletMemory)
	}

	link := request.Link(wallet)
	if l.Consent {
		link += "&prompt=consent"
	}
	return p.redirect(w, l, link+hint)
}
