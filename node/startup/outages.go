package startup

import (
	"errors"
	"sync"
	"time"

	"github.com/dcann/dcann/node/peerrpc"
)

// outageTTL is how long a failed call is remembered. A node that needs a peer calls it more often than this, so a lasting outage
// is not forgotten.
const outageTTL = 15 * time.Second

// The type outages tracks the peers that do not respond to calls. It is safe for concurrent use. The zero value is ready to use.
type outages struct {
	mu     sync.Mutex
	byName map[string]outage
}

// outage is an unbroken series of unanswered calls to one peer.
type outage struct {
	first, last time.Time
	err         error // the last call's error
}

// The method record saves the result of a call. Any response ends an outage, even an error response.
func (o *outages) record(name string, err error) {
	unreached, failed := errors.AsType[*peerrpc.UnreachableError](err)

	o.mu.Lock()
	defer o.mu.Unlock()

	if !failed {
		delete(o.byName, name)
		return
	}

	now := time.Now()
	current := outage{first: now, last: now, err: unreached.Cause}
	if previous := o.byName[name]; now.Sub(previous.last) < outageTTL {
		current.first = previous.first
	}

	if o.byName == nil {
		o.byName = make(map[string]outage)
	}
	o.byName[name] = current
}

func (o *outages) of(name string) (time.Duration, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	current := o.byName[name]
	if time.Since(current.last) >= outageTTL {
		return 0, nil
	}
	return current.last.Sub(current.first), current.err
}
