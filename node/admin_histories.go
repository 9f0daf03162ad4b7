package node

import (
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

const (
	// historyCallTime is how long one GET /histories call verifies records. The client passes a cursor from each call to the
	// next, so a restart of the node loses only one call's work.
	historyCallTime = 2 * time.Second

	// The verification runs for historyBurst, and then pauses for just as long. The pauses limit how long the verification can
	// delay a lookup.
	historyBurst = time.Millisecond
)

// verifyHistories serves GET /histories. The cursor is a record's identifier, which must not be logged. The client sends the
// cursor in the query string, because query strings are never logged.
func verifyHistories(s *session, r *http.Request) (any, error) {
	began := time.Now()
	resumed := began
	pace := func() bool {
		if worked := time.Since(resumed); worked >= historyBurst {
			timeutil.Sleep(r.Context(), worked)
			resumed = time.Now()
		}
		return time.Since(began) < historyCallTime
	}

	return s.store.Log().VerifyHistories(r.Context(), registry.ID(r.URL.Query().Get("after")), pace)
}
