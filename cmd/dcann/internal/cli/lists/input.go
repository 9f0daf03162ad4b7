package lists

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/registry"
)

// InputHelpText is the help paragraph shared by all commands that accept a list.
const InputHelpText = `A list is a file, or - for standard input, with one identifier per line. It can also be a CSV export
from a spreadsheet, with any title, header and extra columns. The identifier column is detected
automatically; if there are several, choose one with --column.`

// Flags holds the flags of a command that accepts a list.
type Flags struct {
	column, Out string
}

// AddColumnFlag adds --column.
func (l *Flags) AddColumnFlag(f *pflag.FlagSet) {
	f.StringVar(&l.column, "column", "", "`name`, number or letter of the identifier column (default: detected)")
}

// AddColumnAndOutFlags adds --column and --out.
func (l *Flags) AddColumnAndOutFlags(f *pflag.FlagSet) {
	l.AddColumnFlag(f)
	f.StringVar(&l.Out, "out", "", "output `file` for a list's results; rerun within 6 hours to resume an interrupted run")
	program.ResultsFile.MarkFlagAsOutput(f, "out")
}

// CheckColumnFlags rejects --column and --strand-column if no argument is a list.
func (l *Flags) CheckColumnFlags(s *program.Session, args []string) error {
	if slices.ContainsFunc(args, IsListArg) {
		return nil
	}
	return s.RejectFlagsIfSet("without a list file", "column", "strand-column")
}

// IsListArg reports whether arg names a list rather than an identifier. A name with a text or spreadsheet extension counts as a
// list even if the file is missing.
func IsListArg(arg string) bool {
	if strings.HasPrefix(strings.ToLower(input.CleanToken(arg)), "did:") {
		return false
	}
	_, err := os.Stat(arg)
	return arg == "-" || err == nil || slices.Contains([]string{".csv", ".tsv", ".txt", ".xlsx", ".xls", ".ods"},
		strings.ToLower(filepath.Ext(arg)))
}

// Item is a row of a list, with its identifier.
type Item struct {
	table.Row
	Text string // the normalised identifier, or the cell's text if that is not a valid identifier
	ID   registry.ID
	Err  error // why Text is not a valid identifier

	Header []string // the list's header row; nil for a list without one, and for a command-line argument

	column int // index of the identifier's column
}

func newItem(row table.Row, column int) Item {
	// The text appears in JSON results, so it must be valid UTF-8.
	text := strings.ToValidUTF8(row.Cell(column), "\uFFFD")
	if text == "" {
		return Item{Row: row, column: column, Err: registry.Errorf(registry.Invalid, "there is no identifier: the cell is empty")}
	}
	id, err := input.ParseID(row.Cell(column))
	if err == nil {
		text = string(id)
	}
	return Item{Row: row, Text: text, ID: id, Err: err, column: column}
}

// Reader iterates over the items in a command's arguments, which are identifiers or list files. Line numbering continues from one
// argument to the next, and an identifier argument counts as one line.
type Reader struct {
	session *program.Session
	column  string
	Args    []string // arguments not yet read

	Table *table.Table // the current list, or the last one read
	Name  string       // the current list's name
	file  *os.File     // the current list's file; nil for standard input
	ended bool         // the current list is exhausted
	size  int64        // the current list's size in bytes; 0 if unknown
	read  int64

	// Line numbers run across all lists: offset counts the lines of the earlier lists, and line is the last line read.
	offset, line int
}

// Open returns a Reader for args, and opens the first argument if it is a list. Any error is a usage error.
func Open(s *program.Session, args []string, flags Flags) (*Reader, error) {
	l := &Reader{session: s, column: flags.column, Args: args, ended: true}
	for _, arg := range args {
		if _, err := os.Stat(arg); err != nil && arg != "-" && IsListArg(arg) {
			return nil, errtag.Usagef("%s: %w", arg, errors.Unwrap(err))
		}
	}

	if IsListArg(args[0]) {
		if err := l.begin(); err != nil {
			l.Close()
			return nil, errtag.Usagef("%s: %v", l.Name, err)
		}
	}
	return l, nil
}

// begin opens the list that the next argument names.
func (l *Reader) begin() (err error) {
	l.Close()
	in := l.session.Stdin
	l.Name = l.Args[0]
	l.Args = l.Args[1:]
	l.offset = l.line
	l.size = 0
	l.read = 0

	if l.Name == "-" {
		l.Name = "standard input"
		if l.session.IsInteractive() {
			l.session.Say("type or paste the list, and end it with Ctrl-D")
		}
	} else {
		if l.file, err = os.Open(l.Name); err != nil {
			return errors.Unwrap(err)
		}
		in = l.file
	}

	if f, ok := in.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			l.size = info.Size()
		}
	}

	l.Table, err = table.Open(countingReader{in, &l.read}, table.IdentifierColumn(l.column))
	if err != nil {
		return err
	}

	// CSV output declares its encoding with a BOM before the first row, so check the encoding of the whole file now. A pipe is
	// not checked, because it cannot be read twice.
	if f, ok := in.(io.ReaderAt); ok && l.size > 0 && l.session.Output == "csv" && !l.Table.IsUTF8 {
		_, err := io.Copy(io.Discard, transform.NewReader(io.NewSectionReader(f, 0, l.size), encoding.UTF8Validator))
		l.Table.IsUTF8 = err == nil
	}
	l.sayLayout()
	l.ended = false
	return nil
}

// sayLayout reports the title and header lines that were skipped. The user needs to know, because a first row without an
// identifier can be mistaken for a title.
func (l *Reader) sayLayout() {
	if title := l.Table.Title; len(title) > 0 {
		skipped := fmt.Sprintf("line %d was", title[0].Line)
		if len(title) > 1 {
			skipped = fmt.Sprintf("lines %d to %d were", title[0].Line, title[len(title)-1].Line)
		}
		l.session.Say("%s: %s skipped as a title. If that is wrong, begin the list with a header that names the columns", l.Name, skipped)
	}

	if header := l.Table.Header; header.Cells != nil {
		l.session.Say("%s: the identifiers are in column %s, below line %d", l.Name, table.DescribeColumn(header, l.Table.Key), header.Line)
	}
}

type countingReader struct {
	io.Reader
	bytes *int64
}

func (c countingReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	*c.bytes += int64(n)
	return n, err
}

// Next returns the next item, or io.EOF.
func (l *Reader) Next() (Item, error) {
	for {
		var err error
		switch {
		case !l.ended:
			var row table.Row
			if row, err = l.Table.NextRow(); err == nil {
				l.line = l.offset + row.Line
				item := newItem(table.Row{Line: l.line, Cells: row.Cells}, l.Table.Key)
				item.Header = l.Table.Header.Cells
				return item, nil
			}
			l.ended = true
			l.line = l.offset + l.Table.LinesRead()
		case len(l.Args) == 0:
			return Item{}, io.EOF
		case IsListArg(l.Args[0]):
			err = l.begin()
		default:
			l.line++
			row := table.Row{Line: l.line, Cells: l.Args[:1]}
			l.Args = l.Args[1:]
			return newItem(row, 0), nil
		}

		if err != nil && err != io.EOF {
			return Item{}, registry.Errorf(registry.Invalid, "%s: %v", l.Name, err)
		}
	}
}

// A batch has at most MaxBatchItems items, and ends early once its rows reach batchBytes.
const (
	MaxBatchItems = 1000
	batchBytes    = 4 << 20
)

// The function batch reads the next batch of items. The returned items are valid even if there is also an error. At the end of
// the input, the error is io.EOF.
func batch(next func() (Item, error)) (items []Item, err error) {
	for size := 0; len(items) < MaxBatchItems && size < batchBytes; {
		it, err := next()
		if err != nil {
			return items, err
		}
		items = append(items, it)
		for _, cell := range it.Cells {
			size += len(cell) + 16
		}
	}
	return items, nil
}

// The method lines estimates the total number of input lines. It returns 0 if the total is unknown.
func (l *Reader) lines() int {
	if l.size == 0 || l.read == 0 || len(l.Args) > 0 {
		return 0
	}
	return l.offset + int(float64(l.Table.LinesReadIncludingBuffered())*float64(l.size)/float64(l.read))
}

func (l *Reader) Close() {
	if l.file != nil {
		_ = l.file.Close() // opened read-only
		l.file = nil
	}
}
