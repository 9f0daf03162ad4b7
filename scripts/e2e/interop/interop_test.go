//go:build e2e

package interop

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestThirdPartyDIDAndJOSEToolsWorkWithNode runs third-party libraries for DIDs, JSON-LD, JOSE, server-sent events and OpenAPI
// against a real node. The scripts that drive them are in scripts/interop, and need Node.js and npm. The test installs their
// packages from the network.
func TestThirdPartyDIDAndJOSEToolsWorkWithNode(t *testing.T) {
	t.Parallel()
	testkit.ToolPath(t, "node")
	modules := installModules(t)

	// tuf.mjs checks the root zone, and needs no node.
	t.Log(e2e.Run(t, modules, nil, "node", "tuf.mjs", proc.DcannBinaryPath(t)))
	url, data := e2e.StartDevNode(t)

	var made struct {
		Provider  string
		Passports []struct{ ID, Alg, VersionID string }
	}

	out := e2e.Run(t, "scripts/interop", nil, "node", "opmaker.mjs", url)
	if err := json.Unmarshal([]byte(out), &made); err != nil {
		t.Fatalf("opmaker.mjs printed %q: %v", out, err)
	}
	if len(made.Passports) != 2 {
		t.Fatalf("opmaker.mjs made %d passports, want one per algorithm", len(made.Passports))
	}

	// Activate the provider: the registry withholds an inactive provider's endpoint, and the clients below expect DID services.
	e2e.Run(t, "", nil, proc.DcannBinaryPath(t), "--registry", url, "org", "status",
		"--accreditation-key", filepath.Join(data, "accreditation.pem"), "--status", "active", made.Provider)
	ids := []string{made.Provider}
	for _, p := range made.Passports {
		ids = append(ids, p.ID)
	}
	t.Log(e2e.Run(t, modules, nil, "node", append([]string{"peers.mjs", url}, ids...)...))
}

// TestTesseraVerifiesNodeLog checks a real node's published log with transparency-dev/tessera's client library and its fsck tool.
// The driver program is a separate module, so that the registry does not depend on tessera.
func TestTesseraVerifiesNodeLog(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	dir := t.TempDir()
	tessera := filepath.Join(dir, "tessera")
	ids := filepath.Join(dir, "ids")
	e2e.Run(t, "scripts/e2e/interop/tessera", nil, "go", "build", "-o", tessera)
	checkWitnessCosignsTessera(t, tessera)

	url, data := e2e.StartDevNode(t)
	dcann := func(args ...string) string {
		return e2e.Run(t, "", []string{"DCANN_REGISTRY=" + url, "DCANN_RETRY=2m"}, proc.DcannBinaryPath(t), args...)
	}

	// Run the tessera check before and after 700 passports are added. The second run also checks consistency with the first run's
	// checkpoint.
	key := strings.Fields(dcann("trust"))[1]
	first := e2e.Run(t, "", nil, tessera, url, key)

	dcann("bench", "fill", "-n", "700", "--ids", ids, "--accreditation-key", filepath.Join(data, "accreditation.pem"))

	// Create one more passport and wait for its proof, which ensures that the 700 earlier ones are published.
	rotation := filepath.Join(dir, "rotation.pem")
	dcann("key", "new", "--out", rotation)
	dcann("prove", strings.TrimSpace(dcann("--wallet", filepath.Join(dir, "wallet"), "passport", "create", "--rotation", rotation)))
	last := e2e.Run(t, "", nil, tessera, url, key, first)
	if size, _ := strconv.Atoi(strings.Fields(last)[1]); size < 700 {
		t.Errorf("tessera has checked this checkpoint, want one with at least 700 entries:\n%s", last)
	}
}

// installModules returns a copy of scripts/interop with the packages that it needs. All tests share it.
func installModules(t *testing.T) string {
	t.Helper()
	dir, err := installedModules()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

var installedModules = sync.OnceValues(func() (string, error) {
	const install = `mkdir "$1"
		tar -C scripts/interop -cf - --exclude node_modules . | tar -C "$1" -xf -
		cp -R registry/client/js/. "$1/client"
		ln -s "$PWD/apps/importer" "$1/importer"
		cd "$1"
		npm ci --prefer-offline --no-audit --no-fund --loglevel=error`
	ctx, cancel := context.WithTimeout(context.Background(), e2e.Timeout)
	defer cancel()
	dir := filepath.Join(e2e.SuiteTempDir(), "interop")
	_, err := proc.ExecOutput(ctx, e2e.Command("", nil, "bash", "-euo", "pipefail", "-c", install, "bash", dir))
	return dir, err
})

// TestShapeVectorsValidateWithAjv checks the test vectors in registry/shape against their JSON Schemas, with the validator ajv.
func TestShapeVectorsValidateWithAjv(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.ToolPath(t, "node")
	shapes, err := filepath.Abs("registry/shape")
	if err != nil {
		t.Fatal(err)
	}
	t.Log(e2e.Run(t, installModules(t), nil, "node", "shapes.mjs", shapes))
}

// TestImporterAgreesWithThirdPartyParsers checks the importer's readers against papaparse, saxes and zip.js, and validates its
// records with ajv.
func TestImporterAgreesWithThirdPartyParsers(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.ToolPath(t, "node")
	schemas, err := filepath.Abs("registry/shape/schemas")
	if err != nil {
		t.Fatal(err)
	}
	e2e.Run(t, installModules(t), nil, "node", "import.mjs", schemas)
}
