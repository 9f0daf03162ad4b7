package resolver

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/audit"
)

// Lookups with the same seal share one comparison with the stored checkpoint. A node shows a fork, and then serves the original
// seal again. The cached result of that comparison must not hide the fork.
func TestForkIsDetectedDespiteCachedConsistencyCheck(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		exclusive bool
		finder    func(*fixture) *Resolver // returns the resolver that sees the fork
	}{
		"the same resolver sees it": {true, func(f *fixture) *Resolver { return f.resolver }},
		"another resolver on the cache sees it": {false, func(f *fixture) *Resolver {
			f.restart()
			return f.resolver
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, NewMemory(100))
			f.options.ExclusiveCache = c.exclusive
			f.options.Refresh = -1
			f.restart()
			first := f.resolver

			other := f.Fork()
			f.AppendFillerLeaves(3)
			honest := f.publish()
			for range 3 { // the first lookup stores the checkpoint, so only the later ones share a comparison
				f.wantEndpoint(endpoint)
			}

			other.Skew = time.Second
			other.AppendFillerLeaves(7)
			f.node.SetHandler(other.SealAndSnapshot())
			f.resolver = c.finder(f)
			e := f.wantError(f.Alice, Unverifiable, "has forked")
			if e.Lie == nil || e.Lie.Evidence.Claim != audit.Fork {
				t.Fatalf("got %+v, want the evidence of a fork", e)
			}

			f.node.SetHandler(honest)
			f.resolver = first
			f.wantError(f.Alice, Unverifiable, e.Lie.Detail)
		})
	}
}

// A batch has already verified its seal when a separate lookup detects a fork. The batch's remaining lookups must fail too.
func TestPrefetchedBundlesAreRefusedAfterFork(t *testing.T) {
	atDistance(t, func(d *distant) {
		d.options.ExclusiveCache = true
		d.restart()
		other := d.Fork()
		var ids []string
		for range 20 {
			ids = append(ids, string(d.AddCustomer(d.Registry)))
		}
		d.publish()

		batch := d.resolver.NewBatch(ids)
		defer batch.Close()
		find := func(i int) error {
			_, err := d.resolver.Find(d.Context(), ids[i], Query{Batch: batch})
			return err
		}
		const last = 10
		for i := range last {
			if err := find(i); err != nil {
				d.Fatal(err)
			}
		}

		other.Skew = time.Second
		other.AppendFillerLeaves(100)
		d.serve("node", other.SealAndSnapshot())
		d.wantFreshError(d.Alice, Unverifiable, "has forked")

		d.publish()
		for i := last; i < len(ids); i++ {
			if err := find(i); !isMisbehaviour(err) {
				d.Fatalf("lookup %d of the batch: got %v, want the fork", i, err)
			}
		}
	})
}

// logReads counts the reads of stored checkpoints and evidence.
type logReads struct {
	Cache
	count atomic.Int64
}

func (c *logReads) Get(s Shelf, k Key) ([]byte, error) {
	if s == Logs || s == Evidence {
		c.count.Add(1)
	}
	return c.Cache.Get(s, k)
}

func TestCheckpointIsNotRereadFromUnsharedCache(t *testing.T) {
	t.Parallel()
	cache := &logReads{Cache: NewMemory(100)}
	f := newFixture(t, cache)
	f.options.ExclusiveCache = true
	f.options.Refresh = -1
	f.restart()
	for range 3 {
		f.wantEndpoint(endpoint)
	}

	cache.count.Store(0)
	f.wantEndpoint(endpoint)
	if reads := cache.count.Load(); reads > 0 {
		t.Errorf("got %d reads, want none", reads)
	}
}
