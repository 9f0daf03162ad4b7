package gate_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The function subscribed adds a subscription to a grant. The subscription covers addresses, and the purchases since January
// 2026.
func subscribed(c *grant.Content) {
	c.Actions = []grant.Action{grant.Read, grant.Append, grant.Subscribe}
	c.Shapes = []string{"purchase", "address"}
	c.Since = "2026-01"
}

// The method grantee returns the shop's session with the scope "grantee". That scope lets the shop read its receipts and its
// grant feed.
func (s *scene) grantee() *vault.Session {
	return s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)
}

// The type "domain" is a transport that stands in for the company's web server, to which the gate posts notices.
type domain http.HandlerFunc

func (d domain) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	d(w, r)
	return w.Result(), nil
}

// listeningScene returns a scene whose gate sends the shop's notices to d.
func listeningScene(t *testing.T, noNotices bool, d domain) *scene {
	s := newScene(t, func(c *gate.Config) {
		c.NoNotices = noNotices
		c.NoticeTransport = d
	})

	s.shop = s.NewCompanyWithDomain("example.com", nil)
	return s
}

// The method counts returns a function that polls the grant feed. For each grant that has new changes, a poll returns the grant's
// total number of changes so far.
func (s *scene) counts() func() string {
	var after string
	return func() string {
		s.noError(s.vault.Gate.CountChanges(s.Context()))
		news := must(s.grantee().News(s.Context(), after))
		counts := []int64{}
		for _, c := range news.Changed {
			counts = append(counts, c.Count)
		}
		s.equal("reset", news.Reset, false)
		after = news.Next
		return fmt.Sprint(counts)
	}
}

// The gate posts a notice to a company when the holder deposits or revokes the company's grant, or changes a subscribed file.
// With NoNotices set, it posts none.
func TestCompanyIsNotifiedOnlyOfChangesByHolder(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, off := range []bool{false, true} {
			var s *scene
			var posts atomic.Int64
			s = listeningScene(t, off, func(_ http.ResponseWriter, r *http.Request) {
				got := r.Method + r.URL.Path + string(must(io.ReadAll(r.Body)))
				want := `POST/.well-known/dcann-notices{"provider":"` + string(s.vault.ID) + `"}`
				if got != want {
					t.Errorf("notice: got %s, want %s", got, want)
				}
				posts.Add(1)
			})

			s.equal("has FeatureNotices", s.vault.Client().Has(vault.FeatureNotices), !off)
			noticed := func(want bool) {
				t.Helper()
				time.Sleep(time.Second) // wait longer than the gap between two notices
				synctest.Wait()
				s.equal("notice was sent", posts.Swap(0) > 0, want && !off)
			}

			g := s.giveGrant(subscribed)
			other := s.giveGrant(nil)
			noticed(true)

			// No notice for the company's own actions, or for a file outside its grant.
			s.noError(s.read(s.shopSession(other)))
			must(s.grantee().Revoke(t.Context(), other.Name))
			s.noError(s.put("purchase/2025-12.a.ndjson", "{}"))
			s.noError(s.vault.Gate.CountChanges(t.Context()))
			noticed(false)

			// A notice for a file inside the grant, and for the holder's revocation.
			s.noError(s.put("address/current.ndjson", "{}"))
			noticed(true)
			must(s.holder().Revoke(t.Context(), g.Name))
			noticed(true)
		}
	})
}

func TestUnresponsiveCompanyDoesNotDelayRevocation(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var began, ended atomic.Int64
		s := listeningScene(t, false, func(_ http.ResponseWriter, r *http.Request) {
			began.Add(1)
			defer ended.Add(1)
			<-r.Context().Done()
		})

		g := s.giveGrant(nil)
		synctest.Wait()
		must(s.holder().Revoke(t.Context(), g.Name))

		// The revocation request has returned, although the first notice is still hanging.
		s.equal("notices begun", began.Load(), int64(1))
		s.equal("notices ended", ended.Load(), int64(0))
	})
}

// The feed has a running total of changes for each subscribed grant. "[4]" is one grant with four changes so far, and "[]" is a
// poll with no new changes.
func TestGrantFeedIncludesOnlyChangesToGrantedFiles(t *testing.T) {
	withEachStore(t, func(s *scene) {
		g := s.giveGrant(subscribed)
		counts := s.counts()
		s.giveGrant(limitToShapes)

		// Not counted: another strand, files outside the grant, and a failed write.
		elsewhere := s.alice.AddStrand(s.vault, "more", registry.Granted, gatetest.Purchases).Strand.Path
		s.noError(s.holder().Put(s.Context(), elsewhere, "address/current.ndjson", textUpload("{}")))
		for _, name := range []string{"a.txt", "purchase/2025-12.a.ndjson", "purchase/notes.txt", "name/current.ndjson"} {
			s.noError(s.put(name, "hers"))
		}
		answer, _ := s.send(s.holder(), "PUT", s.path+"/address/current.ndjson", "{}", "If-Match", `"other"`)
		s.equal("HTTP status", answer.StatusCode, http.StatusPreconditionFailed)
		s.equal("counts after changes outside the grant", counts(), "[]")

		// Counted: writes, deletions, the provider's removals and appends.
		s.noError(s.put("address/current.ndjson", "{}"))
		s.equal("change counts of two polls", counts()+counts(), "[1][]")
		s.noError(s.put("purchase/2026-01.a.ndjson", "{}"))
		s.send(s.holder(), "DELETE", s.path+"/address/current.ndjson", "")
		s.noError(s.vault.Gate.RemoveFile(s.Context(), s.path+"/purchase/2026-01.a.ndjson"))
		s.equal("counts after three more changes", counts(), "[4]")
		s.equal("receipts", s.events(s.grantee()), "granted granted")
		s.send(s.shopSession(g), "POST", s.path+"/?shape=purchase&month=2026-02", "{}")
		s.equal("counts after the append", counts(), "[5]")

		// Nothing is counted after a revocation.
		must(s.holder().Revoke(s.Context(), g.Name))
		s.noError(s.put("address/current.ndjson", "{}"))
		s.equal("counts after the revocation", counts(), "[]")
	})
}

func TestGrantFeedListsRevocationAheadOfQueuedChanges(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		var last *grant.Grant
		for i := range 101 {
			last = s.giveGrant(func(c *grant.Content) {
				subscribed(c)
				c.Nonce = fmt.Sprint(i)
			})
		}
		s.noError(s.put("address/current.ndjson", "{}"))
		s.noError(s.vault.Gate.CountChanges(t.Context()))

		first := must(s.grantee().News(t.Context(), ""))
		s.equal("changes in the first page, and more", fmt.Sprint(len(first.Changed), first.More), "100 true")
		must(s.holder().Revoke(t.Context(), last.Name))
		second := must(s.grantee().News(t.Context(), first.Next))
		s.equal("changes and receipts in the second", fmt.Sprint(len(second.Changed), len(second.Receipts)), "1 1")
	})
}

func TestGrantFeedIncludesChangesOnlyWhileGrantIsValid(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.giveGrant(subscribed)
		counts := s.counts()

		// A change while the company is suspended is never counted.
		s.shop.PublishAccreditation(registry.OrgSuspended, 1)
		s.ExpireCaches()
		s.noError(s.put("address/current.ndjson", "hidden"))
		s.noError(s.vault.Gate.CountChanges(t.Context()))
		s.shop.PublishAccreditation(registry.OrgActive, 1)
		s.ExpireCaches()
		s.equal("counts after the suspension", counts(), "[]")

		// A change while the company's registry is down is counted later.
		s.World.SetLookupFault(s.shop.ID, gatetest.RespondUnavailable)
		s.AdvanceClock(2 * time.Hour)
		s.noError(s.put("address/current.ndjson", "waits"))
		s.equal("counts during the outage", counts(), "[]")
		s.World.SetLookupFault(s.shop.ID, nil)
		s.AdvanceClock(time.Hour)
		s.vault.Gate = s.vault.StartAnotherGate() // a new gate, with no state in memory
		s.equal("counts after the outage", counts(), "[1]")
	})
}

func TestGrantFeedAnnouncesResetAfterRestore(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.giveGrant(subscribed)
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(t.Context(), &backup, true))
		seen := must(s.grantee().News(t.Context(), ""))

		// A cursor beyond the end of the feed resets it, so the one receipt is listed again.
		for after, reset := range map[string]bool{
			seen.Next:               false,
			seen.Receipts[0].Cursor: false,
			"ffffffffffffff..0":     true,
			".ffffffffffffff.0":     true,
		} {
			news := must(s.grantee().News(t.Context(), after))
			s.equal("reset for the cursor "+after, news.Reset, reset)
			s.equal("receipt is listed again", len(news.Receipts) == 1, reset)
		}

		s.wantReason(vault.Invalid, errOf(s.grantee().News(t.Context(), "yesterday")))
		s.wantReason(vault.WrongScope, errOf(s.holder().News(t.Context(), "")))

		// A cursor from before a restore also resets the feed.
		s.restoreFrom(backup.Bytes())
		receipts, _, resets := s.readGrantFeed(seen.Next)
		s.equal("resets", resets, 1)
		s.equal("receipts listed again", len(receipts), 1)
	})
}

// readGrantFeed reads the shop's grant feed to its end. It returns the receipts' cursors, the next cursor, and the number of
// pages that had Reset set.
func (s *scene) readGrantFeed(after string) (receipts []string, next string, resets int) {
	for {
		news := must(s.grantee().News(s.Context(), after))
		if news.Reset {
			resets++
		}
		for _, line := range news.Receipts {
			receipts = append(receipts, line.Cursor)
		}

		after = news.Next
		if !news.More {
			return receipts, after, resets
		}
	}
}

// restoreFrom replaces the gate by one that was restored from a backup.
func (s *scene) restoreFrom(backup []byte) {
	s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
	s.CreateMissingStores(&s.vault.Config)
	must(gate.Restore(s.Context(), bytes.NewReader(backup), s.vault.Config.Rows, s.vault.Config.Blobs, gate.RestoreOptions{}))
	s.vault.SetHandler(s.vault.StartAnotherGate())
}

func TestRestoreRewindsGrantFeedOnlyToBackupTime(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		wait := func(d time.Duration) { // AdvanceClock alone is not enough, because a restore reads time.Now
			time.Sleep(d)
			s.AdvanceClock(0)
		}
		backUp := func() []byte {
			var backup bytes.Buffer
			s.noError(s.vault.Gate.WriteBackup(t.Context(), &backup, true))
			return backup.Bytes()
		}

		// Three receipts are written: one before each of the two backups, and a last one that the restores will lose.
		s.giveGrant(subscribed)
		wait(2 * time.Minute)
		older := backUp()
		_, behind, _ := s.readGrantFeed("")
		s.giveGrant(nil)
		wait(2 * time.Minute)
		newer := backUp()
		_, upToDate, _ := s.readGrantFeed("")
		wait(2 * time.Minute)
		s.giveGrant(nil)
		s.noError(s.put("address/current.ndjson", "{}"))
		s.noError(s.vault.Gate.CountChanges(t.Context()))
		all, ahead, _ := s.readGrantFeed("")

		// The operator first restores the older backup. The shop then reads a receipt that exists only in that restored store.
		s.restoreFrom(older)
		wait(2 * time.Minute)
		s.giveGrant(nil)
		_, astray, _ := s.readGrantFeed(behind)

		s.restoreFrom(newer)
		wait(time.Second)
		s.giveGrant(nil)
		now, _, _ := s.readGrantFeed("")
		s.equal("receipts that have survived", fmt.Sprint(now[:2]), fmt.Sprint(all[:2]))

		for name, c := range map[string]struct {
			after string
			want  []string
		}{
			"behind the backup":     {behind, now[1:]},
			"at the backup":         {upToDate, now[2:]},
			"in the lost span":      {ahead, now[2:]},
			"after another restore": {astray, now},
		} {
			got, next, resets := s.readGrantFeed(c.after)
			s.equal("receipts for a cursor "+name, fmt.Sprint(got), fmt.Sprint(c.want))
			s.equal("resets for a cursor "+name, resets, 1)
			_, _, resets = s.readGrantFeed(next)
			s.equal("later resets for a cursor "+name, resets, 0)

			// A client that does not send "rewind=short" gets the whole feed again. Session.News always sends that parameter.
			_, body := s.send(s.grantee(), http.MethodGet, vault.PathNews+"?after="+c.after, "")
			var page vault.News
			s.noError(json.Unmarshal([]byte(body), &page))
			s.equal("full rewind for a cursor "+name, fmt.Sprint(page.Reset, len(page.Receipts)), fmt.Sprint(true, len(now)))
		}

		// A page with Reset must have no receipts, because a client would mistake each one for the first receipt of its grant.
		s.equal("receipts beside Reset", len(must(s.grantee().News(t.Context(), ahead)).Receipts), 0)
	})
}

func TestGrantFeedKeepsPositionAfterRollbackAndMigration(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		s.giveGrant(nil)
		s.AdvanceClock(time.Minute)
		_, after, _ := s.readGrantFeed("")

		s.loseAFile()
		s.AdvanceClock(time.Second)
		again, after, resets := s.readGrantFeed(after)
		s.equal("receipts and resets after a rollback", fmt.Sprint(len(again), resets), "0 1")

		// The migration loses the receipt of a revocation that happens after its backup.
		revoked := s.giveGrant(func(c *grant.Content) { c.Nonce = "r" })
		lastWritten, after, _ := s.readGrantFeed(after)
		s.restart(func(c *gate.Config) { c.ReadOnly = true })
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(t.Context(), &backup, false))
		must(s.holder().Revoke(t.Context(), revoked.Name))
		_, ahead, _ := s.readGrantFeed(after)

		rows := must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		t.Cleanup(func() { rows.Close() })
		time.Sleep(2 * time.Minute)
		s.AdvanceClock(0)
		must(gate.MigrateFromBackup(t.Context(), &backup, rows, nil, s.vault.Config.Revocations))

		s.restart(func(c *gate.Config) {
			c.ReadOnly = false
			c.Rows = rows
		})
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		added, _, resets := s.readGrantFeed(after)
		s.equal("resets after a migration", resets, 1)
		s.equal("old receipts come again", slices.Contains(added, lastWritten[0]), false)
		again, _, _ = s.readGrantFeed(ahead)
		s.equal("receipts for a lost cursor", fmt.Sprint(again), fmt.Sprint(slices.Concat(lastWritten, added)))
	})
}
