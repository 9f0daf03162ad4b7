package upstream

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/apps/storage/storagetest"
)

var must = storagetest.Must

// serve starts a server, and returns its URL.
func serve(t testing.TB, h http.HandlerFunc) string {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

func newClient(t testing.TB, base string, o Options) *Client {
	v, err := New(base, o)
	must(t, err)
	return v
}

// withCredential returns Options whose AuthorizationFile contains this credential.
func withCredential(t *testing.T, credential string) Options {
	path := filepath.Join(t.TempDir(), "credential")
	must(t, os.WriteFile(path, []byte(credential), 0o600))
	return Options{AuthorizationFile: path}
}

// The put function stores a text file of unknown size.
func put(t *testing.T, v *Client, path string, body io.Reader) error {
	dir := parent(path)
	_, _, err := v.Put(t.Context(), dir, path[len(dir):], Upload{Body: body, Size: -1, Type: "text/plain"})
	return err
}

// The forward function sends a request through v.ProxyRead. The "headers" argument alternates names and values.
func forward(v *Client, method, path, body string, headers ...string) (*httptest.ResponseRecorder, error) {
	w := httptest.NewRecorder()
	r := httptest.NewRequest(method, "/ignored?query=1", strings.NewReader(body))
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Add(pair[0], pair[1])
	}
	return w, v.ProxyRead(w, r, path)
}

// wantStatus calls forward, and expects this status.
func wantStatus(t *testing.T, v *Client, status int, method, path, body string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	w, err := forward(v, method, path, body, headers...)
	if err != nil || w.Code != status {
		t.Fatalf("%s %s: %d, %v; want %d", method, path, w.Code, err, status)
	}
	return w
}

func TestClientWorksWithWebDAVServer(t *testing.T) {
	dav := &webdav.Handler{Prefix: "/my dav", FileSystem: webdav.Dir(t.TempDir()), LockSystem: webdav.NewMemLS()}
	base := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer gate" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		dav.ServeHTTP(w, r)
	})

	// The credential has a byte order mark and a CRLF, as a Windows editor saves it. Both must be ignored.
	checkAllOperations(t, newClient(t, base+"/my%20dav", withCredential(t, "\ufeffBearer gate\r\n")))
	if _, err := newClient(t, base, Options{}).List(t.Context(), "s/"); err == nil || !strings.Contains(err.Error(), "credential") {
		t.Errorf("List without the credential: got %v, want an error about the credential", err)
	}
}

// A proxy returns 404 during an outage, so an existing file looks new. The cleanup after the failed PUT must not delete it.
func TestPutKeepsExistingFileIfOutageReturns404(t *testing.T) {
	v := newClient(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == "DELETE":
			t.Error("a file that only seemed to be new was deleted")
		case r.URL.Path != "/":
			w.WriteHeader(http.StatusNotFound)
		}
	}), Options{})

	if _, _, err := v.Put(t.Context(), "s/", "a", Upload{Body: strings.NewReader("x"), Size: 1}); err == nil {
		t.Error("Put during the outage succeeded, want an error")
	}
}

// A gate that is killed during an upload leaves a scratch file.
func TestListingHidesScratchFilesAndRemovesOldOnes(t *testing.T) {
	root := t.TempDir()
	v := newClient(t, serve(t, (&webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}).ServeHTTP), Options{})
	must(t, os.Mkdir(filepath.Join(root, "s"), 0o700))
	old, recent := scratchName(), scratchName()

	for name, age := range map[string]time.Duration{old: 2 * scratchMaxAge, recent: time.Hour} {
		path := filepath.Join(root, "s", name)
		must(t, os.WriteFile(path, nil, 0o600))
		must(t, os.Chtimes(path, time.Time{}, time.Now().Add(-age)))
	}

	items, err := v.ListIncludingInvalidNames(t.Context(), "s/")
	must(t, err)
	if left, _ := os.ReadDir(filepath.Join(root, "s")); len(items) > 0 || len(left) != 1 || left[0].Name() != recent {
		t.Errorf("listed %v, left %v; want nothing listed, and only the recent file left", items, left)
	}
	if err := put(t, v, "s/"+old, http.NoBody); !errors.Is(err, ErrPath) {
		t.Errorf("Put under a scratch name: got %v, want ErrPath", err)
	}
}

// checkAllOperations exercises the operations that a gate performs on an upstream.
func checkAllOperations(t *testing.T, v *Client) {
	// The list function asserts that a folder contains exactly the given items, each as "NAME SIZE".
	list := func(dir string, want ...string) {
		t.Helper()
		items, err := v.List(t.Context(), dir)
		var got []string
		for _, item := range items {
			got = append(got, fmt.Sprint(item.Name, " ", item.Size))
			if time.Since(item.Modified).Abs() > time.Hour {
				t.Errorf("%s: got the modification time %v, want about now", item.Name, item.Modified)
			}
		}

		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("List(%q) = %q, %v; want %q", dir, got, err, want)
		}
	}

	const odd = "a b;c?d#e%2Ff+ü&:.txt"
	list("s/k/")
	wantStatus(t, v, 404, "GET", "s/k/"+odd, "")
	must(t, put(t, v, "s/k/"+odd, strings.NewReader("0123456789")))
	must(t, put(t, v, "s/k/x y/z/empty", http.NoBody))
	must(t, put(t, v, "s/other/kept", strings.NewReader("1")))
	list("s/k/", odd+" 10", "x y/ 0")
	list("s/k/x y/z", "empty 0")

	w := wantStatus(t, v, 200, "GET", "s/k/"+odd, "")
	if w.Body.String() != "0123456789" || !strings.HasPrefix(w.Header().Get("Content-Type"), "text/plain") {
		t.Errorf("GET: got %q with the headers %v, want 0123456789 as text/plain", w.Body, w.Header())
	}
	wantStatus(t, v, 304, "GET", "s/k/"+odd, "", "If-None-Match", w.Header().Get("ETag"))
	wantStatus(t, v, 200, "HEAD", "s/k/"+odd, "")
	w = wantStatus(t, v, 206, "GET", "s/k/"+odd, "", "Range", "bytes=2-4")
	if w.Body.String() != "234" || w.Header().Get("Content-Range") != "bytes 2-4/10" {
		t.Errorf("GET of a range: got %q with the headers %v, want 234 as bytes 2-4/10", w.Body, w.Header())
	}
	exists := errors.New("the file exists")
	conditional := Upload{Body: strings.NewReader("other"), Size: -1, Check: func(*File) error { return exists }}
	if _, _, err := v.Put(t.Context(), "s/k/", odd, conditional); !errors.Is(err, exists) {
		t.Errorf("Put with a precondition that fails: got %v, want %v", err, exists)
	}
	list("s/k/", odd+" 10", "x y/ 0")
	must(t, v.Delete(t.Context(), "s/k/", odd, nil))

	// Concurrent uploads race to make the same folders.
	var wg sync.WaitGroup
	for _, name := range []string{"a", "b", "c", "d"} {
		wg.Go(func() {
			if err := put(t, v, "s/k/new/deep/"+name, strings.NewReader(name)); err != nil {
				t.Errorf("concurrent Put of %s: %v", name, err)
			}
		})
	}
	wg.Wait()
	tooLarge := errors.New("too large")
	broken := io.MultiReader(strings.NewReader(strings.Repeat("x", 100_000)), iotest.ErrReader(tooLarge))
	if err := put(t, v, "s/k/broken/e", broken); !errors.Is(err, tooLarge) {
		t.Errorf("Put with a body that fails: got %v, want %v", err, tooLarge)
	}
	list("s/k/new/deep/", "a 1", "b 1", "c 1", "d 1")

	// RemoveAll can be repeated, and spares other folders.
	must(t, v.RemoveAll(t.Context(), "s/k/new/"))
	must(t, v.RemoveAll(t.Context(), "s/k/new/"))
	list("s/k/new/")
	must(t, v.RemoveAll(t.Context(), "s/k/x y"))
	wantStatus(t, v, 404, "GET", "s/k/x y/z/empty", "")
	list("s/other/", "kept 1")
}
