//go:build e2e

package released_test

import (
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// Today's nodes take writes that f70fe3c refuses, without a new cluster version. Its resolver, witnesses and auditor must accept
// what they store. The resolver answers only under a checkpoint that the auditor has cosigned.
func TestReleasedVerifiersAcceptCurrentRegistry(t *testing.T) {
	t.Parallel()
	s := siteOf(t, released.All()[releaseIndex("f70fe3c")])
	n := s.startNetwork()
	shop := s.newShop()

	// Upgrade only the nodes, and withhold a suspended company.
	s.dcann = s.current
	s.start("xa/n1", "%s --withhold %s=order-17", s.stopServer("xa/n1", syscall.SIGTERM), shop)
	s.start("xb/n1", "%s", s.stopServer("xb/n1", syscall.SIGTERM))
	s.awaitText(n.xb+"/readyz", "")
	s.awaitText(n.xa+"/v1/organisations", shop)
	s.run("org status --accreditation-key xa/accreditation.pem --status suspended %s", shop)
	s.awaitText(n.xa+"/.well-known/dcann-registry", "order-17")

	vault, key := s.newVaultWithHighS(n.xa)
	if listed := s.awaitText(n.xa+"/v1/organisations", vault); strings.Contains(listed, shop) {
		t.Errorf("the withheld company is listed: %s", listed)
	}

	// The command sends the provider's bundle to xb. The later acceptances have a high s, and no bundle.
	first, _ := s.newCustomer(n.xb, "first", vault)
	s.run("strand accept --key vault-sign.pem --id purchases --path s/1 %s", first)
	customers := []string{first}
	for name, node := range map[string]string{"local": n.xa, "foreign": n.xb} {
		id, digest := s.newCustomer(node, name, vault)
		statement, err := registry.AcceptanceContent{Iss: registry.ID(vault), Sub: registry.ID(id), Strand: digest,
			Accepted: new(true), Iat: time.Now().Unix()}.Sign(key, "sign-1")
		s.must(err)
		s.post(node+wire.PathAcceptances, wire.TypeStatement, testkit.HighS(statement))
		customers = append(customers, id)
	}

	s.dcann = s.old
	for _, id := range customers {
		s.awaitText(n.resolver+"/v1/records/"+id, "https://vault.example/s/1/")
		s.expectOutput("https://vault.example/s/1/", "resolve --wallet reader %s", id)
	}
	s.awaitText(n.resolver+"/v1/records/"+shop, `"organisation":{"status":"suspended"`)
}

// newVaultWithHighS is newVault with ES256 keys, and a signature that has a high s. It also returns the key sign-1.
func (s *site) newVaultWithHighS(node string) (id string, sign jws.PrivateKey) {
	newKey := func(file string) jws.PrivateKey {
		s.run("key new --alg ES256 --out %s", file)
		key, err := wallet.ReadKey(s.path(file))
		s.must(err)
		return key
	}
	rotation := newKey("vault.pem")
	sign = newKey("vault-sign.pem")

	record := &registry.Record{
		Kind: registry.Organisation, Name: "Vault", Jurisdiction: "xa", Roles: []registry.Role{registry.RoleProvider},
		Rotation:  []jws.Multikey{rotation.Public().Multikey()},
		Keys:      []registry.Key{{ID: "sign-1", Key: sign.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: "https://vault.example/"}},
	}
	op, err := registry.Content{Act: registry.Create, Country: "xa", Iat: time.Now().Unix(), Record: record}.Sign(rotation)
	s.must(err)
	s.post(node+wire.PathOperations, wire.TypeOperation, testkit.HighS(op.Message())+"~")

	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", op.ID)
	return string(op.ID), sign
}

// newCustomer creates a passport with a public strand that is not yet accepted.
func (s *site) newCustomer(node, name, vault string) (id string, strand registry.Digest) {
	s.newKeys(name)
	id = s.run("passport create --registry %s --rotation %s.pem", node, name)
	return id, registry.Digest(s.run("strand add --registry %s --key %s.pem --provider %s %s %s", node, name, vault, publicStrand, id))
}

// post sends a signed object as it is, and expects the node to store it.
func (s *site) post(url, mediaType, body string) {
	s.t.Helper()
	res, err := (&http.Client{Timeout: stepTimeout}).Post(url, mediaType, strings.NewReader(body))
	s.must(err)
	defer res.Body.Close()
	if res.StatusCode != http.StatusCreated {
		s.t.Fatalf("POST %s: %s, want 201", url, res.Status)
	}
}
