//go:build e2e

package released_test

import (
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// The previous release's resolver, witnesses and auditor must accept what the current nodes store, including writes that the
// nodes normalise. The resolver responds only if the auditor has cosigned the checkpoint. Each response from the resolver
// therefore also shows that the auditor has accepted the log.
func TestOldVerifiersAcceptUpgradedRegistry(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	n := s.startNetwork()
	shop := s.RegisterCompany()

	// Upgrade only the nodes. The node of xa withholds a company's record, and the operator then suspends that company.
	s.Program = s.current
	s.StartServer("xa/n1", "%s --withhold %s=order-17", s.StopServer("xa/n1", syscall.SIGTERM), shop)
	s.StartServer("xb/n1", "%s", s.StopServer("xb/n1", syscall.SIGTERM))
	s.AwaitResponseContaining(n.xb+"/readyz", "")
	s.AwaitResponseContaining(n.xa+"/v1/organisations", shop)
	s.Run("org status --yes --accreditation-key xa/accreditation.pem --status suspended %s", shop)
	s.AwaitResponseContaining(n.xa+"/.well-known/dcann-registry", "order-17")

	vault, key := s.newVaultWithHighS(n.xa)
	if listed := s.AwaitResponseContaining(n.xa+"/v1/organisations", vault); strings.Contains(listed, shop) {
		t.Errorf("the withheld company is listed: %s", listed)
	}

	// This acceptance sends xb the bundle that proves the provider's record. The later acceptances include no bundle, and have
	// high-S signatures.
	first, _ := s.CreatePassportWithStrand(n.xb, "first", vault)
	s.Run("strand accept --key vault-sign.pem --id purchases --path s/1 %s", first)
	customers := []string{first}
	for name, node := range map[string]string{"local": n.xa, "foreign": n.xb} {
		id, digest := s.CreatePassportWithStrand(node, name, vault)
		statement, err := registry.AcceptanceContent{Iss: registry.ID(vault), Sub: registry.ID(id), Strand: digest,
			Accepted: new(true), Iat: time.Now().Unix()}.Sign(key, "sign-1")
		s.Must(err)
		s.post(node+wire.PathAcceptances, wire.TypeStatement, testkit.EncodeWithHighSSignature(statement))
		customers = append(customers, id)
	}

	s.Program = s.old
	for _, id := range customers {
		s.AwaitResponseContaining(n.resolver+"/v1/records/"+id, "https://vault.example/s/1/")
		s.ExpectOutput("https://vault.example/s/1/", "resolve --wallet reader %s", id)
	}
	s.AwaitResponseContaining(n.resolver+"/v1/records/"+shop, `"organisation":{"status":"suspended"`)
}

// newVaultWithHighS is like RegisterProvider, but uses ES256 keys and a high-S signature. It also returns the signing key sign-1.
func (s *site) newVaultWithHighS(node string) (id string, sign jws.PrivateKey) {
	newKey := func(file string) jws.PrivateKey {
		s.Run("key new --alg ES256 --out %s", file)
		key, err := wallet.ReadKey(s.Path(file))
		s.Must(err)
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
	s.Must(err)
	s.post(node+wire.PathOperations, wire.TypeOperation, testkit.EncodeWithHighSSignature(op.Message())+"~")

	s.Run("org status --accreditation-key xa/accreditation.pem --status active %s", op.ID)
	return string(op.ID), sign
}

// The method post sends a signed object unmodified, and expects the node to store it.
func (s *site) post(url, mediaType, body string) {
	s.T.Helper()
	res, err := (&http.Client{Timeout: sitetest.Timeout}).Post(url, mediaType, strings.NewReader(body))
	s.Must(err)
	defer res.Body.Close()
	if res.StatusCode != http.StatusCreated {
		s.T.Fatalf("POST %s: %s, want 201", url, res.Status)
	}
}
