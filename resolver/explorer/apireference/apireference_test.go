package apireference

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
)

type routes map[string]func(http.ResponseWriter, *http.Request) error

func (r routes) Handle(path string, handle func(http.ResponseWriter, *http.Request) error) {
	r[path] = handle
}

// The method get fetches one of the page's files. The variadic arguments are alternating header names and values.
func (r routes) get(t *testing.T, name string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	request := httptest.NewRequest(http.MethodGet, URLPrefix+name, nil)
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}

	w := httptest.NewRecorder()
	if err := r[URLPrefix+name](w, request); err != nil {
		t.Fatal(err)
	}
	return w
}

func TestPageHasOnlyRelativeLinksAndNoInlineScript(t *testing.T) {
	r := routes{}
	Mount(r, Resolver)

	response := r.get(t, "")
	if got := response.Header().Get("Content-Security-Policy"); !strings.Contains(got, "script-src 'self';") {
		t.Errorf("got the policy %q, want only the server's own script files", got)
	}

	page := response.Body.String()
	if found := regexp.MustCompile(`(href|src)="(/|https?:)|<script[^>]*>[^<]`).FindString(page); found != "" {
		t.Errorf("the page has %s", found)
	}
	if !strings.Contains(page, `data-server="resolver"`) {
		t.Errorf("the page does not name the kind of server:\n%s", page)
	}
}

func TestSwaggerBundleIsGzippedOnlyIfClientAcceptsIt(t *testing.T) {
	r := routes{}
	Mount(r, Node)
	const name = "swagger-ui-bundle.js"

	plain := r.get(t, name, "Accept-Encoding", "gzip;q=0")
	gzipped := r.get(t, name, "Accept-Encoding", "br, gzip;q=0.5")
	if plain.Header().Get("Content-Encoding") != "" || !strings.Contains(plain.Body.String(), "SwaggerUIBundle") {
		t.Errorf("without gzip: got %v, want the plain script", plain.Header())
	}
	if gzipped.Header().Get("Content-Encoding") != "gzip" || gzipped.Body.Len() >= plain.Body.Len() {
		t.Errorf("with gzip: got %v, want the compressed script", gzipped.Header())
	}

	etag := gzipped.Header().Get("Etag")
	if got := r.get(t, name, "Accept-Encoding", "gzip", "If-None-Match", etag).Code; got != http.StatusNotModified {
		t.Errorf("with the same ETag: got %d, want 304", got)
	}
	if got := r.get(t, name, "If-None-Match", etag).Code; got != http.StatusOK {
		t.Errorf("with the ETag of the other coding: got %d, want 200", got)
	}
}

func TestLicenceNoticesMatchEmbeddedSwaggerUIVersion(t *testing.T) {
	version, err := os.ReadFile("swagger-ui/VERSION")
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := swaggerFile("swagger-ui-bundle.js.gz")()
	if err != nil {
		t.Fatal(err)
	}

	want := `PACKAGE_VERSION:"` + strings.TrimSpace(string(version)) + `"`
	if !strings.Contains(string(bundle.plain), want) {
		t.Errorf("the bundle lacks %s: update the directory swagger-ui from the npm package swagger-ui-dist", want)
	}
}
