package table

import (
	"encoding/json"
	"os"
	"testing"
)

func TestFormulaEscapingMatchesTestVectors(t *testing.T) {
	text, err := os.ReadFile("testdata/text.json")
	if err != nil {
		t.Fatal(err)
	}
	var vectors [][2]string
	if err := json.Unmarshal(text, &vectors); err != nil {
		t.Fatal(err)
	}

	for _, vector := range vectors {
		cell := vector[0]
		want := vector[1]
		if got := EscapeFormulas(cell, ','); got != want {
			t.Errorf("%q: got %q, want %q", cell, got, want)
		}
	}
}

// A spreadsheet may split at commas even if the file uses semicolons, so a formula after a comma is escaped too. An amount such
// as "-1,5" is not escaped.
func TestFormulaAfterCommaIsAlwaysEscaped(t *testing.T) {
	for cell, want := range map[string]string{"a,=1": "a,'=1", "a,-b": "a,'-b", "-1,5": "-1,5", "10,- €": "10,- €"} {
		if got := EscapeFormulas(cell, ';'); got != want {
			t.Errorf("%q: got %q, want %q", cell, got, want)
		}
	}
}
