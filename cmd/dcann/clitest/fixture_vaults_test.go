package clitest

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// restartEmpty restarts the gate with empty stores and changed settings.
func (d *deployment) restartEmpty(v *testVault, configure func(*gate.Config)) {
	d.newStores(v)
	configure(&v.config)
	d.start(v)
}

// useBlobDirectory restarts the gate with its files in a directory on disk. It returns the directory, so that a test can damage
// the files.
func (d *deployment) useBlobDirectory(v *testVault) string {
	root := d.t.TempDir()
	blobs, err := dir.Open(root)
	d.check(err)
	d.t.Cleanup(func() { blobs.Close() })
	d.restartEmpty(v, func(c *gate.Config) { c.Blobs = blobs })
	return root
}

// useWebDAVUpstream makes the gate store its files on a WebDAV server, and returns that server's directory.
func (d *deployment) useWebDAVUpstream(v *testVault) string {
	return d.useUpstream(v, func(w http.ResponseWriter, r *http.Request, dav http.Handler) { dav.ServeHTTP(w, r) })
}

// useUpstream is like useWebDAVUpstream, but puts an interceptor in front of the WebDAV server.
func (d *deployment) useUpstream(v *testVault, handle interceptor) string {
	root := d.t.TempDir()
	dav := &webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}
	server := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, dav) }))
	d.t.Cleanup(server.Close)
	behind, err := upstream.New(server.URL, upstream.Options{})
	d.check(err)
	d.restartEmpty(v, func(c *gate.Config) { c.Upstream, c.Blobs = behind, nil })
	return root
}

// beforeRequest runs a callback once, just before the gate handles the first matching request. A request matches if it has the
// given method, and its path contains the given string as whole path segments.
func (v *testVault) beforeRequest(method, segments string, do func()) {
	var once sync.Once
	v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.Method == method && strings.Contains(r.URL.Path+"/", "/"+strings.Trim(segments, "/")+"/") {
			once.Do(func() {
				v.intercept(nil) // back to normal service
				do()
			})
		}
		backend.ServeHTTP(w, r)
	})
}

// tamperWithFiles finds every file under root that has the given content, and overwrites it with the replacement string. If the
// replacement is empty, it removes the file.
func (d *deployment) tamperWithFiles(root, content, with string) {
	d.check(filepath.WalkDir(root, func(path string, _ os.DirEntry, err error) error {
		if text, _ := os.ReadFile(path); string(text) != content {
			return err
		}
		if with == "" {
			return os.Remove(path)
		}
		return os.WriteFile(path, []byte(with), 0o600)
	}))
}

// withTwoDevices runs a scenario in virtual time.
func withTwoDevices(t *testing.T, scenario func(d *twoDevices)) {
	inVirtualTime(t, func(t *testing.T) { scenario(newTwoDevices(t)) })
}

// hideFeature removes a feature from the gate's metadata. Passing "" restores the full list.
func (v *testVault) hideFeature(feature vault.Feature) { v.hiddenFeature.Store(&feature) }

// dropFromFolderRequests strips the given JSON members from the wallet's folder requests before they reach the gate.
func (v *testVault) dropFromFolderRequests(members ...string) { v.droppedMembers.Store(&members) }

// serveGate passes a request to the gate, applying hideFeature and dropFromFolderRequests.
func (v *testVault) serveGate(w http.ResponseWriter, r *http.Request) {
	if members := v.droppedMembers.Load(); members != nil && strings.Contains(r.URL.Path, vault.PathPlaces) {
		body, _ := io.ReadAll(r.Body)
		var request map[string]any
		if json.Unmarshal(body, &request) == nil {
			maps.DeleteFunc(request, func(name string, _ any) bool { return slices.Contains(*members, name) })
			body, _ = json.Marshal(request)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.ContentLength = int64(len(body))
	}

	hidden := v.hiddenFeature.Load()
	if hidden == nil || *hidden == "" || r.URL.Path != vault.WellKnown {
		v.gate.Load().ServeHTTP(w, r)
		return
	}
	answer := httptest.NewRecorder()
	v.gate.Load().ServeHTTP(answer, r)
	sendWithBody(w, answer, bytes.Replace(answer.Body.Bytes(), []byte(`"`+*hidden+`"`), []byte(`"other"`), 1))
}

// The session method logs in to a gate with the holder's key, bypassing the wallet.
func (p *person) session(d *twoDevices, v *testVault) *vault.Session {
	owner, err := walletdir.ReadOwner(wallet.Dir(p.file("wallet")))
	d.check(err)
	key, err := wallet.Dir(p.file("wallet")).Key("auth")
	d.check(err)
	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: v.url}}}
	at, err := vault.Discover(d.t.Context(), registry.ID(v.id), record, http.DefaultTransport)
	d.check(err)
	return at.As(grant.Signer{ID: owner.Passport, KeyID: "auth-1", Key: key}, vault.ScopeHolder)
}

// interruptMoveWhileCopying adds a file named z, and starts a move that copies all other files and then fails on z.
func (p *person) interruptMoveWhileCopying(to *testVault) {
	p.upload("purchases/z", "z")
	to.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/z") {
			badGateway(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	})
	p.expectExit(program.ExitUnavailable, "add --cancel", "strand", "move", "purchases", "--to", to.id, "--yes")
	to.intercept(nil) // back to normal service
}

// injectFault applies a fault of package faultproxy to the first request that matches. A nil match means any request.
func (v *testVault) injectFault(fault string, match func(*http.Request) bool) {
	p := new(faultproxy.Proxy)
	p.SetRule(faultproxy.Rule{Fault: faultproxy.FaultByName(fault), Match: match})
	v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		p.WrapHandler(backend).ServeHTTP(w, r)
	})
}
