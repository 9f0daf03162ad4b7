package explorer

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// recent is a short-lived cache of one value per country, so that visitors share the work of computing it.
type recent[V any] struct {
	life    time.Duration
	entries sync.Map // registry.Country -> *entry[V]
}

type entry[V any] struct {
	mu    sync.Mutex // held while the value is computed
	value V
	until time.Time
}

// get returns the country's cached value. If the value has expired, get first recomputes it with the find function. That call is
// not cancelled when the visitor disconnects, since other visitors may be waiting for it.
func (r *recent[V]) get(ctx context.Context, c registry.Country, find func(context.Context) V) V {
	stored, _ := r.entries.LoadOrStore(c, new(entry[V]))
	e := stored.(*entry[V])
	e.mu.Lock()
	defer e.mu.Unlock()
	if timeutil.IsDue(e.until) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deadline)
		defer cancel()
		e.value = find(ctx)
		e.until = time.Now().Add(r.life)
	}
	return e.value
}
