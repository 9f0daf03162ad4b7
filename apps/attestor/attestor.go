// Package attestor is an attestor's server. It sends a holder to the attestor's existing OpenID Connect
// login, and issues an attestation of the returned claims for the holder's passport.
//
//	wallet ─authorize─▶ attestor ─▶ login ─callback─▶ attestor ─code─▶ wallet ─token─▶ attestation
//
// A login in progress is kept in an encrypted cookie. Authorization codes are kept in memory. The attestor stores only
// which account is linked to which passport, and no claims. Start reading at login.go.
package attestor

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// Config holds an attestor's settings. All fields except Wallets are required.
type Config struct {
	Signer    grant.Signer // a signing key from the attestor's record
	Kinds     []grant.LinkKind
	Assurance grant.Assurance
	Life      registry.Days // an attestation's lifetime
	Wallets   []string      `flag:"wallet-url" arg:"URL" help:"URL of each browser wallet allowed to receive links; loopback is always allowed"`
	Provider  IdentityProvider
	Accounts  *AccountLinkStore

	Resolver *resolver.Resolver
	Log      *slog.Logger
	Now      func() time.Time
	OnLogin  func(result string) // called after each login with "attested" or the failure reason
}

// Attestor is an http.Handler for the paths in package attest. It responds with status 503 until it is ready.
type Attestor struct {
	Config
	mux     *http.ServeMux
	cookies cipher.AEAD
	codes   codes
	noInfo  sync.Once // ensures that a userinfo failure is logged only once
	state   atomic.Pointer[state]
}

// state is the result of the last RefreshRecordAndMetadata. It is immutable.
type state struct {
	origin   string // the origin of the accredited domain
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

	// The client's public key is served even when the attestor is not ready, because the operator must first register it with the
	// identity provider.
	if r.URL.Path == pathKeys && a.Provider.Key != nil {
		reply(w, http.StatusOK, map[string]any{"keys": []any{a.Provider.publicKey()}})
		return
	}
	if err := a.CheckReady(); err != nil {
		requestlog.SetFailureReason(w, "not ready")
		httpservice.WriteError(w, http.StatusServiceUnavailable, "This attestor is unavailable. Please try again later.", cause.Of(err))
		return
	}

	a.mux.ServeHTTP(w, r)
}

// CheckReady returns the error of the last RefreshRecordAndMetadata, or nil.
func (a *Attestor) CheckReady() error { return a.state.Load().notReady }

// RefreshRecordAndMetadata verifies the attestor's own record, and fetches the identity provider's metadata if it is not yet known.
func (a *Attestor) RefreshRecordAndMetadata(ctx context.Context) {
	next := *a.state.Load()
	self := resolver.Party(a.Resolver.Find(ctx, string(a.Signer.ID), resolver.Query{RecordOnly: true, Fresh: true}))
	switch {
	case self.Unproved != nil:
		next.notReady = self.Unproved
	case !self.ActiveAttestor() || self.Record.Domain == "":
		next.notReady = fmt.Errorf("%s is not an active, accredited attestor with a domain", a.Signer.ID)
	case !self.Lists(a.Signer.Key.Public().Multikey(), registry.UseSign):
		next.notReady = fmt.Errorf("%s has retired or removed this server's key: start the server with a current key",
			a.Signer.ID)
	case next.login == nil:
		next.origin = attest.BaseURLForDomain(self.Record.Domain)
		next.login, next.notReady = a.Provider.discover(ctx)
	default:
		next.origin = attest.BaseURLForDomain(self.Record.Domain)
		next.notReady = nil
	}
	a.state.Store(&next)
}

// Run periodically calls RefreshRecordAndMetadata and deletes expired codes and account links, until ctx is done.
func (a *Attestor) Run(ctx context.Context) {
	for swept := (time.Time{}); ; {
		a.RefreshRecordAndMetadata(ctx)
		a.codes.sweep(a.Now())
		if time.Since(swept) > time.Hour {
			swept = time.Now()
			if err := a.Accounts.sweep(a.Now()); err != nil {
				a.Log.Error("the attestor could not delete its expired accounts", "error", err)
			}
		}

		pause := 30 * time.Second
		if a.CheckReady() != nil {
			pause = time.Second
		}
		if !timeutil.Sleep(ctx, pause) {
			return
		}
	}
}

func (a *Attestor) metadata(w http.ResponseWriter, _ *http.Request) {
	origin := a.state.Load().origin
	m := attest.Metadata{Issuer: origin + attest.PathIssuer, Authorize: origin + attest.PathAuthorize,
		Token:         origin + attest.PathToken,
		ResponseTypes: []string{"code"}, ResponseModes: []string{"query", "fragment"}, GrantTypes: []string{"authorization_code"},
		Challenges: []string{"S256"}, AuthMethods: []string{"private_key_jwt"}, AuthAlgorithms: []string{"Ed25519", "EdDSA", "ES256"},
		SendsIssParameter: true, Attestor: a.Signer.ID, Assurance: a.Assurance, Wallets: a.Wallets}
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

// refusal is an OAuth error (RFC 6749). Its text is shown to the holder.
type refusal struct {
	code, text string
	reason     grant.Reason
}

func (r *refusal) Error() string { return r.text }

const unavailable = "temporarily_unavailable"

func refuse(code, format string, args ...any) *refusal {
	return &refusal{code: code, text: fmt.Sprintf(format, args...)}
}
