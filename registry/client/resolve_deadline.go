package client

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file limits the retries during a country's outage. Unlimited retries would use up the time that Resolve needs for the
// identifiers of other countries.

// outageDeadlines holds the retry deadline of each country that is still down after a retry. A country keeps its first deadline
// while it stays down. A country that recovers gets a new deadline at its next outage.
type outageDeadlines map[registry.Country]time.Time

// deadline returns the retry deadline for a line that has just failed because of an outage in the given country. The result is
// zero if ctx has no deadline.
func (down outageDeadlines) deadline(ctx context.Context, country registry.Country) time.Time {
	end, ok := ctx.Deadline()
	if !ok {
		return time.Time{}
	}
	if deadline, isDown := down[country]; isDown {
		return deadline
	}

	// The retries get half of the remaining time. That share is halved for each other country that is down. The caller therefore
	// keeps at least a quarter of its time, however many outages there are.
	share := time.Until(end) / 2
	for range down {
		share /= 2
	}
	return time.Now().Add(share)
}

// isTooLate reports whether a retry after the given wait would come at or after l.retryUntil.
func (l heldLine) isTooLate(wait time.Duration) bool {
	return !l.retryUntil.IsZero() && wait >= time.Until(l.retryUntil)
}

// beginOutageRetry copies the deadline of each line that will be retried into b.down, under the line's unreachable country. It
// returns the latest of these deadlines, or zero if there is none.
func (b *resolveBatch) beginOutageRetry() (last time.Time) {
	for _, line := range b.held {
		if !line.retried {
			continue
		}
		if line.retryUntil.After(b.down[line.outage]) {
			b.down[line.outage] = line.retryUntil
		}
		if line.retryUntil.After(last) {
			last = line.retryUntil
		}
	}
	return last
}

// endOutageRetries stops retrying each line whose outage deadline would pass during the given wait.
func (b *resolveBatch) endOutageRetries(wait time.Duration) {
	for index, line := range b.held {
		if line.isTooLate(wait) {
			line.retried = false
			b.held[index] = line
		}
	}
}

// lacksProvider reports whether a record lacks an endpoint because of an outage. r may be nil.
func lacksProvider(r *wire.Record) bool {
	return r != nil && slices.ContainsFunc(r.Strands, func(s wire.Strand) bool { return s.Withheld == registry.CountryUnreachable })
}
