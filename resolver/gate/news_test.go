package gate_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

func subscribed(c *grant.Content) {
	c.Actions = []grant.Action{grant.Read, grant.Append, grant.Subscribe}
	c.Shapes, c.Since = []string{"purchase", "address"}, "2026-01"
}

func (s *scene) grantee() *vault.Session {
	return s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)
}

// domain answers notices in place of the network.
type domain http.HandlerFunc

func (d domain) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	d(w, r)
	return w.Result(), nil
}

// listeningScene has a shop whose domain d answers.
func listeningScene(t *testing.T, noNotices bool, d domain) *scene {
	s := newScene(t, func(c *gate.Config) { c.NoNotices, c.NoticeTransport = noNotices, d })
	s.shop = s.CompanyAt("example.com", nil)
	return s
}

// counts returns a function that lists the counts that have risen since its last call.
func (s *scene) counts() func() string {
	var after string
	return func() string {
		s.wantReason("", s.vault.Gate.CountChanges(s.Context()))
		news, counts := must(s.grantee().News(s.Context(), after)), []int64{}
		for _, c := range news.Changed {
			counts = append(counts, c.Count)
		}
		s.equal(news.Reset, false)
		after = news.Next
		return fmt.Sprint(counts)
	}
}

func TestCompanyIsNotifiedOnlyOfHoldersChanges(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, off := range []bool{false, true} {
			var s *scene
			var posts atomic.Int64
			s = listeningScene(t, off, func(_ http.ResponseWriter, r *http.Request) {
				if got := r.Method + r.URL.Path + string(must(io.ReadAll(r.Body))); got !=
					`POST/.well-known/dcann-notices{"provider":"`+string(s.vault.ID)+`"}` {
					t.Errorf("the notice is %s", got)
				}
				posts.Add(1)
			})
			s.equal(s.vault.Client().Has(vault.FeatureNotices), !off)
			noticed := func(want bool) {
				t.Helper()
				time.Sleep(time.Second) // longer than the gap between two notices
				synctest.Wait()
				s.equal(posts.Swap(0) > 0, want && !off)
			}
			g, other := s.giveGrant(subscribed), s.giveGrant(nil)
			noticed(true)
			s.wantReason("", s.read(s.shopSession(other)))
			must(s.grantee().Revoke(t.Context(), other.Name))
			s.wantReason("", s.put("purchase/2025-12.a.ndjson", "{}"))
			s.wantReason("", s.vault.Gate.CountChanges(t.Context()))
			noticed(false)
			s.wantReason("", s.put("address/current.ndjson", "{}"))
			noticed(true)
			must(s.holder().Revoke(t.Context(), g.Name))
			noticed(true)
		}
	})
}

func TestSilentCompanyDelaysNoRevocation(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		var began, ended atomic.Int64
		s := listeningScene(t, false, func(_ http.ResponseWriter, r *http.Request) {
			began.Add(1)
			defer ended.Add(1)
			<-r.Context().Done()
		})
		g := s.giveGrant(nil)
		synctest.Wait()
		must(s.holder().Revoke(t.Context(), g.Name))
		s.equal([2]int64{began.Load(), ended.Load()}, [2]int64{1, 0})
	})
}

func TestChangeFeedCountsOnlyGrantedFiles(t *testing.T) {
	withEachStore(t, func(s *scene) {
		g, counts := s.giveGrant(subscribed), s.counts()
		s.giveGrant(limitToShapes)
		elsewhere := s.alice.AddStrand(s.vault, "more", registry.Granted, gatetest.Purchases).Strand.Path
		s.wantReason("", s.holder().Put(s.Context(), elsewhere, "address/current.ndjson", textUpload("{}")))
		for _, name := range []string{"a.txt", "purchase/2025-12.a.ndjson", "purchase/notes.txt", "name/current.ndjson"} {
			s.wantReason("", s.put(name, "hers"))
		}
		answer, _ := s.send(s.holder(), "PUT", s.path+"/address/current.ndjson", "{}", "If-Match", `"other"`)
		s.equal(answer.StatusCode, http.StatusPreconditionFailed)
		s.equal(counts(), "[]")

		s.wantReason("", s.put("address/current.ndjson", "{}"))
		s.equal(counts()+counts(), "[1][]")
		s.wantReason("", s.put("purchase/2026-01.a.ndjson", "{}"))
		s.send(s.holder(), "DELETE", s.path+"/address/current.ndjson", "")
		s.wantReason("", s.vault.Gate.RemoveFile(s.Context(), s.path+"/purchase/2026-01.a.ndjson"))
		s.equal(counts(), "[4]")
		s.equal(s.events(s.grantee()), "granted granted")
		s.send(s.shopSession(g), "POST", s.path+"/?shape=purchase&month=2026-02", "{}")
		s.equal(counts(), "[5]")

		must(s.holder().Revoke(s.Context(), g.Name))
		s.wantReason("", s.put("address/current.ndjson", "{}"))
		s.equal(counts(), "[]")
	})
}

func TestChangeFeedCountsOnlyWhileGrantIsValid(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.giveGrant(subscribed)
		counts := s.counts()
		s.shop.Accredit(registry.OrgSuspended, 1)
		s.Refresh()
		s.wantReason("", s.put("address/current.ndjson", "hidden"))
		s.wantReason("", s.vault.Gate.CountChanges(t.Context()))
		s.shop.Accredit(registry.OrgActive, 1)
		s.Refresh()
		s.equal(counts(), "[]")

		s.World.Fail(s.shop.ID, gatetest.Down)
		s.Pass(2 * time.Hour)
		s.wantReason("", s.put("address/current.ndjson", "waits"))
		s.equal(counts(), "[]")
		s.World.Fail(s.shop.ID, nil)
		s.Pass(time.Hour)
		s.vault.Gate = s.vault.Sibling() // it has only the store
		s.equal(counts(), "[1]")
	})
}

func TestChangeFeedReportsResetAfterRestore(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.giveGrant(subscribed)
		var backup bytes.Buffer
		s.wantReason("", s.vault.Gate.Backup(t.Context(), &backup, true))
		seen := must(s.grantee().News(t.Context(), ""))
		for after, reset := range map[string]bool{seen.Next: false, seen.Receipts[0].Cursor: false,
			"ffffffffffffff..0": true, ".ffffffffffffff.0": true} {
			news := must(s.grantee().News(t.Context(), after))
			s.equal([2]bool{news.Reset, len(news.Receipts) == 1}, [2]bool{reset, reset})
		}
		s.wantReason(vault.Invalid, errOf(s.grantee().News(t.Context(), "yesterday")))
		s.wantReason(vault.WrongScope, errOf(s.holder().News(t.Context(), "")))

		s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
		s.Stores(&s.vault.Config)
		must(gate.Restore(t.Context(), &backup, s.vault.Config.Rows, s.vault.Config.Blobs))
		s.vault.Serve(s.vault.Sibling())
		news := must(s.grantee().News(t.Context(), seen.Next))
		s.equal(news.Reset && len(news.Receipts) == 1, true)
		s.equal(must(s.grantee().News(t.Context(), news.Next)).Reset, false)
	})
}

func TestSharedStoreNeedsAnUpgradeForSubscribe(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		rows := must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		t.Cleanup(func() { rows.Close() })
		s := newScene(t, func(c *gate.Config) { c.Rows = struct{ storage.Rows }{rows} })
		c := s.draft()
		c.Actions = append(c.Actions, grant.Subscribe)
		g := must(c.Sign(s.alice.Grant))
		s.equal(s.vault.Client().Has(vault.FeatureSubscribe), false)
		s.wantReason(vault.Invalid, errOf(s.holder().Deposit(t.Context(), g)))
		s.wantReason("", s.vault.Gate.Upgrade(t.Context()))
		s.equal(s.vault.Client().Has(vault.FeatureSubscribe), true)
		s.wantReason("", errOf(s.holder().Deposit(t.Context(), g)))
	})
}
