package gate_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// storeScene is a scene with a journal, on some kind of stores.
type storeScene struct {
	*scene
	fill func(*gate.Config) // gives a configuration empty stores of that kind, where it has none
}

func storeSceneIn(w *gatetest.World, fill func(*gate.Config)) storeScene {
	return storeScene{sceneIn(w, func(c *gate.Config) { fill(c); c.Revocations = filepath.Join(w.T.TempDir(), "journal") }), fill}
}

// storeRules hold for every kind of stores. The second tier runs them on PostgreSQL and a bucket.
var storeRules = map[string]func(storeScene){
	"wrong store": checkWrongStoreRefused, "wrong files": checkWrongFilesRefused, "accepted loss": checkAcceptLoss,
	"stale migration": checkStaleMigrationRefused, "emptied store": checkEmptiedStoreRefused,
	"purge": checkPurgeSurvivesRestore, "erase": checkEraseRemovesOrphans, "replayed erase": checkReplayedEraseRemovesOrphans,
}

func TestStoreRules(t *testing.T) {
	t.Parallel()
	for name, rule := range storeRules {
		for _, files := range []string{"directory", "upstream"} {
			t.Run(name+"/"+files, func(t *testing.T) {
				gatetest.Bubble(t, func(t *testing.T) {
					w := gatetest.InBubble(t)
					rule(storeSceneIn(w, func(c *gate.Config) {
						if files == "upstream" && c.Upstream == nil {
							c.Upstream = upstreamOf(t, webDAV(t.TempDir()))
						}
						w.Stores(c)
					}))
				})
			})
		}
	}
}

func noRows(c *gate.Config)   { c.Rows = nil }
func noFiles(c *gate.Config)  { c.Blobs, c.Upstream = nil, nil }
func noStores(c *gate.Config) { noRows(c); noFiles(c) }

// configWith returns the gate's configuration, with empty stores in place of those that drop takes out.
func (s storeScene) configWith(drop func(*gate.Config)) gate.Config {
	c := s.vault.Config
	drop(&c)
	s.fill(&c)
	return c
}

func (s storeScene) stop() { _ = s.vault.Gate.Close() } // it may be closed already

func (s storeScene) start(c gate.Config) {
	s.Helper()
	s.stop()
	s.vault.Config = c
	s.vault.Gate = s.vault.Sibling()
	s.vault.Serve(s.vault.Gate)
	s.Refresh()
}

func (s storeScene) wantStartRefused(c gate.Config, wantText string) {
	s.Helper()
	s.stop()
	for range 2 { // a service manager tries again
		g, err := gate.New(s.Context(), c)
		if err == nil {
			g.Close()
		}
		if !errors.Is(err, gate.ErrWrongStore) || !strings.Contains(err.Error(), wantText) {
			s.Fatalf("got %v: expected a refusal that says %q", err, wantText)
		}
	}
}

func (s storeScene) backup(withFiles bool) []byte {
	var b bytes.Buffer
	s.wantReason("", s.vault.Gate.Backup(s.Context(), &b, withFiles))
	return b.Bytes()
}

// restore fills the stores of c, starts the gate on them, and promotes it.
func (s storeScene) restore(backup []byte, c gate.Config) {
	s.Helper()
	s.stop()
	must(gate.Restore(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs, bytes.NewReader(must(os.ReadFile(c.Revocations)))))
	s.start(c)
	s.wantReason("", s.vault.Gate.Promote(s.Context()))
	s.wantReason("", s.vault.Gate.Sweep(s.Context()))
}

func checkWrongStoreRefused(s storeScene) {
	first, backup, empty := s.vault.Config, s.backup(true), s.configWith(noStores)
	s.wantStartRefused(empty, "had customers")
	sibling := first
	sibling.Revocations += "-sibling"
	if sibling.Blobs != nil { // the journal is gone with the store
		s.wantStartRefused(s.configWith(func(c *gate.Config) { c.Rows, c.Revocations = nil, sibling.Revocations }), "has this gate's files")
	}
	s.start(sibling) // it writes nothing itself
	s.wantStartRefused(s.configWith(noStores), "had customers")
	s.start(first)
	s.equal(len(s.lostSpans()), 0)

	must(s.holder().Revoke(s.Context(), s.giveGrant(nil).Name))
	s.stop()
	seen := first.Revocations + ".seen"
	line, _, _ := strings.Cut(string(must(os.ReadFile(seen))), "\n")
	for _, legacyContent := range []string{line + "\n", ""} {
		s.wantReason("", os.WriteFile(seen, []byte(legacyContent), 0o600))
		s.wantStartRefused(empty, "had customers")
	}
	empty.Upstream = first.Upstream
	s.restore(backup, empty)
	s.wantReason("", errors.Join(s.read(s.holder()), s.put("b", "b")))
	s.wantStartRefused(first, "another store")
}

func checkWrongFilesRefused(s storeScene) {
	right, other, ctx := s.vault.Config, s.vault.Config, s.Context()
	noFiles(&other)
	if right.Blobs != nil {
		other.Upstream = must(upstream.New(s.vault.URL, upstream.Options{Transport: s.Transport})) // it gets no request
		s.wantStartRefused(other, "would hide")
		s.wantStartRefused(s.configWith(noFiles), "not in the bucket or the files directory")
	} else {
		s.Stores(&other)
		s.wantStartRefused(other, "at an upstream")
		s.start(s.configWith(noFiles))
		checkUpstreamDataLoss(s.scene)
	}
	s.start(right)
	s.wantReason("", s.read(s.holder()))
	s.equal(len(must(s.vault.Gate.Ready(ctx))), 0)

	// A vault that she has emptied is the right one still.
	s.wantReason("", s.holder().DeletePlace(ctx, "purchases", s.path))
	s.wantReason("", s.vault.Gate.NoteFolder(ctx, s.path))
	s.start(right)
	s.equal(len(must(s.vault.Gate.Ready(ctx))), 0)
	s.alice.AddStrand(s.vault, "next", registry.Granted)
}

// checkUpstreamDataLoss expects a gate whose upstream has lost its disk. It calls nothing absent or stored, and takes revocations.
func checkUpstreamDataLoss(s *scene) {
	ctx, g := s.Context(), s.giveGrant(nil)
	next := must(s.holder().Place(ctx, "unused", ""))
	for _, err := range []error{s.read(s.holder()), s.read(s.shopSession(g)), errOf(s.holder().Files(ctx, s.path)), s.put("b", "b"),
		s.holder().Delete(ctx, s.path, "a.txt"), s.holder().Put(ctx, next.Path, "b", textUpload("b")), s.holder().DeletePlace(ctx, next.ID, next.Path),
		errOf(s.vault.Gate.Orphans(ctx, ""))} {
		s.wantReason(vault.UpstreamFailed, err)
	}
	s.equal(strings.Contains(strings.Join(must(s.vault.Gate.Ready(ctx)), "\n"), "lacks the customers' folders"), true)
	must(s.holder().Revoke(ctx, g.Name))
}

func checkAcceptLoss(s storeScene) {
	first, live := s.vault.Config, s.giveGrant(nil)
	c := s.configWith(noFiles)
	c.AcceptLoss = s.Now()
	s.start(c)
	c.AcceptLoss = time.Time{}
	s.start(c)
	s.wantReason("", s.put("b", "b"))
	s.equal(must(s.get(s.holder(), "b")), "b")

	c = s.configWith(noStores)
	c.AcceptLoss = s.Now()
	s.start(c)
	s.Passport().AddStrand(s.vault, "his", registry.Granted)
	s.wantStartRefused(s.configWith(noStores), "had customers") // the setting has stayed, and does not cover his data

	first.AcceptLoss = s.Now()
	s.start(first)
	s.wantReason("", s.read(s.shopSession(live)))
	s.equal(len(s.lostSpans()), 1)
}

func checkStaleMigrationRefused(s storeScene) {
	migrate := func(backup []byte, c gate.Config) error {
		s.stop()
		return errOf(gate.MigrateJournal(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs, c.Revocations))
	}
	writable, readOnly := s.vault.Config, s.vault.Config
	readOnly.ReadOnly = true
	writes := []func(){func() { s.giveGrant(nil) }, func() { s.invite(gate.Profile{}) }}
	if writable.Blobs != nil { // a file at an upstream survives
		writes = append(writes, func() { s.wantReason("", s.put("b", "b")) })
	}
	for _, write := range writes {
		s.start(readOnly)
		backup := s.backup(false)
		s.start(writable)
		s.wantReason("", s.read(s.holder())) // that is no write
		early := s.configWith(noRows)
		s.wantReason("", migrate(backup, early))
		s.start(writable)
		write()
		if err := migrate(backup, s.configWith(noRows)); err == nil || !strings.Contains(err.Error(), "accepted writes") {
			s.Fatalf("got %v: expected a refusal of the older backup", err)
		}
		s.wantStartRefused(early, "lacks its latest writes")
	}
}

func checkEmptiedStoreRefused(s storeScene) {
	g, ctx := s.giveGrant(nil), s.Context()
	holder := s.signedIn(s.holder())
	s.wantReason("", s.vault.Config.Rows.Update(ctx, func(tx storage.Tx) error {
		var keys []string
		err := tx.Scan("", "", func(key string, _ []byte) bool { keys = append(keys, strings.Clone(key)); return true })
		for _, key := range keys {
			err = errors.Join(err, tx.Delete(key))
		}
		return err
	}))
	s.equal(errors.Is(errOf(s.vault.Gate.Ready(ctx)), gate.ErrWrongStore), true)
	s.equal(errors.Is(s.vault.Gate.Backup(ctx, new(bytes.Buffer), true), gate.ErrWrongStore), true)
	for _, err := range []error{s.read(holder), errOf(holder.Holder(ctx)), errOf(holder.Revoke(ctx, g.Name))} {
		s.equal(grant.ReasonOf(err), vault.Unavailable)
	}
}

func TestGateWithoutCustomersMayChangeItsStores(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		w := gatetest.InBubble(t)
		s := storeScene{&scene{TB: t, World: w}, w.Stores}
		s.vault = w.Vault(func(c *gate.Config) { c.Revocations = filepath.Join(t.TempDir(), "journal") })
		s.start(s.configWith(noStores))
	})
}
