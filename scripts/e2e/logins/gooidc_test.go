//go:build e2e

package logins_test

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

// serveGoOIDC runs a shop that signs one user in with go-oidc, using state and nonce but not PKCE. The last argument is the
// shop's base URL. The shop's redirect handler prints the user's subject and email address, or the error.
func serveGoOIDC(t *testing.T, issuer, secret, shop string) {
	provider := rogue.Must(oidc.NewProvider(t.Context(), issuer))
	config := oauth2.Config{
		ClientID:     "app",
		ClientSecret: secret,
		Endpoint:     provider.Endpoint(),
		RedirectURL:  shop + "/callback",
		Scopes:       []string{oidc.ScopeOpenID, "profile", "email"},
	}

	state := rand.Text()
	nonce := rand.Text()
	mux := http.NewServeMux()
	mux.Handle("/login", http.RedirectHandler(config.AuthCodeURL(state, oidc.Nonce(nonce)), http.StatusFound))
	mux.HandleFunc("/callback", func(w http.ResponseWriter, r *http.Request) {
		tokens, err := config.Exchange(r.Context(), r.FormValue("code"))
		if err != nil || r.FormValue("state") != state {
			fmt.Fprint(w, "no tokens: ", err)
			return
		}
		var claims struct{ Email string }
		id, err := provider.Verifier(&oidc.Config{ClientID: "app"}).Verify(r.Context(), fmt.Sprint(tokens.Extra("id_token")))
		if err != nil || id.Nonce != nonce || id.Claims(&claims) != nil {
			fmt.Fprint(w, "a wrong ID token: ", err)
			return
		}
		fmt.Fprint(w, id.Subject, " ", claims.Email)
	})

	server := &http.Server{Handler: mux}
	t.Cleanup(func() { server.Close() })
	go server.Serve(rogue.Must(net.Listen("tcp", strings.Replace(shop, "http://localhost", "127.0.0.1", 1))))
}
