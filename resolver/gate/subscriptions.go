package gate

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

// A change of a file is counted in two steps. The update that changes the file marks the grants that show it. The full
// check of a grant may have to ask a registry, so it runs afterwards, in newsFeed.count.

// changeRow is the count of a grant's changes.
type changeRow struct {
	Count  int64
	Cursor string // its row in the grantee's list
}

// subscribe adds a grant with the action subscribe to the subscribers of its places.
func (t *rows) subscribe(name grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.put(subscribers+path+" "+string(name), true)
	}
}

// unsubscribe undoes subscribe. What was counted stays listed: a company that reads late must learn of a change that
// came before a replacement.
func (t *rows) unsubscribe(name grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.delete(subscribers + path + " " + string(name))
		t.delete(uncounted + path + " " + string(name))
	}
}

// shownTo returns the keys, below subscribers, of the grants that show a file.
func (t *rows) shownTo(at target) (keys []string) {
	for _, e := range scan[anyValue](t, subscribers+at.path+" ", "", 1<<30) {
		var row grantRow
		if recall(t, grants+e.key, &row) && row.counts() && row.Content.Shows(at.name) {
			keys = append(keys, at.path+" "+e.key)
		}
	}
	return keys
}

// markChange notes that a file was written or deleted. The caller holds the holder's lock.
func (t *rows) markChange(at target) {
	for _, key := range t.shownTo(at) {
		var n int64
		t.get(uncounted+key, &n)
		t.put(uncounted+key, n+1)
		t.marked = append(t.marked, key)
	}
}

// markChange is that of rows, for a file that an upstream has changed already.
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

// nextCursor returns the next key of the list with a prefix. The caller holds the lock of the list's owner. Cursors
// therefore rise in commit order, and a reader skips nothing. Cursors are times, so they keep rising after a restore.
func (t *rows) nextCursor(list string, now time.Time) string {
	var last int64
	t.get(list+"~", &last)
	last = max(last+1, now.UnixMicro())
	t.put(list+"~", last)
	return timeKey(time.UnixMicro(last))
}
