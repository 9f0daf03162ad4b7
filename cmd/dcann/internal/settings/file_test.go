package settings

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

// A settings file is exactly one YAML document. Settings after a second --- would otherwise be ignored without a
// message.
func TestSettingsAreOneDocument(t *testing.T) {
	t.Parallel()

	// Each file maps to a part of its error, or to "" if it is accepted.
	for text, wantError := range map[string]string{
		"name: n1\nhttp: :80\n":                  "",
		"---\nname: n1\n":                        "",
		"\ufeffname:\u00a0n1\r\u00a0\rhttp: :80": "",
		"node:\n\t- a\n":                         "line 2 is indented with a tab",
		"name: n1\ndata: d\nname: n2\n":          `"name" appears twice, in lines 1 and 3`,
		"# a list\n- name: n1\n":                 "line 2: expected a name",
		"name: n1\nlisten: [::1]:7420\n":         `line 2: YAML reads [ as the start of a list: put the address in quotes, as in "[::1]:7420"`,
		"listen: \"[::1]:7420\"\n":               "",
		"# nothing\n":                            "",
		"name: n1\n---\nhttp: :80\n":             "second YAML document",
		"name: n1\n---\n":                        "second YAML document",
		"name: n1\n...\n: {\n":                   "second YAML document",
		strings.Repeat("#\n", maxConfigFile):     "expected at most",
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

// Notepad saves "ANSI" as Windows-1252.
func TestGuessedEncodingOfSettingsIsNamed(t *testing.T) {
	t.Parallel()
	for text, wantWarning := range map[string]bool{"# ours\nname: M\xfcller\n": true, "# ours\nname: Müller\n": false} {
		path := filepath.Join(t.TempDir(), "node.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
		flags.String("config", path, "")
		name := flags.String("name", "", "")

		var said strings.Builder
		err := Configure(&program.Session{Stderr: &said}, flags)
		warned := strings.Contains(said.String(), "line 2 of "+path+" is not UTF-8, and is read as Windows-1252")
		if err != nil || *name != "Müller" || warned != wantWarning {
			t.Errorf("%q: got %q, the error %v and the messages %q", text, *name, err, said.String())
		}
	}
}
