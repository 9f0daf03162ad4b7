package spool

import (
	"bytes"
	"fmt"
	"os"
)

const (
	NumParts    = 256
	spoolMemory = 8 << 20 // bytes
)

// Spool collects lines of text in numbered partitions, to be read back one partition at a time. Data beyond spoolMemory goes to a
// temporary file.
type Spool struct {
	Dir string // directory for the temporary file; empty for the system's default

	buffers  [NumParts][]byte
	buffered int

	file    *os.File
	extents [NumParts][]extent
	written int64
}

// extent is a range of bytes in a spool's file.
type extent struct {
	offset int64
	size   int
}

// AppendLine appends a line to a partition. The line must not contain a newline.
func (s *Spool) AppendLine(partition uint32, line string) error {
	s.buffers[partition] = append(s.buffers[partition], line...)
	s.buffers[partition] = append(s.buffers[partition], '\n')
	s.buffered += len(line) + 1
	if s.buffered < spoolMemory {
		return nil
	}

	if err := s.spill(); err != nil {
		return fmt.Errorf("cannot write a temporary file: %w", err)
	}
	return nil
}

// The spill method moves all buffers to the file.
func (s *Spool) spill() (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp(s.Dir, "dcann-gate-spool-"); err != nil {
			return err
		}
		_ = os.Remove(s.file.Name()) // unlink the file now, so that a crash leaves nothing behind
	}

	for part, buffer := range s.buffers {
		if _, err := s.file.Write(buffer); err != nil {
			return err
		}
		s.extents[part] = append(s.extents[part], extent{s.written, len(buffer)})
		s.written += int64(len(buffer))
		s.buffers[part] = nil
	}
	s.buffered = 0
	return nil
}

// EachLine calls fn for the lines of a partition, in the order in which they were added.
func (s *Spool) EachLine(partition int, fn func(line string) error) error {
	for _, e := range s.extents[partition] {
		text := make([]byte, e.size)
		if _, err := s.file.ReadAt(text, e.offset); err != nil {
			return fmt.Errorf("cannot read a temporary file: %w", err)
		}
		if err := eachLine(text, fn); err != nil {
			return err
		}
	}
	return eachLine(s.buffers[partition], fn)
}

func eachLine(text []byte, fn func(line string) error) error {
	for line := range bytes.Lines(text) {
		if err := fn(string(line[:len(line)-1])); err != nil {
			return err
		}
	}
	return nil
}

// Close frees the temporary file.
func (s *Spool) Close() {
	if s.file != nil {
		_ = s.file.Close() // its content is no longer needed
	}
}
