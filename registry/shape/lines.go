package shape

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
)

// Line is one line of an NDJSON file of records.
type Line struct {
	Number int    // starting at 1
	Record []byte // the line without its line ending; nil if the line is invalid
	Bad    error  // why the line is not a valid record
}

// Lines iterates over a UTF-8 file of records, in bounded memory. It skips a byte order mark, blank lines and signature lines. An
// invalid line is reported in Line.Bad, and iteration continues. A read error from ndjsonFile is yielded as an error, and ends the
// sequence.
//
// If a month is given, records from other months are invalid. The file of an undated shape holds one record, so any further
// record is invalid.
func (s Shape) Lines(ndjsonFile io.Reader, yearMonth string) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		in := bufio.NewReaderSize(ndjsonFile, MaxLine+len("\ufeff\r\n"))
		records := 0
		end := false
		for number := 1; !end; number++ {
			text, err := in.ReadSlice('\n')
			if number == 1 {
				text = bytes.TrimPrefix(text, []byte("\ufeff"))
			}
			line := s.judge(text, yearMonth)
			for err == bufio.ErrBufferFull {
				line = Line{Bad: errTooLong}
				_, err = in.ReadSlice('\n')
			}
			end = err == io.EOF
			if err != nil && !end {
				yield(Line{}, err)
				return
			}

			if line.Record != nil {
				records++
				if records > 1 && !s.Dated {
					line = Line{Bad: errors.New("a file of this record type (shape) may have only one record")}
				}
			}

			line.Number = number
			if (line.Record != nil || line.Bad != nil) && !yield(line, nil) {
				return
			}
		}
	}
}

// The method judge validates one line. It returns the zero Line for a blank line or a signature.
func (s Shape) judge(text []byte, month string) Line {
	trimmed := bytes.Trim(text, " \t\r\n")
	if len(trimmed) == 0 {
		return Line{}
	}

	record, err := decode(text)
	if err != nil {
		return Line{Bad: err}
	}
	if _, signature := record["dcann_signature"].(string); signature && len(record) == 1 {
		return Line{}
	}

	switch its, err := s.validate(record); {
	case err != nil:
		return Line{Bad: err}
	case month != "" && its != month:
		return Line{Bad: fmt.Errorf("the record's field '%s' is in the month %s, but the file is for %s", s.date, its, month)}
	}
	return Line{Record: bytes.Clone(trimmed)}
}
