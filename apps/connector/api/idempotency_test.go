package api_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

func (s *fixture) post(path, key, body string) answer {
	s.Helper()
	return s.send("shop", "POST "+path, body, "Idempotency-Key", key)
}

func (s *fixture) expectFileCount(h *holder, n int) {
	s.Helper()
	if files := rogue.Must(h.SessionAt(h.vault).Files(s.Context(), h.path)); len(files) != n {
		s.Errorf("the strand has %v, want %d files", files, n)
	}
}

// Repeating a POST with the same idempotency key replays the first response, and stores nothing new. A buyer starts with 3 files.
// The body has records for two months, so it adds 2 files.
func TestAppendWithSameIdempotencyKeyIsStoredOnce(t *testing.T) {
	s := newFixture(t)
	h := s.newBuyer(s.vault)
	to := h.apiPath + "/records/purchase"
	body := "\ufeff" + purchase("c", "2021-02") + "\r\n" + purchase("d", "2021-01")
	s.post(to, "", body).expect(400, "Idempotency-Key")
	s.post(to, "k", body+`{"id":"e"}`).expect(400, "record 3")
	s.post(to, "k", body+`{"id`).expect(400, "record 3")
	s.post(to, "k", "").expect(400, "no records")
	s.expectFileCount(h, 3)

	first := s.post(to, "k", body).expect(201, "2021-01.", "2021-02.") // the rejected requests did not use up the key

	// Another connector on the same store replays the response too.
	s.start()
	if again := s.post(to, "k", body).expect(201, first.body); again.Header.Get("Idempotent-Replayed") != "true" {
		t.Error("the answer is not marked as replayed")
	}

	s.post(to, "k", purchase("c", "2021-02")).expect(422, permanentError("key-reused"))
	s.expectFileCount(h, 5)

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
	s.clockOffset.Store(int64(25 * time.Hour))
	s.post(to, "k", "[\n"+purchase("f", "2021-03")+"]").expect(201, "2021-03.")
}

// An idempotency key stays locked until its request ends or the connector's lease expires. The holder starts with one file, so 2
// files mean that the upload was stored once.
func TestIdempotencyKeyIsLockedAcrossConnectors(t *testing.T) {
	s := newFixture(t)
	h := s.newHolder(s.vault, nil)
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
		s.post(h.apiPath+"/files", "k", "bill").expect(503)
		close(done)
	}()
	<-stored

	// A second connector gets the same request.
	s.start()
	s.post(h.apiPath+"/files", "k", "bill").expect(409, temporaryError("in-progress"))
	s.clockOffset.Store(int64(2 * time.Minute)) // the first connector's lease expires
	takeover := s.post(h.apiPath+"/files", "k", "bill").expect(201)

	close(release)
	<-done
	s.post(h.apiPath+"/files", "k", "bill").expect(201, takeover.body)
	s.expectFileCount(h, 2)
}

func TestRetryAfterLostResponseAddsNoDuplicate(t *testing.T) {
	s := newFixture(t)
	files := s.newHolder(s.vault, nil)
	records := s.newBuyer(s.vault)
	appendOnly := s.newHolder(s.vault, func(_ *holder, c *grant.Content) { c.Actions = []grant.Action{grant.Append} })
	s.admit(files, "shop", "files")
	s.admit(appendOnly, "shop", "drop")

	// retryAfterLostResponse sends an append that the gate stores, but whose response is lost. It returns the response to the
	// retry.
	retryAfterLostResponse := func(h *holder, route, body string) answer {
		intercept(s.vault, "POST /"+h.path, func(_ http.ResponseWriter, r *http.Request) {
			s.vault.Gate.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		})
		s.post(h.apiPath+route, "k", body).expect(503, temporaryError("unreachable"), `"cause":"outcome-unknown"`)
		s.vault.SetHandler(s.vault.Gate)
		return s.post(h.apiPath+route, "k", body)
	}

	// A new holder has one file, so 2 files mean that the upload was stored once.
	retryAfterLostResponse(files, "/files", "bill").expect(201)
	s.expectFileCount(files, 2)

	// Without read access, the connector cannot find out whether the first attempt was stored.
	retryAfterLostResponse(appendOnly, "/files", "bill").expect(409, permanentError("outcome-unknown"))
	s.expectFileCount(appendOnly, 2)
	retryAfterLostResponse(records, "/records/purchase", purchase("c", "2021-01")).expect(201)
	if a := s.get(records.apiPath + "/records/purchase"); strings.Count(a.body, `"id":"c"`) != 1 {
		t.Errorf("got the records %s, want the record c once", a.body)
	}
}
