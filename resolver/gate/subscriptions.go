package gate

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

// A company whose grant has the action subscribe is told how often the files under that grant have changed. A change is
// counted in two steps. The transaction that changes the file marks the grants that cover it, which this file does. The full
// check of a grant may have to ask a registry, so it runs afterwards, in newsFeed.count.

// changeRow is the number of file changes under a grant.
type changeRow struct {
	Count  int64
	Cursor string // the key of its row in the grantee's list of changes
}

// subscribe adds a grant with the action subscribe to the subscribers of its places.
func (t *txn) subscribe(name grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.put(prefixSubscriber+path+" "+string(name), true)
	}
}

// unsubscribe undoes subscribe. Changes that were counted stay listed, because a company that polls late must still learn of
// a change that came before the grant was replaced.
func (t *txn) unsubscribe(name grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.delete(prefixSubscriber + path + " " + string(name))
		t.delete(prefixUncounted + path + " " + string(name))
	}
}

// subscribersOf returns the keys, under prefixSubscriber, of the live grants that cover a file.
func (t *txn) subscribersOf(at target) (keys []string) {
	for _, e := range scan[rawValue](t, prefixSubscriber+at.path+" ", "", 1<<30) {
		var row grantRow
		if getCached(t, prefixGrant+e.key, &row) && row.isLive() && row.Content.Shows(at.name) {
			keys = append(keys, at.path+" "+e.key)
		}
	}
	return keys
}

// markChange marks a file's write or deletion for each subscribed grant. The caller holds the holder's lock.
func (t *txn) markChange(at target) {
	for _, key := range t.subscribersOf(at) {
		var n int64
		t.get(prefixUncounted+key, &n)
		t.put(prefixUncounted+key, n+1)
		t.toCount = append(t.toCount, key)
	}
}

// markChange calls txn.markChange in its own transaction. It is for a file that the upstream has already changed, so it
// ignores the cancellation of ctx.
func (s store) markChange(ctx context.Context, at target) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()

	var keys []string
	err := s.view(ctx, func(t *txn) error {
		keys = t.subscribersOf(at)
		return nil
	})
	if err != nil || keys == nil {
		return err
	}
	return s.update(ctx, at.holder, func(t *txn) error { t.markChange(at); return nil })
}

// nextCursor returns the next key for the list with this prefix. The caller holds the lock of the list's owner, so cursors
// rise in commit order, and a reader skips nothing. Cursors are times, so they keep rising after a restore.
func (t *txn) nextCursor(list string, now time.Time) string {
	var last int64
	t.get(list+"~", &last)
	last = max(last+1, now.UnixMicro())
	t.put(list+"~", last)
	return timeKey(time.UnixMicro(last))
}
