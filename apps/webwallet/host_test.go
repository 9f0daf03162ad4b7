package webwallet

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	resolverserver "github.com/dcann/dcann/resolver/server"
)

// newHost returns a host that trusts these countries. Their registries do not exist, because no test queries them.
func newHost(t *testing.T, name string, countries ...string) *Server {
	t.Helper()
	var text []byte
	for _, c := range countries {
		_, key, err := note.GenerateKey(nil, "registry.example/"+c)
		if err != nil {
			t.Fatal(err)
		}
		text = fmt.Appendf(text, "log %s https://%s.example\n", key, c)
	}

	text = append(text, "quorum none\n"...)
	trust, err := proof.ParseTrust(text)
	if err != nil {
		t.Fatal(err)
	}
	pinned, err := resolver.Pinned(text)
	if err != nil {
		t.Fatal(err)
	}

	server, err := resolverserver.Open(resolverserver.Config{Data: t.TempDir(), Trust: trust, Pinned: pinned, MinFree: 1},
		slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })

	h, err := New(name, server)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// The get function sends a GET request to the host. The "header" argument alternates between header names and values.
func get(h *Server, url string, header ...string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodGet, "http://"+url, nil)
	answer := httptest.NewRecorder()
	for pair := range slices.Chunk(header, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	h.ServeHTTP(answer, request)
	return answer
}

// A host responds with 421 (Misdirected Request) to any host name but its own, except on the health and metrics paths. It accepts
// plain localhost only if all its trusted countries are test countries. xz is a test country, and fr is not.
func TestUnknownHostNameOrPathIsRejected(t *testing.T) {
	testOnly := newHost(t, LocalHostname, "xz")
	mixed := newHost(t, LocalHostname, "xz", "fr")
	public := newHost(t, "wallet.example", "fr")

	tests := []struct {
		host   *Server
		url    string
		status int
	}{
		{testOnly, "dcann-wallet.localhost:7440/", 200},
		{testOnly, "localhost:7440/", 200},
		{testOnly, "127.0.0.1:7440/", 421},
		{testOnly, "rebound.example:7440/wallet.json", 421},
		{mixed, "DCANN-Wallet.localhost/", 200},
		{mixed, "localhost:7440/", 421},
		{public, "wallet.example/", 200},
		{public, "localhost/", 421},
		{public, "dcann-wallet.localhost/", 421},
		{public, "10.0.0.1/readyz", 200},
		{public, "10.0.0.1/metrics", 200},
		{public, "wallet.example/ns", 404},
		{public, "wallet.example/explorer/", 404},
		{public, "wallet.example/docs/", 404},
		{public, "wallet.example/docs/swagger-ui-bundle.js", 404},
		{public, "wallet.example/page/", 404},
		{public, "wallet.example/page/package.json", 404},
		{public, "wallet.example/page/../host.go", 404},
		{public, "wallet.example/files/0123456789abcdef0123" + dirPage + "main.js", 404},
		{public, "wallet.example/keyrings/nonsense", 400},
		{public, "wallet.example/v1/records/nonsense", 400},
	}

	for _, c := range tests {
		answer := get(c.host, c.url)
		if answer.Code != c.status {
			t.Errorf("%s at %s: got %d, want %d: %.200s", c.url, c.host.name, answer.Code, c.status, answer.Body)
		}
		policy := answer.Header().Get("Content-Security-Policy")
		if !strings.Contains(policy, "script-src 'self';") || strings.Contains(policy, " http:") != (c.host != public) {
			t.Errorf("%s at %s has the policy %q, want script-src 'self', and http: only with a test country", c.url, c.host.name, policy)
		}
	}

	const countries = `"countries":[{"code":"fr","test":false,"registries":["https://fr.example"]},{"code":"xz","test":true,`
	if facts := get(mixed, LocalHostname+pathFacts).Body.String(); !strings.Contains(facts, countries) {
		t.Errorf("got the facts %s, want %s", facts, countries)
	}
}

// The subtests share one host, because New compresses all files, which is slow.
func TestStaticFilesAreServedWithCorrectHeaders(t *testing.T) {
	h := newHost(t, LocalHostname, "xz")
	t.Run("are served as listed", func(t *testing.T) { checkDigestsAndCompression(t, h) })
	t.Run("have their types", func(t *testing.T) { checkContentTypes(t, h) })
	t.Run("are cached only under a digest", func(t *testing.T) { checkCaching(t, h) })
	t.Run("of the first load are preloaded and small", func(t *testing.T) { checkFirstLoad(t, h) })
	t.Run("reach a crowd behind one address", func(t *testing.T) { checkCrowd(t, h) })
}

func checkDigestsAndCompression(t *testing.T, h *Server) {
	for path, f := range h.files {
		plain := get(h, LocalHostname+path, "Accept-Encoding", "gzip;q=0")
		packed := get(h, LocalHostname+path, "Accept-Encoding", "br, gzip")
		if sum := fmt.Sprintf("%x", sha256.Sum256(plain.Body.Bytes())); sum != f.SHA256 {
			t.Errorf("%s has the SHA-256 %s, and is listed with %s", path, sum, f.SHA256)
		}
		if again := get(h, LocalHostname+path, "If-None-Match", plain.Header().Get("Etag")); again.Code != http.StatusNotModified {
			t.Errorf("%s with its ETag: got %d, want 304", path, again.Code)
		}
		if f.Size < 1000 {
			continue
		}

		unpacker, err := gzip.NewReader(packed.Body)
		if err != nil || packed.Header().Get("Content-Encoding") != "gzip" {
			t.Fatalf("%s is not compressed: %v", path, err)
		}
		if text, err := io.ReadAll(unpacker); err != nil || !bytes.Equal(text, plain.Body.Bytes()) {
			t.Errorf("%s is another file when it is compressed: %v", path, err)
		}
	}
}

func checkContentTypes(t *testing.T, h *Server) {
	for name, want := range map[string]string{"manifest.webmanifest": "application/manifest+json", "icon-512.png": "image/png"} {
		if got := get(h, LocalHostname+pathPage+name).Header().Get("Content-Type"); got != want {
			t.Errorf("%s has the type %q, want %q", name, got, want)
		}
	}
}

// staticImports follows imports and re-exports, even if they form a cycle. It skips dynamic imports, comments and strings.
func TestJSImportScanSkipsDynamicImportsAndComments(t *testing.T) {
	got := staticImports(map[string][]byte{
		"/page/main.js": []byte("import { a,\n  b } from './ui/a.js';\nimport '../../../c/c.js';\n// import './no.js'\n" +
			"export const lazy = () => import('./lazy.js');\nexport const name = './no.js';\n"),
		"/page/ui/a.js": []byte("export * from \"../b.js\";\nimport * as main from '../main.js';\n"),
	}, "/page/main.js")
	if want := []string{"/page/main.js", "/page/ui/a.js", "/c/c.js", "/page/b.js"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// checkCaching checks that only modules and style sheets are cached as immutable, and that their paths change with their content.
func checkCaching(t *testing.T, h *Server) {
	for path := range h.files {
		cache := get(h, LocalHostname+path).Header().Get("Cache-Control")
		if strings.Contains(cache, "immutable") != isCode(path) || isCode(path) != strings.HasPrefix(path, pathRelease) {
			t.Errorf("%s has Cache-Control %q, want immutable exactly for code, which must be below %s", path, cache, pathRelease)
		}
	}

	dirs := map[string]bool{}
	for _, texts := range []map[string][]byte{{"/a.js": {1}}, {"/a.js": {2}}, {"/b.js": {1}}, {"/a.js": {1}, "/a.css": {}}} {
		dirs[releaseDir(texts)] = true
	}

	if len(dirs) != 4 {
		t.Errorf("four sets of files have the directories %v, want 4 different ones", dirs)
	}
}

// checkFirstLoad checks that the first screens' modules are preloaded. It also checks a size limit on the initial download. That
// download is the page, plus all files linked outside the page's <template> element.
func checkFirstLoad(t *testing.T, h *Server) {
	texts := map[string][]byte{}
	for path, f := range h.files {
		texts[path] = f.text
	}

	linkedFiles := func(html []byte) (paths []string) {
		for _, match := range regexp.MustCompile(`href="(/files/[^"]+)"`).FindAllSubmatch(html, -1) {
			paths = append(paths, string(match[1]))
		}
		return paths
	}

	outsideTemplate, _, _ := bytes.Cut(texts["/"], []byte("<template>"))
	dir := strings.TrimSuffix(linkedFiles(outsideTemplate)[0], "style.css")
	for screen, html := range map[string][]byte{"welcome": outsideTemplate, "request-locked": texts["/"]} {
		preloaded := linkedFiles(html)
		for _, path := range staticImports(texts, dir+"main.js", dir+"screens/"+screen+".js") {
			if h.files[path] == nil || !slices.Contains(preloaded, path) {
				t.Fatalf("the screen %s needs %s, which is not served or not preloaded", screen, path)
			}
		}
	}

	size := len(h.files["/"].packed)
	for _, path := range linkedFiles(outsideTemplate) {
		size += len(h.files[path].packed)
	}

	t.Logf("%d bytes", size)
	if size > 177_000 {
		t.Errorf("the first load has %d bytes, compressed, want at most 177,000", size)
	}
}
