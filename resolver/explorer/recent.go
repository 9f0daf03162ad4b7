package explorer

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// recent keeps a value for each country, so that visitors share the work for it.
type recent[V any] struct {
	life    time.Duration
	entries sync.Map // of *entry[V]
}

type entry[V any] struct {
	mu    sync.Mutex // held while the value is made
	value V
	until time.Time
}

// get calls find if the country's value is too old. find does not end when the visitor goes, since others wait for it.
func (r *recent[V]) get(ctx context.Context, c registry.Country, find func(context.Context) V) V {
	stored, _ := r.entries.LoadOrStore(c, new(entry[V]))
	e := stored.(*entry[V])
	e.mu.Lock()
	defer e.mu.Unlock()
	if timeutil.Reached(e.until) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deadline)
		defer cancel()
		e.value = find(ctx)
		e.until = time.Now().Add(r.life)
	}
	return e.value
}
