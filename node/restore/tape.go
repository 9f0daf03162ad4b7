package restore

import (
	"bufio"
	"encoding/gob"
	"errors"
	"io"
	"iter"
	"math"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// maxIdleTapeBytes is the size above which a tape is discarded, once all its commands are proved. The value is a trade-off: a new
// tape requires a flush of the state, but a long tape costs disk space and time. Tests lower the limit.
var maxIdleTapeBytes = 64 << 20

// A tape lets a restore roll the state back and reapply entries. It consists of a snapshot of the state, and a file with the
// entries applied since. The entries are kept on disk, because a registry can go for days without a checkpoint. Rereading them
// from the change files would be unsafe: those files may have been replaced since they were verified.
type tape struct {
	store   *fsm.RestoringState
	file    vfs.File
	buffer  *bufio.Writer
	encoder *gob.Encoder
	bytes   int // total size of the recorded entries
}

// tapedEntry is a recorded Raft entry, with the outcome that each of its commands had in the original registry.
type tapedEntry struct {
	Entry    state.Entry
	Outcomes []outcome
}

type outcome struct {
	Changed bool        // the command has changed the state
	Partial bool        // the command stored only one page of an arriving passport's history
	Record  registry.ID // the affected record, if any
}

func outcomeOf(r state.Result) outcome {
	return outcome{Changed: r.Err == nil && !r.Duplicate || r.MorePages, Partial: r.MorePages, Record: r.ID}
}

func startTape(store *fsm.RestoringState) (*tape, error) {
	file, err := store.SetSavepoint()
	if err != nil {
		return nil, err
	}
	buffer := bufio.NewWriterSize(file, groupBytes)
	return &tape{store: store, file: file, buffer: buffer, encoder: gob.NewEncoder(buffer)}, nil
}

func (t *tape) record(entries []state.Entry, results [][]state.Result) error {
	for i, e := range entries {
		taped := tapedEntry{Entry: e}
		for _, r := range results[i] {
			taped.Outcomes = append(taped.Outcomes, outcomeOf(r))
		}

		if err := t.encoder.Encode(taped); err != nil {
			return err
		}
		t.bytes += len(e.Data)
	}
	return nil
}

// rewind rolls the state back to before the first recorded entry.
func (t *tape) rewind() error {
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	return t.store.RollBackToSavepoint()
}

// The method entries yields the recorded entries. Call rewind first.
func (t *tape) entries() iter.Seq2[tapedEntry, error] {
	return func(yield func(tapedEntry, error) bool) {
		decoder := gob.NewDecoder(io.NewSectionReader(t.file, 0, math.MaxInt64))
		for {
			var e tapedEntry
			err := decoder.Decode(&e)
			if errors.Is(err, io.EOF) || !yield(e, err) || err != nil {
				return
			}
		}
	}
}

func (t *tape) discard() error { return errors.Join(t.file.Close(), t.store.ReleaseSavepoint()) }
