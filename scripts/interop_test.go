package scripts_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// TestInterop runs independent programs for DIDs, JSON-LD, JOSE, server-sent events and OpenAPI against a
// real node. None of them was written for this registry. The scripts that drive them are in interop/, and
// need Node.js and npm. Only CI installs their packages, from the network.
func TestInterop(t *testing.T) {
	if os.Getenv("CI") != "true" {
		t.Skip("SKIPPED: other people's clients were NOT tried. CI=true go test ./scripts -run Interop installs and tries them")
	}
	t.Parallel()
	needNode(t)
	modules := installModules(t)
	t.Log(script(t, modules, nil, "node", "tuf.mjs", proc.Binary(t)))
	url, data := startNode(t)

	var made struct {
		Provider  string
		Passports []struct{ ID, Alg, VersionID string }
	}
	out := script(t, "interop", nil, "node", "opmaker.mjs", url)
	if err := json.Unmarshal([]byte(out), &made); err != nil {
		t.Fatalf("opmaker.mjs printed %q: %v", out, err)
	}
	if len(made.Passports) != 2 {
		t.Fatalf("opmaker.mjs made %d passports: expected one per algorithm", len(made.Passports))
	}

	// The registry shows the endpoint of an active provider only. The clients below need it to see services.
	script(t, "", nil, proc.Binary(t), "--registry", url, "org", "status",
		"--accreditation-key", filepath.Join(data, "accreditation.pem"), "--status", "active", made.Provider)
	ids := []string{made.Provider}
	for _, p := range made.Passports {
		ids = append(ids, p.ID)
	}
	t.Log(script(t, modules, nil, "node", append([]string{"peers.mjs", url}, ids...)...))
}

// TestTessera lets the client and the fsck of transparency-dev/tessera check what a real node publishes. The
// program that drives them is a module of its own, so that the registry does not depend on theirs.
func TestTessera(t *testing.T) {
	if os.Getenv("CI") != "true" {
		t.Skip("SKIPPED: tessera did NOT check the log. CI=true go test ./scripts -run Tessera installs and runs it")
	}
	t.Parallel()
	dir := t.TempDir()
	tessera, ids := filepath.Join(dir, "tessera"), filepath.Join(dir, "ids")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", "interop/tessera", "-o", tessera).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	tesseraIsCosigned(t, tessera)
	url, data := startNode(t)
	dcann := func(args ...string) string {
		return script(t, "", []string{"DCANN_REGISTRY=" + url, "DCANN_RETRY=2m"}, proc.Binary(t), args...)
	}
	key := strings.Fields(dcann("trust"))[1]
	first := script(t, "", nil, tessera, url, key)
	dcann("bench", "fill", "-n", "700", "--ids", ids, "--accreditation-key", filepath.Join(data, "accreditation.pem"))
	made, err := os.ReadFile(ids)
	if err != nil {
		t.Fatal(err)
	}
	dcann("prove", strings.Fields(string(made))[0]) // waits until all is published
	last := script(t, "", nil, tessera, url, key, first)
	if size, _ := strconv.Atoi(strings.Fields(last)[1]); size < 700 {
		t.Errorf("tessera has checked this checkpoint, which lacks entries:\n%s", last)
	}
}

// oldestNode is the first major version that runs the packages of interop/.
const oldestNode = 20

// needNode skips the test with a message if Node.js is missing or too old. Where CI is set, the test fails
// instead.
func needNode(t *testing.T) {
	t.Helper()
	for _, program := range []string{"node", "npm"} {
		version, err := exec.Command(program, "--version").Output()
		if err == nil && program == "node" && majorOf(version) < oldestNode {
			err = fmt.Errorf("it is %s: expected v%d or later", bytes.TrimSpace(version), oldestNode)
		}
		switch {
		case err != nil && os.Getenv("CI") == "true":
			t.Fatalf("%s cannot be used, and this is CI: %v", program, err)
		case err != nil:
			t.Skipf("SKIPPED, %s cannot be used: other people's clients were NOT tried: %v", program, err)
		}
	}
}

// majorOf returns the major version in the output of node --version, such as v22.23.3. It returns 0 for other
// text.
func majorOf(version []byte) (major int) {
	_, _ = fmt.Sscanf(string(version), "v%d.", &major)
	return major
}

// installModules copies interop/ to a temporary directory and installs the packages that it needs. It returns
// the directory.
func installModules(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	archive := filepath.Join(t.TempDir(), "interop.tar")
	script(t, "interop", nil, "tar", "-cf", archive, "--exclude", "node_modules", ".") // those of solid/ are large
	script(t, dir, nil, "tar", "-xf", archive)
	script(t, "../registry/client/js", nil, "cp", "-R", ".", filepath.Join(dir, "client")) // over the files that forward to it
	script(t, dir, nil, "npm", "ci", "--no-audit", "--no-fund", "--loglevel=error")
	return dir
}
