package gate_test

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// A provider runs a gate in its own HTTP server, at the endpoint that it has registered.
func Example() {
	ctx := context.Background()
	server := httptest.NewUnstartedServer(nil)
	defer server.Close()
	endpoint := fmt.Sprintf("http://localhost:%d/", server.Listener.Addr().(*net.TCPAddr).Port)

	key := testkit.Key()
	provider, record, trustFile, node := exampleProvider(endpoint, key)
	defer node.Close()
	trust, err := resolver.Pinned(trustFile)
	if err != nil {
		log.Fatal(err)
	}

	// Grants and receipts go to a database, and the holders' files to a directory.
	data, err := os.MkdirTemp("", "gate-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(data)
	rows, err := boltdb.Open(filepath.Join(data, "rows"))
	if err != nil {
		log.Fatal(err)
	}
	defer rows.Close()
	blobs, err := dir.Open(filepath.Join(data, "blobs"))
	if err != nil {
		log.Fatal(err)
	}
	defer blobs.Close()

	g, err := gate.New(ctx, gate.Config{Provider: provider, Key: key, Trust: trust, Rows: rows, Blobs: blobs,
		Revocations: filepath.Join(data, "revocations")})
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	if err := g.ReadinessChecks(ctx).Err(); err != nil {
		log.Fatal(err)
	}
	server.Config.Handler = g
	server.Start()

	// Wallets and companies find the gate through the provider's record.
	found, err := vault.Discover(ctx, provider, record, http.DefaultTransport)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("has a change feed:", found.Has(vault.FeatureNews))

	// A request for a file needs a token.
	response, err := http.Get(endpoint + "s/8f3c/2026.json")
	if err != nil {
		log.Fatal(err)
	}
	defer response.Body.Close()
	fmt.Println(response.Status)
	// Output:
	// has a change feed: true
	// 401 Unauthorized
}

// exampleProvider starts a registry with an accredited provider. A real provider registers with "dcann org create", and gets
// the trust file from the registry's operator.
func exampleProvider(endpoint string, key jws.Signer) (_ registry.ID, _ *registry.Record, trustFile []byte, _ *rogue.Node) {
	record := &registry.Record{
		Kind:         registry.Organisation,
		Name:         "Example Vault",
		Jurisdiction: rogue.DefaultCountry,
		Roles:        []registry.Role{registry.RoleProvider},
		Keys:         []registry.Key{{ID: "sign-1", Key: key.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Endpoints:    []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: endpoint}},
	}

	country := rogue.New()
	provider := country.CreateRecord(record)
	country.SetOrgStatus(provider, registry.OrgActive, 1)

	node := rogue.NewNode()
	node.SetHandler(country.SealAndSnapshot())
	return provider, record, fmt.Appendf(nil, "log %s %s\nquorum none\n", country.VerifierKey(), node.URL), node
}
