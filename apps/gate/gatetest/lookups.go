package gatetest

import (
	"context"
	"sync"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// underWay counts the look-ups that the gates of a world have begun and not ended. Gates also look records up in the
// background. If the clock jumped meanwhile, the answer would be stale, and the gate would repeat that failure to the test.
type underWay struct {
	mu    sync.Mutex
	count int
}

func (u *underWay) add(n int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.count += n
}

// between runs f when no look-up is under way, and lets none begin meanwhile.
func (u *underWay) between(f func()) error {
	return testkit.Poll(context.Background(), testkit.Patience, testkit.Condition("the end of the gates' look-ups", func() bool {
		u.mu.Lock()
		defer u.mu.Unlock()
		if u.count == 0 {
			f()
		}
		return u.count == 0
	}))
}

// countedTrust counts a look-up until its context ends. A context without a deadline lives as long as the resolver.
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
