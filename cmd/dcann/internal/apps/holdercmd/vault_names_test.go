package holdercmd

import (
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/dcann/dcann/internal/outfile"
)

// The type caseless is a case-insensitive file system. The names in its "files" field must be lower case.
type caseless struct{ files fs.FS }

func (c caseless) Open(name string) (fs.File, error) { return c.files.Open(strings.ToLower(name)) }

func TestDownloadKeepsLocalFileWhoseNameDiffersInCase(t *testing.T) {
	disk := caseless{fstest.MapFS{"scans/a.pdf": {}, "cafe\u0301": {}, "the\u0301": {}, "e\u0301te\u0301": {}}}
	want := map[string]outfile.OverwritePolicy{
		"scans/a.pdf": outfile.Replace,
		"scans/A.pdf": outfile.Refuse,
		"Scans/a.pdf": outfile.Refuse,
		"new/a.pdf":   outfile.Refuse,
		"caf\u00e9":   outfile.Replace, // the disk stores the name in NFD
		"th\u00e9":    outfile.Refuse,  // the vault has both NFC and NFD names, and the local file matches the NFD one
		"the\u0301":   outfile.Replace,

		"\u00e9t\u00e9":  outfile.Refuse, // the local file could belong to either spelling
		"\u00e9te\u0301": outfile.Refuse,
	}

	got := replaceable(disk, slices.Collect(maps.Keys(want))...)
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
