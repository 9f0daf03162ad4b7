package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/apps/connector"
	"github.com/dcann/dcann/internal/apps/connector/customers"
	"github.com/dcann/dcann/internal/apps/connector/login"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

func TestExportSaysWhomItLacksAndGoesOn(t *testing.T) {
	t.Parallel()
	const secret = "the-secret-of-the-shop-application"
	w, dir, ctx := gatetest.New(t), t.TempDir(), t.Context()
	v, shop, alice := w.Vault(nil), w.Company(nil), w.Passport()
	path := alice.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
	purchase, _ := shape.Find("purchase")
	record := strings.Join(strings.Fields(string(purchase.Example())), " ")
	name := "purchase/" + rogue.Must(purchase.Month([]byte(record))) + ".own.ndjson"
	rogue.Must(0, alice.At(v).Put(ctx, path, name, vault.Upload{Body: strings.NewReader(record), Size: int64(len(record))}))
	rows := rogue.Must(boltdb.Open(filepath.Join(dir, "rows")))
	defer rows.Close()
	scope := login.Scope{Life: 90, Permission: grant.Permission{Shapes: []string{"purchase"}, Purpose: gatetest.Purpose}}
	c := rogue.Must(connector.Open(ctx, connector.Config{Signer: shop.Signer, Rows: rows, Resolver: w.Resolver(), Trust: w.Trust,
		Settings: connector.Settings{URL: "https://shop.example", Scopes: login.Scopes{"purchases": scope},
			Applications: []customers.Application{{ID: "shop", Secret: secret, Scopes: []string{"purchases"},
				RedirectURIs: []string{"https://shop.example/back"}}}}}))
	defer c.Close()
	rogue.Must(c.Store.Admit(ctx, customers.Admission{Application: "shop", Passport: alice.ID, Scopes: []string{"purchases"},
		Grant: alice.Give(v, w.Draft(v, shop, path))}))
	api := httptest.NewServer(c.API)
	defer api.Close()

	secretFile, out := filepath.Join(dir, "secret"), filepath.Join(dir, "all.CSV")
	rogue.Must(0, os.WriteFile(secretFile, []byte("\ufeff"+secret+"\r\n"), 0o600))
	export := func(code int, part string) {
		t.Helper()
		runAt(t, w.Node, "connector", "export", "--api", api.Listener.Addr().String(), "--secret-file", secretFile, "purchase", out).
			is(code, part)
	}
	v.Serve(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	export(cli.ExitUnavailable, string(alice.ID)+"  unreachable")
	v.Serve(v.Gate)
	export(cli.ExitOK, "not read: 0; records added: 1")
	export(cli.ExitUsage, "exists")
	text := string(rogue.Must(os.ReadFile(out)))
	if strings.Count(text, "\n") != 2 || !strings.Contains(text, "\n"+string(alice.ID)+",") {
		t.Errorf("got %q", text)
	}
}
