package rows

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

// A company whose grant has the "subscribe" action is told how often the files under that grant have changed. A change may be
// counted only while the grant is valid. Checking validity may need a request to a registry, which is too slow for a transaction,
// so counting has two steps.
//
// This file is the first step: the transaction that changes a file records a pending change for each grant that covers the file,
// in a row under PrefixUncounted. Afterwards package grantfeed checks these grants in the background, and adds the pending
// changes to their counts.

// FileChangeCount counts the writes and deletions of the files that a subscribed grant covers.
type FileChangeCount struct {
	Count  int64
	Cursor string // key of the grant's entry in the company's grant feed
}

// SubscribeGrantToFolders subscribes a grant to each folder that it covers. Call it only for a grant with the "subscribe" action.
func (t *Txn) SubscribeGrantToFolders(grantName grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.Put(prefixSubscriber+path+" "+string(grantName), true)
	}
}

// UnsubscribeGrantFromFolders undoes SubscribeGrantToFolders. Changes that were already counted stay in the grant feed, because a
// company that polls late must still learn of a change made before the grant was replaced.
func (t *Txn) UnsubscribeGrantFromFolders(grantName grant.Name, c *grant.Content) {
	for _, path := range c.Paths {
		t.Delete(prefixSubscriber + path + " " + string(grantName))
		t.Delete(PrefixUncounted + path + " " + string(grantName))
	}
}

// subscribersOf returns the keys, under prefixSubscriber, of the live grants that cover a file.
func (t *Txn) subscribersOf(at FileLocation) (keys []string) {
	for _, e := range Scan[RawValue](t, prefixSubscriber+at.Path+" ", "", NoRowLimit) {
		var row Grant
		if GetCached(t, PrefixGrant+e.Key, &row) && row.IsActiveOrPaused() && row.Content.Shows(at.Name) {
			keys = append(keys, at.Path+" "+e.Key)
		}
	}
	return keys
}

// RecordFileChange records a file's write or deletion as a pending change for each subscribed grant. The caller must hold the
// lock of the file's holder.
func (t *Txn) RecordFileChange(location FileLocation) {
	for _, key := range t.subscribersOf(location) {
		var n int64
		t.Get(PrefixUncounted+key, &n)
		t.Put(PrefixUncounted+key, n+1)
		t.toCount = append(t.toCount, key)
	}
}

// RecordFileChange calls Txn.RecordFileChange in a new transaction. It is used for files at an upstream. The file has already
// changed at the upstream, so the change must be recorded even if ctx is cancelled.
func (s Store) RecordFileChange(ctx context.Context, location FileLocation) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()

	keys, err := Query(ctx, s, func(t *Txn) []string { return t.subscribersOf(location) })
	if err != nil || keys == nil {
		return err
	}
	return s.Update(ctx, location.Holder, func(t *Txn) error { t.RecordFileChange(location); return nil })
}

// NextListCursor returns the cursor for the next item in the list of receipts or changes that listPrefix identifies. The cursor
// is also the end of the item's key. The list's last cursor is stored under listPrefix + "~".
//
// The caller holds the lock of the passport or company that owns the list, so cursors rise in commit order. A client that resumes
// from a cursor therefore skips nothing. Cursors are times, so they keep rising after a restore.
func (t *Txn) NextListCursor(listPrefix string, now time.Time) string {
	var last int64
	t.Get(listPrefix+"~", &last)
	last = max(last+1, now.UnixMicro())
	t.Put(listPrefix+"~", last)
	return TimeKey(time.UnixMicro(last))
}
