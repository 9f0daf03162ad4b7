package lists

import (
	"bufio"
	"encoding/gob"
	"io"
	"os"

	"github.com/dcann/dcann/internal/table"
)

// A spool stores items in a temporary file, so that they can be read a second time. A list may come from a pipe, and may not fit
// in memory.
type spool struct {
	path string

	file    *os.File // nil until the first item is added
	buffer  *bufio.Writer
	encoder *gob.Encoder
	decoder *gob.Decoder // nil until the first item is read
}

// The type spooled is the stored form of an Item. It holds the arguments of newItem.
type spooled struct {
	Row    table.Row
	Column int
}

func (s *spool) add(it Item) (err error) {
	if s.file == nil {
		s.file, err = os.OpenFile(s.path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		// Unlink the file now, so that it is not left behind if the process is killed. On Windows, s.close removes the file.
		_ = os.Remove(s.path)
		s.buffer = bufio.NewWriter(s.file)
		s.encoder = gob.NewEncoder(s.buffer)
	}
	return s.encoder.Encode(spooled{it.Row, it.column})
}

// next returns the items in order, and then io.EOF. Do not add items after the first call to next.
func (s *spool) next() (Item, error) {
	if s.file == nil {
		return Item{}, io.EOF
	}
	if s.decoder == nil {
		if err := s.buffer.Flush(); err != nil {
			return Item{}, err
		}
		if _, err := s.file.Seek(0, io.SeekStart); err != nil {
			return Item{}, err
		}
		s.decoder = gob.NewDecoder(s.file)
	}

	var saved spooled
	if err := s.decoder.Decode(&saved); err != nil {
		s.close()
		return Item{}, err
	}
	return newItem(saved.Row, saved.Column), nil
}

func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.path)
		s.file = nil
	}
}
