// Package recordtext writes records as NDJSON or CSV, together with their source and signer. The command line and the connector
// share it. In both formats, each record is one line.
package recordtext

import (
	"bufio"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/resolver/company"
)

// recordLine is one line of NDJSON output. The record is nested, so that its members cannot impersonate the source or signer.
type recordLine struct {
	Record    jsontext.Value `json:"record"`
	Source    string         `json:"source"`
	File      string         `json:"file"`
	Signature string         `json:"signature"`
	Signer    registry.ID    `json:"signer,omitzero"`
	Reason    grant.Reason   `json:"reason,omitzero"`
}

// NewNDJSONWriter returns a function that writes the records of a file as NDJSON.
func NewNDJSONWriter(w io.Writer) func(*company.RecordFile) error {
	out := bufio.NewWriter(w)
	return func(f *company.RecordFile) error {
		for _, record := range f.Records {
			line, err := json.Marshal(recordLine{record, f.Source, f.Name, f.Signature(), f.Signer, grant.ReasonOf(f.Fault)})
			if err != nil {
				return err
			}
			fmt.Fprintln(out, escapeControls(string(line)))
		}
		return out.Flush()
	}
}

// NewCSVWriter returns a function that writes the records of a file as CSV. Its first call also writes the header, preceded by a byte
// order mark if withBOM is set. Only the members that the shape defines become columns.
func NewCSVWriter(w io.Writer, recordShape shape.Shape, withBOM bool) func(*company.RecordFile) error {
	columns := columnsOf(recordShape)
	out := table.NewWriter(w, ",", columns, []string{"dcann_source", "dcann_signature", "dcann_signer", "dcann_reason"})
	out.Escape = escapeControls

	begun := false
	return func(f *company.RecordFile) error {
		if !begun {
			begun = true
			if withBOM {
				fmt.Fprint(w, table.BOM)
			}
			if err := out.WriteHeader(); err != nil {
				return err
			}
		}

		origin := []string{f.Source, f.Signature(), string(f.Signer), string(grant.ReasonOf(f.Fault))}
		for _, record := range f.Records {
			if err := out.Write(cellsOf(record, columns), origin); err != nil {
				return err
			}
		}
		return out.Flush()
	}
}

// columnsOf returns the names of a shape's members, except objects. A member of a nested object is named "a.b".
func columnsOf(sh shape.Shape) (columns []string) {
	for _, m := range sh.Members() {
		if last := len(columns) - 1; last >= 0 && strings.HasPrefix(m.Name, columns[last]+".") {
			columns = columns[:last]
		}
		columns = append(columns, m.Name)
	}
	return columns
}

// cellsOf returns a valid record's value for each column. The column "a.b" is the member b of the object a.
func cellsOf(record []byte, columns []string) []string {
	var members map[string]jsontext.Value
	_ = json.Unmarshal(record, &members)

	cells := make([]string, len(columns))
	for i, column := range columns {
		name, inner, nested := strings.Cut(column, ".")
		switch value := members[name]; {
		case nested:
			cells[i] = cellsOf(value, []string{inner})[0]
		case value.Kind() == '"':
			_ = json.Unmarshal(value, &cells[i])
		default:
			cells[i] = string(value)
		}
	}
	return cells
}

// escapeControls replaces control characters, bidirectional controls and line separators with \uXXXX escapes, which do not change
// the meaning of JSON.
func escapeControls(text string) string {
	if !strings.ContainsFunc(text, isControl) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if isControl(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func isControl(r rune) bool {
	return (r < ' ' || r > '~') && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}
