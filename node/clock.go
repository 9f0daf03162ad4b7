package node

import (
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file completes the report that an operator sees before confirming a node's clock. Each entry of the registry's log is
// dated with registry time, which is taken from the leader's clock and never goes backwards. If a leader's clock was once too
// fast, registry time therefore stays ahead of a correct clock.

// maxAhead is the maximum number of log entries in a wire.ClockReport.
const maxAhead = 100

// clockReport adds to r the log entries whose time is ahead of this node's clock. It puts the first maxAhead of these entries in
// r.Written, and their total number in r.Count.
func (s *session) clockReport(r wire.ClockReport) (wire.ClockReport, error) {
	if r.Ahead == 0 {
		return r, nil
	}

	latestPlausible := registry.MillisOf(r.Time.Add(cluster.MaxClockOffset))
	entries, count, err := s.store.LogEntriesAfter(latestPlausible, maxAhead)
	if err != nil {
		return r, err
	}

	r.Count = count
	for _, e := range entries {
		event := wire.Event{Position: e.Position, Type: e.Type.String(), Time: wire.Time(e.Time), ID: e.ID}
		subject := wire.Subject(e.Subject)

		// Most entries change one record: Subject identifies the record, and Seq numbers the change. A seal is an entry that
		// commits to all entries before it. In a seal, Subject holds a Merkle root, and Seq holds the timeline number.
		if e.Type == registry.EntrySeal {
			event.Root = subject.String()
			event.Epoch = e.Seq
		} else {
			event.Subject = subject
			event.Seq = &e.Seq
		}
		r.Written = append(r.Written, event)
	}
	return r, nil
}
