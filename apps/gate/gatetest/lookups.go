package gatetest

import (
	"context"
	"sync"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// underWay counts the in-flight registry lookups of a world's gates, including background lookups. The clock must not jump during
// a lookup. After a jump, the gate would reject the response as stale and cache the failure, and the test would get that cached
// failure.
type underWay struct {
	mu    sync.Mutex
	count int
}

func (u *underWay) add(n int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.count += n
}

// The "between" method waits until no lookup is in flight, and then runs f while blocking new lookups.
func (u *underWay) between(f func()) error {
	return testkit.PollUntilOK(context.Background(), testkit.WaitTimeout, testkit.ConditionAsErrorFunc("the end of the gates' look-ups", func() bool {
		u.mu.Lock()
		defer u.mu.Unlock()
		if u.count == 0 {
			f()
		}
		return u.count == 0
	}))
}

// countedTrust counts each lookup as in flight until its context ends. A context without a deadline is not counted, because it
// lives as long as the resolver.
type countedTrust struct {
	resolver.Trust
	underWay *underWay
}

func (t countedTrust) Registry(ctx context.Context, country registry.Country) (resolver.Registry, error) {
	if _, ends := ctx.Deadline(); ends {
		t.underWay.add(1)
		context.AfterFunc(ctx, func() { t.underWay.add(-1) })
	}
	return t.Trust.Registry(ctx, country)
}
