//go:build e2e

package recipes

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// This test runs a gate whose upstream server is the example docs/recipes/upstream.mjs.
func TestGateStoresFilesInExampleUpstreamServer(t *testing.T) {
	t.Parallel()
	s := newProject(t)
	s.startServers(t)
	expect := func(what, got, want string) {
		t.Helper()
		if got != want {
			t.Fatalf("%s: got %q, want %q", what, got, want)
		}
	}

	storage := testkit.FreeAddress(t)
	s.shell(t, `echo 'Bearer secret' > credential`)
	recipe := proc.Start(t, s.command("node", "upstream.mjs", "storage", "credential", storage))
	check(t, recipe.AwaitCondition(t.Context(), func() error { return s.command("curl", "-s", storage).Run() }))
	stored := func() string { return s.shell(t, `find storage -type f | wc -l`) }

	report := s.shell(t, `dcann gate check --upstream "http://$1/" --upstream-auth-file credential`, storage)
	for line := range strings.Lines(report) {
		optional := strings.Contains(line, "ignores If-None-Match")
		if !optional && !strings.HasSuffix(strings.TrimSpace(line), " ok") {
			t.Errorf("gate check: %s", line)
		}
	}
	expect("files after the check", stored(), "0")

	const status = `curl -s --path-as-is -o /dev/null -w '%{http_code}' -H "Authorization: $1" "$2"`
	expect("a wrong credential", s.shell(t, status, "Bearer other", storage), "401")
	for _, path := range []string{"/../../credential", "/%2e%2e/", "/..%2f..%2fcredential", "/%zz"} {
		expect(path, s.shell(t, status, "Bearer secret", storage+path), "400")
	}

	// Once noFolders is set, the proxy makes the recipe behave like a store without directories.
	var noFolders atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: storage})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if noFolders.Load() && r.Method != "PROPFIND" && strings.HasSuffix(r.URL.Path, "/") {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)

	address := testkit.FreeAddressOn(t, "127.0.0.1")
	own := s.registerProvider(t, "http://"+strings.Replace(address, "127.0.0.1", "localhost", 1)+"/")
	flags := []string{"--http", address, "--sign-key", "own-1.pem", "--admin", "unix:own.sock",
		"--upstream", proxy.URL, "--upstream-auth-file", "credential"}
	gate := s.startGate(t, flags...)

	const file = "purchases/2026/März 5%.json"
	const erase = `dcann gate customer erase --data own --admin unix:own.sock --yes "$@"`
	join := func() *holder {
		h := s.newHolderAt(t, own)
		s.shell(t, `printf shoes | dcann --wallet "$1" vault put "$2" -`, h.wallet, file)
		return h
	}

	ann := join()
	s.shell(t, `printf %s "$1" > ann.jwt`, ann.grant.Text())
	expect("a read under the grant", s.shell(t, `dcann fetch get --key "$shop_key" ann.jwt "${1#*/}"`, file), "shoes")

	ann.run(t, `strand move purchases --to "$vault" --yes`)
	expect("the moved file", s.shell(t, `dcann --wallet "$1" vault get "$2"`, ann.wallet, file), "shoes")
	expect("files after the move", stored(), "0")
	s.shell(t, erase, string(ann.grant.Iss))
	expect("folders after the erasure", s.shell(t, `ls storage/files/s`), "")

	ben := join()
	expect("files and their types before the erasure", stored(), "2")
	s.shell(t, erase, string(ben.grant.Iss))
	expect("files after the erasure", stored(), "0")

	gate.SignalAndWait(syscall.SIGTERM)
	noFolders.Store(true)
	s.startGate(t, flags...)
	unlisted := join()
	cleo := string(unlisted.grant.Iss)
	again := s.shell(t, `printf boots | dcann --wallet "$1" vault put "$2" - 2>&1 || true`, unlisted.wallet, file)
	if !strings.Contains(again, "this overwrites 1 file") {
		t.Errorf("a second upload printed %q, want a question", again)
	}

	folders, err := filepath.Glob(filepath.Join(s.dir, "storage", "files", "s", "*"))
	check(t, err)
	refusal := s.shell(t, erase+` 2>&1 || echo "exit $?"`, cleo)
	if len(folders) != 1 || !strings.Contains(refusal, "under s/"+filepath.Base(folders[0])+"/,") || !strings.HasSuffix(refusal, "exit 1") {
		t.Fatalf("the erasure printed %q, want exit 1 and the folder %q", refusal, folders)
	}
	s.shell(t, `rm -r "$1"`, folders[0])
	s.shell(t, erase, "--files-deleted", cleo)
}
