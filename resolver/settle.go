package resolver

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file orders the writes of a lookup. A stored answer is used only while it fits the stored counts, and a Cache
// changes one value at a time. So a lookup holds its counts back until it has the answer. The answer is written first
// and carries them, and whoever finds it after a crash writes them.

// keeper stores an answer whose counts are written next. asked is false for a record that was proved along the way.
type keeper func(a *answer, asked bool)

// dueCount is a count that is written after the answer that carries it.
type dueCount struct {
	Subject proof.Bytes32 `json:"subject"`
	Count   []byte        `json:"count"`
}

// lock keeps this process from seeing a record's answer and its counts while only some of them are written.
func (s shelves) lock(id registry.ID) *sync.Mutex {
	mu := &s.of.writing[slotOf(s.answerKey(id))%uint32(len(s.of.writing))]
	mu.Lock()
	return mu
}

// count returns the most that was proved of a subject, also in this lookup.
func (l *lookup) count(k merkle.Key) (count, error) {
	c, err := l.storedCount(k)
	if due, ok := l.due[k]; ok && err == nil {
		c, _ = l.cache.after(k, c, due)
	}
	return c, err
}

// readCount is a count as it was read, with the version of its slot in the store.
type readCount struct {
	count
	seen
}

// storedCount reads a count, unless that was done for this bundle, and this process has not written it since.
func (l *lookup) storedCount(k merkle.Key) (count, error) {
	if r, ok := l.counts[k]; ok && l.store.versions[r.slot].Load() == r.version {
		return r.count, nil
	}
	var stamp Stamp
	c, err := l.store.shelves(l.country, &stamp).count(k)
	if err == nil {
		l.counts[k] = readCount{c, stamp.read[0]}
	}
	return c, err
}

// settle hands an answer to the keeper, unless another call has proved more of its record, and writes its counts.
func (l *lookup) settle(a *answer, asked bool) error {
	defer l.cache.lock(a.ID).Unlock()
	before, err := l.storedCount(merkle.RecordKey(string(a.ID)))
	if err != nil {
		return err
	}
	var subjects []merkle.Key
	own, all, err := a.sumCounts(func(k merkle.Key) (uint64, error) {
		if due, ok := l.due[k]; ok && !slices.Contains(subjects, k) {
			subjects = append(subjects, k)
			if before.Count > 0 { // a first answer replaces none, and is smaller so
				a.Due = append(a.Due, dueCount{proof.Bytes32(k), due.bytes()})
			}
		}
		c, err := l.count(k)
		return c.Count, err
	})
	if err != nil {
		return err
	}
	a.partial = a.partial || all != a.counts
	if own == a.Own && !a.past {
		l.keep(a, asked)
	}
	return l.writeCounts(subjects)
}

// writeCounts writes counts that were held back. The error is errBehind if another call has proved
// more meanwhile.
func (l *lookup) writeCounts(subjects []merkle.Key) (err error) {
	for _, k := range subjects {
		failed := l.cache.raise(k, l.due[k])
		err = cmp.Or(err, failed)
		delete(l.due, k)
	}
	return err
}

// writeRest writes all counts that are still held back, however a question has ended. It returns its error first.
func (l *lookup) writeRest(err error) error {
	subjects := slices.Collect(maps.Keys(l.due))
	writeErr := l.writeCounts(subjects)
	return cmp.Or(err, writeErr)
}

// completeCounts writes the counts that a stored answer carries. A failure shows in counts that do not fit.
func (s shelves) completeCounts(a *answer) {
	for _, due := range a.Due {
		if c, ok := parseCount(due.Count); ok {
			_ = s.raise(merkle.Key(due.Subject), c)
		}
	}
}
