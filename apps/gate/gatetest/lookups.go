package gatetest

import (
	"context"
	"sync"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// underWay counts the in-flight registry lookups of a world's gates, including background lookups. World.AdvanceClock waits for
// them to finish. If the clock jumped during a lookup, the gate would reject the response as stale. It would then cache that
// failure, and return it to the test.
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

// lookupCountingTrust is a resolver.Trust that counts each lookup as in flight until the lookup's context ends. It ignores a
// context without a deadline, because such a context lives as long as the resolver.
type lookupCountingTrust struct {
	resolver.Trust
	underWay *underWay
}

func (t lookupCountingTrust) Registry(ctx context.Context, country registry.Country) (resolver.Registry, error) {
	if _, ends := ctx.Deadline(); ends {
		t.underWay.add(1)
		context.AfterFunc(ctx, func() { t.underWay.add(-1) })
	}
	return t.Trust.Registry(ctx, country)
}
