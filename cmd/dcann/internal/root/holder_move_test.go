package root

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage/dir"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// A twoDevices fixture is a holder with a laptop and a phone. She has "shoes" in purchases/2026.json at d.oldVault, and
// d.grant lets Corner Shop read it. d.moveArgs() moves that strand to d.newVault. addHolder stores the same file.
// expectShopReads takes the content that the shop must get, or the reason for its refusal.

var newerJSONMembers = regexp.MustCompile(`,"(dcann_features":\[[^]]*]|(sha256|stored)":"[^"]*"|used":true)`)

// asLegacyGate makes a gate behave like one of an earlier release: it rejects the newer requests, and strips the newer
// headers and JSON members.
func asLegacyGate(backend http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		isMove := strings.Contains(r.URL.Path, vault.PathPlaces) && bytes.Contains(body, []byte(`"path"`))
		readsDeleted := strings.Contains(r.URL.Path, vault.PathDeleted+"/") && r.Method == http.MethodGet
		if isMove || readsDeleted {
			http.Error(w, `{"type":"https://dcann.org/problems/invalid","reason":"invalid"}`, http.StatusBadRequest)
			return
		}

		r.Header.Del(vault.HeaderDigest)
		r.Header.Del(vault.HeaderModified)
		answer := httptest.NewRecorder()
		backend.ServeHTTP(answer, r)

		for _, name := range []string{vault.HeaderGate, vault.HeaderDigest, vault.HeaderModified} {
			answer.Header().Del(name)
		}
		sendWithBody(w, answer, newerJSONMembers.ReplaceAll(answer.Body.Bytes(), nil))
	})
}

// restartEmpty restarts the gate with empty stores and changed settings.
func (d *deployment) restartEmpty(v *testVault, configure func(*gate.Config)) {
	d.newStores(v)
	configure(&v.config)
	d.start(v)
}

// useBlobDirectory gives the gate a directory for its files, which a test can damage, and returns it.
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
	root := d.t.TempDir()
	server := newServer(&webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()})
	d.t.Cleanup(server.Close)
	behind, err := upstream.New(server.URL, upstream.Options{})
	d.check(err)
	d.restartEmpty(v, func(c *gate.Config) { c.Upstream, c.Blobs = behind, nil })
	return root
}

// beforeRequest runs a function once, before the first request with a method whose path has these whole segments.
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

// tamperWithFiles rewrites each file below a directory that has this content. It removes the file if with is empty.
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

// countPlaces returns how many places (folders of strands) a vault has, without deleted ones.
func (d *twoDevices) countPlaces(v *testVault) (n int) {
	d.check(v.gate.Load().Places(d.t.Context(), gate.PlaceFilter{}, func(p gate.PlaceInfo) error {
		if !p.Deleted {
			n++
		}
		return nil
	}))
	return n
}

func (d *twoDevices) expectPlaces(v *testVault, want int) {
	d.t.Helper()
	if got := d.countPlaces(v); got != want {
		d.t.Errorf("the vault at %s has %d places: expected %d", v.url, got, want)
	}
}

// withCurrentAndLegacyGates runs a scenario twice: with current gates, and with gates that act like earlier releases.
func withCurrentAndLegacyGates(t *testing.T, scenario func(d *twoDevices)) {
	t.Parallel()
	for name, earlier := range map[string]bool{"current": false, "legacy": true} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				d := newTwoDevices(t)
				d.oldVault.legacy.Store(earlier)
				d.newVault.legacy.Store(earlier)
				scenario(d)
			})
		})
	}
}

func TestMoveCanBeFinishedOnSecondDevice(t *testing.T) {
	withCurrentAndLegacyGates(t, func(d *twoDevices) {
		d.laptop.upload("purchases/deleted", "old")
		d.laptop.mustRun("vault", "rm", "purchases/deleted")
		d.newVault.beforeRequest(http.MethodPut, "/2026.json", func() { d.phone.upload("purchases/during", "phone") })

		// The laptop's move stops after the passport names the new vault. The phone can finish it, but not cancel it.
		d.interruptAfterDeposit(d.moveArgs()...)

		d.phone.expectStdoutContains("leaving", "strand", "move", "--list")
		d.phone.expectExit(program.ExitRefused, "cannot be cancelled", "strand", "move", "purchases", "--cancel")

		finish := d.moveArgs()
		if d.oldVault.legacy.Load() { // only the laptop knows
			finish = append(finish, "--finish")
		} else {
			d.phone.expectExit(program.ExitRefused, "is not finished", "strand", "move", "purchases", "--to", d.oldVault.id)
		}
		d.phone.expectExit(program.ExitOK, "1 grant went along", finish...)
		d.expectShopReads(d.grant, "shoes")
		d.phone.expectStdout("phone", "vault", "get", "purchases/during")
		d.laptop.expectStdout("", "strand", "move", "--list")

		// Deleted versions are still available after the move.
		d.phone.expectStdoutContains("purchases/deleted", "vault", "ls", "--deleted", "purchases")
		d.phone.mustRun("vault", "undelete", "purchases")
		d.laptop.expectStdout("old", "vault", "get", "purchases/deleted")
		d.expectPlaces(d.oldVault, 0)
	})
}

// A gate in front of a WebDAV server keeps no deleted files, so each command that deletes there must say so.
func TestDeletionWarnsAtVaultWithoutTrash(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useWebDAVUpstream(first)
		p, _ := d.addHolder(first)
		p.upload("purchases/a", "a")
		p.expectExit(program.ExitOK, "keeps no deleted files", "vault", "rm", "purchases/a")
		p.expectExit(program.ExitRefused, "keeps no deleted files", "vault", "undelete", "purchases")
		p.expectExit(program.ExitUsage, "keeps no deleted files", "vault", "rm", "purchases")

		// A move deletes the old place only with --yes.
		for _, step := range []struct {
			wantText, yes string
			left          int
		}{
			{wantText: "To delete it: dcann strand move --yes", yes: "--yes=false", left: 1},
			{wantText: "cannot be brought back", yes: "--yes", left: 0},
		} {
			p.expectExit(program.ExitOK, step.wantText, "strand", "move", "purchases", "--to", second.id, step.yes)
			if left, _ := filepath.Glob(root + "/s/*/2026.json"); len(left) != step.left {
				t.Errorf("after %s, the upstream has %v: expected %d files", step.yes, left, step.left)
			}
		}
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

// session logs in to a gate with the holder's key, bypassing the wallet.
func (p *person) session(d *twoDevices, v *testVault) *vault.Session {
	owner, err := holder.ReadOwner(wallet.Dir(p.file("wallet")))
	d.check(err)
	key, err := wallet.Dir(p.file("wallet")).Key("auth")
	d.check(err)
	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: v.url}}}
	at, err := vault.Discover(d.t.Context(), registry.ID(v.id), record, http.DefaultTransport)
	d.check(err)
	return at.As(grant.Signer{ID: owner.Passport, KeyID: "auth-1", Key: key}, vault.ScopeHolder)
}
