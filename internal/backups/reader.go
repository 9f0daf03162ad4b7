package backups

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	"filippo.io/age/armor"
)

// Reader reads a backup, and decrypts it if it is encrypted.
type Reader struct {
	Size int64 // stored size in bytes; 0 if unknown

	saved     io.Closer
	pipe      *io.PipeReader // the stored bytes, before decryption
	plain     io.Reader
	encrypted bool
	failure   error // the last read error
}

// ErrDamaged means that an encrypted file failed authentication.
var ErrDamaged = errors.New("the encrypted backup is damaged or cut off")

// ErrWrongKey means that a file is encrypted to other keys.
var ErrWrongKey = errors.New("the key of --identity does not open this backup: " +
	"give the key of a recipient that it was encrypted to")

// unreadableError means that a file's content could not be accessed. The file itself may be intact.
type unreadableError struct{ error }

func (e unreadableError) Unwrap() error { return e.error }

// ErrNoKey means that a file is encrypted, and the operator has given no key.
var ErrNoKey = Usagef("the backup is encrypted: give the file with its age key as --identity")

// IsAccessError reports whether err was caused by a key, a permission, a disk or the network. The file may be intact, so the
// caller must not treat its data as lost.
func IsAccessError(err error) bool { return errors.As(err, new(unreadableError)) }

// abandonedReadError means that a read was abandoned early because a substitute file is readable. The original file may still be
// intact.
type abandonedReadError struct{ error }

func (e abandonedReadError) Unwrap() error { return e.error }

// IsAbandonedForSubstitute reports whether a read was abandoned in favour of a substitute file (see File.WithSubstitutes). If the
// substitutes also fail, the caller should retry the original file with no substitutes set.
func IsAbandonedForSubstitute(err error) bool { return errors.As(err, new(abandonedReadError)) }

// readSaved reads the file's stored bytes, before decryption. It records a read error in r.failure, because the age library would
// report that error as corruption.
func (r *Reader) readSaved(p []byte) (int, error) {
	n, err := r.pipe.Read(p)
	if err != nil && err != io.EOF {
		r.failure = unreadableError{fmt.Errorf("cannot read the backup: %w", err)}
	}
	return n, err
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// ageIntro is the prefix of every binary age file (c2sp.org/age).
const ageIntro = "age-encryption.org/"

func isArmored(start []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(start), []byte(armor.Header))
}

// IsAgeEncrypted reports whether the given bytes are the beginning of an age file, binary or armoured.
func IsAgeEncrypted(fileStart []byte) bool {
	return bytes.HasPrefix(fileStart, []byte(ageIntro)) || isArmored(fileStart)
}

// begin detects whether the backup is encrypted, and sets r.plain.
func (r *Reader) begin(identities []age.Identity) error {
	buffered := bufio.NewReader(readerFunc(r.readSaved))
	// Peek fails for a very short file. Ignore that, because the backup's parser will reject the file.
	start, _ := buffered.Peek(2 * len(armor.Header))
	if r.failure != nil {
		return r.failure
	}

	r.encrypted = IsAgeEncrypted(start)
	if !r.encrypted {
		r.plain = buffered
		return nil
	}
	if len(identities) == 0 {
		return unreadableError{ErrNoKey}
	}

	var ciphertext io.Reader = buffered
	if isArmored(start) {
		ciphertext = armor.NewReader(buffered)
	}

	plain, err := age.Decrypt(ciphertext, identities...)
	if _, wrong := errors.AsType[*age.NoIdentityMatchError](err); wrong {
		return unreadableError{ErrWrongKey}
	}
	if err != nil {
		return r.describe(err)
	}

	r.plain = plain
	return nil
}

func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.plain.Read(p)
	if err != nil && err != io.EOF {
		r.failure = r.describe(err)
		return n, r.failure
	}
	return n, err
}

// describe returns the recorded read error if there is one. Otherwise it reports err as corruption.
func (r *Reader) describe(err error) error {
	return cmp.Or(r.failure, fmt.Errorf("%w: use another copy (%v)", ErrDamaged, err))
}

// UnderlyingReadError returns the read error behind a parser's error, or parseErr if no read failed. The parser's own error would
// be misleading: a parser that receives no bytes reports that the file is not a backup.
func (r *Reader) UnderlyingReadError(parseErr error) error {
	if parseErr != nil && r.failure != nil {
		return r.failure
	}
	return parseErr
}

func (r *Reader) Close() {
	_ = r.pipe.Close()
	_ = r.saved.Close()
}

// interruptible wraps r in a reader that ends when ctx is done, even if a call to r.Read is blocked. The goroutine that made that
// call keeps running until the call returns.
func interruptible(ctx context.Context, r io.Reader) *io.PipeReader {
	out, in := io.Pipe()
	stop := context.AfterFunc(ctx, func() { in.CloseWithError(ctx.Err()) })

	go func() {
		defer stop()
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	return out
}
