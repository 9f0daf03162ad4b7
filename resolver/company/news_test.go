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

func (s *scene) changes(after string) company.News {
	return rogue.Must(s.company.Changes(s.Context(), s.vault.ID, after))
}

func TestIdleChangesPollCostsOneRequest(t *testing.T) {
	s := newScene(t)
	c := s.approval()
	c.Actions = []grant.Action{grant.Read, grant.Subscribe}
	g := s.alice.Give(s.vault, c)
	s.wantReason("", s.alice.At(s.vault).Put(t.Context(), s.path, "a.txt", upload("new")))
	var news company.News
	testkit.Eventually(t, "the change is listed", func() bool {
		news = s.changes("")
		return slices.Equal(news.Changed, []grant.Name{g.Name})
	})
	var requests atomic.Int64
	s.vault.Serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { requests.Add(1); s.vault.Gate.ServeHTTP(w, r) }))
	if idle := s.changes(news.Next); requests.Load() != 1 || fmt.Sprint(idle) != fmt.Sprint(company.News{Next: news.Next}) {
		t.Errorf("%d requests gave %+v: expected one, and nothing new", requests.Load(), idle)
	}
}

func TestChangesFallsBackToReceiptsAtOlderGate(t *testing.T) {
	for route, edit := range map[string]func(int, []byte) (int, []byte){
		vault.WellKnown: replaceText(`"news"`, `"other"`),
		vault.PathNews:  func(int, []byte) (int, []byte) { return http.StatusNotFound, nil }, // beside a newer sibling
	} {
		t.Run(route, func(t *testing.T) {
			s := newScene(t)
			g := s.alice.Give(s.vault, s.approval())
			editResponses(s.vault, route, edit)
			first := s.changes("")
			rogue.Must(s.alice.At(s.vault).Revoke(t.Context(), g.Name))
			next := s.changes(first.Next + "..0")
			if len(next.Receipts) != 1 || next.Receipts[0].Event != grant.EventRevoked || next.Receipts[0].Fault != nil ||
				next.Next != next.Receipts[0].Cursor+"..0" || s.changes(next.Next).More {
				t.Errorf("got %+v: expected the revocation, and then the end", next)
			}
		})
	}
}

func TestChangesContinuesAfterForgedReceipt(t *testing.T) {
	s := newScene(t)
	rogue.Must(s.alice.At(s.vault).Revoke(t.Context(), s.alice.Give(s.vault, s.approval()).Name))
	editResponses(s.vault, vault.PathNews, func(status int, body []byte) (int, []byte) {
		return status, []byte(strings.Replace(string(body), `"receipt":"`, `"receipt":"x`, 1))
	})
	news := s.changes("")
	s.wantReason(vault.WrongGate, news.Forged)
	if len(news.Receipts) != 1 || news.Next == "" {
		t.Errorf("got %+v: expected the revocation, and a cursor", news)
	}
	editResponses(s.vault, vault.PathNews, replaceText(`"next":`, `"more":true,"next":`))
	s.wantReason(vault.WrongGate, errOf(s.company.Changes(t.Context(), s.vault.ID, news.Next)))
}
