package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/decline"
)

// organisationsPerStep is how many organisations one call of UpdateRecordCounts reads.
const organisationsPerStep = 64

// organisationCounter counts the organisations in memory. It reads each organisation once after the store is opened, and again
// whenever the organisation changes. The counting runs outside ApplyBatch, because it must parse two versions of a record to find
// out whether the organisation is waiting for the operator.
type organisationCounter struct {
	published atomic.Pointer[RecordCounts] // nil until every organisation has been read once

	mu sync.Mutex
	// The field changed holds the organisations that were written since the queue was last filled. It is nil before the first
	// update.
	changed map[ref]struct{}

	// Store.counting guards the fields below.
	queue   []ref                   // organisations that are still to be read
	status  map[ref]string          // the status under which each organisation is counted in totals; nil until list has run
	totals  map[string]int64        // see RecordCounts.Organisations
	waiting map[ref]registry.Millis // for each undecided application, the time when it was made
}

// noteWrites marks the organisations among these committed writes as changed.
func (c *organisationCounter) noteWrites(writes []recordWrite) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed == nil {
		return
	}

	for _, w := range writes {
		if w.after.is(registry.Organisation) {
			c.changed[w.ref] = struct{}{}
		}
	}
}

// takeChanged returns the organisations that have changed since its last call.
func (c *organisationCounter) takeChanged() []ref {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := slices.Collect(maps.Keys(c.changed))
	c.changed = make(map[ref]struct{})
	return changed
}

// The method update reads the next few organisations in the queue, and publishes the counts once the queue is empty.
func (c *organisationCounter) update(db pebble.Reader) (more bool, err error) {
	if len(c.queue) == 0 {
		c.queue = c.takeChanged() // start tracking before the initial listing, so that no write is missed
	}
	if c.status == nil {
		if err := c.list(db); err != nil {
			return false, err
		}
	} else if len(c.queue) == 0 {
		return false, nil
	}

	for range min(len(c.queue), organisationsPerStep) {
		if err := c.count(committed{db}, c.queue[0]); err != nil {
			return false, err
		}
		c.queue = c.queue[1:]
	}
	if len(c.queue) > 0 {
		return true, nil
	}

	c.publish()
	return false, nil
}

// The method list puts all organisations into the queue.
func (c *organisationCounter) list(db pebble.Reader) error {
	prefix := indexPrefix(indexAll, "")
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: prefixEnd(prefix)})
	if err != nil {
		return err
	}
	var all []ref
	for it.First(); it.Valid(); it.Next() {
		all = append(all, ref(it.Key()[len(prefix):]))
	}
	if err := it.Close(); err != nil {
		return pebbledisk.WrapFileError(err)
	}

	c.queue = all
	c.status = make(map[ref]string)
	c.waiting = make(map[ref]registry.Millis)
	c.totals = map[string]int64{string(registry.Deactivated): 0}
	for status := range orgStatusEntries {
		c.totals[string(status)] = 0
	}
	return nil
}

// The method count reads one organisation, and replaces its earlier contribution to the counts.
func (c *organisationCounter) count(r reader, of ref) error {
	org, err := loadRecord(r, of.id())
	if err != nil {
		return err
	}
	if org == nil || org.OrgStatus == nil {
		return fmt.Errorf("the database is inconsistent: the index lists the organisation %s, but its row is missing", of.id())
	}
	since, err := waitingSince(r, org)
	if err != nil {
		return err
	}

	status := strings.Clone(string(org.OrgStatus.Effective)) // clone, because the decoded string would keep its whole row in memory
	if org.lineage.Status != registry.Active {
		status = string(registry.Deactivated)
	}
	if before, counted := c.status[of]; counted {
		c.totals[before]--
	}
	c.status[of] = status
	c.totals[status]++

	delete(c.waiting, of)
	if since != 0 {
		c.waiting[of] = since
	}
	return nil
}

func (c *organisationCounter) publish() {
	counts := &RecordCounts{Organisations: maps.Clone(c.totals), Applications: int64(len(c.waiting))}
	for _, since := range c.waiting {
		if counts.OldestApplication == 0 || since < counts.OldestApplication {
			counts.OldestApplication = since
		}
	}
	c.published.Store(counts)
}

// waitingSince returns when an organisation began to wait for the operator's decision, or 0 if it is not waiting. "dcann org
// queue" shows the same time.
func waitingSince(r reader, org *record) (registry.Millis, error) {
	status := org.OrgStatus
	switch {
	case org.lineage.Status != registry.Active:
		return 0, nil
	case status.Effective == registry.OrgPending:
		return status.Since, nil
	case decline.HasReapplied(status.Effective, status.Reason, org.lineage.Seq):
		return org.lineage.Updated, nil
	case status.Effective != registry.OrgActive, status.Seq == org.lineage.RecordSeq:
		return 0, nil
	}

	inForce, err := org.inForce()
	if err != nil {
		return 0, err
	}
	accredited, err := recordAt(r, org, status.Seq)
	if err != nil {
		return 0, err
	}
	if len(registry.AccreditedUses(inForce, accredited)) == len(inForce.Uses) {
		return 0, nil
	}
	return org.lineage.Updated, nil
}
