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
	names []string // the input table's column names
	added []string
}

// NewWriter returns a Writer for rows with the given header and separator. The Writer omits any input column with the same name
// as an added column, because such a column holds the results of an earlier run.
func NewWriter(w io.Writer, separator string, header, addedColumns []string) *Writer {
	out := csv.NewWriter(w)
	if separator != "" && separator != " " {
		out.Comma, _ = utf8.DecodeRuneInString(separator)
	}
	return &Writer{csv: out, names: header, added: addedColumns}
}

func (w *Writer) WriteHeader() error { return w.Write(w.names, w.added) }

// Write writes a row with its added cells. Input cells beyond the header's width come last, so that the added cells stay aligned
// with their column names.
func (w *Writer) Write(cells, addedCells []string) error {
	row := make([]string, 0, max(len(cells), len(w.names))+len(addedCells))
	for i, name := range w.names {
		switch {
		case slices.Contains(w.added, name):
		case i < len(cells):
			row = append(row, cells[i])
		default:
			row = append(row, "")
		}
	}
	row = append(row, addedCells...)
	row = append(row, cells[min(len(cells), len(w.names)):]...)

	for i, cell := range row {
		if w.Escape != nil {
			cell = w.Escape(cell)
		}
		row[i] = EscapeFormulas(cell, w.csv.Comma)
	}
	return w.csv.Write(row)
}

func (w *Writer) Flush() error {
	w.csv.Flush()
	return w.csv.Error()
}
