//go:build e2e

package scripts_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// TestJavaScriptClientAtAGate lets the package be a holder and a company at a real gate.
func TestJavaScriptClientAtAGate(t *testing.T) {
	t.Parallel()
	needNode(t)
	w := gatetest.New(t)
	vault, shop, alice := w.Vault(nil), w.Company(nil), w.Passport()
	alice.AddStrand(vault, "purchases", registry.Granted, gatetest.Purchases)
	ask := grant.Ask{Life: 30, RedirectURI: "https://shop.example/", State: "s", Nonce: "n", Permission: grant.Permission{
		Actions: []grant.Action{grant.Read, grant.Append}, Class: []string{gatetest.Purchases}, Purpose: gatetest.Purpose}}
	faulty := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/silent") {
			<-r.Context().Done()
		}
		http.Redirect(to, r, vault.URL+".well-known/oauth-authorization-server", http.StatusFound)
	}))
	defer faulty.Close()

	var signers []map[string]any
	for _, s := range []grant.Signer{alice.Auth, alice.Grant, shop.Signer} {
		signers = append(signers, map[string]any{"id": s.ID, "keyId": s.KeyID, "key": string(rogue.Must(s.Key.(jws.PrivateKey).PEM()))})
	}
	scene := rogue.Must(json.Marshal(map[string]any{
		"vault":   rogue.Must(w.Resolver().Resolve(t.Context(), string(vault.ID))),
		"shop":    rogue.Must(w.Resolver().Resolve(t.Context(), string(shop.ID))),
		"link":    rogue.Must(ask.Sign(shop.Signer, w.Now(), time.Hour)).Link("https://wallet.example/"),
		"signers": signers, "faulty": faulty.URL,
	}))
	script(t, "../registry/client/js/test", nil, "node", "gate.mjs", string(scene))
}
