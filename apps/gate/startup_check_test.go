package gate_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// storeScene is a scene with a revocation journal, in which a test can replace the gate's database and its file storage.
type storeScene struct {
	*scene
	fill func(*gate.Config) // fills in the config's missing stores with empty ones of the kind under test
}

func storeSceneIn(w *gatetest.World, fill func(*gate.Config)) storeScene {
	return storeScene{sceneIn(w, func(c *gate.Config) {
		fill(c)
		c.Revocations = filepath.Join(w.T.TempDir(), "journal")
	}), fill}
}

// storeRules are the checks that every kind of store must pass. The e2e tests run them on PostgreSQL and a bucket.
var storeRules = map[string]func(storeScene){
	"wrong store":     checkWrongStoreRefused,
	"wrong files":     checkWrongFilesRefused,
	"accepted loss":   checkAcceptLoss,
	"lost journal":    checkAcceptLossIsScoped,
	"stale migration": checkStaleMigrationRefused,
	"emptied store":   checkEmptiedStoreRefused,
	"purge":           checkPurgeSurvivesRestore,
	"erase":           checkEraseRemovesOrphans,
	"replayed erase":  checkReplayedEraseRemovesOrphans,
}

// A gate refuses to start on stores that would silently lose or hide its customers' data, and a restore never brings back erased
// data. Each rule runs twice: with the files in a directory, and with the files at an upstream WebDAV server.
func TestDataLossSafeguardsWorkOnEachBackend(t *testing.T) {
	t.Parallel()
	for name, rule := range storeRules {
		for _, files := range []string{"directory", "upstream"} {
			t.Run(name+"/"+files, func(t *testing.T) {
				gatetest.RunInSynctest(t, func(t *testing.T) {
					w := gatetest.NewForSynctest(t)
					rule(storeSceneIn(w, func(c *gate.Config) {
						if files == "upstream" && c.Upstream == nil {
							c.Upstream = upstreamOf(t, webDAV(t.TempDir()))
						}
						w.CreateMissingStores(c)
					}))
				})
			})
		}
	}
}

func TestWrongFileStorageIsRefusedWithSharedDatabase(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		checkWrongFilesRefused(storeSceneIn(w, func(c *gate.Config) {
			w.CreateMissingStores(c)
			c.Rows = struct{ storage.Rows }{c.Rows} // hides storage.SingleProcessStore
		}))
	})
}

// noRows, noFiles and noStores clear stores in a configuration, so that configWith replaces them with empty ones.
func noRows(c *gate.Config)  { c.Rows = nil }
func noFiles(c *gate.Config) { c.Blobs, c.Upstream = nil, nil }
func noStores(c *gate.Config) {
	noRows(c)
	noFiles(c)
}

// configWith returns the gate's configuration. Each store that the given function clears is replaced with an empty one.
func (s storeScene) configWith(drop func(*gate.Config)) gate.Config {
	c := s.vault.Config
	drop(&c)
	s.fill(&c)
	return c
}

// The method stop ignores the error from Gate.Close, because the gate may be closed already.
func (s storeScene) stop() { _ = s.vault.Gate.Close() }

// The method start replaces the running gate with a gate that has this configuration.
func (s storeScene) start(c gate.Config) {
	s.Helper()
	s.stop()
	s.vault.Config = c
	s.vault.Gate = s.vault.StartAnotherGate()
	s.vault.SetHandler(s.vault.Gate)
	s.ExpireCaches()
}

// wantStartRefused stops the gate, and expects that a start with c fails with ErrDataMissing and this text.
func (s storeScene) wantStartRefused(c gate.Config, wantText string) {
	s.Helper()
	s.stop()
	for range 2 { // a service manager would retry the start
		g, err := gate.New(s.Context(), c)
		if err == nil {
			g.Close()
		}
		if !errors.Is(err, gate.ErrDataMissing) || !strings.Contains(err.Error(), wantText) {
			s.Fatalf("got %v, want a refusal that says %q", err, wantText)
		}
	}
}

func (s storeScene) backup(withFiles bool) []byte {
	var b bytes.Buffer
	s.noError(s.vault.Gate.WriteBackup(s.Context(), &b, withFiles))
	return b.Bytes()
}

// The method restore loads the backup into the stores of c, starts the gate on those stores, and promotes the gate.
func (s storeScene) restore(backup []byte, c gate.Config) {
	s.Helper()
	s.stop()
	must(gate.Restore(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs,
		gate.RestoreOptions{Journals: []io.Reader{bytes.NewReader(must(os.ReadFile(c.Revocations)))}}))
	s.start(c)
	s.noError(s.vault.Gate.PromoteRestoredStore(s.Context()))
	s.noError(s.vault.Gate.RunMaintenance(s.Context()))
}

// checkWrongStoreRefused checks that once a gate has had customers, it refuses to start on an empty or replaced store.
func checkWrongStoreRefused(s storeScene) {
	first := s.vault.Config
	backup := s.backup(true)
	empty := s.configWith(noStores)
	s.wantStartRefused(empty, "had customers")

	// A second gate with a new revocation journal must refuse an empty store too.
	sibling := first
	sibling.Revocations += "-sibling"
	if sibling.Blobs != nil { // simulate losing the journal together with the database
		s.wantStartRefused(s.configWith(func(c *gate.Config) {
			c.Rows = nil
			c.Revocations = sibling.Revocations
		}), "has this gate's files")
	}

	s.start(sibling) // this gate makes no write of its own
	s.wantStartRefused(s.configWith(noStores), "had customers")
	s.start(first)
	s.equal("lost spans", len(s.lostSpans()), 0)

	// The gate also refuses the empty store if an earlier release wrote the ".seen" file, which then has one line or is empty.
	must(s.holder().Revoke(s.Context(), s.giveGrant(nil).Name))
	s.stop()
	seen := first.Revocations + ".seen"
	line, _, _ := strings.Cut(string(must(os.ReadFile(seen))), "\n")

	for _, legacyContent := range []string{line + "\n", ""} {
		s.noError(os.WriteFile(seen, []byte(legacyContent), 0o600))
		s.wantStartRefused(empty, "had customers")
	}

	// Once the backup is restored into the empty store, the gate must refuse the original store.
	empty.Upstream = first.Upstream
	s.restore(backup, empty)
	s.noError(s.read(s.holder()))
	s.noError(s.put("b", "b"))
	s.wantStartRefused(first, "another store")
}

// checkWrongFilesRefused checks that a gate refuses empty file storage, or the wrong kind of file storage, even if its database
// is correct.
func checkWrongFilesRefused(s storeScene) {
	right := s.vault.Config
	other := s.vault.Config
	ctx := s.Context()

	noFiles(&other)
	if right.Blobs != nil {
		other.Upstream = must(upstream.New(s.vault.URL, upstream.Options{Transport: s.Transport})) // never contacted
		s.wantStartRefused(other, "would hide")
		s.wantStartRefused(s.configWith(noFiles), "not in the bucket or the files directory")
	} else {
		s.CreateMissingStores(&other)
		s.wantStartRefused(other, "at an upstream")
		s.start(s.configWith(noFiles))
		checkUpstreamDataLoss(s.scene)
	}

	s.start(right)
	s.noError(s.read(s.holder()))
	s.equal("warnings", len(warningsOf(s.vault.Gate.ReadinessChecks(ctx))), 0)

	// If the holder deletes all files, the file storage is empty but still correct, so the gate must accept it.
	s.noError(s.holder().DeletePlace(ctx, "purchases", s.path))
	s.noError(s.vault.Gate.AddLegacyFolderRow(ctx, s.path))
	s.start(right)
	s.equal("warnings", len(warningsOf(s.vault.Gate.ReadinessChecks(ctx))), 0)
	s.alice.AddStrand(s.vault, "next", registry.Granted)
}

// checkUpstreamDataLoss checks a gate whose upstream has lost its data: all file requests must fail, and revocation must work.
func checkUpstreamDataLoss(s *scene) {
	ctx := s.Context()
	g := s.giveGrant(nil)
	next := must(s.holder().Place(ctx, "unused", ""))
	for _, err := range []error{
		s.read(s.holder()),
		s.read(s.shopSession(g)),
		errOf(s.holder().Files(ctx, s.path)),
		s.put("b", "b"),
		s.holder().Delete(ctx, s.path, "a.txt"),
		s.holder().Put(ctx, next.Path, "b", textUpload("b")),
		s.holder().DeletePlace(ctx, next.ID, next.Path),
		errOf(s.vault.Gate.FindOrphanedData(ctx, "")),
	} {
		s.wantReason(vault.UpstreamFailed, err)
	}

	s.contains(strings.Join(warningsOf(s.vault.Gate.ReadinessChecks(ctx)), "\n"), "lacks the customers' folders")
	must(s.holder().Revoke(ctx, g.Name))
}

// checkAcceptLoss checks that AcceptLoss lets the gate start on stores that lack its data, and that each value works only once.
func checkAcceptLoss(s storeScene) {
	first := s.vault.Config
	live := s.giveGrant(nil)

	// Accept the loss of the files. The next start no longer needs the setting.
	c := s.configWith(noFiles)
	c.AcceptLoss = s.Now()
	s.start(c)
	c.AcceptLoss = time.Time{}
	s.start(c)
	s.noError(s.put("b", "b"))
	s.equal("content of b", must(s.get(s.holder(), "b")), "b")

	// Accept the loss of both stores, and gain a new customer.
	c = s.configWith(noStores)
	c.AcceptLoss = s.Now()
	s.start(c)
	s.NewPassport().AddStrand(s.vault, "his", registry.Granted)
	s.wantStartRefused(s.configWith(noStores), "had customers") // AcceptLoss is still set, but does not cover newer data

	// Go back to the first stores, which lack the file b. The gate reports the time spent on the other stores as a lost period.
	s.AdvanceClock(time.Second) // AcceptLoss needs a new time, because each value works only once
	first.AcceptLoss, first.LostParts = s.Now(), []string{gate.PartStore, gate.PartFiles}
	s.start(first)
	s.noError(s.read(s.shopSession(live)))
	s.equal("lost spans", len(s.lostSpans()), 1)
}

// checkAcceptLossIsScoped accepts the loss of the revocation journal. It checks that this consent does not cover a loss of the
// files, whether that loss happens at the same time or later.
func checkAcceptLossIsScoped(s storeScene) {
	withFiles := s.vault.Config
	withFiles.SoleJournal = true
	withFiles.Revocations += "-lost"
	withoutFiles := withFiles
	noFiles(&withoutFiles)
	s.CreateMissingStores(&withoutFiles)

	s.wantStartRefused(withFiles, "Z/journal")
	s.wantStartRefused(withoutFiles, "Z/journal+files")
	for _, parts := range [][]string{nil, {gate.PartJournal}, {gate.PartFiles}} {
		withoutFiles.AcceptLoss, withoutFiles.LostParts = s.Now(), parts
		s.wantStartRefused(withoutFiles, "Z/journal+files")
	}

	withFiles.AcceptLoss, withFiles.LostParts = s.Now().Add(-25*time.Hour), []string{gate.PartJournal}
	s.wantStartRefused(withFiles, "Z/journal")
	withFiles.AcceptLoss = s.Now()
	s.start(withFiles)
	s.noError(s.read(s.holder()))

	// AcceptLoss is still set, but must not cover a later loss.
	withoutFiles.LostParts = nil
	s.wantStartRefused(withoutFiles, "Z/files")
	withFiles.Revocations += "-again"
	s.wantStartRefused(withFiles, "Z/journal")
}

// checkStaleMigrationRefused checks that a backup becomes stale when the gate accepts a later write. Migrating from a stale
// backup must fail. The gate must also refuse a store that was migrated before the backup became stale.
func checkStaleMigrationRefused(s storeScene) {
	migrate := func(backup []byte, c gate.Config) error {
		s.stop()
		return errOf(gate.MigrateFromBackup(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs, c.Revocations))
	}

	writable, readOnly := s.vault.Config, s.vault.Config
	readOnly.ReadOnly = true
	writes := []func(){func() { s.giveGrant(nil) }, func() { s.invite(gate.Profile{}) }}
	// An upload makes the backup stale only if the gate stores the file itself, without an upstream.
	if writable.Blobs != nil {
		writes = append(writes, func() { s.noError(s.put("b", "b")) })
	}

	for _, write := range writes {
		s.start(readOnly)
		backup := s.backup(false)
		s.start(writable)
		s.noError(s.read(s.holder())) // a read does not invalidate the backup
		// The backup is not stale yet, so a migration from it succeeds.
		early := s.configWith(noRows)
		s.noError(migrate(backup, early))
		s.start(writable)
		write()
		if err := migrate(backup, s.configWith(noRows)); err == nil || !strings.Contains(err.Error(), "accepted writes") {
			s.Fatalf("got %v, want a refusal of the older backup", err)
		}
		s.wantStartRefused(early, "lacks its latest writes")
	}
}

// checkEmptiedStoreRefused checks that a running gate refuses requests and backups after all its rows are deleted.
func checkEmptiedStoreRefused(s storeScene) {
	g := s.giveGrant(nil)
	ctx := s.Context()
	holder := s.signedIn(s.holder())
	s.noError(s.vault.Config.Rows.Update(ctx, func(tx storage.Tx) error {
		var keys []string
		err := tx.Scan("", "", func(key string, _ []byte) bool {
			keys = append(keys, strings.Clone(key))
			return true
		})

		for _, key := range keys {
			err = errors.Join(err, tx.Delete(key))
		}
		return err
	}))

	s.errorIs(s.vault.Gate.ReadinessChecks(ctx).Err(), gate.ErrDataMissing)
	s.errorIs(s.vault.Gate.WriteBackup(ctx, new(bytes.Buffer), true), gate.ErrDataMissing)
	for _, err := range []error{s.read(holder), errOf(holder.Holder(ctx)), errOf(holder.Revoke(ctx, g.Name))} {
		s.equal("reason", grant.ReasonOf(err), vault.Unavailable)
	}
}

// Without customers there is nothing to lose, so a start on new, empty stores succeeds.
func TestGateWithoutCustomersMayChangeItsStores(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		s := storeScene{&scene{TB: t, World: w}, w.CreateMissingStores}
		s.vault = w.NewVault(func(c *gate.Config) { c.Revocations = filepath.Join(t.TempDir(), "journal") })
		s.start(s.configWith(noStores))
	})
}

// Two gates that share a database but not their file storage would report each other's uploads as damaged. The second gate must
// refuse to start, even before any file is stored.
func TestSecondGateMustShareFileStorage(t *testing.T) {
	newJournal := func(w *gatetest.World, c *gate.Config) { c.Revocations = filepath.Join(w.T.TempDir(), "journal") }
	newFiles := func(w *gatetest.World, c *gate.Config) {
		c.Blobs = nil
		c.Upstream = nil
		w.CreateMissingStores(c)
	}
	for name, test := range map[string]struct {
		atUpstream, ownJournal, ownFiles, acceptsLoss bool
		want                                          error
	}{
		"a directory each":          {ownJournal: true, ownFiles: true, want: gate.ErrDataMissing},
		"the first has an upstream": {atUpstream: true, ownJournal: true, ownFiles: true, want: gate.ErrDataMissing},
		"one directory":             {ownJournal: true},
		"one upstream":              {atUpstream: true, ownJournal: true},
		"the same gate, moved":      {ownFiles: true},
		"the loss is accepted":      {ownJournal: true, ownFiles: true, acceptsLoss: true},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				w := gatetest.NewForSynctest(t)
				first := w.NewVault(func(c *gate.Config) {
					if test.atUpstream {
						c.Upstream = upstreamOf(t, webDAV(t.TempDir()))
					}
					w.CreateMissingStores(c)
					newJournal(w, c)
					c.Rows = struct{ storage.Rows }{c.Rows} // hides storage.SingleProcessStore
				})

				c := first.Config
				if test.ownJournal {
					newJournal(w, &c)
				} else if err := first.Gate.Close(); err != nil {
					t.Fatal(err)
				}
				if test.ownFiles {
					newFiles(w, &c)
				}
				if test.acceptsLoss {
					c.AcceptLoss = w.Now()
					c.LostParts = []string{gate.PartFiles}
				}

				second, err := gate.New(t.Context(), c)
				if err == nil {
					defer second.Close()
				}
				if !errors.Is(err, test.want) {
					t.Errorf("the second start: got %v, want %v", err, test.want)
				}
			})
		})
	}
}
