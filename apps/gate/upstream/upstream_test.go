package upstream

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/storage"
)

// The server sends many headers with the value "vault", and the caller sends many with the value "caller". Only ETag and If-Match
// may be forwarded.
func TestOnlyAllowlistedHeadersAreForwarded(t *testing.T) {
	seen := make(chan *http.Request, 1)
	v := newClient(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		seen <- r
		for _, name := range []string{
			"Set-Cookie", "Access-Control-Allow-Origin", "WWW-Authenticate", "Link", "Location", "Content-Location", "Refresh",
			"Content-Security-Policy", "Cache-Control", "X-Accel-Redirect", "Wac-Allow", "ETag",
		} {
			w.Header().Set(name, "vault")
		}

		w.Header()["Content-Type"] = nil
		fmt.Fprint(w, "<html>")
	})+"/root/", withCredential(t, "Bearer gate"))

	headers := []string{"If-Match", "caller"}
	for _, name := range []string{
		"Authorization", "Proxy-Authorization", "DPoP", "Cookie", "Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "Origin",
		"X-HTTP-Method-Override", "X-Original-URL", "Destination", "Link", "Slug", "Depth", "If", "Upgrade", "User-Agent",
	} {
		headers = append(headers, name, "caller")
	}

	w := wantStatus(t, v, 200, "GET", "s/%2e%2e/a b;c", "a body", append(headers, "Connection", "Authorization")...)
	r := <-seen
	want := "map[Accept-Encoding:[identity] Authorization:[Bearer gate] If-Match:[caller] User-Agent:[dcann-gate]]"
	if got := fmt.Sprint(r.Header); got != want {
		t.Errorf("request headers: got %s, want %s", got, want)
	}
	if want := "/root/s/%252e%252e/a%20b%3Bc"; r.RequestURI != want {
		t.Errorf("request URI: got %s, want %s", r.RequestURI, want)
	}
	if r.ContentLength != 0 {
		t.Errorf("request body: got %d bytes, want none", r.ContentLength)
	}

	want = "map[Content-Length:[6] Content-Type:[application/octet-stream] Etag:[vault]]"
	if got := fmt.Sprint(w.Header()); got != want {
		t.Errorf("response headers: got %s, want %s", got, want)
	}
}

// The client sends no request for a path that is malformed or too long, or that could leave its folder. The same holds for files
// that servers interpret, such as .acl, .meta and .htaccess.
func TestUnsafePathsAreRejectedWithoutRequest(t *testing.T) {
	v := newClient(t, serve(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the vault got %s", r.RequestURI) }), Options{})
	for _, path := range []string{
		"", "/", ".", "/s", "s//a", "s/..", "s/../a", "s/./a", "s/.. /a", `s/..\a`, "s/a\x00", "s/a\r\nX: y", "s/\xc0\xae",
		"s/.acl", "s/a.acl", "s/a.ACL", "s/a.acr", "s/.meta", "s/a.meta/b", "s/.acl/", "s/a.acl. ", "s/a.acl$.ttl", "s/.acl::$DATA",
		"s/.htaccess", strings.Repeat("a/", 2000) + "a",
	} {
		_, get := forward(v, "GET", path, "")
		_, list := v.List(t.Context(), path)
		for _, err := range []error{get, list, put(t, v, path, http.NoBody), v.RemoveAll(t.Context(), path)} {
			if !errors.Is(err, ErrPath) {
				t.Errorf("path %.30q: got %v, want ErrPath", path, err)
			}
		}
	}

	if err := put(t, v, "s/folder/", http.NoBody); !errors.Is(err, ErrPath) {
		t.Errorf("PUT of a folder: got %v, want ErrPath", err)
	}
	for _, method := range []string{"PUT", "DELETE", "MOVE"} {
		if _, err := forward(v, method, "s/a", ""); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%s: got %v, want ErrUnsupported", method, err)
		}
	}
}

// New accepts only plain HTTP(S) URLs. Its errors must not leak a secret. In this test, the secret is "hunter2".
func TestConfigErrorsDoNotLeakSecrets(t *testing.T) {
	for _, base := range []string{"", "v.example", "ftp://v.example", "https://a:hunter2@v.example", "https://v/?hunter2"} {
		if _, err := New(base, Options{}); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("New(%q) = %v, want an error without the password", base, err)
		}
	}

	if _, err := New("https://v", withCredential(t, "a\nhunter2")); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("credential of two lines: got %v, want an error without the credential", err)
	}
}

// Statuses about the file itself are passed on, without the server's body or headers. Redirects and the server's own
// failures become errors.
func TestOnlyExpectedStatusCodesAreForwarded(t *testing.T) {
	var status atomic.Int64
	elsewhere := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("a redirect was followed") })
	v := newClient(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			return
		}
		w.Header().Set("Location", elsewhere)
		http.Error(w, "a stack trace", int(status.Load()))
	}), Options{})

	passed := []int{404, 409, 412, 416}
	for _, code := range append([]int{207, 301, 302, 307, 308, 401, 403, 407, 500, 503, 507}, passed...) {
		status.Store(int64(code))
		for _, method := range []string{"GET", "HEAD"} {
			w, err := forward(v, method, "s/a", "x")
			if wantPassed := slices.Contains(passed, code); (err == nil) != wantPassed {
				t.Errorf("%s, status %d: got error %v, want the status passed on: %t", method, code, err, wantPassed)
			}
			if err == nil && w.Code != code {
				t.Errorf("%s: got status %d, want %d", method, w.Code, code)
			}
			if w.Body.Len() > 0 || len(w.Header()) > 0 {
				t.Errorf("%s, status %d: got the body %q, headers %v; want neither", method, code, w.Body, w.Header())
			}
			if errors.Is(err, storage.ErrFull) != (code == 507) {
				t.Errorf("%s, status %d: got %v, want ErrFull exactly for 507", method, code, err)
			}
		}

		if _, err := v.List(t.Context(), "s/"); (err == nil) != (code == 404) {
			t.Errorf("List, status %d: got %v, want success exactly for 404", code, err)
		}
	}
}

func TestTruncatedUpstreamResponseReachesClientAsError(t *testing.T) {
	v := newClient(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
		// The response is chunked, so it has no Content-Length that would reveal the truncation.
		fmt.Fprint(w, strings.Repeat("x", 100_000))
		panic(http.ErrAbortHandler)
	}), Options{})

	resp, err := http.Get(serve(t, func(w http.ResponseWriter, r *http.Request) { _ = v.ProxyRead(w, r, "s/a") }))
	must(t, err)
	defer resp.Body.Close()
	if body, err := io.ReadAll(resp.Body); err == nil {
		t.Errorf("%d bytes arrived as if they were the whole file", len(body))
	}
}

type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// The server supports only GET, HEAD, PUT and DELETE of files. It returns 404 for its root, and keeps a partial file when it runs
// out of space.
func TestClientWorksWithPlainHTTPStore(t *testing.T) {
	var files sync.Map
	v := newClient(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		content, exists := files.Load(r.URL.Path)
		switch {
		case r.Method == "PUT":
			body, _ := io.ReadAll(r.Body)
			files.Store(r.URL.Path, string(body))
			if len(body) > inMemory {
				w.WriteHeader(http.StatusInsufficientStorage)
			}
		case !slices.Contains([]string{"GET", "HEAD", "DELETE"}, r.Method):
			w.WriteHeader(http.StatusMethodNotAllowed)
		case !exists:
			w.WriteHeader(http.StatusNotFound)
		case r.Method == "DELETE":
			files.Delete(r.URL.Path)
		default:
			w.(http.Flusher).Flush() // after a flush, the response has no Content-Length
			fmt.Fprint(w, content)
		}
	}), Options{})

	must(t, v.Ping(t.Context()))
	must(t, put(t, v, "s/a", strings.NewReader("a")))
	if err := put(t, v, "s/b", strings.NewReader(strings.Repeat("b", 2*inMemory))); !errors.Is(err, storage.ErrFull) {
		t.Errorf("Put in a full store: got %v, want ErrFull", err)
	}

	wantStatus(t, v, 404, "GET", "s/b", "")
	if items, err := v.List(t.Context(), "s/"); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("List: %v, %v; want no empty listing of a folder with a file", items, err)
	}
	must(t, v.Delete(t.Context(), "s/", "a", nil))
	wantStatus(t, v, 404, "GET", "s/a", "")
}

func TestTimeoutAppliesToStallsNotWholeTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The function "slowly" returns a reader that pauses before each byte.
		slowly := func(text string, pause time.Duration, r *http.Request) io.Reader {
			source := iotest.OneByteReader(strings.NewReader(text))
			return readerFunc(func(p []byte) (int, error) {
				select {
				case <-time.After(pause):
					return source.Read(p)
				case <-r.Context().Done():
					return 0, r.Context().Err()
				}
			})
		}

		v := newClient(t, "http://vault.invalid", Options{Transport: transport(func(r *http.Request) (*http.Response, error) {
			if r.Body != nil {
				_, _ = io.ReadAll(r.Body)
			}
			if r.URL.Path == "/silent" {
				<-r.Context().Done()
			}
			pause := map[string]time.Duration{"/slow": DefaultTimeout / 2, "/stalled": time.Hour}[r.URL.Path]
			return &http.Response{StatusCode: 200, Body: io.NopCloser(slowly("0123456789", pause, r))}, r.Context().Err()
		})})

		began := time.Now()
		if _, err := forward(v, "GET", "silent", ""); !errors.Is(err, ErrTimeout) || time.Since(began) != DefaultTimeout {
			t.Errorf("silent server: got %v after %v, want ErrTimeout after %v", err, time.Since(began), DefaultTimeout)
		}
		if w, err := forward(v, "GET", "stalled", ""); err == nil || len(w.Header()) > 0 {
			t.Errorf("server that stalls after its headers: got %v, headers %v; want an error, no headers", err, w.Header())
		}
		if w := wantStatus(t, v, 200, "GET", "slow", ""); w.Body.Len() != 10 {
			t.Errorf("slow server: got %q, want all 10 bytes", w.Body)
		}

		slowCaller := slowly("abc", time.Hour, httptest.NewRequest("PUT", "/", nil))
		if err := v.write(t.Context(), putRequest("file", "", slowCaller, 3)); err != nil {
			t.Errorf("slow caller: got %v, want success", err)
		}
	})
}

// listings describes the same folder, s/k/, in WebDAV's format and in Solid's.
var listings = map[string]string{
	"WebDAV with full URLs and properties that are missing": `<?xml version="1.0"?><d:multistatus xmlns:d="DAV:">
		<d:response><d:href>http://inner/s/k</d:href></d:response>
		<d:response><d:href>http://inner/s/k/sub</d:href>
			<d:propstat><d:prop><d:resourcetype><d:collection/></d:resourcetype></d:prop></d:propstat></d:response>
		<d:response><d:href>/s/k/a%20b</d:href>
			<d:propstat><d:prop><d:getcontentlength>7</d:getcontentlength>
				<d:getlastmodified>Fri, 02 Jan 2026 03:04:05 GMT</d:getlastmodified></d:prop></d:propstat>
			<d:propstat><d:prop><d:getcontentlength/></d:prop></d:propstat></d:response>
		<d:response><d:href>/s/k/.acl</d:href></d:response>
		<d:response><d:href>/s/k/sub/deeper</d:href></d:response></d:multistatus>`,
	"compact JSON-LD": `{"@context":{"size":"stat:size"},"@graph":[{"@id":"","ldp:contains":[{"@id":"sub/"},"a%20b",".meta"]},
		{"@id":"a%20b","size":7,"dct:modified":{"@value":"2026-01-02T04:04:05+01:00"}}]}`,
}

func parseListing(text string) ([]Item, error) {
	parse := parseContainer
	if strings.HasPrefix(text, "<") {
		parse = parseMultistatus
	}
	v, _ := New("https://vault.invalid", Options{})
	items, err := v.readListing(&http.Response{Body: io.NopCloser(strings.NewReader(text))}, "s/k/", parse)
	return usable(items), err
}

// The folder itself, items in subfolders, and .acl and .meta files are left out of the result.
func TestWebDAVAndSolidListingsYieldSameItems(t *testing.T) {
	want := []Item{{"a b", 7, time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}, {Name: "sub/"}}
	for name, text := range listings {
		if got, err := parseListing(text); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
	}

	// The map's keys are malformed listings, and its values are substrings of the expected errors.
	for text, want := range map[string]string{
		`{"contains":"../other/a"}`:           "outside the requested folder",
		`<html></html>`:                       "multistatus",
		`{"contains":[`:                       "EOF",
		`"` + strings.Repeat("x", maxListing): "more than 32 MiB",
	} {
		if got, err := parseListing(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30s: %v, %v; want %q", text, got, err, want)
		}
	}
}

// Whatever a server sends, the items are valid direct children of the folder, in ascending order.
func FuzzListing(f *testing.F) {
	for text := range maps.Values(listings) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		items, _ := parseListing(text)
		for i, item := range items {
			if CheckPath(item.Name) != nil || parent(item.Name) != "" {
				t.Errorf("item %d: got the name %q, want a valid one directly in the folder", i, item.Name)
			}
			if item.Size < 0 {
				t.Errorf("item %d: got the size %d, want at least 0", i, item.Size)
			}
			if i > 0 && items[i-1].Name >= item.Name {
				t.Errorf("item %d: got %q after %q, want ascending names", i, item.Name, items[i-1].Name)
			}
		}
	})
}

// A move leaves a tree of empty folders behind. Here the tree is infinite, so HasFiles must give up.
func TestHasFilesGivesUpOnInfiniteTree(t *testing.T) {
	var requests atomic.Int64
	v := newClient(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusMultiStatus)
		fmt.Fprint(w, `<multistatus xmlns="DAV:">`)
		for _, name := range []string{"", "a/", "b/"} {
			fmt.Fprintf(w, "<response><href>%s%s</href><propstat><prop><resourcetype><collection/></resourcetype></prop>"+
				"<status>HTTP/1.1 200 OK</status></propstat></response>", r.URL.Path, name)
		}
		fmt.Fprint(w, "</multistatus>")
	})+"/", Options{})

	if found, err := v.HasFiles(t.Context(), "s/"); found || err != nil || requests.Load() != maxSearched {
		t.Errorf("got %t and %v after %d requests, want no file after %d", found, err, requests.Load(), maxSearched)
	}
}
