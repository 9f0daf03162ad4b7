package lists

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
)

func TestSkippedCSVTitleLinesAreReported(t *testing.T) {
	id := string(registry.NewID("xz", registry.OpIDOf([32]byte{1})))
	for text, want := range map[string]string{
		"Anna,\nBen,ID\n":   "line 1 was skipped as a title",
		"\nAnna,\nBen,ID\n": "line 2 was skipped as a title",
		"Customers,\nMarch,\nname,passport\nBen,ID\n": "lines 1 to 2 were skipped as a title",
		"Our passports\npassport\nID\n":               "line 1 was skipped as a title",
		"name,passport\nAnna,\nBen,ID\n":              "",
		"Ben,ID\nAnna,\n":                             "",
		"ID\n":                                        "",
	} {
		var said strings.Builder
		s := &program.Session{Stdin: strings.NewReader(strings.ReplaceAll(text, "ID", id)), Stderr: &said}
		if _, err := Open(s, []string{"-"}, Flags{}); err != nil {
			t.Fatalf("%q: %v", text, err)
		}

		reported := strings.Contains(said.String(), "title")
		if reported != (want != "") || !strings.Contains(said.String(), want) {
			t.Errorf("%q: got the messages %q, want %q", text, said.String(), want)
		}
	}
}
