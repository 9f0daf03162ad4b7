package table

import (
	"bufio"
	"fmt"
	"io"
	"strings"
)

// Row is a row that is not blank.
type Row struct {
	Line  int // where it begins, from 1
	Cells []string
}

// Cell returns the cell of a column, from 0, without the spaces around it. It is empty if the row is shorter.
func (r Row) Cell(column int) string {
	if column < 0 || column >= len(r.Cells) {
		return ""
	}
	return strings.TrimSpace(r.Cells[column])
}

// filled returns how many cells are not empty.
func (r Row) filled() (n int) {
	for i := range r.Cells {
		if r.Cell(i) != "" {
			n++
		}
	}
	return n
}

// extent returns how many cells there are up to the last that is not empty.
func (r Row) extent() int {
	n := len(r.Cells)
	for n > 0 && r.Cell(n-1) == "" {
		n--
	}
	return n
}

func (r Row) several() bool { return r.filled() > 1 }

// unquoted returns the rows that r would be if its cells of several lines had no quotes.
func (r Row) unquoted(separator string) (lines []Row) {
	line := Row{Line: r.Line}
	for _, cell := range r.Cells {
		if !strings.Contains(cell, "\n") {
			line.Cells = append(line.Cells, cell)
			continue
		}

		for i, text := range strings.Split(cell, "\n") {
			if i > 0 {
				lines = append(lines, line)
				line = Row{Line: line.Line + 1}
			}
			line.Cells = append(line.Cells, strings.Split(text, separator)...)
		}
	}
	return append(lines, line)
}

const (
	maxRow  = 1 << 20 // bytes of a row of a table
	maxItem = 4 << 10 // bytes of a line of a list; the rest is dropped
)

// rows splits text into rows. It is not encoding/csv, which either refuses a quote within a cell, or takes all
// rows after a stray quote for one cell, of any size.
type rows struct {
	in        *bufio.Reader
	separator string // empty for a list, whose lines have one cell each
	line      int    // the last one that was read
}

// next returns the next row, or io.EOF.
func (r *rows) next() (Row, error) {
	for {
		row, err := r.read()
		if err != nil || row.filled() > 0 {
			return row, err
		}
	}
}

func (r *rows) read() (Row, error) {
	if r.separator == "" {
		text, cut, err := r.readLine(maxItem)
		if cut {
			text = strings.ToValidUTF8(text, "") + "…"
		}
		if len(text) > 1 && text[0] == '"' && text[len(text)-1] == '"' {
			text = strings.ReplaceAll(text[1:len(text)-1], `""`, `"`)
		}
		return Row{r.line, []string{text}}, err
	}

	rest, cut, err := r.readLine(maxRow)
	row := Row{Line: r.line}
	room := maxRow - len(rest)
	if cut {
		err = fmt.Errorf("line %d is too long: expected at most %d bytes in a row", row.Line, maxRow)
	}
	if r.separator == " " {
		row.Cells = strings.Fields(rest)
		return row, err
	}

	for more := true; more && err == nil; {
		var cell string
		if strings.HasPrefix(strings.TrimLeft(rest, " "), `"`) {
			cell, rest, more, err = r.quoted(rest, &room)
		} else {
			cell, rest, more = strings.Cut(rest, r.separator)
		}
		row.Cells = append(row.Cells, cell)
	}
	return row, err
}

// quoted reads the cell at the start of text, which begins with a quote and may go on in further lines. These take
// from room. more is true if a separator follows the cell.
func (r *rows) quoted(text string, room *int) (cell, rest string, more bool, err error) {
	var content strings.Builder
	began := r.line
	_, rest, _ = strings.Cut(text, `"`)
	for {
		before, after, found := strings.Cut(rest, `"`)
		content.WriteString(before)
		following := strings.TrimLeft(after, " ")

		switch {
		case !found:
			var cut bool
			rest, cut, err = r.readLine(max(*room, 0))
			if err != nil && err != io.EOF {
				return "", "", false, err
			}
			*room -= len(rest) + 1
			if cut || *room < 0 || err != nil {
				return "", "", false, unclosed(began)
			}
			content.WriteByte('\n')
		case strings.HasPrefix(after, `"`):
			content.WriteByte('"')
			rest = after[1:]
		case following == "" || strings.HasPrefix(following, r.separator):
			rest, more = strings.CutPrefix(following, r.separator)
			return content.String(), rest, more, nil
		case r.line != began:
			return "", "", false, unclosed(began)
		default: // the quotes belong to the text, as in: "Big" Joe
			end, rest, more := strings.Cut(after, r.separator)
			return text[:len(text)-len(after)] + end, rest, more, nil
		}
	}
}

func unclosed(line int) error {
	return fmt.Errorf(`line %d: a cell begins with a quote (") that is not closed: close it, or take it out`, line)
}

// readLine returns up to limit bytes of the next line. cut is true if it has dropped more.
func (r *rows) readLine(limit int) (text string, cut bool, err error) {
	var line []byte
	for {
		part, err := r.in.ReadSlice('\n')
		switch {
		case err == nil:
			part = part[:len(part)-1]
		case err == bufio.ErrBufferFull:
		case err != io.EOF || len(part)+len(line) == 0 && !cut:
			return "", false, err
		}

		fits := min(len(part), limit-len(line))
		line = append(line, part[:fits]...)
		cut = cut || fits < len(part)
		if err != bufio.ErrBufferFull {
			r.line++
			return string(line), cut, nil
		}
	}
}
