//go:build !race

package gate_test

import (
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate/gatetest"
)

// This test limits the row reads, updates, registry requests and allocations of a 1 KB read under a grant whose receipt is
// already stored. If a count falls, lower its budget. Allocations are counted for the whole process, so the test is not parallel.
// The race detector adds allocations of its own.
func TestCostOfSmallRead(t *testing.T) {
	gatetest.RunSerialInSynctest(t, func(t *testing.T) {
		s, rows := countedScene(t)
		content := strings.Repeat("x", 1000)
		s.noError(s.put("f.txt", content))
		token := must(s.shopSession(s.giveGrant(nil)).Token(t.Context())).AccessToken

		r := httptest.NewRequest(http.MethodGet, s.vault.URL+s.path+"/f.txt", nil)
		r.Header.Set("Authorization", "Bearer "+token)
		r.RemoteAddr = "127.0.0.1:1"
		read := func() {
			w := httptest.NewRecorder()
			s.vault.Gate.ServeHTTP(w, r)
			if w.Code != http.StatusOK || w.Body.Len() != len(content) {
				t.Fatalf("got status %d and %.200q, want the file", w.Code, w.Body)
			}
		}
		read() // stores the receipt

		registryRequests := func() int { return s.LookupCount(s.alice.ID) + s.LookupCount(s.shop.ID) + s.LookupCount(s.vault.ID) }
		before := registryRequests()
		rows.reset()
		read()
		s.atMost("rows read", rows.read.Load(), 5)
		s.atMost("updates", rows.updates.Load(), 0)
		s.atMost("requests to the registry", int64(registryRequests()-before), 0)

		// Take the minimum over several runs, to exclude allocations that only refill pools.
		allocations := math.Inf(1)
		for range 20 {
			allocations = min(allocations, testing.AllocsPerRun(1, read))
		}
		s.atMost("allocations", int64(allocations), 112)
	})
}
