package gate

import (
	"context"
	"sync"
	"time"
)

// maxTasks limits the memory of a taskQueue. Further keys are dropped.
const maxTasks = 10_000

// taskQueue runs background tasks, with one goroutine per key. Triggers for a key that arrive during its run are coalesced
// into one further run.
type tasks struct {
	added chan string // keys that have no goroutine yet

	mu     sync.Mutex
	wanted map[string]chan struct{} // by key; a channel holds a value while another run is pending
}

func newTasks() *tasks {
	return &tasks{added: make(chan string, maxTasks), wanted: map[string]chan struct{}{}}
}

// trigger asks for a run that begins after this call. It never blocks. It does nothing if the queue is nil.
func (ts *tasks) want(key string) {
	if ts == nil {
		return
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()

	if wanted, ok := ts.wanted[key]; ok {
		select {
		case wanted <- struct{}{}:
		default:
		}
	} else if len(ts.wanted) < maxTasks {
		ts.wanted[key] = make(chan struct{}, 1)
		ts.added <- key
	}
}

// serve calls run for the triggered keys until ctx is cancelled. run may receive from again to handle a pending trigger
// itself, which saves the further run.
func (ts *tasks) serve(ctx context.Context, run func(ctx context.Context, key string, again <-chan struct{})) {
	var all sync.WaitGroup
	defer all.Wait()

	for {
		select {
		case key := <-ts.added:
			all.Go(func() {
				again := ts.begin(key)
				for ctx.Err() == nil {
					run(ctx, key, again)
					if !ts.runAgain(key) {
						return
					}
				}
			})
		case <-ctx.Done():
			return
		}
	}
}

// begin returns a key's channel for its first run. That run covers all triggers so far, so begin empties the channel.
func (ts *tasks) begin(key string) <-chan struct{} {
	ts.mu.Lock()
	defer ts.mu.Unlock()

	wanted := ts.wanted[key]
	select {
	case <-wanted:
	default:
	}
	return wanted
}

// runAgain reports whether a key was triggered during its run. If not, it forgets the key.
func (ts *tasks) runAgain(key string) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()

	select {
	case <-ts.wanted[key]:
		return true
	default:
		delete(ts.wanted, key)
		return false
	}
}

// sleep waits for d. It returns false if ctx is cancelled first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
