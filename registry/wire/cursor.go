package wire

import (
	"fmt"
	"strconv"
	"strings"
)

// Cursor is a point in a registry's history that a client may store and send back later. It is either a log position (event IDs,
// ParamAfter, HeaderLastEventID) or a Raft log index (HeaderIndex, ParamMinIndex). It includes the timeline number, because a
// registry restored from a backup reuses positions and indexes for different entries.
//
// Its text form is <timeline>.<number>, or "start" for the point before the first entry. A bare number is also allowed, and
// refers to the registry's current timeline. The zero Cursor is "start".
type Cursor struct {
	Epoch uint64 // the timeline number; 0 means the current timeline
	Next  uint64 // the position or index, plus 1; 0 means "start"
}

// CursorStart is the text form of the zero Cursor, which precedes the first entry.
const CursorStart = "start"

// maxNumber is the largest position or index of a Cursor.
const maxNumber = 1<<63 - 1

// CursorAt returns the Cursor of the entry with the given timeline number and position or index.
func CursorAt(timelineNumber, positionOrIndex uint64) Cursor {
	return Cursor{timelineNumber, positionOrIndex + 1}
}

// Number returns the position or index that c refers to, or 0 for the zero Cursor.
func (c Cursor) Number() uint64 { return max(c.Next, 1) - 1 }

// Before reports whether c is earlier than the other cursor. It compares the timeline numbers first, and then the positions or
// indexes.
func (c Cursor) Before(other Cursor) bool {
	if c.Epoch != other.Epoch {
		return c.Epoch < other.Epoch
	}
	return c.Next < other.Next
}

// Append appends the text of c to dst.
func (c Cursor) Append(dst []byte) []byte {
	if c.Next == 0 {
		return append(dst, CursorStart...)
	}
	if c.Epoch > 0 {
		dst = append(strconv.AppendUint(dst, c.Epoch, 10), '.')
	}
	return strconv.AppendUint(dst, c.Number(), 10)
}

// String returns the text of c.
func (c Cursor) String() string { return string(c.Append(nil)) }

// ParseCursor parses the text form of a Cursor. It accepts only the canonical spelling.
func ParseCursor(text string) (Cursor, error) {
	if text == CursorStart {
		return Cursor{}, nil
	}

	var c Cursor
	number := text
	timeline, rest, dotted := strings.Cut(text, ".")
	if dotted {
		n, ok := parseNumber(timeline)
		if !ok || n == 0 {
			return Cursor{}, badCursor(text)
		}
		c.Epoch = n
		number = rest
	}

	n, ok := parseNumber(number)
	if !ok {
		return Cursor{}, badCursor(text)
	}
	c.Next = n + 1
	return c, nil
}

func parseNumber(s string) (uint64, bool) {
	n, err := strconv.ParseUint(s, 10, 64)
	canonical := s == "0" || !strings.HasPrefix(s, "0")
	return n, err == nil && n <= maxNumber && canonical
}

func badCursor(text string) error {
	return fmt.Errorf("%.60q is not a valid log position: expected <timeline>.<number> (as the registry returned it), "+
		"a single number, or the word %s",
		text, CursorStart)
}

// MarshalText implements encoding.TextMarshaler.
func (c Cursor) MarshalText() ([]byte, error) { return c.Append(nil), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (c *Cursor) UnmarshalText(text []byte) (err error) {
	*c, err = ParseCursor(string(text))
	return err
}
