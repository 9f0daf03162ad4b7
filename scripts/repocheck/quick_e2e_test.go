//go:build e2e

package repocheck

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// scratchModule is the tree on which the tests run .ci/run quick. top imports mid, which imports low. Only a test of
// tester imports low, and user imports tester.
var scratchModule = map[string]string{
	"go.mod":                    "module example.com/m\n\ngo 1.27\n",
	"docs/page.md":              "",
	"docs/table.md":             "",
	"scripts/repocheck/doc.go":  "package repocheck\n",
	"low/low.go":                "package low\n",
	"low/testdata/cases/a.json": "",
	"mid/mid.go":                "package mid\n\nimport _ \"example.com/m/low\"\n",
	"top/top.go":                "package top\n\nimport _ \"example.com/m/mid\"\n\nconst Name = 1\n",
	"tester/tester.go":          "package tester\n",
	"tester/tester_test.go":     "package tester_test\n\nimport _ \"example.com/m/low\"\n",
	"user/user.go":              "package user\n\nimport _ \"example.com/m/tester\"\nimport _ \"example.com/m/pages\"\n",
	"pages/pages.go":            "package pages\n\nimport \"embed\"\n\n//go:embed static *.txt\nvar Files embed.FS\n",
	"pages/a.txt":               "",
	"pages/static/a.css":        "",
	"pages/static/b.css":        "",
	"reader/reader_test.go":     "package reader\n\nconst table, cases = \"../docs/table.md\", \"../low/testdata/cases\"\n",
	"tagged/tagged_test.go":     "//go:build e2e\n\npackage tagged\n\nimport \"example.com/m/top\"\n\nconst _ = top.Name\n",
	"nested/go.mod":             "module example.com/nested\n",
}

// scratchClone is a repository that has scratchModule and the scripts on its branch main.
type scratchClone struct {
	t   *testing.T
	dir string
}

func newScratchClone(t *testing.T) scratchClone {
	c := scratchClone{t, t.TempDir()}
	for file, text := range scratchModule {
		c.write(file, text)
	}
	for _, file := range []string{".ci/run", ".ci/quick.sh", ".ci/affected.awk"} {
		c.write(file, e2e.ReadFile(t, file))
	}

	c.mustRun("git init -q -b main && git add . && git commit -qm first")
	return c
}

func (c scratchClone) write(file, text string) {
	c.t.Helper()
	file = filepath.Join(c.dir, file)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		c.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
		c.t.Fatal(err)
	}
}

func (c scratchClone) run(script string) (string, error) {
	cmd := exec.Command("bash", "-ec", script)
	cmd.Dir = c.dir
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull,
		"GIT_AUTHOR_NAME=test", "GIT_COMMITTER_NAME=test", "EMAIL=test@example.com")
	output, err := cmd.CombinedOutput()
	return string(output), err
}

func (c scratchClone) mustRun(script string) string {
	c.t.Helper()
	output, err := c.run(script)
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", script, err, output)
	}
	return output
}

// testedPackage matches the line that go test prints for a package, with or without tests.
var testedPackage = regexp.MustCompile(`(?m)^(?:ok|\?) +\texample\.com/m/(?:scripts/)?(\S+)`)

func TestQuickTestsAffectedPackages(t *testing.T) {
	t.Parallel()
	const commitTop = "echo '// x' >>top/top.go; git commit -qam top"
	tests := map[string]struct{ change, want string }{
		"nothing":                {"true", ""},
		"code":                   {"echo '// x' >>low/low.go", "low mid repocheck tester top"},
		"a test":                 {"echo '// x' >>tester/tester_test.go", "repocheck tester"},
		"a new package":          {"mkdir new; echo 'package new' >'new/é b.go'", "new repocheck"},
		"a deleted package":      {"rm -r user", "repocheck"},
		"an embedded file":       {"echo x >pages/a.txt", "pages repocheck user"},
		"an embedded file gone":  {"rm pages/static/b.css", "pages repocheck user"},
		"a file beside those":    {"echo x >pages/README.md", "repocheck"},
		"testdata":               {"echo x >low/testdata/cases/a.json", "low reader repocheck"},
		"a page":                 {"echo x >docs/page.md", "repocheck"},
		"a page that is read":    {"echo x >docs/table.md", "reader repocheck"},
		"go.mod":                 {"echo '// x' >>go.mod", "low mid pages reader repocheck tester top user"},
		"a commit since main":    {"git switch -qc topic; " + commitTop, "repocheck top"},
		"a commit not pushed":    {"git branch pushed; git branch -qu pushed; " + commitTop, "repocheck top"},
		"a later commit of main": {"git branch topic; " + commitTop + "; git switch -q topic", ""},
	}

	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			output := newScratchClone(t).mustRun(tc.change + "; .ci/run quick")

			var tested []string
			for _, found := range testedPackage.FindAllStringSubmatch(output, -1) {
				tested = append(tested, found[1])
			}
			slices.Sort(tested)
			if got := strings.Join(tested, " "); got != tc.want {
				t.Errorf("tested %q, want %q:\n%s", got, tc.want, output)
			}
		})
	}
}

func TestQuickReportsFindings(t *testing.T) {
	t.Parallel()
	const failingTest = "package low\n\nimport \"testing\"\n\nfunc TestLow(t *testing.T) { t.Fail() }\n"
	tests := map[string]struct {
		file, text string
		passes     bool
		want       string
	}{
		"unformatted code":  {"user/user.go", "package   user\n", true, "formatted user/user.go"},
		"another module":    {"nested/a.go", "package nested\n", true, "nested is a module of its own"},
		"a syntax error":    {"top/top.go", "package top\n\nfunc {\n", false, "top/top.go:3"},
		"a finding of vet":  {"top/f.go", "package top\n\nfunc f(a int) { a = a }\n", false, "self-assignment"},
		"a broken e2e test": {"top/top.go", "package top\n", false, "undefined: top.Name"},
		"a failing test":    {"low/low_test.go", failingTest, false, "FAIL: TestLow"},
	}

	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newScratchClone(t)
			c.write(tc.file, tc.text)

			output, err := c.run(".ci/run quick")
			if (err == nil) != tc.passes || !strings.Contains(output, tc.want) {
				t.Errorf("got the error %v, want passes = %t and %q in:\n%s", err, tc.passes, tc.want, output)
			}
		})
	}
}
