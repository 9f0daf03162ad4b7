package table

import (
	"encoding/csv"
	"io"
	"slices"
	"unicode/utf8"
)

// BOM is the byte order mark. Excel reads a CSV file as UTF-8 only if it begins with this.
const BOM = "\ufeff"

// Writer writes the rows of a table as CSV, with added columns.
type Writer struct {
	// Escape is applied to each cell. It may be nil.
	Escape func(string) string

	csv   *csv.Writer
	names []string // of the table's columns
	added []string
}

// NewWriter returns a Writer for rows with this header and separator. It leaves out the columns that have the name of
// an added one, because they are the result of an earlier run.
func NewWriter(w io.Writer, separator string, header, added []string) *Writer {
	out := csv.NewWriter(w)
	if separator != "" && separator != " " {
		out.Comma, _ = utf8.DecodeRuneInString(separator)
	}
	return &Writer{csv: out, names: header, added: added}
}

// WriteHeader writes the first row.
func (w *Writer) WriteHeader() error { return w.Write(w.names, w.added) }

// Write writes a row. Each added cell stands below its name, however long the row is: cells beyond the header come last.
func (w *Writer) Write(cells, added []string) error {
	row := make([]string, 0, max(len(cells), len(w.names))+len(added))
	for i, name := range w.names {
		switch {
		case slices.Contains(w.added, name):
		case i < len(cells):
			row = append(row, cells[i])
		default:
			row = append(row, "")
		}
	}
	row = append(row, added...)
	row = append(row, cells[min(len(cells), len(w.names)):]...)

	for i, cell := range row {
		if w.Escape != nil {
			cell = w.Escape(cell)
		}
		row[i] = AsText(cell, w.csv.Comma)
	}
	return w.csv.Write(row)
}

// Flush writes what is buffered.
func (w *Writer) Flush() error {
	w.csv.Flush()
	return w.csv.Error()
}
