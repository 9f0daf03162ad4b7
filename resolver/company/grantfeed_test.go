package company_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// changes polls the gate's grant feed from a cursor. The empty cursor is the start of the feed.
func (s *scene) changes(after string) company.News {
	return rogue.Must(s.company.Changes(s.Context(), s.vault.ID, after))
}

func TestPollingIdleFeedSendsOneRequest(t *testing.T) {
	s := newScene(t)
	c := s.approval()
	c.Actions = []grant.Action{grant.Read, grant.Subscribe}
	g := s.alice.GiveGrant(s.vault, c)
	s.noError(s.alice.SessionAt(s.vault).Put(t.Context(), s.path, "a.txt", upload("new")))
	var news company.News
	testkit.Eventually(t, "the change is listed", func() bool {
		news = s.changes("")
		return slices.Equal(news.Changed, []grant.Name{g.Name})
	})

	// Poll again, although the feed has no new entries.
	var requests atomic.Int64
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		s.vault.Gate.ServeHTTP(w, r)
	}))

	idle := s.changes(news.Next)
	if want := (company.News{Next: news.Next}); fmt.Sprint(idle) != fmt.Sprint(want) {
		t.Errorf("idle poll: got %+v, want %+v", idle, want)
	}
	if got := requests.Load(); got != 1 {
		t.Errorf("idle poll: got %d requests, want 1", got)
	}
}

// Changes reports an unverifiable receipt in News.Forged, and still returns the other receipts.
func TestGrantFeedSkipsAndReportsForgedReceipt(t *testing.T) {
	s := newScene(t)

	// Creating and revoking a grant produces two receipts.
	rogue.Must(s.alice.SessionAt(s.vault).Revoke(t.Context(), s.alice.GiveGrant(s.vault, s.approval()).Name))

	// Corrupt the first of the two receipts.
	editResponses(s.vault, vault.PathNews, func(status int, body []byte) (int, []byte) {
		return status, []byte(strings.Replace(string(body), `"receipt":"`, `"receipt":"x`, 1))
	})
	news := s.changes("")
	s.wantReason(vault.WrongGate, news.Forged)
	if len(news.Receipts) != 1 || news.Next == "" {
		t.Errorf("got %+v, want the revocation, and a cursor", news)
	}

	// Changes rejects a response that sets "more" without advancing the cursor. Such a response would cause an endless loop.
	editResponses(s.vault, vault.PathNews, replaceText(`"next":`, `"more":true,"next":`))
	s.wantReason(vault.WrongGate, errOf(s.company.Changes(t.Context(), s.vault.ID, news.Next)))
}
