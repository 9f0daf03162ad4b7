package wallet

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// Outbox is a file that holds a signed object from before it is sent until its answer has been shown. The
// answer may get lost, or the program may be killed. Without the file, nobody would then know whether the
// registry has the object, or what identifier a new record has. A registry takes an object only once, so it
// is always safe to send it again.
//
// A lock on the file makes programs that need the same outbox wait for each other.
type Outbox struct {
	path   string
	file   *os.File
	letter Letter // the zero Letter if the outbox is empty
}

// Letter is a signed object that is not confirmed yet.
type Letter struct {
	Command string          `json:"command"` // what made it, for people: the command line as it was typed
	Same    string          `json:"same"`    // equal if the same command is typed again
	ID      registry.ID     `json:"id"`      // the record that the object creates or changes
	Op      registry.OpID   `json:"op"`      // the name of the object
	Strand  registry.Digest `json:"strand,omitzero"`
	Object  string          `json:"object"` // in the form in which it is sent
}

// IsStatement reports whether the object is a statement, and not an operation.
func (l Letter) IsStatement() bool { return !strings.HasSuffix(l.Object, "~") }

// maxOutbox is the most that is read of an outbox, in bytes. It holds an object and the command line that
// made it.
const maxOutbox = 1 << 20

// outboxPoll is the pause between two tries to lock an outbox.
const outboxPoll = 20 * time.Millisecond

// OpenOutbox opens the outbox at path, or makes an empty one. While another process uses the outbox,
// OpenOutbox waits, at most until ctx is done. Before it waits, it calls waits once. The caller must call
// Close.
func OpenOutbox(ctx context.Context, path string, waits func()) (*Outbox, error) {
	b := &Outbox{path: path}
	if err := b.open(ctx, waits); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(b.file, maxOutbox))
	if err != nil {
		return nil, errors.Join(err, b.file.Close())
	}
	if json.Unmarshal(text, &b.letter) != nil { // half written, so it was never sent
		b.Empty()
	}
	return b, nil
}

func (b *Outbox) open(ctx context.Context, waits func()) error {
	for first := true; ; first = false {
		f, err := os.OpenFile(b.path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}

		switch locked, err := tryLock(f); {
		case locked && isAt(f, b.path):
			b.file = f
			return nil
		case locked: // the process that held the lock has deleted this file
			f.Close()
			continue
		case err != nil:
			f.Close()
			return fmt.Errorf("lock %s: %w", b.path, err)
		}
		f.Close()

		if first {
			waits()
		}
		if !timeutil.Sleep(ctx, outboxPoll) {
			return ctx.Err()
		}
	}
}

func isAt(f *os.File, path string) bool {
	mine, err := f.Stat()
	if err != nil {
		return false
	}
	there, err := os.Stat(path)
	return err == nil && os.SameFile(mine, there)
}

// Path returns the outbox's file.
func (b *Outbox) Path() string { return b.path }

// Letter returns what the outbox holds. ok is false if it is empty.
func (b *Outbox) Letter() (l Letter, ok bool) { return b.letter, b.letter.Object != "" }

// Put writes l to disk, so that it survives a crash. Send the object afterwards.
func (b *Outbox) Put(l Letter) error {
	l.Command = strings.ToValidUTF8(l.Command, "\uFFFD") // file names need not be UTF-8
	text, err := json.Marshal(l, json.Deterministic(true))
	if err != nil {
		return err
	}

	if err := b.file.Truncate(0); err != nil {
		return err
	}
	if _, err := b.file.WriteAt(append(text, '\n'), 0); err != nil {
		return err
	}
	if err := b.file.Sync(); err != nil {
		return err
	}
	if err := durable.SyncDir(filepath.Dir(b.path)); err != nil {
		return err
	}

	b.letter = l
	return nil
}

// Empty takes the letter out of the outbox; Close then deletes the file. Call Empty when the registry has
// answered, or will never accept the object.
func (b *Outbox) Empty() { b.letter = Letter{} }

// Close releases the outbox. It deletes the file unless it holds a letter.
func (b *Outbox) Close() error {
	if _, full := b.Letter(); !full {
		return removeLocked(b.file)
	}
	return b.file.Close()
}
