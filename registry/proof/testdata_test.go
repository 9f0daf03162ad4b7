package proof

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"testing"
)

var update = flag.Bool("update", false, "write testdata anew")

// testdata has an example bundle and trust file for other implementations. Both must be what the code produces today. The
// scene's keys and clock are fixed, so the bytes are the same in every run.
func TestExampleFilesAreUpToDate(t *testing.T) {
	t.Parallel()
	s := newScene(t)

	// The bundle includes the full histories of Alice and her provider, so it can be verified on its own.
	alice := s.bundle(s.alice, 0, s.strand)
	alice.Providers[0] = *s.history(s.vault, 0)

	for name, want := range map[string][]byte{"alice.json": alice.JSON(), "trust": []byte(trustText)} {
		path := filepath.Join("testdata", name)
		if *update {
			check(t, os.MkdirAll("testdata", 0o755))
			check(t, os.WriteFile(path, want, 0o644))
		}

		got, err := os.ReadFile(path)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s differs from what the test makes (%v): run with -update and look at the difference", path, err)
		}
	}
}
