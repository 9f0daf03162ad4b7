package node

import (
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// maxAhead is how many entries a wire.ClockReport lists at most.
const maxAhead = 100

// clockReport completes a report of package cluster: if registry time is ahead of this node's clock, it adds
// the first journal entries that are dated too late, and their number.
func (s *session) clockReport(r wire.ClockReport) (wire.ClockReport, error) {
	if r.Ahead == 0 {
		return r, nil
	}
	entries, count, err := s.store.JournalAfter(registry.MillisOf(r.Time.Add(cluster.MaxClockOffset)), maxAhead)
	if err != nil {
		return r, err
	}
	r.Count = count
	for _, e := range entries {
		written := wire.Event{Position: e.Position, Type: e.Type.String(), Time: wire.Time(e.Time), ID: e.ID}
		if subject := wire.Subject(e.Subject); e.Type == registry.EntrySeal {
			written.Root = subject.String()
			written.Epoch = e.Seq
		} else {
			written.Subject = subject
			written.Seq = &e.Seq
		}
		r.Written = append(r.Written, written)
	}
	return r, nil
}
