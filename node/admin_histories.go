package node

import (
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

const (
	// historyCallTime is how long one call verifies histories. The caller keeps the position, so a restart loses only one call.
	historyCallTime = 2 * time.Second

	// historyBurst is how long the verification runs before it pauses for as long, and so how long it can delay a lookup.
	historyBurst = time.Millisecond
)

// verifyHistories serves GET /histories. The position is an identifier, so it travels in the query, which is not logged.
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
