package watch

import (
	"hash/maphash"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// This file decides which lines a Watch writes. With Env.Table, a consumer can keep a table from them alone. Each run sends all
// results again, so it does not matter which lines of an earlier run the consumer has lost.

// Event is a line of the output. Its JSON form leaves out the answer.
type Event struct {
	Kind    EventKind           `json:"event"`
	Time    wire.Time           `json:"time"`
	ID      registry.ID         `json:"-"`
	Fresh   *bool               `json:"fresh,omitzero"`    // of Result and Freshness
	Until   wire.Time           `json:"until,omitzero"`    // of Heartbeat
	Changes []recorddiff.Change `json:"changes,omitempty"` // of Result, since the answer in the state file
	Source  any                 `json:"-"`                 // of Result: Answer.Source
}

// EventKind says what an Event means for a table.
type EventKind string

// Without Env.Table, the only kind is Result.
const (
	Start     EventKind = "start"     // discard all rows
	Result    EventKind = "result"    // insert or replace a row
	Freshness EventKind = "freshness" // a row is no longer known to be fresh, or is fresh again
	Removed   EventKind = "removed"   // a row has left the list
	Heartbeat EventKind = "heartbeat" // the fresh rows may be used until Event.Until
)

const (
	freshFor       = 90 * time.Second // a usable row lacks no change that is older
	lease          = 10 * time.Second // how long a heartbeat counts; an idle registry's 60 s must fit into the rest of freshFor
	heartbeatEvery = 2 * time.Second
)

func (w *Watch) tell(e Event) error {
	e.Time = wire.Time(registry.MillisOf(w.env.Now()))
	return w.env.Report(e)
}

func (w *Watch) tellTable(e Event) error {
	if !w.env.Table {
		return nil
	}
	return w.tell(e)
}

// tellResult reports an answer that has changes, or that the table lacks.
func (w *Watch) tellResult(r *row, found Answer, changed []recorddiff.Change) error {
	isNews := changed != nil
	if w.env.Table {
		digest := digestOf(found)
		isNews = isNews || digest != r.reported
		r.reported = digest
	}
	if !isNews {
		return nil
	}

	r.fresh = r.asOf >= oldestFresh(w.env.Now())
	return w.tell(Event{Kind: Result, ID: r.ID, Fresh: new(r.fresh), Changes: changed, Source: found.Source})
}

var digestSeed = maphash.MakeSeed()

// digestOf covers all of an answer but its proof. That is more than its facts, which leave out finalAt and a strand's outage.
func digestOf(found Answer) uint64 {
	if found.Refusal != nil {
		return maphash.String(digestSeed, string(found.Refusal.Kind)+string(found.Refusal.Country))
	}

	record := *found.Record
	record.Proof = nil
	text, _ := wire.Encode(record) // it was decoded
	return maphash.Bytes(digestSeed, text)
}

// oldestFresh returns the oldest row.asOf that stays fresh throughout a lease which begins now.
func oldestFresh(now time.Time) wire.Time {
	return wire.Time(registry.MillisOf(now.Add(lease - freshFor)))
}

// heartbeat reports the rows whose freshness has changed, and then renews the lease of the fresh ones.
func (w *Watch) heartbeat() error {
	if !w.env.Table {
		return nil
	}

	now := w.env.Now()
	oldest := oldestFresh(now)
	for _, r := range w.list.rows {
		fresh := r.asOf >= oldest
		if fresh == r.fresh {
			continue
		}

		r.fresh = fresh
		if err := w.tell(Event{Kind: Freshness, ID: r.ID, Fresh: new(fresh)}); err != nil {
			return err
		}
	}
	return w.tell(Event{Kind: Heartbeat, Until: wire.Time(registry.MillisOf(now.Add(lease)))})
}
