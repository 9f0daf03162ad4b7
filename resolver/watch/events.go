package watch

import (
	"hash/maphash"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// This file decides which events a Watch reports. With Env.TableMode, a consumer can maintain a table of results from the events
// alone. Each run sends all results again, so it does not matter if the consumer has lost events from an earlier run.

// Event is one line of a Watch's output. Its JSON form omits the lookup result.
type Event struct {
	Kind    EventKind           `json:"event"`
	Time    wire.Time           `json:"time"`
	ID      registry.ID         `json:"-"`
	Fresh   *bool               `json:"fresh,omitzero"`    // set for Result and Freshness
	Until   wire.Time           `json:"until,omitzero"`    // set for Heartbeat
	Changes []recorddiff.Change `json:"changes,omitempty"` // set for Result: changes since the stored result
	Source  any                 `json:"-"`                 // set for Result: LookupResult.Source
}

// EventKind tells a consumer how to apply an Event to its table of results.
type EventKind string

// The kinds of Event. Without Env.TableMode, only Result is reported.
const (
	Start     EventKind = "start"     // discard all rows
	Result    EventKind = "result"    // insert or replace a row
	Freshness EventKind = "freshness" // a row is no longer known to be fresh, or is fresh again
	Removed   EventKind = "removed"   // delete a row that is no longer in the list
	Heartbeat EventKind = "heartbeat" // the fresh rows may be used until Event.Until
)

const (
	freshFor = 90 * time.Second // how far a fresh row may lag behind the registry
	// The lease is how long a consumer may use the fresh rows after a heartbeat. An idle registry seals its log only every 60 s.
	// freshFor minus lease must exceed that interval, or such a registry's rows would not stay fresh.
	lease          = 10 * time.Second
	heartbeatEvery = 2 * time.Second
)

func (w *Watch) report(e Event) error {
	e.Time = wire.Time(registry.MillisOf(w.env.Now()))
	return w.env.Report(e)
}

func (w *Watch) reportInTableMode(e Event) error {
	if !w.env.TableMode {
		return nil
	}
	return w.report(e)
}

// reportResult reports a lookup result if it has changes or, in table mode, if it differs from the last reported result.
func (w *Watch) reportResult(r *row, found LookupResult, changed []recorddiff.Change) error {
	mustReport := changed != nil
	if w.env.TableMode {
		digest := digestOf(found)
		mustReport = mustReport || digest != r.reported
		r.reported = digest
	}
	if !mustReport {
		return nil
	}

	r.fresh = r.asOf >= oldestFresh(w.env.Now())
	return w.report(Event{Kind: Result, ID: r.ID, Fresh: new(r.fresh), Changes: changed, Source: found.Source})
}

var digestSeed = maphash.MakeSeed()

// digestOf hashes a whole lookup result except its proof. Unlike recorddiff.Facts, the hash covers the field "finalAt" and
// whether a strand has an outage.
func digestOf(found LookupResult) uint64 {
	if found.Refusal != nil {
		return maphash.String(digestSeed, string(found.Refusal.Kind)+string(found.Refusal.Country))
	}

	record := *found.Record
	record.Proof = nil
	text, _ := wire.Encode(record) // cannot fail: the record was decoded from JSON
	return maphash.Bytes(digestSeed, text)
}

// oldestFresh returns the minimum row.asOf that a row needs in order to stay fresh until the end of a lease that begins now.
func oldestFresh(now time.Time) wire.Time {
	return wire.Time(registry.MillisOf(now.Add(lease - freshFor)))
}

// The method heartbeat reports the rows whose freshness has changed, and then renews the lease of the fresh ones.
func (w *Watch) heartbeat() error {
	if !w.env.TableMode {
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
		if err := w.report(Event{Kind: Freshness, ID: r.ID, Fresh: new(fresh)}); err != nil {
			return err
		}
	}
	return w.report(Event{Kind: Heartbeat, Until: wire.Time(registry.MillisOf(now.Add(lease)))})
}
