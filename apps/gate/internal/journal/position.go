package journal

import (
	"bytes"
	"crypto/sha256"
	"io"
)

// ReplayPosition records how far a restore has replayed a journal, so that the gate need not replay the same entries at its first
// start.
//
// The restore may have read a copy that differs from the gate's file, so the position includes a digest of the preceding bytes.
// Those bytes contain random names and microsecond timestamps, so no diverged copy has the same digest at the same offset.
type ReplayPosition struct {
	Offset int64
	Tail   [sha256.Size]byte // the digest of up to tailBytes before Offset
}

const tailBytes = 4 << 10

// PositionReader reads a journal from its first byte, and tracks the position.
type PositionReader struct {
	journal io.Reader
	offset  int64
	tail    []byte
}

func NewPositionReader(journal io.Reader) *PositionReader { return &PositionReader{journal: journal} }

// Offset returns the number of bytes read.
func (r *PositionReader) Offset() int64 { return r.offset }

func (r *PositionReader) Read(p []byte) (int, error) {
	n, err := r.journal.Read(p)
	r.offset += int64(n)
	r.tail = append(r.tail, p[:n]...)
	r.tail = r.tail[max(0, len(r.tail)-tailBytes):]
	return n, err
}

// Position returns the position after the bytes read so far.
func (r *PositionReader) Position() ReplayPosition {
	return ReplayPosition{r.offset, sha256.Sum256(r.tail)}
}

// ResumeOffset converts p to the offset to pass to File.LinesAfter when a replay resumes. It returns 0 if p does not match this
// file.
func (j *File) ResumeOffset(p ReplayPosition) int64 {
	if p.Offset <= 0 {
		return 0
	}

	start := max(0, p.Offset-tailBytes)
	tail := make([]byte, p.Offset-start)
	if _, err := j.file.ReadAt(tail, start); err != nil || sha256.Sum256(tail) != p.Tail {
		return 0
	}

	// The restore may have read only a part of its last line, so replay that line again.
	end := bytes.LastIndexByte(tail, '\n')
	if end < 0 {
		return 0
	}
	return start + int64(end)
}
