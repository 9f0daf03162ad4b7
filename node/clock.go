package node

import (
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// maxAhead is the maximum number of journal entries in a wire.ClockReport.
const maxAhead = 100

// clockReport completes a report from package cluster. If registry time is ahead of this node's clock, some journal
// entries are dated in the future. clockReport adds the first of these entries and their total count.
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
