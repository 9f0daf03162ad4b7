// Package frames implements the file format of gate and connector backups. A frame consists of a kind byte, a key and a value.
// Key and value are each prefixed with their length as a varint. The last frame has the kind EndFrameKind, and holds the SHA-256
// of all earlier frames.
package frames

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash"
	"io"
)

// EndFrameKind is the kind of the last frame.
const EndFrameKind = 'E'

const (
	buffer  = 256 << 10
	maxPart = 1 << 20 // largest key or value that a Reader accepts, in bytes
)

// ErrDamaged reports that a backup is corrupt or truncated.
var ErrDamaged = errors.New("the backup is damaged or cut off: use another copy")

// Writer writes frames. After its first error it writes nothing.
type Writer struct {
	Err error

	w   *bufio.Writer
	sum hash.Hash
}

// NewWriter returns a Writer that starts its output with the given magic line, which identifies the type of backup.
func NewWriter(w io.Writer, magicLine string) *Writer {
	f := &Writer{w: bufio.NewWriterSize(w, buffer), sum: sha256.New()}
	_, f.Err = f.w.WriteString(magicLine)
	return f
}

func (f *Writer) WriteFrame(frameKind byte, key string, value []byte) {
	for _, part := range [][]byte{head(frameKind, key, value), value} {
		f.sum.Write(part)
		if f.Err == nil {
			_, f.Err = f.w.Write(part)
		}
	}
}

func head(kind byte, key string, value []byte) []byte {
	return binary.AppendUvarint(append(binary.AppendUvarint([]byte{kind}, uint64(len(key))), key...), uint64(len(value)))
}

// WriteEndFrame writes the last frame and flushes the output. It returns the first error of any write.
func (f *Writer) WriteEndFrame() error {
	f.WriteFrame(EndFrameKind, "", f.sum.Sum(nil))
	if f.Err != nil {
		return f.Err
	}
	return f.w.Flush()
}

// Reader reads frames. Its exported fields hold the most recently read frame.
type Reader struct {
	Kind  byte
	Key   string
	Value []byte // the caller may keep it

	in  *bufio.Reader
	sum hash.Hash
}

// NewReader returns a Reader for r. It does no I/O.
func NewReader(r io.Reader) *Reader {
	return &Reader{in: bufio.NewReaderSize(r, buffer), sum: sha256.New()}
}

// MatchMagic reads the first line and reports whether it equals magicLine.
func (r *Reader) MatchMagic(magicLine string) bool {
	line, _ := r.in.ReadSlice('\n')
	return string(line) == magicLine
}

// ReadFrame reads the next frame. The checksum is in the last frame, so earlier frames are unverified until that frame is read.
// Every error wraps ErrDamaged.
func (r *Reader) ReadFrame() (err error) {
	if r.Kind, err = r.in.ReadByte(); err != nil {
		return errors.Join(ErrDamaged, err)
	}

	var parts [2][]byte
	for i := range parts {
		n, err := binary.ReadUvarint(r.in)
		if err != nil || n > maxPart {
			return errors.Join(ErrDamaged, err)
		}
		parts[i] = make([]byte, n)
		if _, err := io.ReadFull(r.in, parts[i]); err != nil {
			return errors.Join(ErrDamaged, err)
		}
	}

	r.Key = string(parts[0])
	r.Value = parts[1]
	if r.Kind == EndFrameKind && !bytes.Equal(r.Value, r.sum.Sum(nil)) {
		return ErrDamaged
	}
	r.sum.Write(head(r.Kind, r.Key, r.Value))
	r.sum.Write(r.Value)
	return nil
}
