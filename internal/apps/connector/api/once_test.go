package api_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// post sends a POST as the shop, with an Idempotency-Key.
func (s *scene) post(path, key, body string) answer {
	s.Helper()
	return s.send("shop", "POST "+path, body, "Idempotency-Key", key)
}

func (s *scene) hasFiles(h *holder, n int) {
	s.Helper()
	if files := rogue.Must(h.At(h.vault).Files(s.Context(), h.path)); len(files) != n {
		s.Errorf("the strand has %v, want %d files", files, n)
	}
}

func TestIdempotencyKeyAppendsOnce(t *testing.T) {
	s := newScene(t)
	h := s.buyer(s.vault)
	to := h.at + "/records/purchase"
	body := "\ufeff" + purchase("c", "2021-02") + "\r\n" + purchase("d", "2021-01")
	s.post(to, "", body).is(400, "Idempotency-Key")
	s.post(to, "k", body+`{"id":"e"}`).is(400, "record 3")
	s.post(to, "k", body+`{"id`).is(400, "record 3")
	s.post(to, "k", "").is(400, "no records")
	s.hasFiles(h, 3)

	first := s.post(to, "k", body).is(201, "2021-01.", "2021-02.") // a refused request has left its key free
	s.start()
	if again := s.post(to, "k", body).is(201, first.body); again.Header.Get("Idempotent-Replayed") != "true" {
		t.Error("the answer is not marked as replayed")
	}

	s.post(to, "k", purchase("c", "2021-02")).is(422, final("key-reused"))
	s.hasFiles(h, 5)

	// The stored keys contain no personal data.
	_ = s.rows.View(s.Context(), func(r storage.Reader) error {
		return r.Scan("api/", "", func(key string, value []byte) bool {
			if row := key + string(value); strings.Contains(row, "Green tea") || strings.Contains(row, string(h.ID)) {
				t.Errorf("got the row %s, want neither the record nor the passport in it", row)
			}
			return true
		})
	})

	// A key expires after a day.
	s.ahead.Store(int64(25 * time.Hour))
	s.post(to, "k", "[\n"+purchase("f", "2021-03")+"]").is(201, "2021-03.")
}

func TestIdempotencyKeyInProgressBlocksSecondConnector(t *testing.T) {
	s := newScene(t)
	h := s.holder(s.vault, nil)
	s.admit(h, "shop", "files")

	// The gate stores the first request's file, and then withholds its response.
	stored := make(chan bool)
	release := make(chan bool)
	done := make(chan bool)
	intercept(s.vault, "POST /"+h.path, func(_ http.ResponseWriter, r *http.Request) {
		s.vault.Gate.ServeHTTP(httptest.NewRecorder(), r)
		close(stored)
		<-release
		panic(http.ErrAbortHandler)
	})

	go func() {
		s.post(h.at+"/files", "k", "bill").is(503)
		close(done)
	}()
	<-stored

	// A second connector gets the same request.
	s.start()
	s.post(h.at+"/files", "k", "bill").is(409, passing("in-progress"))
	s.ahead.Store(int64(2 * time.Minute)) // the first connector counts as dead
	taken := s.post(h.at+"/files", "k", "bill").is(201)

	close(release)
	<-done
	s.post(h.at+"/files", "k", "bill").is(201, taken.body)
	s.hasFiles(h, 2)
}

func TestRetryAfterLostResponseAddsNoDuplicate(t *testing.T) {
	s := newScene(t)
	files := s.holder(s.vault, nil)
	records := s.buyer(s.vault)
	blind := s.holder(s.vault, func(_ *holder, c *grant.Content) { c.Actions = []grant.Action{grant.Append} })
	s.admit(files, "shop", "files")
	s.admit(blind, "shop", "drop")

	// The gate handles the first attempt, but its response is lost. The result is that of the retry.
	lose := func(h *holder, route, body string) answer {
		intercept(s.vault, "POST /"+h.path, func(_ http.ResponseWriter, r *http.Request) {
			s.vault.Gate.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		})
		s.post(h.at+route, "k", body).is(503, passing("unreachable"))
		s.vault.Serve(s.vault.Gate)
		return s.post(h.at+route, "k", body)
	}

	lose(files, "/files", "bill").is(201)
	s.hasFiles(files, 2)
	lose(blind, "/files", "bill").is(409, final("outcome-unknown"))
	s.hasFiles(blind, 2)
	lose(records, "/records/purchase", purchase("c", "2021-01")).is(201)
	if a := s.get(records.at + "/records/purchase"); strings.Count(a.body, `"id":"c"`) != 1 {
		t.Errorf("got the records %s, want the record c once", a.body)
	}
}
