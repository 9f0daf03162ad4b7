package program

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"golang.org/x/term"

	"github.com/dcann/dcann/internal/text"
)

// PrintLine writes one line of text, with control characters escaped. Text output that may contain data from a registry must go
// through PrintLine or text.EscapeControls.
func PrintLine(w io.Writer, format string, args ...any) error {
	_, err := io.WriteString(w, text.EscapeControls(fmt.Sprintf(format, args...))+"\n")
	return err
}

// LabelIfFirstLine returns label if lineIndex is 0, and "" otherwise. It labels only the first of several lines.
func LabelIfFirstLine(lineIndex int, label string) string {
	if lineIndex > 0 {
		return ""
	}
	return label
}

// PrintTable writes rows in columns. It escapes control characters in each cell.
func PrintTable(w io.Writer, rows [][]string) {
	printRows(tabwriter.NewWriter(w, 0, 0, 2, ' ', 0), rows)
}

// PrintLabelledRows is like PrintTable, for rows of a label and a value. The label column has the given minimum width.
func PrintLabelledRows(w io.Writer, minLabelWidth int, rows [][]string) {
	printRows(tabwriter.NewWriter(w, minLabelWidth+1, 0, 1, ' ', 0), rows)
}

func printRows(table *tabwriter.Writer, rows [][]string) {
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = text.EscapeControls(cell)
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	_ = table.Flush()
}

// PrintUntrustedContent copies untrusted content to stdout. On a terminal, it escapes control characters other than line ends and tabs.
func (s *Session) PrintUntrustedContent(content io.Reader) error {
	if !isTerminal(s.Stdout) {
		_, err := io.Copy(s.Stdout, content)
		return err
	}

	in := bufio.NewReader(content)
	out := bufio.NewWriter(s.Stdout)
	for {
		r, _, err := in.ReadRune()
		switch {
		case err == io.EOF:
			return out.Flush()
		case err != nil:
			return errors.Join(err, out.Flush())
		case r == '\n' || r == '\t':
			out.WriteRune(r)
		case r != '\r':
			out.WriteString(text.EscapeControls(string(r)))
		}
	}
}

func (s *Session) StdoutIsTerminal() bool { return isTerminal(s.Stdout) }

func (s *Session) StderrIsTerminal() bool { return isTerminal(s.Stderr) }

func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
