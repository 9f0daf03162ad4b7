package gate

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

// A company whose grant has the action subscribe is told how often the files under that grant have changed. A change may be
// counted only while the grant is valid, and checking that may need a request to a registry, which is too slow for a
// transaction. So counting has two steps.
//
// This file is the first step: the transaction that changes a file marks each grant that covers the file, in a row under
// prefixUncounted. Afterwards newsFeed.count checks these grants in the background, and adds the marks to their counts.

// changeRow is the number of file changes under a grant.
type changeRow struct {
	Count  int64
	Cursor string // the key of its row in the grantee's list of changes
}

// subscribe adds a grant with the action subscribe to the subscribers of each strand's folder that it covers.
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
	const noLimit = 1 << 30
	for _, e := range scan[rawValue](t, prefixSubscriber+at.path+" ", "", noLimit) {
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

// markChange calls txn.markChange in its own transaction. It is for files at an upstream, a storage server behind the gate.
// The file has already changed there, so the mark must be written even if ctx is cancelled.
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

// nextCursor returns the key for the next item in a party's list of receipts or changes. list is the list's key prefix, and
// the row list + "~" keeps the last cursor.
//
// The caller holds that party's lock, so cursors rise in commit order, and a client that resumes from a cursor skips
// nothing. Cursors are times, so they keep rising after a restore.
func (t *txn) nextCursor(list string, now time.Time) string {
	var last int64
	t.get(list+"~", &last)
	last = max(last+1, now.UnixMicro())
	t.put(list+"~", last)
	return timeKey(time.UnixMicro(last))
}
