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

// maxIdleTapeBytes is how long a tape gets while nothing on it is unproved. A new one costs a flush of the state, and an old one disk
// space and time. Tests lower it.
var maxIdleTapeBytes = 64 << 20

// tape is a snapshot of the state, and a file with the entries that were applied since. It is on disk, because a registry can go
// for days without a checkpoint. Reading the change files again would not do: they may have been replaced since they were checked.
type tape struct {
	store   *fsm.Draft
	file    vfs.File
	buffer  *bufio.Writer
	encoder *gob.Encoder
	bytes   int // of the entries
}

// tapedEntry is an entry, and what each of its commands did in the original registry.
type tapedEntry struct {
	Entry    state.Entry
	Outcomes []outcome
}

type outcome struct {
	Changed bool        // the command has changed the state
	Partial bool        // see state.Result.More
	Record  registry.ID // empty if the command is about none
}

func outcomeOf(r state.Result) outcome {
	return outcome{Changed: r.Err == nil && !r.Known || r.More, Partial: r.More, Record: r.ID}
}

func startTape(store *fsm.Draft) (*tape, error) {
	file, err := store.Mark()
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

// rewind returns the state to the start of the tape.
func (t *tape) rewind() error {
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	return t.store.Rewind()
}

// entries yields what was recorded before rewind.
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

func (t *tape) discard() error { return errors.Join(t.file.Close(), t.store.Unmark()) }
