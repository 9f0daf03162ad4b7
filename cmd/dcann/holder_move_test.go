package main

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
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/holder/walletfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage/dir"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

var laterMembers = regexp.MustCompile(`,"(dcann_features":\[[^]]*]|(sha256|stored)":"[^"]*"|used":true)`)

// asEarlierGate hides what the gates of earlier releases lack.
func asEarlierGate(pass http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if strings.Contains(r.URL.Path, vault.PathPlaces) && bytes.Contains(body, []byte(`"path"`)) ||
			strings.Contains(r.URL.Path, vault.PathDeleted+"/") && r.Method == http.MethodGet {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		r.Header.Del(vault.HeaderDigest)
		r.Header.Del(vault.HeaderModified)
		answer := httptest.NewRecorder()
		pass.ServeHTTP(answer, r)
		for _, name := range []string{"Content-Type", "Etag", "Last-Modified"} {
			w.Header()[name] = answer.Header()[name]
		}
		w.WriteHeader(answer.Code)
		_, _ = w.Write(laterMembers.ReplaceAll(answer.Body.Bytes(), nil))
	})
}

// restart starts the gate anew, with other settings.
func (m *market) restart(v *testVault, configure func(*gate.Config)) {
	m.newStores(v)
	configure(&v.config)
	m.start(v)
}

// withBlobsInFolder gives the gate a directory for its files, which a test can damage, and returns it.
func (m *market) withBlobsInFolder(v *testVault) string {
	root := m.t.TempDir()
	blobs, err := dir.Open(root)
	m.check(err)
	m.t.Cleanup(func() { blobs.Close() })
	m.restart(v, func(c *gate.Config) { c.Blobs = blobs })
	return root
}

// beforeUpstream puts the gate before a WebDAV server, and returns that server's directory.
func (m *market) beforeUpstream(v *testVault) string {
	root := m.t.TempDir()
	server := newServer(&webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()})
	m.t.Cleanup(server.Close)
	behind, err := upstream.New(server.URL, upstream.Options{})
	m.check(err)
	m.restart(v, func(c *gate.Config) { c.Upstream, c.Blobs = behind, nil })
	return root
}

// before runs a function once, before the first request with a method whose path has these whole segments.
func (v *testVault) before(method, segments string, do func()) {
	var once sync.Once
	v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method == method && strings.Contains(r.URL.Path+"/", "/"+strings.Trim(segments, "/")+"/") {
			once.Do(func() { v.disturb(nil); do() })
		}
		pass.ServeHTTP(w, r)
	})
}

// change rewrites each file below a directory that has this content. It removes the file if with is empty.
func (m *market) change(root, content, with string) {
	m.check(filepath.WalkDir(root, func(path string, _ os.DirEntry, err error) error {
		if text, _ := os.ReadFile(path); string(text) != content {
			return err
		} else if with == "" {
			return os.Remove(path)
		}
		return os.WriteFile(path, []byte(with), 0o600)
	}))
}

func (d *twoDevices) places(v *testVault) (n int) {
	d.check(v.gate.Load().Places(d.t.Context(), gate.PlaceFilter{}, func(p gate.PlaceInfo) error {
		if !p.Deleted {
			n++
		}
		return nil
	}))
	return n
}

// bothKindsOfGate tells a story with today's gates, and with those of earlier releases.
func bothKindsOfGate(t *testing.T, story func(d *twoDevices)) {
	t.Parallel()
	for name, earlier := range map[string]bool{"today": false, "earlier": true} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				d := newTwoDevices(t)
				d.old.earlier.Store(earlier)
				d.next.earlier.Store(earlier)
				story(d)
			})
		})
	}
}

func TestAnUploadJustBeforeTheOldPlaceIsDeleted(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		by := d.laptop.session(d, d.old)
		var refused error
		d.old.before(http.MethodDelete, vault.PathPlaces, func() {
			places, _ := by.Places(d.t.Context())
			refused = by.Put(d.t.Context(), places[0].Path, "late", vault.Upload{Body: strings.NewReader("precious"), Size: 8})
		})
		d.laptop.must(d.move()...)
		if refused == nil {
			d.phone.prints("precious", "vault", "get", "purchases/late")
		}
		if (refused == nil) != d.old.earlier.Load() || d.places(d.old) != 0 {
			d.t.Errorf("the upload got %v, and the old vault has %d places", refused, d.places(d.old))
		}
	})
}

func TestHerOtherDeviceFinishesAMove(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		d.laptop.put("purchases/deleted", "old")
		d.laptop.must("vault", "rm", "purchases/deleted")
		d.next.before(http.MethodPut, "/2026.json", func() { d.phone.put("purchases/during", "phone") })
		d.interrupted(d.move()...)
		d.phone.shows("leaving", "strand", "move", "--list")
		d.phone.fails(cli.ExitRefused, "cannot be cancelled", "strand", "move", "purchases", "--cancel")
		finish := d.move()
		if d.old.earlier.Load() { // only the laptop knows
			finish = append(finish, "--finish")
		} else {
			d.phone.fails(cli.ExitRefused, "is not finished", "strand", "move", "purchases", "--to", d.old.id)
		}
		d.phone.fails(cli.ExitOK, "1 grant went along", finish...)
		d.reads(d.grant, "shoes")
		d.phone.prints("phone", "vault", "get", "purchases/during")
		d.laptop.prints("", "strand", "move", "--list")

		d.phone.shows("purchases/deleted", "vault", "ls", "--deleted", "purchases")
		d.phone.must("vault", "undelete", "purchases")
		d.laptop.prints("old", "vault", "get", "purchases/deleted")
		if d.places(d.old) != 0 {
			d.t.Error("the old place is still there")
		}
	})
}

func TestAFailedMoveCanBeSeenAndCancelled(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		d.laptop.copiesOnly(d.next)
		d.phone.put("purchases/z", "later")
		cancel := []string{"strand", "move", "purchases", "--cancel"}
		if d.old.earlier.Load() { // only the laptop knows
			d.laptop.shows("copying", "strand", "move", "--list")
			cancel = append(cancel, "--to", d.next.id, "--yes")
		} else {
			d.phone.fails(cli.ExitOK, "Next Vault is not finished", "vault", "ls", "purchases")
		}
		d.phone.fails(cli.ExitOK, "cancelled 1 move", cancel...)
		if _, _, said := d.laptop.types(d.t.Context(), "vault", "ls", "purchases"); said != "" && !d.old.earlier.Load() {
			d.t.Errorf("the laptop still says: %s", said)
		}
		d.laptop.prints("", "strand", "move", "--list")
		if d.places(d.next) != 0 {
			d.t.Error("the copies are still there")
		}
		d.reads(d.grant, "shoes")
	})
}

func TestSheCancelsAFrozenMoveToADeadVault(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.next.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if r.ContentLength > 250 && r.Method == http.MethodPut { // the disclosure
				d.next.disturb(silent)
				d.old.disturb(silent)
				silent(w, r, pass)
				return
			}
			pass.ServeHTTP(w, r)
		})
		d.laptop.fails(cli.ExitUnavailable, "takes no writes until", d.move()...)
		d.old.disturb(nil)
		d.phone.fails(cli.ExitRefused, "is moving", "vault", "rm", "purchases/2026.json")
		d.phone.fails(cli.ExitUnavailable, "--abandon", "strand", "move", "purchases", "--cancel")
		d.phone.put("purchases/new", "new")
		d.phone.must("strand", "move", "purchases", "--cancel", "--abandon")
		d.phone.prints("", "strand", "move", "--list")
	})
}

func TestAMoveChecksRoomAndKeepsTimes(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.restart(d.next, func(c *gate.Config) { c.Limits.Bytes = 4 })
		d.laptop.fails(cli.ExitRefused, "needs room for 1 files with 5 bytes", d.move()...)
		d.laptop.prints("", "strand", "move", "--list")
		d.restart(d.next, func(c *gate.Config) { c.Limits.Bytes = 100 })
		by := d.laptop.session(d, d.old)
		places, err := by.Places(t.Context())
		d.check(err)
		d.check(by.Put(t.Context(), places[0].Path, "empty", vault.Upload{Body: strings.NewReader(""), Modified: time.Unix(1e9, 0)}))
		d.laptop.must(d.move()...)
		d.phone.shows("2001-09-09T01:46:40Z", "vault", "ls", "purchases")
	})
}

func TestAMoveComparesBeforeTheSwapAndBeforeTheDeletion(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.beforeUpstream(d.next)
		d.next.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			d.change(root, "shoes", "sh0es")
			pass.ServeHTTP(w, r)
		})
		d.laptop.fails(cli.ExitRefused, "purchases/2026.json: Next Vault does not keep this file", d.move()...)
		d.phone.shows("Old Vault", "vault", "ls")
		d.phone.put("purchases/new", "new")

		d.next.before(http.MethodPost, vault.PathGrants, func() { d.change(root, "shoes", "") })
		d.laptop.must(d.move()...)
		d.reads(d.grant, "shoes")
	})
}

func TestAVaultThatKeepsNoDeletedFiles(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		root := m.beforeUpstream(first)
		p, _ := m.alice(first)
		p.put("purchases/a", "a")
		p.fails(cli.ExitOK, "keeps no deleted files", "vault", "rm", "purchases/a")
		p.fails(cli.ExitRefused, "keeps no deleted files", "vault", "undelete", "purchases")
		p.fails(cli.ExitUsage, "keeps no deleted files", "vault", "rm", "purchases")
		for _, step := range []struct {
			says, yes string
			left      int
		}{{"To delete it: dcann strand move --yes", "--yes=false", 1}, {"cannot be brought back", "--yes", 0}} {
			p.fails(cli.ExitOK, step.says, "strand", "move", "purchases", "--to", second.id, step.yes)
			if left, _ := filepath.Glob(root + "/s/*/2026.json"); len(left) != step.left {
				t.Errorf("after %s, the upstream has %v", step.yes, left)
			}
		}
		p.prints("shoes", "vault", "get", "purchases/2026.json")
	})
}

func TestADamagedFileStopsNoMoveAndIsNotDeleted(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		root := m.withBlobsInFolder(first)
		p, _ := m.alice(first)
		large := strings.Repeat("large", 1<<19)
		for name, content := range map[string]string{"0-flipped": "flipped", "1-large": large, "2-missing": "missing"} {
			p.put("purchases/"+name, content)
		}
		g := m.approve(p)
		m.change(root, "flipped", "flapped")
		m.change(root, large, "L"+large[1:])
		m.change(root, "missing", "")
		move := []string{"strand", "move", "purchases", "--to", second.id, "--yes"}
		p.fails(cli.ExitRefused, "damaged at First Vault: 0-flipped, 1-large, 2-missing.", move...)
		m.reads(g, "shoes")
		m.change(root, "flapped", "flipped") // the provider restores one
		p.fails(cli.ExitOK, "given up: 1-large, 2-missing", append(move, "--abandon")...)
		p.prints("flipped", "vault", "get", "purchases/0-flipped")
		p.fails(cli.ExitRefused, "no such file", "vault", "get", "purchases/1-large")
	})
}

func TestAnUndoneMoveOffersTheOtherVaultsFiles(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.must(d.move()...)
		d.laptop.put("purchases/2026.json", "boots")
		d.laptop.put("purchases/new", "new")
		p := newPerson(t, d.address)
		_, _, changes := p.types(t.Context(), "wallet", "recover", "--keep-keys", d.laptop.file("sheet"))
		all := regexp.MustCompile(`\(operation (\w+)\)`).FindAllStringSubmatch(changes, -1)
		p.must("wallet", "recover", "--undo", all[len(all)-1][1], d.laptop.file("sheet"))
		p.fails(cli.ExitOK, "Next Vault was undone", "vault", "undelete", "purchases")
		p.fails(cli.ExitUsage, "purchases/new", "strand", "move", "purchases", "--cancel")
		p.must("strand", "move", "purchases", "--cancel", "--yes")
		for name, want := range map[string]string{"2026.json": "shoes", "2026.json.conflict-40cafc18": "boots", "new": "new"} {
			p.prints(want, "vault", "get", "purchases/"+name)
		}
		if d.places(d.next) != 0 {
			t.Error("the other place is still there")
		}
	})
}

func TestSheBringsAStrandBackToATime(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		var ahead atomic.Int64
		m.restart(v, func(c *gate.Config) {
			c.Resolver.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		})
		p, _ := m.alice(v)
		for _, name := range []string{"deleted", "untouched", "gone-before"} {
			p.put("purchases/"+name, "hers")
		}
		p.must("vault", "rm", "purchases/gone-before")
		at := time.Now().UTC().Format(time.RFC3339)
		ahead.Store(int64(2 * time.Second))
		for _, name := range []string{"2026.json", "2026.json", "deleted", "planted", "planted"} {
			p.put("purchases/"+name, "thief")
		}
		p.must("vault", "rm", "purchases/deleted")
		p.fails(cli.ExitUsage, "with its zone", "vault", "undelete", "purchases", "--at", "yesterday")
		p.fails(cli.ExitOK, "purchases/planted was stored after", "vault", "undelete", "purchases", "--at", at)
		p.fails(cli.ExitOK, "no file of purchases had another version", "vault", "undelete", "purchases", "--at", at)
		for name, want := range map[string]string{"2026.json": "shoes", "deleted": "hers", "untouched": "hers"} {
			p.prints(want, "vault", "get", "purchases/"+name)
		}
		p.fails(cli.ExitRefused, "no such file", "vault", "get", "purchases/gone-before")
	})
}

func TestReceiptsOutliveHerLastStrandAtAVault(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.reads(d.grant, "shoes")
		d.laptop.must("vault", "rm", "purchases", "--yes")
		d.phone.fails(cli.ExitOK, "verified 3 receipts", "receipts")
		d.old.disturb(silent)
		d.laptop.shows("0.25 EUR", "receipts")
	})
}

// session returns her session at a gate, as another program on her device would have it.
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

func TestAMoveThatAnEarlierWalletBegan(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.old.earlier.Store(true) // so that neither gate notes the move
		d.next.earlier.Store(true)
		d.interrupted(d.move()...)
		d.old.earlier.Store(false)
		d.next.earlier.Store(false)
		var note map[string]any
		path := d.laptop.file("wallet/moves/purchases.json")
		d.check(walletfile.Read(path, &note))
		delete(note, "to")
		delete(note, "fresh")
		d.check(walletfile.Write(path, note))
		d.laptop.put("purchases/2026.json", "boots")
		d.laptop.must(d.move()...)
		d.reads(d.grant, "boots")
		if files := d.phone.must("vault", "ls", "purchases"); strings.Contains(files, "conflict") || d.places(d.old) != 0 {
			t.Errorf("the old vault has %d places, and her files are\n%s", d.places(d.old), files)
		}
	})
}
