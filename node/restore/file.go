package restore

import (
	"fmt"
	"io"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/state"
)

// verify checks that a file is intact and matches its name.
func (r *replayer) verify(in io.Reader, f backups.ChangeFile) (*verifiedFile, error) {
	h, err := archive.ReadChangeFile(in, nil)
	if err != nil {
		return nil, err
	}

	if TimelineIDFromHex(h.Timeline) != f.Timeline {
		return nil, fmt.Errorf("it is of another registry, or of another restore: node %.40q of country %.8q made it",
			h.Node, h.Country)
	}
	if h.After != f.After || h.Index != f.Last {
		return nil, fmt.Errorf("it has the Raft entries %d to %d, which its name does not say: it was renamed", h.After+1, h.Index)
	}
	return &verifiedFile{path: f.Path(), header: h, before: r.latest}, nil
}

// The method read queues the entries of a file that are not applied yet, up to Restore.Until.
func (r *replayer) read(in io.Reader, file *verifiedFile) error {
	_, err := archive.ReadChangeFile(in, func(e state.Entry) (err error) {
		if e.Index <= r.index || r.stopped {
			return nil
		}

		batch := &state.Batch{Time: r.latest}
		if !e.Configuration {
			if batch, err = state.DecodeBatch(e.Data); err != nil {
				return err
			}
		}
		if r.isTooLate(batch.Time) {
			r.stopped = true
			return nil
		}

		// Compute an --until value that stops before this entry. Entry times are not monotonic, so an earlier entry may have the
		// same time or a later one. The restore must then stop before that earlier entry too.
		before := r.latest
		if batch.Time <= r.latest {
			before = max(r.latest-1, file.before)
		}

		r.index = e.Index
		r.latest = max(r.latest, batch.Time)
		return r.entries.add(&fileEntry{Entry: e, batch: batch, file: file, before: before})
	})
	return err
}
