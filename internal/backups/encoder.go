package backups

import (
	"fmt"
	"io"

	"filippo.io/age"
)

// encoder writes a file's content to its destination. It encrypts the content if there are recipients.
type encoder struct {
	out    *trackingWriter
	cipher io.WriteCloser // nil without recipients
	err    error          // the error from setting up the cipher
}

func newEncoder(destination io.Writer, recipients []age.Recipient) *encoder {
	e := &encoder{out: &trackingWriter{next: destination}}
	if len(recipients) == 0 {
		return e
	}

	cipher, err := age.Encrypt(e.out, recipients...)
	if err != nil {
		e.err = Usagef("cannot encrypt to these recipients: %w", err)
		return e
	}
	e.cipher = cipher
	return e
}

func (e *encoder) Write(p []byte) (int, error) {
	switch {
	case e.err != nil:
		return 0, e.err
	case e.cipher != nil:
		return e.cipher.Write(p)
	}
	return e.out.Write(p)
}

// The method finish completes the file. Its argument is the result of writing the content. If the file is incomplete, the method
// returns the root cause.
//
// The final chunk of the age encryption is written only after a successful copy. An incomplete backup therefore cannot be
// decrypted, even if it went to a pipe and could not be removed.
func (e *encoder) finish(copyErr error) error {
	if copyErr == nil && e.cipher != nil {
		copyErr = e.cipher.Close()
	}

	// A write error takes precedence over copyErr, which would misreport the failure as a truncated backup.
	if e.out.err != nil {
		return fmt.Errorf("cannot write the backup: %w. The latest backups are unchanged", e.out.err)
	}
	if e.err != nil {
		return e.err
	}
	return copyErr
}

// size returns the number of bytes written to the destination.
func (e *encoder) size() int64 { return e.out.size }

// trackingWriter counts the bytes written to the underlying writer, and fails all writes after the first error.
type trackingWriter struct {
	next io.Writer
	size int64
	err  error
}

func (w *trackingWriter) Write(p []byte) (n int, _ error) {
	if w.err == nil {
		n, w.err = w.next.Write(p)
		w.size += int64(n)
	}
	return n, w.err
}
