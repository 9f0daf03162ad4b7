package lookup

// This file has the routes that end in .json. They give the content of the NDJSON routes as one JSON value, which is all
// that a client generated from openapi.yaml can parse. They are routes of their own, and not a parameter or a media type,
// because generators derive one result type from each route.

import (
	"bytes"
)

// Format is the form of an answer that has many items.
type Format int

const (
	AsNDJSON Format = iota
	AsPlainJSON
)

// LineWriter receives the answer to a batch as whole lines of NDJSON. Write may overwrite its argument. The methods are
// those of Stream.
type LineWriter interface {
	Write(lines []byte) error
	WithoutDeadline(work func())
	Flush() error
	End() error
}

// arrayStream is a LineWriter that sends the lines as the elements of one JSON array.
type arrayStream struct {
	*Stream
	opened bool
}

// Write implements LineWriter.
func (a *arrayStream) Write(lines []byte) error {
	if len(lines) == 0 {
		return nil
	}

	// Each newline after an element becomes a comma before it, so the text keeps its length: "a\nb\n" becomes ",a,b". In the
	// first write, the leading comma is replaced by the opening bracket.
	copy(lines[1:], JoinLines(lines))
	lines[0] = ','
	if !a.opened {
		lines[0] = '['
		a.opened = true
	}
	return a.Stream.Write(lines)
}

// End closes the array, and completes the answer.
func (a *arrayStream) End() error {
	last := "]"
	if !a.opened {
		last = "[]"
	}
	if err := a.Stream.Write([]byte(last)); err != nil {
		return err
	}
	return a.Stream.End()
}

// JoinLines turns whole lines of NDJSON, in place, into values that are separated by commas.
func JoinLines(lines []byte) []byte {
	lines = bytes.TrimSuffix(lines, []byte("\n"))
	for rest := lines; ; {
		i := bytes.IndexByte(rest, '\n')
		if i < 0 {
			return lines
		}
		rest[i] = ','
		rest = rest[i+1:]
	}
}
