package lookup

// This file supports the routes that end in .json. They return the content of the NDJSON routes as a single JSON value, because a
// client generated from openapi.yaml cannot parse NDJSON. Client generators derive only one result type per route, so this format
// needs separate routes, and not just a parameter or a media type.

import (
	"bytes"
)

// ListFormat selects how a response with many items is encoded.
type ListFormat int

const (
	AsNDJSON ListFormat = iota
	AsPlainJSON
)

// LineWriter receives a batch response as whole NDJSON lines. Write may modify its argument. See Stream for the methods.
type LineWriter interface {
	Write(lines []byte) error
	RunWithoutDeadline(work func())
	Flush() error
	FinishResponse() error
}

// arrayStream is a LineWriter that sends the lines as the elements of one JSON array.
type arrayStream struct {
	*Stream
	opened bool
}

func (a *arrayStream) Write(lines []byte) error {
	if len(lines) == 0 {
		return nil
	}

	// The newline after each element becomes a comma before that element, so the text keeps its length: "a\nb\n" becomes ",a,b".
	// In the first write, the leading comma is replaced by the opening bracket.
	copy(lines[1:], JoinLinesWithCommas(lines))
	lines[0] = ','
	if !a.opened {
		lines[0] = '['
		a.opened = true
	}
	return a.Stream.Write(lines)
}

// FinishResponse closes the array, and completes the response.
func (a *arrayStream) FinishResponse() error {
	last := "]"
	if !a.opened {
		last = "[]"
	}
	if err := a.Stream.Write([]byte(last)); err != nil {
		return err
	}
	return a.Stream.FinishResponse()
}

// JoinLinesWithCommas converts whole NDJSON lines to comma-separated values, in place.
func JoinLinesWithCommas(lines []byte) []byte {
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
