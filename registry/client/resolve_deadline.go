package client

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file keeps the retries of outages from using up the deadline of Resolve, which the other rows need too.

// outageDeadlines says when the retries end for each country that has been retried, and has not returned. So a country that stays
// down gets its time only once, and one that has returned gets new time for its next outage.
type outageDeadlines map[registry.Country]time.Time

// deadline returns when the retries end for a row that has just met an outage. It is zero if ctx has no deadline.
func (down outageDeadlines) deadline(ctx context.Context, country registry.Country) time.Time {
	end, ok := ctx.Deadline()
	if !ok {
		return time.Time{}
	}
	if deadline, isDown := down[country]; isDown {
		return deadline
	}

	// Each country that is down halves the share again. So any number of them leave a quarter of the time.
	share := time.Until(end) / 2
	for range down {
		share /= 2
	}
	return time.Now().Add(share)
}

// isTooLate reports whether a retry of the line's outage after this wait would leave the caller too little time.
func (l heldLine) isTooLate(wait time.Duration) bool {
	return !l.retryUntil.IsZero() && wait >= time.Until(l.retryUntil)
}

// beginOutageRetry notes the countries that the next request retries. It returns the last of their deadlines, or zero.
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

// endOutageRetries makes the answers final whose outages have no time for a retry after this wait.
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
