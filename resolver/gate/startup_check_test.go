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

// hosted is a scene with a journal, on some kind of stores.
type hosted struct {
	*scene
	fill func(*gate.Config) // gives a configuration empty stores of that kind, where it has none
}

func hostedIn(w *gatetest.World, fill func(*gate.Config)) hosted {
	return hosted{sceneIn(w, func(c *gate.Config) { fill(c); c.Revocations = filepath.Join(w.T.TempDir(), "journal") }), fill}
}

// storeRules hold for every kind of stores. The second tier runs them on PostgreSQL and a bucket.
var storeRules = map[string]func(hosted){
	"wrong store": refusesAWrongStore, "wrong files": refusesWrongFiles, "accepted loss": goesOnAfterAnAcceptedLoss,
	"stale migration": refusesAStaleMigration, "emptied store": stopsOnAnEmptiedStore,
	"purge": purgesForGood, "erase": erasesOrphans, "replayed erase": erasesOrphansAgain,
}

func TestStoreRules(t *testing.T) {
	t.Parallel()
	for name, rule := range storeRules {
		for _, files := range []string{"directory", "upstream"} {
			t.Run(name+"/"+files, func(t *testing.T) {
				gatetest.Bubble(t, func(t *testing.T) {
					w := gatetest.InBubble(t)
					rule(hostedIn(w, func(c *gate.Config) {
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

// with returns the gate's configuration, with empty stores in place of those that drop takes out.
func (s hosted) with(drop func(*gate.Config)) gate.Config {
	c := s.vault.Config
	drop(&c)
	s.fill(&c)
	return c
}

func (s hosted) stop() { _ = s.vault.Gate.Close() } // it may be closed already

func (s hosted) start(c gate.Config) {
	s.Helper()
	s.stop()
	s.vault.Config = c
	s.vault.Gate = s.vault.Sibling()
	s.vault.Serve(s.vault.Gate)
	s.Refresh()
}

func (s hosted) refuses(c gate.Config, says string) {
	s.Helper()
	s.stop()
	for range 2 { // a service manager tries again
		g, err := gate.New(s.Context(), c)
		if err == nil {
			g.Close()
		}
		if !errors.Is(err, gate.ErrWrongStore) || !strings.Contains(err.Error(), says) {
			s.Fatalf("got %v: expected a refusal that says %q", err, says)
		}
	}
}

func (s hosted) backup(withFiles bool) []byte {
	var b bytes.Buffer
	s.is("", s.vault.Gate.Backup(s.Context(), &b, withFiles))
	return b.Bytes()
}

// restore fills the stores of c, starts the gate on them, and promotes it.
func (s hosted) restore(backup []byte, c gate.Config) {
	s.Helper()
	s.stop()
	must(gate.Restore(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs, bytes.NewReader(must(os.ReadFile(c.Revocations)))))
	s.start(c)
	s.is("", s.vault.Gate.Promote(s.Context()))
	s.is("", s.vault.Gate.Sweep(s.Context()))
}

func refusesAWrongStore(s hosted) {
	first, backup, empty := s.vault.Config, s.backup(true), s.with(noStores)
	s.refuses(empty, "had customers")
	sibling := first
	sibling.Revocations += "-sibling"
	if sibling.Blobs != nil { // the journal is gone with the store
		s.refuses(s.with(func(c *gate.Config) { c.Rows, c.Revocations = nil, sibling.Revocations }), "has this gate's files")
	}
	s.start(sibling) // it writes nothing itself
	s.refuses(s.with(noStores), "had customers")
	s.start(first)
	s.equal(len(s.lost()), 0)

	must(s.holder().Revoke(s.Context(), s.give(nil).Name))
	s.stop()
	seen := first.Revocations + ".seen"
	line, _, _ := strings.Cut(string(must(os.ReadFile(seen))), "\n")
	for _, ofARelease := range []string{line + "\n", ""} {
		s.is("", os.WriteFile(seen, []byte(ofARelease), 0o600))
		s.refuses(empty, "had customers")
	}
	empty.Upstream = first.Upstream
	s.restore(backup, empty)
	s.is("", errors.Join(s.read(s.holder()), s.put("b", "b")))
	s.refuses(first, "another store")
}

func refusesWrongFiles(s hosted) {
	right, other, ctx := s.vault.Config, s.vault.Config, s.Context()
	noFiles(&other)
	if right.Blobs != nil {
		other.Upstream = must(upstream.New(s.vault.URL, upstream.Options{Transport: s.Transport})) // it gets no request
		s.refuses(other, "would hide")
		s.refuses(s.with(noFiles), "not in the bucket or the files directory")
	} else {
		s.Stores(&other)
		s.refuses(other, "at an upstream")
		s.start(s.with(noFiles))
		servesNoFiles(s.scene)
	}
	s.start(right)
	s.is("", s.read(s.holder()))
	s.equal(len(must(s.vault.Gate.Ready(ctx))), 0)

	// A vault that she has emptied is the right one still.
	s.is("", s.holder().DeletePlace(ctx, "purchases", s.path))
	s.is("", s.vault.Gate.NoteFolder(ctx, s.path))
	s.start(right)
	s.equal(len(must(s.vault.Gate.Ready(ctx))), 0)
	s.alice.AddStrand(s.vault, "next", registry.Granted)
}

// servesNoFiles expects a gate whose upstream has lost its disk. It calls nothing absent or stored, and takes revocations.
func servesNoFiles(s *scene) {
	ctx, g := s.Context(), s.give(nil)
	next := must(s.holder().Place(ctx, "unused", ""))
	for _, err := range []error{s.read(s.holder()), s.read(s.under(g)), second(s.holder().Files(ctx, s.path)), s.put("b", "b"),
		s.holder().Delete(ctx, s.path, "a.txt"), s.holder().Put(ctx, next.Path, "b", text("b")), s.holder().DeletePlace(ctx, next.ID, next.Path),
		second(s.vault.Gate.Orphans(ctx, ""))} {
		s.is(vault.UpstreamFailed, err)
	}
	s.equal(strings.Contains(strings.Join(must(s.vault.Gate.Ready(ctx)), "\n"), "lacks the customers' folders"), true)
	must(s.holder().Revoke(ctx, g.Name))
}

func goesOnAfterAnAcceptedLoss(s hosted) {
	first, kept := s.vault.Config, s.give(nil)
	c := s.with(noFiles)
	c.AcceptLoss = s.Now()
	s.start(c)
	c.AcceptLoss = time.Time{}
	s.start(c)
	s.is("", s.put("b", "b"))
	s.equal(must(s.get(s.holder(), "b")), "b")

	c = s.with(noStores)
	c.AcceptLoss = s.Now()
	s.start(c)
	s.Passport().AddStrand(s.vault, "his", registry.Granted)
	s.refuses(s.with(noStores), "had customers") // the setting has stayed, and does not cover his data

	first.AcceptLoss = s.Now()
	s.start(first)
	s.is("", s.read(s.under(kept)))
	s.equal(len(s.lost()), 1)
}

func refusesAStaleMigration(s hosted) {
	migrate := func(backup []byte, c gate.Config) error {
		s.stop()
		return second(gate.MigrateJournal(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs, c.Revocations))
	}
	writable, readOnly := s.vault.Config, s.vault.Config
	readOnly.ReadOnly = true
	writes := []func(){func() { s.give(nil) }, func() { s.invite(gate.Profile{}) }}
	if writable.Blobs != nil { // a file at an upstream survives
		writes = append(writes, func() { s.is("", s.put("b", "b")) })
	}
	for _, write := range writes {
		s.start(readOnly)
		backup := s.backup(false)
		s.start(writable)
		s.is("", s.read(s.holder())) // that is no write
		early := s.with(noRows)
		s.is("", migrate(backup, early))
		s.start(writable)
		write()
		if err := migrate(backup, s.with(noRows)); err == nil || !strings.Contains(err.Error(), "accepted writes") {
			s.Fatalf("got %v: expected a refusal of the older backup", err)
		}
		s.refuses(early, "lacks its latest writes")
	}
}

func stopsOnAnEmptiedStore(s hosted) {
	g, ctx := s.give(nil), s.Context()
	holder := s.signedIn(s.holder())
	s.is("", s.vault.Config.Rows.Update(ctx, func(tx storage.Tx) error {
		var keys []string
		err := tx.Scan("", "", func(key string, _ []byte) bool { keys = append(keys, strings.Clone(key)); return true })
		for _, key := range keys {
			err = errors.Join(err, tx.Delete(key))
		}
		return err
	}))
	s.equal(errors.Is(second(s.vault.Gate.Ready(ctx)), gate.ErrWrongStore), true)
	s.equal(errors.Is(s.vault.Gate.Backup(ctx, new(bytes.Buffer), true), gate.ErrWrongStore), true)
	for _, err := range []error{s.read(holder), second(holder.Holder(ctx)), second(holder.Revoke(ctx, g.Name))} {
		s.equal(grant.ReasonOf(err), vault.Unavailable)
	}
}

func TestAGateWithoutCustomersMayChangeItsStores(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		w := gatetest.InBubble(t)
		s := hosted{&scene{TB: t, World: w}, w.Stores}
		s.vault = w.Vault(func(c *gate.Config) { c.Revocations = filepath.Join(t.TempDir(), "journal") })
		s.start(s.with(noStores))
	})
}
