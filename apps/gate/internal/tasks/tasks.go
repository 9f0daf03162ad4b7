package tasks

import (
	"context"
	"sync"
)

// maxTasks limits the number of keys in a Queue, to bound its memory. Further keys are dropped.
const maxTasks = 10_000

// Queue runs background tasks, with one goroutine per key. If RequestRun is called for a task that is already running, the task
// runs once more afterwards. Several such calls cause only one extra run.
type Queue struct {
	added chan string // keys that have no goroutine yet

	mu sync.Mutex
	// pending has a channel for each task's key. The channel holds a value while another run of the task is pending.
	pending map[string]chan struct{}
}

// NewQueue returns an empty queue. Its tasks wait until RunTasks runs.
func NewQueue() *Queue {
	return &Queue{added: make(chan string, maxTasks), pending: map[string]chan struct{}{}}
}

// RequestRun requests a run for taskKey that begins after this call. It never blocks. It does nothing if the queue is nil.
func (q *Queue) RequestRun(taskKey string) {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()

	if pending, ok := q.pending[taskKey]; ok {
		select {
		case pending <- struct{}{}:
		default:
		}
	} else if len(q.pending) < maxTasks {
		q.pending[taskKey] = make(chan struct{}, 1)
		q.added <- taskKey
	}
}

// RunTasks calls run() for each key passed to RequestRun, until ctx is cancelled. A request that arrives during the call causes
// one more call. Alternatively, run() can handle that request itself, by receiving from its "retriggered" channel.
func (q *Queue) RunTasks(ctx context.Context, run func(ctx context.Context, key string, retriggered <-chan struct{})) {
	var all sync.WaitGroup
	defer all.Wait()

	for {
		select {
		case key := <-q.added:
			all.Go(func() {
				retriggered := q.begin(key)
				for ctx.Err() == nil {
					run(ctx, key, retriggered)
					if !q.runAgain(key) {
						return
					}
				}
			})
		case <-ctx.Done():
			return
		}
	}
}

// The begin method returns a key's channel for the key's first run. It empties the channel, because that run covers all triggers
// so far.
func (q *Queue) begin(key string) <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()

	pending := q.pending[key]
	select {
	case <-pending:
	default:
	}
	return pending
}

// runAgain reports whether a key was triggered during its run. If not, it forgets the key.
func (q *Queue) runAgain(key string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()

	select {
	case <-q.pending[key]:
		return true
	default:
		delete(q.pending, key)
		return false
	}
}
