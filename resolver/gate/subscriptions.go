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
func (t *rows) subscribe(name grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.put(subscribers+path+" "+string(name), true)
	}
}

// unsubscribe undoes subscribe. Changes that were counted stay listed, because a company that polls late must still learn of
// a change that came before the grant was replaced.
func (t *rows) unsubscribe(name grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.delete(subscribers + path + " " + string(name))
		t.delete(uncounted + path + " " + string(name))
	}
}

// subscribersOf returns the keys, under prefixSubscriber, of the live grants that cover a file.
func (t *rows) shownTo(at target) (keys []string) {
	for _, e := range scan[anyValue](t, subscribers+at.path+" ", "", 1<<30) {
		var row grantRow
		if recall(t, grants+e.key, &row) && row.counts() && row.Content.Shows(at.name) {
			keys = append(keys, at.path+" "+e.key)
		}
	}
	return keys
}

// markChange marks a file's write or deletion for each subscribed grant. The caller holds the holder's lock.
func (t *rows) markChange(at target) {
	for _, key := range t.shownTo(at) {
		var n int64
		t.get(uncounted+key, &n)
		t.put(uncounted+key, n+1)
		t.marked = append(t.marked, key)
	}
}

// markChange calls txn.markChange in its own transaction. It is for a file that the upstream has already changed, so it
// ignores the cancellation of ctx.
func (s store) markChange(ctx context.Context, at target) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()

	var keys []string
	err := s.view(ctx, func(t *rows) error {
		keys = t.shownTo(at)
		return nil
	})
	if err != nil || keys == nil {
		return err
	}
	return s.update(ctx, at.holder, func(t *rows) error { t.markChange(at); return nil })
}

// nextCursor returns the next key for the list with this prefix. The caller holds the lock of the list's owner, so cursors
// rise in commit order, and a reader skips nothing. Cursors are times, so they keep rising after a restore.
func (t *rows) nextCursor(list string, now time.Time) string {
	var last int64
	t.get(list+"~", &last)
	last = max(last+1, now.UnixMicro())
	t.put(list+"~", last)
	return timeKey(time.UnixMicro(last))
}
