package resolver

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file orders the cache writes of a lookup, so that a crash between them is harmless.
//
// To detect rollbacks, the resolver stores a count for each subject (a record, or a passport's pointer to a vault). The count is
// the highest number of log entries that was proved for the subject. A cached answer is valid only while it matches the stored
// counts, but a Cache has no transactions. Writing the counts first would invalidate the old answer before the new one exists. So
// a lookup buffers its counts in lookup.pending, writes the answer with a copy of the counts, and then writes the counts
// themselves. After a crash, the next reader completes the writes from that copy.

// answerSaver caches an answer. The argument "requested" is false for a record that was proved only as a side effect, such as a
// provider's.
type answerSaver func(a *answer, requested bool)

// pendingCount is a subject's new entry count, copied into a stored answer so that a crash cannot lose it.
type pendingCount struct {
	Subject proof.Bytes32 `json:"subject"`
	Count   []byte        `json:"count"`
}

// The method lock locks a record, and returns the mutex to unlock. Within this process, the lock makes the writes of the record's
// answer and counts appear atomic.
func (s countryStore) lock(id registry.ID) *sync.Mutex {
	mu := &s.of.writing[slotOf(s.answerKey(id))%uint32(len(s.of.writing))]
	mu.Lock()
	return mu
}

// The method count returns the highest proved count of a subject, including the counts that this lookup has not written yet.
func (l *lookup) count(k merkle.Key) (rollback.HighWaterMark, error) {
	c, err := l.storedCount(k)
	if pending, ok := l.pending[k]; ok && err == nil {
		c, _ = c.Merge(pending)
	}
	return c, err
}

// readCount is a count that was read from the store. Its slotVersion shows whether this process has written the count
// since then.
type readCount struct {
	count rollback.HighWaterMark
	slotVersion
}

// storedCount reads a count from the store. The result is reused for the current bundle, unless this process writes the count.
func (l *lookup) storedCount(k merkle.Key) (rollback.HighWaterMark, error) {
	if r, ok := l.counts[k]; ok && l.store.versions[r.slot].Load() == r.version {
		return r.count, nil
	}

	var stamp Stamp // captures the version of the one value that is read
	c, err := l.store.forCountry(l.country, &stamp).count(k)
	if err == nil {
		l.counts[k] = readCount{c, stamp.read[0]}
	}
	return c, err
}

// The method commit caches an answer and then writes the answer's counts. It skips the answer if a concurrent call has proved a
// newer one.
func (l *lookup) commit(a *answer, requested bool) error {
	defer l.cache.lock(a.ID).Unlock()

	before, err := l.storedCount(merkle.RecordKey(string(a.ID)))
	if err != nil {
		return err
	}

	// Sum the newest known entry counts: "own" covers the record and its strands, and "all" also includes their providers. While
	// summing, collect the subjects that have a buffered count.
	var subjects []merkle.Key
	own, all, err := a.sumCounts(func(k merkle.Key) (uint64, error) {
		if pending, ok := l.pending[k]; ok && !slices.Contains(subjects, k) {
			subjects = append(subjects, k)
			// A record's first answer replaces no older answer, so it needs no copy of the counts.
			if before.Count > 0 {
				a.Due = append(a.Due, pendingCount{proof.Bytes32(k), pending.Bytes()})
			}
		}
		c, err := l.count(k)
		return c.Count, err
	})
	if err != nil {
		return err
	}

	// If a sum differs from the answer's sum, a concurrent call has proved something newer. If only a provider has changed, the
	// answer is still cached. It is then marked as partial, and serves only during an outage.
	a.partial = a.partial || all != a.countSum
	if own == a.Own && !a.past {
		l.cachePassport(a.ID)

		// End the backoff before caching the answer, because a caller that sees the answer may send another query at once. A gate
		// does that after a restore.
		if !a.partial {
			l.nodeTransport.succeeded(a.ID)
		}
		l.saveAnswer(a, requested)
	}
	return l.writeCounts(subjects)
}

// writeCounts writes the buffered entry counts of subjects. It returns errBehind if a concurrent call has proved a higher count.
func (l *lookup) writeCounts(subjects []merkle.Key) (err error) {
	for _, k := range subjects {
		failed := l.cache.raise(k, l.pending[k])
		err = cmp.Or(err, failed)
		delete(l.pending, k)
	}
	return err
}

// flushCounts writes all buffered counts, even after a failed request. If err is not nil, flushCounts returns err. Otherwise it
// returns any write error.
func (l *lookup) flushCounts(err error) error {
	subjects := slices.Collect(maps.Keys(l.pending))
	writeErr := l.writeCounts(subjects)
	return cmp.Or(err, writeErr)
}

// completeCounts writes the pending counts of a stored answer. It ignores errors: if a write fails, the stored counts still
// differ from the answer's, and the caller detects that difference.
func (s countryStore) completeCounts(a *answer) {
	for _, pending := range a.Due {
		if c, ok := rollback.ParseHighWaterMark(pending.Count); ok {
			_ = s.raise(merkle.Key(pending.Subject), c)
		}
	}
}
