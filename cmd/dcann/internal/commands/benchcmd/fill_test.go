package benchcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// "bench fill" writes to its identifier file, so it must reject a file with any other content.
func TestBenchFillRefusesToOverwriteUnrelatedFile(t *testing.T) {
	id := string(testProvider) + "\n"
	gap := strings.Repeat("\x00", lineLen)
	const refused = -1
	for content, want := range map[string]int64{
		"":                 0,
		id + id:            2,
		id + id[:9]:        1, // an interrupted write
		gap + id:           0, // a batch that never finished
		id + id + gap + id: 2,

		"some notes\n":                         refused,
		"\x00\x00\x00 a video":                 refused,
		string(testProvider) + ",a customer\n": refused,
	} {
		file, err := os.Create(filepath.Join(t.TempDir(), "ids"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.WriteString(content); err != nil {
			t.Fatal(err)
		}

		got, err := (&fill{file: file}).resume()
		if err != nil {
			got = refused
		}
		if got != want {
			t.Errorf("%q: resumes at %d (%v): expected %d", content, got, err, want)
		}
		file.Close()
	}
}
