package program

import (
	"os"
	"path/filepath"
	"testing"
)

// The earlier files have the form that 0.20.0 wrote.
func TestTargetReplacesOnlyItsOwnKind(t *testing.T) {
	t.Parallel()
	const id = "did:dcann:xz:babc"
	files := map[string]Target{
		id + "  active passport\n  health       https://vault.example/\n":         Results,
		id + "  pending organisation, proved as of 2027-01-05T10:00:00Z\n":        Results,
		id + "  withdrawn uAbc  (path unknown)\n":                                 Results,
		"n/a  invalid: expected an identifier (line 2)\n":                         Results,
		`{"line":1,"id":"` + id + `","status":200,"Shown":null}` + "\n":           Results,
		"\ufeffname;passport;dcann_status;dcann_endpoints;dcann_withheld\r\n":     Results,
		"\ufeff\"full\nname\",dcann_status,dcann_strand,dcann_statement\n":        Results,
		`{"http":"http://[::1]:7400","admin":"unix:C:\\a","country":"xz"}` + "\n": ReadyFile,
		`{"http":"","key":"w.example+1234+Abc"}` + "\n":                           ReadyFile,
		"# HELP dcann_rehearsal_success 1 if\n":                                   MetricsFile,
		"HTTP/1.1 201 Created\r\n":                                                Sample,

		id + "\n":                        "",
		id + "  alice smith\n":           "",
		"name,passport\n":                "",
		"http: :7400\n":                  "",
		`{"http":":7400","data":"/srv"}`: "",
		"# HELP node_load1 Load.\n":      "",
	}

	path := filepath.Join(t.TempDir(), "file")
	check := func(content string, kind Target, replaces bool) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := kind.Check(path); (err == nil) != replaces {
			t.Errorf("a %s over %q: %v", kind, content, err)
		}
	}
	for kind := range earlierFiles {
		for content, own := range files {
			check(content, kind, kind == own)
		}
		check("", kind, true) // after a crash
		check("\x00\x00\x00", kind, true)
	}
	check("", NewFile, false)
}
