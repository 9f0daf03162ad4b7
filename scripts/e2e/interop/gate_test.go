//go:build e2e

package interop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestThirdPartyOAuthClientsWorkWithGate runs a real gate, node and wallet. The company's clients are oauth4webapi, jose, curl,
// PyJWT and Authlib. An attestor's login uses the package oidc-provider, and the package @sd-jwt/sd-jwt-vc verifies the
// attestor's links.
func TestThirdPartyOAuthClientsWorkWithGate(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.ToolPath(t, "node")
	modules := installModules(t)
	dir := t.TempDir()
	node, data := e2e.StartDevNode(t)

	env := []string{
		"DCANN_REGISTRY=" + node,
		"DCANN_WALLET=" + filepath.Join(dir, "wallet"),
		"DCANN_PROOF_WAIT=2m",
		"DCANN_RETRY=2m",
	}

	dcann := func(words string, more ...string) string {
		t.Helper()
		return strings.TrimSpace(e2e.Run(t, dir, env, proc.DcannBinaryPath(t), append(strings.Fields(words), more...)...))
	}

	save := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	// Register a vault, a shop and an attestor.
	for _, key := range []string{"owner.pem", "ed.pem", "es.pem --alg ES256", "gate.pem --alg ES256"} {
		dcann("key new --out " + key)
	}
	address := strings.Replace(testkit.FreeAddressOn(t, "127.0.0.1"), "127.0.0.1", "localhost", 1)

	// The issuer URL has a path, which changes the metadata URL (RFC 8414, section 3.1).
	vault := dcann("org create --rotation owner.pem --sign-key gate.pem --name Vault --role provider --endpoint",
		"http://"+address+"/v1/")
	shop := dcann("org create --rotation owner.pem --sign-key ed=ed.pem,es=es.pem --name Shop --role recipient " +
		"--domain shop.example --use Marketing:Interest --use Verification:Name+AgeRange+PhysicalAddress+BankAccount")
	domain := strings.Replace(testkit.FreeAddressOn(t, "127.0.0.1"), "127.0.0.1", "localhost", 1)
	bank := dcann("org create --rotation owner.pem --sign-key ed.pem --name Bank --role attestor --domain", domain)
	for _, id := range []string{vault, shop, bank} {
		dcann("org status --status active --accreditation-key", filepath.Join(data, "accreditation.pem"), id)
	}

	save("trust.txt", dcann("trust")+"\n")
	env = append(env, "DCANN_TRUST="+filepath.Join(dir, "trust.txt"))

	// The holder stores a file at the gate.
	dcann("wallet init --sheet sheet.txt")
	e2e.StartDcannServer(t, dir, env, "gate", "--data", "gate", "--admin", "off", "--min-free", "1MiB", "--provider", vault, "--sign-key", "gate.pem",
		"--http", address)
	save("likes.txt", "sailing")
	dcann("vault add likes --class Interest --provider", vault)
	dcann("vault put likes likes.txt")

	// Read the file with curl, under a grant.
	link := dcann("request --key es.pem --purpose Marketing --class Interest --life P1D --redirect-uri https://shop.example/",
		shop)
	save("grant", dcann("fetch grant --key es.pem", link, dcann("grant approve --yes", link)))
	got := e2e.Run(t, dir, nil, "curl", "-sSf", "--oauth2-bearer", dcann("token --key es.pem grant"),
		dcann("fetch ls --key es.pem grant"))
	if got != "sailing" {
		t.Errorf("curl reads %q, want sailing", got)
	}

	key := filepath.Join(dir, "ed.pem")
	t.Log(e2e.Run(t, modules, env, "node", "links.mjs", proc.DcannBinaryPath(t), node, bank, domain, key, shop, key))

	// The Python libraries come from Debian, so they need Debian's Python interpreter. The Python clients get their grants now,
	// but verify them only after oauth.mjs has retired the holder's key.
	python := func(args ...string) string {
		return strings.TrimSpace(e2e.Run(t, "scripts/interop", nil, "/usr/bin/python3", append([]string{"oauth.py", node, shop}, args...)...))
	}
	var answered [][]string
	for _, signer := range []string{"ed=EdDSA=" + key, "es=ES256=" + filepath.Join(dir, "es.pem")} {
		request := python(signer)
		answered = append(answered, []string{signer, request, dcann("grant approve --yes", request)})
	}

	t.Log(e2e.Run(t, modules, env, "node", "oauth.mjs", proc.DcannBinaryPath(t), node, shop,
		"ed=Ed25519="+filepath.Join(dir, "ed.pem"), "es=ES256="+filepath.Join(dir, "es.pem")))
	for _, args := range answered {
		if got := python(args...); got != "token_with_pyjwt sailing\ntoken_with_authlib sailing" {
			t.Errorf("Python reads %q, want sailing with both PyJWT and Authlib", got)
		}
	}
}
