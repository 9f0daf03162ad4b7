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

// Outbox is a file that holds a signed object. The object is saved before it is sent, and kept until the user has seen the
// response. The response may be lost, or the program may be killed. The file is then the only way to find out whether the
// registry has the object, and to learn a new record's identifier. Submission is idempotent, so it is always safe to resend the
// object.
//
// A file lock serialises the programs that use the same outbox.
type Outbox struct {
	path   string
	file   *os.File
	letter Letter // the zero Letter if the outbox is empty
}

// Letter is a signed operation or statement that the registry has not confirmed yet.
type Letter struct {
	Command string          `json:"command"` // the command line that created the letter, for display
	Same    string          `json:"same"`    // the command's fingerprint, used to recognise a repeated command
	ID      registry.ID     `json:"id"`      // the record that the letter creates or changes
	Op      registry.OpID   `json:"op"`      // the object's ID
	Strand  registry.Digest `json:"strand,omitzero"`
	Object  string          `json:"object"` // the signed text, exactly as it is sent
}

// IsStatement reports whether the object is a statement, and not an operation.
func (l Letter) IsStatement() bool { return !strings.HasSuffix(l.Object, "~") }

// maxOutbox limits how many bytes of an outbox are read. An outbox holds one object and its command line.
const maxOutbox = 1 << 20

// outboxPoll is the interval between attempts to lock an outbox.
const outboxPoll = 20 * time.Millisecond

// OpenOutbox opens and locks the outbox at path, creating it if necessary. If another process holds the lock, OpenOutbox calls
// onLockWait() once, and blocks until the lock is free or ctx is done. The caller must call Close.
func OpenOutbox(ctx context.Context, path string, onLockWait func()) (*Outbox, error) {
	b := &Outbox{path: path}
	if err := b.open(ctx, onLockWait); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(b.file, maxOutbox))
	if err != nil {
		return nil, errors.Join(err, b.file.Close())
	}
	if json.Unmarshal(text, &b.letter) != nil { // a partly written letter cannot have been sent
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

// Path returns the path of the outbox file.
func (b *Outbox) Path() string { return b.path }

// Letter returns the pending letter. ok is false if the outbox is empty.
func (b *Outbox) Letter() (l Letter, ok bool) { return b.letter, b.letter.Object != "" }

// Put durably writes l to the outbox. Call it before sending the object.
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

// Empty discards the letter, so that Close deletes the file. Call it once the registry has responded, or will never accept the
// object.
func (b *Outbox) Empty() { b.letter = Letter{} }

// Close unlocks the outbox, and deletes the file unless it holds a letter.
func (b *Outbox) Close() error {
	if _, full := b.Letter(); !full {
		return removeLocked(b.file)
	}
	return b.file.Close()
}
