package lookup

import (
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The memory budget limits the bytes that all requests in flight may hold. Each request reserves RequestBytes, which covers
// its goroutine, its buffers, and a response of up to 64 KiB. Longer bodies and responses reserve their size in addition.
const (
	DefaultMemoryBytes = 192 << 20
	RequestBytes       = 64 << 10
	PendingBodyBytes   = 8 << 10 // reserved in place of RequestBytes until the body has arrived
)

// The type cost says how much of its client's rate limit a request consumes, and how many bytes the request reserves in the
// memory budget.
type cost struct {
	requests float64
	bytes    int64
}

var (
	requestCost = cost{requests: 1, bytes: RequestBytes}
	fileCost    = cost{requests: 1.0 / 20, bytes: 16 << 10} // low, because all requests share the file's bytes and nothing is rendered
)

// newBudget returns a limit on what the requests in flight may hold at a time, such as bytes or open streams. total is the limit
// for all clients together, and share is the limit for one IP address. name is the budget's label in the metrics. The "what"
// argument describes the resource in error messages, such as "streams of events".
func newBudget(m *metrics, name, what string, total, share int64) *limit.ResourceBudget {
	refused := m.limited.WithLabelValues(name)
	b := &limit.ResourceBudget{Total: total, Share: share, MaxSmall: RequestBytes, Refuse: func(kind registry.Kind) error {
		refused.Inc()
		detail := "this server is at its limit for concurrent " + what + ": retry, or use another server"
		why := cause.Overloaded
		if kind == registry.Quota { // the client's share is used up, not the total
			why = cause.RateLimit
			detail = "too many concurrent " + what + " from this address, or from its IPv6 /48: " +
				"wait for some to finish. See limits at " + wire.PathRegistry
		}
		return &registry.Error{Kind: kind, RetryAfter: wire.RetryBusy, Detail: detail, Cause: why}
	}}
	m.inUse(name, func() float64 { return float64(b.Used()) })
	return b
}
