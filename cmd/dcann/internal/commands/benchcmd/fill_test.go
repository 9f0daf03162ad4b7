package benchcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// bench fill writes to its file of identifiers, so it must refuse a file that holds anything else.
func TestFillResumesOnlyFromFileOfIdentifiers(t *testing.T) {
	id := string(testProvider) + "\n"
	gap := strings.Repeat("\x00", lineLen)
	for content, accepted := range map[string]bool{
		"":          true,
		id + id[:9]: true, // an interrupted write
		gap + id:    true, // a batch that never finished

		"her notes\n":                          false,
		"\x00\x00\x00 a video":                 false,
		string(testProvider) + ",a customer\n": false,
	} {
		file, err := os.Create(filepath.Join(t.TempDir(), "ids"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.WriteString(content); err != nil {
			t.Fatal(err)
		}

		if _, err := (&fill{file: file}).resume(); (err == nil) != accepted {
			t.Errorf("%q: got %v: expected it to be accepted: %v", content, err, accepted)
		}
		file.Close()
	}
}
