package updates

import (
	"context"
	"encoding/json/v2"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// The type notices handles the messages with which vaults announce changes. Such a notice is not trusted, and contains no
// address. It only makes the connector read a provider's grant feed, and only if the registry proves that the provider is
// accredited.
type notices struct {
	config Config
	vaults *vaults
	counts *counts

	// A notice about an unknown provider costs a registry lookup, so such notices are rate-limited. The limit per sender keeps
	// one sender from using up the limit that all senders share.
	bySender *limit.RateLimiter
	total    *limit.TokenBuckets[struct{}]
}

func newNotices(c Config, v *vaults, n *counts) *notices {
	return &notices{c, v, n, limit.NewRateLimiter(1, 10), limit.NewTokenBuckets[struct{}](10, 50)}
}

func (n *notices) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var notice vault.Notice
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(10 * time.Second)) // not every ResponseWriter supports deadlines
	err := json.UnmarshalRead(io.LimitReader(r.Body, 1024), &notice)
	provider, badID := registry.ParseID(string(notice.Provider))
	if err != nil || badID != nil {
		http.Error(w, `expected {"provider":"<DID>"}`, http.StatusBadRequest)
		return
	}
	status, wait := n.take(r, provider)
	if wait > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(wait/time.Second)+1))
	}
	w.WriteHeader(status)
}

// The method take handles a notice. It returns the HTTP status, and a retry delay if the notice must be sent again.
func (n *notices) take(r *http.Request, provider registry.ID) (status int, wait time.Duration) {
	n.counts.notices.Add(1)
	if n.vaults.wake(provider) {
		return http.StatusAccepted, 0
	}

	now := time.Now()
	wait = n.bySender.Take(n.config.Clients.Identify(r), 1, now)
	if wait == 0 {
		wait = n.total.Take(struct{}{}, 1, now)
	}

	switch {
	case wait > 0:
		status = http.StatusTooManyRequests
	case n.meet(r.Context(), provider) != nil:
		status = http.StatusServiceUnavailable
		wait = time.Minute
	default:
		return http.StatusAccepted, 0
	}
	n.counts.noticesRefused.Add(1)
	return status, wait
}

// The method meet stores a provider if it is accredited, and ignores it otherwise. Storing a provider starts a reader for its
// grant feed.
func (n *notices) meet(ctx context.Context, provider registry.ID) error {
	p := resolver.Party(n.config.Resolver.Find(ctx, string(provider), resolver.Query{RecordOnly: true}))
	switch {
	case p.ActiveProvider():
		return n.config.Store.FeedCursorStore().FollowGrantFeed(ctx, provider)
	case p.Unproved != nil && p.Unproved.Reason != grant.CountrySuspended:
		return p.Unproved
	}
	return nil
}
