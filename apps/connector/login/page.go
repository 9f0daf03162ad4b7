package login

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"errors"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/language"
)

var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string

	pageTemplate = template.Must(template.New("").Parse(pageHTML))
)

// The constant "submit" is the page's only script. If scripts are disabled, the holder presses the form's button instead.
const submit = "document.forms[0].submit()"

// hashSource returns the Content-Security-Policy source that allows one inline script or style.
func hashSource(text string) string {
	digest := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(digest[:]) + "'"
}

// languageOf chooses the page's language from the application's ui_locales, and then from the
// browser's Accept-Language.
func languageOf(r *http.Request) string {
	accepted, _, _ := language.ParseAcceptLanguage(r.Header.Get("Accept-Language"))
	wanted := strings.Fields(r.Form.Get("ui_locales"))
	for _, tag := range accepted {
		wanted = append(wanted, tag.String())
	}
	for _, tag := range wanted {
		if base, _, _ := strings.Cut(tag, "-"); texts[base] != nil {
			return base
		}
	}
	return "en"
}

// pageError is an error that is shown to the user on a page, because it cannot be returned to an application.
type pageError struct {
	status int
	text   string // a key in the "texts" map
	detail string // in English, for the operator
}

func (s *pageError) Error() string { return texts["en"][s.text] + s.detail }

var errNoLogin = &pageError{http.StatusBadRequest, "noLogin", ""}

func misconfigured(detail string) error { return &pageError{http.StatusBadRequest, "setUp", detail} }

// view is the page template's data. A page shows an error, a form that posts to the application, a redirect, or the wallet
// chooser.
type view struct {
	Language, Host string
	Company        *identity // may be nil
	Text           map[string]string
	Style          template.CSS

	Stop, Detail string

	Post   url.Values // form fields to post to Action
	Script template.JS
	Next   string // a redirect target that is too long for a Location header

	Action, Login string
	Wallets       []choice
	Typed         *string // a wallet address that was rejected
}

type choice struct {
	Wallet
	Last bool
}

// inBackground reports whether a browser is loading the URL as a subresource or a prefetch. It returns false for clients that are
// not browsers, because they send no Sec-Fetch-Dest.
//
// An iframe counts as background, unless its request has prompt=none. A request with prompt=none is harmless, because it always
// fails without starting a login.
func inBackground(r *http.Request) bool {
	mode := r.Header.Get("Sec-Fetch-Mode")
	switch dest := r.Header.Get("Sec-Fetch-Dest"); {
	case strings.Contains(r.Header.Get("Sec-Purpose"), "prefetch"):
		return true
	case dest == "empty": // a service worker forwards navigations with this destination
		return mode != "navigate" && mode != "same-origin"
	case dest == "iframe":
		return !strings.HasSuffix(r.URL.Path, pathAuthorize) || r.URL.Query().Get("prompt") != "none"
	case dest == "": // in older browsers, the first type in Accept reveals an image or a style sheet
		accept := r.Header.Get("Accept")
		return strings.HasPrefix(accept, "image/") || strings.HasPrefix(accept, "text/css")
	default:
		return dest != "document"
	}
}

// The method page wraps the handler of a route that browsers visit. It adds security headers and a rate limit, and shows errors
// as a page.
func (p *Provider) page(handle func(http.ResponseWriter, *http.Request, *keySet) error) http.Handler {
	// The CSP directive form-action must allow wallets and applications, because it also applies to the redirect after a form
	// post.
	policy := "default-src 'none'; style-src " + hashSource(pageCSS) + "; script-src " + hashSource(submit) + "; img-src data:; " +
		"form-action 'self' https: http://localhost:* http://*.localhost:* http://127.0.0.1:*; " +
		"frame-ancestors 'none'; base-uri 'none'"

	act := func(w http.ResponseWriter, r *http.Request) error {
		if inBackground(r) {
			return &pageError{http.StatusForbidden, "background", ""}
		}
		if wait := p.pages.Take(p.config.Clients.Identify(r), 1, p.now()); wait > 0 {
			w.Header().Set("Retry-After", strconv.Itoa(int(wait.Seconds())+1))
			return &pageError{http.StatusTooManyRequests, "tooMany", ""}
		}
		keys, err := p.keys.current(r.Context())
		if err != nil {
			return err
		}
		return handle(w, r, keys)
	}

	return http.MaxBytesHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Referrer-Policy", "no-referrer")
		w.Header().Set("X-Content-Type-Options", "nosniff")

		err := act(w, r)
		s, ok := errors.AsType[*pageError](err)
		switch {
		case err == nil:
			return
		case ok:
			p.refused.Add(1)
		default:
			p.failure(r.Context(), err)
			s = &pageError{http.StatusServiceUnavailable, "notNow", ""}
		}

		// Refresh the company's name only for a 400. Any other status means a flood or an outage, so avoid a registry lookup.
		if s.status == http.StatusBadRequest {
			p.refreshIdentity(r.Context())
		}
		_ = p.show(w, s.status, view{Language: languageOf(r), Stop: s.text, Detail: s.detail}) // tests cover the template
	}), maxForm)
}

// showWallets shows the wallet chooser, with the last used wallet first. "refused" is a wallet address that was rejected, or nil.
func (p *Provider) showWallets(w http.ResponseWriter, r *http.Request, l *login, refused *string) error {
	p.refreshIdentity(r.Context())
	v := view{Language: l.Language, Action: p.issuer.Path + pathWallet, Login: l.ID, Typed: refused}
	for _, wallet := range p.config.Wallets {
		wallet.URL, _ = p.config.walletURL(wallet.URL)
		if isAddressOf(wallet.Name, wallet.URL) {
			wallet.Name = texts[l.Language]["suggested"]
		}
		v.Wallets = append(v.Wallets, choice{Wallet: wallet})
	}

	if address, ok := p.config.walletURL(p.jar.get(r, cookieWallet)); ok {
		last := choice{Wallet{texts[l.Language]["own"], address}, true}
		if i := slices.IndexFunc(v.Wallets, func(c choice) bool { return c.URL == address }); i >= 0 {
			last.Name = v.Wallets[i].Name
			v.Wallets = slices.Delete(v.Wallets, i, i+1)
		}
		v.Wallets = slices.Insert(v.Wallets, 0, last)
	}

	if refused != nil {
		return p.show(w, http.StatusBadRequest, v)
	}
	return p.show(w, http.StatusOK, v)
}

// isAddressOf reports whether a wallet's name only repeats its address, like the default name that "dcann connector init" writes.
func isAddressOf(name, address string) bool {
	u, err := url.Parse(address)
	return strings.Contains(name, "://") || err == nil && strings.EqualFold(name, u.Host)
}

func (p *Provider) show(w http.ResponseWriter, status int, v view) error {
	v.Host = p.issuer.Host
	v.Company = p.identity.Load()
	v.Text = texts[v.Language]
	v.Style = template.CSS(pageCSS)
	v.Script = submit

	var page bytes.Buffer
	if err := pageTemplate.Execute(&page, v); err != nil {
		return err
	}

	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = page.WriteTo(w) // fails only if the browser has disconnected
	return nil
}
