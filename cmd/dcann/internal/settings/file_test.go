package settings

import (
	"errors"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/errtag"
)

// If a file could hold several documents, settings after a second "---" would be silently ignored.
func TestSettingsFileMustBeOneValidYAMLDocument(t *testing.T) {
	t.Parallel()

	// Each case maps a file's content to a substring of the expected error, or to "" if the file is valid.
	for text, wantError := range map[string]string{
		"name: n1\nhttp: :80\n":                      "",
		"---\nname: n1\n":                            "",
		"\ufeffname:\u00a0n1\r\u00a0\rhttp: :80":     "",
		"node:\n\t- a\n":                             "node.yaml: line 2: expected YAML: found character that cannot start any token",
		"name: n1\ndata: d\nname: n2\n":              `node.yaml: line 3: mapping key "name" already defined at line 1`,
		"# a list\n- name: n1\n":                     "line 2: expected a name",
		"name: n1\nlisten: [::1]:7420\n":             "line 2: expected YAML",
		"name: a: b\ndata: d\n":                      "line 1: expected YAML",
		"dev: true\ndata:d\nname: n1\n":              "line 2: expected YAML",
		"# ours\nname: n1\ndata: \"d\nhttp: :80\n":   "line 3: expected YAML",
		"# M\xfcller\nname: n1 # K\xf6ln\n":          "",
		"# ours\nname: M\xfcller\n":                  "node.yaml: line 2 is not UTF-8: save the file as UTF-8",
		"name: \"a #\xfc\"\n":                        "line 1 is not UTF-8",
		"apps:\n  shop:\n    name: [a, M\xfcller]\n": "line 3 is not UTF-8",
		"---\n":                              "",
		"listen: \"[::1]:7420\"\n":           "",
		"# nothing\n":                        "",
		"name: n1\n---\nhttp: :80\n":         "second YAML document",
		"name: n1\n---\n":                    "second YAML document",
		"name: n1\n...\n: {\n":               "second YAML document",
		strings.Repeat("#\n", maxConfigFile): "expected at most",
	} {
		_, err := readConfig(strings.NewReader(text), "node.yaml")
		if wantError == "" {
			if err != nil {
				t.Errorf("%.40q: got %v: expected no error", text, err)
			}
			continue
		}

		var usage errtag.UsageError
		if !errors.As(err, &usage) || !strings.Contains(err.Error(), wantError) {
			t.Errorf("%.40q: got %v: expected a usage error with %q", text, err, wantError)
		}
	}
}
