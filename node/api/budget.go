package api

import (
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The memory budget in bytes. A request counts as requestBytes. That covers its goroutine, its buffers, and
// an answer of at most 64 KiB. Until its body has arrived, it counts only as announcedBytes. Longer answers
// and bodies count in addition, with their size.
const (
	DefaultMemoryBytes = 192 << 20
	requestBytes       = 64 << 10
	announcedBytes     = 8 << 10 // for a request whose body has not arrived yet
)

// newBudget returns a budget with metrics under name. what is plural, for the refusal.
func newBudget(m *metrics, name, what string, total, share int64) *limit.Budget {
	refused := m.limited.WithLabelValues(name)
	b := &limit.Budget{Total: total, Share: share, Short: requestBytes, Refuse: func(kind registry.Kind) error {
		refused.Inc()
		detail := "this node has as many " + what + " under way as it can: ask again, or ask another node"
		if kind == registry.Quota {
			detail = "more " + what + " at a time from this address, or from its IPv6 /48, than its share: " +
				"wait for the end of some. See limits at " + wire.PathRegistry
		}
		return &registry.Error{Kind: kind, RetryAfter: wire.RetryBusy, Detail: detail}
	}}
	m.inUse(name, func() float64 { return float64(b.Used()) })
	return b
}
