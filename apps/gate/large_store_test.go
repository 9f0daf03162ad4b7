package gate_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// These tests check that routine work stays cheap at a gate with many customers, many files or a long journal.

// scanCounter counts full scans of the account rows, whose keys begin with "a/".
type scanCounter struct {
	storage.Rows
	scans atomic.Int64
}

func (c *scanCounter) View(ctx context.Context, fn func(storage.Reader) error) error {
	return c.Rows.View(ctx, func(r storage.Reader) error { return fn(countedReader{r, &c.scans}) })
}

type countedReader struct {
	storage.Reader
	scans *atomic.Int64
}

func (r countedReader) Scan(prefix, after string, fn func(string, []byte) bool) error {
	if prefix == "a/" && after == "" && !inPacedPass() {
		r.scans.Add(1)
	}
	return r.Reader.Scan(prefix, after, fn)
}

// inPacedPass reports whether the caller is a background scan, such as the monthly metering. The tests do not count such scans,
// which begin at an arbitrary time and do not delay startup.
func inPacedPass() bool { return bytes.Contains(debug.Stack(), []byte("/internal/storewalk.")) }

// onDirectory returns a scene with a journal, whose gate stores files in a directory.
func onDirectory(t *testing.T) storeScene {
	w := gatetest.NewForSynctest(t)
	return storeSceneIn(w, w.CreateMissingStores)
}

// scansAtStart starts the gate, and returns how many times it scanned the accounts.
func (s storeScene) scansAtStart(c gate.Config) int64 {
	counter := &scanCounter{Rows: c.Rows}
	c.Rows = counter
	s.start(c)
	return counter.scans.Load()
}

// To replay a deletion, the gate must scan all accounts. Its first start skips that scan if the restore has already replayed the
// whole journal. The deleted file must stay deleted whether or not the scan is skipped.
func TestJournalIsNotReplayedAgainAfterRestore(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		copyOf func(journal string) string // returns the journal to pass to the restore
		scans  int64
	}{
		"the same journal": {strings.Clone, 0},
		"a torn copy":      {func(j string) string { return j[:len(j)-20] }, 1},
		"another history": {func(j string) string {
			header, rest, _ := strings.Cut(j, "\n")
			return header + strings.Repeat("\n", len(rest)+1)
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := onDirectory(t)
				backup := s.backup(true)
				s.noError(s.holder().Delete(t.Context(), s.path, "a.txt"))
				s.stop()

				to := s.configWith(noStores)
				journal := c.copyOf(string(must(os.ReadFile(to.Revocations))))
				must(gate.Restore(t.Context(), bytes.NewReader(backup), to.Rows, to.Blobs,
					gate.RestoreOptions{Journals: []io.Reader{strings.NewReader(journal)}}))
				s.equal("account scans", s.scansAtStart(to), c.scans)
				s.wantReason(vault.NotFound, s.read(s.holder()))
			})
		})
	}
}

func TestGateDoesNotScanAccountsAfterCrash(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onDirectory(t)
		s.noError(s.holder().Delete(t.Context(), s.path, "a.txt"))
		s.noError(s.vault.Gate.Crash())
		s.equal("account scans", s.scansAtStart(s.vault.Config), int64(0))
	})
}

// A restore scans the accounts only once, even if the journal is too long to be replayed in memory or in one batch.
func TestReplayOfLongJournalScansAccountsOnce(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onDirectory(t)

		// Customers 0, 1 and 2 each get the files "0" and "1".
		s.noError(s.vault.Gate.AddCustomers(t.Context(), 3, 2, func(string) {}))
		backup := s.backup(false)
		to := s.configWith(noRows)
		journal := string(must(os.ReadFile(to.Revocations))) + gate.EraseJournalLine(1) + gate.DeletionJournalLine(0, "0") +
			strings.Repeat(gate.DeletionJournalLine(0, "gone"), 100_000) + gate.DeletionJournalLine(0, "1") + gate.DeletionJournalLine(2, "0")

		// The journal deletes five of the three customers' six files.
		counter := &scanCounter{Rows: to.Rows}
		options := gate.RestoreOptions{Journals: []io.Reader{strings.NewReader(journal)}, TempDir: t.TempDir()}
		must(gate.Restore(t.Context(), bytes.NewReader(backup), counter, nil, options))
		s.equal("account scans", counter.scans.Load(), int64(1))
		s.equal("remaining rows", rowsWith(to.Rows, "f/accounts/"), "f/accounts/0000002/1\n")
		s.equal("temporary files", len(must(os.ReadDir(options.TempDir))), 0)
	})
}

// listCounter counts the listings of all blobs.
type listCounter struct {
	*dir.Store
	listings atomic.Int64
}

func (c *listCounter) ListFrom(ctx context.Context, position string, fn func(name, position string) error) error {
	c.listings.Add(1)
	return c.Store.ListFrom(ctx, position, fn)
}

// Listing all blobs is expensive, so pending erasures share one listing in the background, even with two gates.
func TestBlobsAreListedOnceForAllPendingErasures(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onDirectory(t)
		ctx := t.Context()
		blobs := &listCounter{Store: s.vault.Config.Blobs.(*dir.Store)}
		customers := s.restart(func(c *gate.Config) { c.Blobs = blobs })
		g := s.vault.Gate
		s.noError(g.AddCustomers(ctx, 500, 0, nil))
		sibling := s.vault.Config
		sibling.Revocations += "-sibling"
		s.startIdleGate(sibling)

		// Erase three passports, each with an orphan: a blob that no row refers to. Another customer's orphan must be kept.
		bob := s.NewPassport()
		code, _ := s.invite(gate.Profile{Label: "Bob Berg"})
		must(bob.SessionAt(s.vault).Place(ctx, "bob", code))
		s.noError(bob.SessionAt(s.vault).Delete(ctx, s.addFolderWithFile(bob, "bob"), "bob"))
		s.noError(blobs.Put(ctx, g.OrphanName(gate.CustomerID(0)), strings.NewReader("another's")))
		unknown := gate.CustomerID(-1)

		for _, id := range []registry.ID{s.alice.ID, bob.ID, unknown} {
			s.noError(blobs.Put(ctx, g.OrphanName(id), strings.NewReader("orphan")))
			s.equal("BeginErase", must(customers.BeginErase(ctx, id)), gate.EraseResult{Known: id != unknown, Searching: true})
		}

		s.equal("blob listings", blobs.listings.Load(), int64(0))
		s.equal("stored files", s.storedFiles(), "another's orphan orphan orphan")
		s.equal("pending erasures", must(g.MaintenanceBacklog(ctx)).Erasures, 3)

		// Alice joins again before the background scan.
		blobs.listings.Store(0) // do not count the listing made by storedFiles
		s.noError(s.holder().Delete(ctx, s.addFolderWithFile(s.alice, "again"), "again"))
		time.Sleep(2 * time.Minute)
		s.equal("blob listings", blobs.listings.Load(), int64(1))
		s.equal("stored files", s.storedFiles(), "again another's")
		s.equal("pending erasures", must(g.MaintenanceBacklog(ctx)).Erasures, 0)
		s.equal("remaining rows", rowsWith(sibling.Rows, string(bob.ID)), "")
		s.equal("remaining rows", rowsWith(sibling.Rows, "Bob Berg"), "")
		s.equal("pending purges", strings.Count(rowsWith(sibling.Rows, "/purge/"+string(s.alice.ID)), "\n"), 1)
	})
}

func TestGateCompletesEraseJobsFromEarlierRelease(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onDirectory(t)
		c := s.vault.Config
		erased := gate.CustomerID(0)
		s.noError(c.Blobs.Put(t.Context(), s.vault.Gate.OrphanName(erased), strings.NewReader("orphan")))

		// Schedule the two jobs that an earlier release used to finish an erase. Both are overdue.
		s.noError(c.Rows.Update(t.Context(), func(tx storage.Tx) error {
			const due = "d/00000000000001/"
			value := must(cbor.Marshal(true))
			return errors.Join(tx.Put(due+"orphans/"+gate.PassportAlias(erased), value), tx.Put(due+"wipe/", value))
		}))

		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		s.equal("stored files", s.storedFiles(), "")
		s.equal("pending erasures", must(s.vault.Gate.MaintenanceBacklog(t.Context())).Erasures, 0)
	})
}

// slowBlobs takes a second to open a blob.
type slowBlobs struct{ storage.Blobs }

func (b slowBlobs) Open(ctx context.Context, name string) (io.ReadSeekCloser, error) {
	time.Sleep(time.Second)
	return b.Blobs.Open(ctx, name)
}

// The vault has 122 files: "a.txt", "cut", and 120 more. Each takes a second to open, so 64 workers need two seconds.
func TestLargeVaultIsCheckedInParallel(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onDirectory(t)
		ctx := t.Context()
		s.noError(s.put("cut", "12"))
		s.setBlob(s.blobOf("cut"), "1")
		s.restart(func(c *gate.Config) { c.Blobs = slowBlobs{c.Blobs} })
		g := s.vault.Gate
		s.noError(g.StopBackground(ctx))
		s.noError(g.AddFiles(ctx, s.path, 120, func(i int) string { return fmt.Sprint(i) }))

		// Fake a huge vault, because the integrity check scales its number of workers with the vault's size.
		s.noError(g.SetHeldFiles(ctx, s.alice.ID, 1e9))

		began := time.Now()
		s.noError(g.ResumeIntegrityCheck(ctx))
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("122 files took %s on the virtual clock, want two rounds of 64", took)
		}
		s.equal("damaged files", s.damagedFiles(), "cut:size")
		passes := must(g.MaintenanceBacklog(ctx)).Passes
		s.equal("items", passes[len(passes)-1].Items, int64(122))
	})
}
