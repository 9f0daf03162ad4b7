package lastbackup

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestFullManifestIsTrimmedEvenAfterPartialWrite(t *testing.T) {
	m := OpenManifest(t.TempDir())
	filler := strings.Repeat("\n"+strings.Repeat("x", 200)+" 1", maxManifest/200)
	if err := os.WriteFile(m.path, []byte("oldest 1"+filler+"\nrecent 2\ntor"), 0o600); err != nil {
		t.Fatal(err)
	}

	if err := m.AddFile("new", 3); err != nil {
		t.Fatal(err)
	}
	text, err := m.Text()
	if err != nil {
		t.Fatal(err)
	}

	sizes := ParseManifest(text)
	for name, want := range map[string][]int64{"oldest": nil, "recent": {2}, "new": {3}} {
		if !slices.Equal(sizes[name], want) {
			t.Errorf("%s has the sizes %v, want %v", name, sizes[name], want)
		}
	}
}
