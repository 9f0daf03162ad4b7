// Package attestor is the server of an attestor (DESIGN 16.1). It sends a person to the OpenID Connect login that the
// attestor has, and gives her passport an attestation of the claims that come back.
//
//	wallet ─authorize─▶ attestor ─▶ login ─callback─▶ attestor ─code─▶ wallet ─token─▶ attestation
//
// A login under way is a sealed cookie, and a code is in memory. Only which account has which passport is stored, and
// no claim. Start reading at login.go.
package attestor

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/internal/apps/protocols/attest"
	"github.com/dcann/dcann/internal/plumbing/requestlog"
	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// Config has the settings of an attestor. All but Wallets are required.
type Config struct {
	Signer    grant.Signer // a sign key in its record
	Kinds     []grant.LinkKind
	Assurance grant.Assurance
	Life      registry.Days // of an attestation
	Wallets   []string      // the URLs to which it redirects, beside those on loopback
	Provider  Provider
	Accounts  *Accounts

	Resolver *resolver.Resolver
	Log      *slog.Logger
	Now      func() time.Time
	OnLogin  func(result string) // "attested", or why not
}

// Attestor is an http.Handler for the paths of package attest. It answers once Refresh has succeeded.
type Attestor struct {
	Config
	mux     *http.ServeMux
	cookies cipher.AEAD
	codes   codes
	noInfo  sync.Once // logs that userinfo refuses
	state   atomic.Pointer[state]
}

// state is what Refresh has found. It is immutable.
type state struct {
	origin   string // of the accredited domain
	login    *login
	notReady error
}

// New returns an attestor. It does no I/O.
func New(c Config) (*Attestor, error) {
	key := make([]byte, 32)
	rand.Read(key)
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}

	a := &Attestor{Config: c, mux: http.NewServeMux()}
	if a.cookies, err = cipher.NewGCMWithRandomNonce(block); err != nil {
		return nil, err
	}
	a.state.Store(&state{notReady: errors.New("the attestor is starting")})

	a.mux.HandleFunc("GET "+attest.PathMetadata, a.metadata)
	a.mux.HandleFunc("GET "+attest.PathAuthorize, a.authorize)
	a.mux.HandleFunc("GET "+attest.PathCallback, a.callback)
	a.mux.HandleFunc("POST "+attest.PathToken, a.token)
	a.mux.HandleFunc("OPTIONS /", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Headers", "*")
		w.WriteHeader(http.StatusNoContent)
	})
	return a, nil
}

func (a *Attestor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "no-referrer")
	if r.URL.Path == attest.PathMetadata || r.URL.Path == attest.PathToken {
		h.Set("Access-Control-Allow-Origin", "*")
		h.Set("Access-Control-Expose-Headers", "Date")
	}

	if r.URL.Path == pathKeys && a.Provider.Key != nil { // also before it is ready: the operator registers this key first
		reply(w, http.StatusOK, map[string]any{"keys": []any{a.Provider.publicKey()}})
		return
	}
	if a.NotReady() != nil {
		requestlog.SetReason(w, "not ready")
		http.Error(w, "This attestor is unavailable. Please try again later.", http.StatusServiceUnavailable)
		return
	}

	a.mux.ServeHTTP(w, r)
}

// NotReady returns why the last Refresh has failed, or nil.
func (a *Attestor) NotReady() error { return a.state.Load().notReady }

// Refresh proves the attestor's own record, and reads the metadata of its provider if that is not known yet.
func (a *Attestor) Refresh(ctx context.Context) {
	next := *a.state.Load()
	switch self := a.party(ctx, a.Signer.ID); {
	case self.Unproved != nil:
		next.notReady = self.Unproved
	case !self.ActiveAttestor() || self.Record.Domain == "":
		next.notReady = fmt.Errorf("%s is not an active, accredited attestor with a domain", a.Signer.ID)
	case !self.Lists(a.Signer.Key.Public().Multikey(), registry.UseSign):
		next.notReady = fmt.Errorf("%s has retired or removed this server's key: start the server with a current key",
			a.Signer.ID)
	case next.login == nil:
		next.origin = attest.Origin(self.Record.Domain)
		next.login, next.notReady = a.Provider.discover(ctx)
	default:
		next.origin = attest.Origin(self.Record.Domain)
		next.notReady = nil
	}
	a.state.Store(&next)
}

// Run refreshes the attestor, and forgets codes and accounts whose time is over, until ctx is done.
func (a *Attestor) Run(ctx context.Context) {
	for swept := (time.Time{}); ; {
		a.Refresh(ctx)
		a.codes.sweep(a.Now())
		if time.Since(swept) > time.Hour {
			swept = time.Now()
			if err := a.Accounts.sweep(a.Now()); err != nil {
				a.Log.Error("the attestor could not delete its expired accounts", "error", err)
			}
		}

		pause := 30 * time.Second
		if a.NotReady() != nil {
			pause = time.Second
		}
		if !sleep.For(ctx, pause) {
			return
		}
	}
}

// party returns a record that is not from the cache, unless its country cannot be reached.
func (a *Attestor) party(ctx context.Context, id registry.ID) grant.Party {
	return resolver.Party(a.Resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true, Fresh: true}))
}

func (a *Attestor) metadata(w http.ResponseWriter, _ *http.Request) {
	origin := a.state.Load().origin
	m := attest.Metadata{Issuer: origin + attest.PathIssuer, Authorize: origin + attest.PathAuthorize,
		Token:         origin + attest.PathToken,
		ResponseTypes: []string{"code"}, ResponseModes: []string{"query", "fragment"}, GrantTypes: []string{"authorization_code"},
		Challenges: []string{"S256"}, AuthMethods: []string{"private_key_jwt"}, AuthAlgorithms: []string{"Ed25519", "EdDSA", "ES256"},
		NamesIssuer: true, Attestor: a.Signer.ID, Assurance: a.Assurance, Wallets: a.Wallets}
	for _, kind := range a.Kinds {
		m.Scopes = append(m.Scopes, kind.VCT())
	}
	reply(w, http.StatusOK, m)
}

func reply(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.MarshalWrite(w, v) // an error means that the client has gone
}

// refusal is an error of RFC 6749. Its text goes to the person.
type refusal struct {
	code, text string
	reason     grant.Reason
}

func (r *refusal) Error() string { return r.text }

const unavailable = "temporarily_unavailable"

func refuse(code, format string, args ...any) *refusal {
	return &refusal{code: code, text: fmt.Sprintf(format, args...)}
}
