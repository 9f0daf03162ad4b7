package wire

import (
	"fmt"
	"strconv"
	"strings"
)

// Cursor is a place in a registry's history that a client may keep and send back later. It is a position in
// the journal (event ids, ParamAfter, HeaderLastEventID) or an index of the Raft log (HeaderIndex,
// ParamMinIndex). It names the incarnation of the journal (DESIGN 8), because a registry that was restored
// from a backup gives the same numbers to other entries.
//
// Its text is <incarnation>.<number>, or "start" for the beginning, before the first entry. A number alone is
// also allowed, and means the incarnation that is present when a registry reads it. The zero Cursor is the
// beginning.
type Cursor struct {
	Incarnation uint64 // 0: the present one
	Next        uint64 // the number in the text, plus 1; 0: the beginning
}

// CursorStart is the text of the Cursor at the beginning.
const CursorStart = "start"

// maxNumber is the largest position or index of a Cursor.
const maxNumber = 1<<63 - 1

// CursorAt returns the Cursor of an entry.
func CursorAt(incarnation, number uint64) Cursor { return Cursor{incarnation, number + 1} }

// Number returns the number in the text, or 0 for the beginning.
func (c Cursor) Number() uint64 { return max(c.Next, 1) - 1 }

// Before reports whether c is an earlier place than d: its incarnation is earlier, or it is the same and the
// number is smaller.
func (c Cursor) Before(d Cursor) bool {
	if c.Incarnation != d.Incarnation {
		return c.Incarnation < d.Incarnation
	}
	return c.Next < d.Next
}

// Append appends the text of c to dst.
func (c Cursor) Append(dst []byte) []byte {
	if c.Next == 0 {
		return append(dst, CursorStart...)
	}
	if c.Incarnation > 0 {
		dst = append(strconv.AppendUint(dst, c.Incarnation, 10), '.')
	}
	return strconv.AppendUint(dst, c.Number(), 10)
}

// String returns the text of c.
func (c Cursor) String() string { return string(c.Append(nil)) }

// ParseCursor reads the text of a Cursor. Each Cursor has exactly one spelling; every other text is an error.
func ParseCursor(text string) (Cursor, error) {
	if text == CursorStart {
		return Cursor{}, nil
	}

	var c Cursor
	number := text
	incarnation, rest, dotted := strings.Cut(text, ".")
	if dotted {
		n, ok := parseNumber(incarnation)
		if !ok || n == 0 {
			return Cursor{}, badCursor(text)
		}
		c.Incarnation = n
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
	return fmt.Errorf("%.60q is not a valid journal position: expected <incarnation>.<number> (as the registry returned it), "+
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
