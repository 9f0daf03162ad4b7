package repocheck

import (
	"bufio"
	"go/build/constraint"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/dcann/dcann/scripts/e2e"
)

var (
	fullPlan  = regexp.MustCompile(`(?s)\nfull_plan=\((.*?)\n\)`)
	checkPlan = regexp.MustCompile(`(?s)\ncheck_plan=\((.*?)\n\)`)
	onRequest = regexp.MustCompile(`\non_request=\((.*)\)`)
	suiteName = regexp.MustCompile(`[a-z][a-z0-9-]*`)
	comment   = regexp.MustCompile(`#.*`)
)

// planned returns the names in one of the lists of .ci/run.
func planned(t *testing.T, list *regexp.Regexp) []string {
	t.Helper()
	found := list.FindStringSubmatch(e2e.ReadFile(t, ".ci/run"))
	if found == nil {
		t.Fatalf(".ci/run has no list of the form %s", list)
	}
	return suiteName.FindAllString(comment.ReplaceAllString(found[1], ""), -1)
}

// TestSuitesAreListed compares the names of .ci/run with its functions, and with the table for contributors.
func TestSuitesAreListed(t *testing.T) {
	t.Parallel()
	all := slices.Concat(planned(t, fullPlan), planned(t, onRequest))
	functions := e2e.ReadFile(t, ".ci/suites.sh") + e2e.ReadFile(t, ".ci/lint.sh") + e2e.ReadFile(t, ".ci/tools.sh")
	_, table, _ := strings.Cut(e2e.ReadFile(t, ".ci/README.md"), "\n## Suites\n")
	table, _, _ = strings.Cut(table, "\n## ")

	tests := map[string]struct {
		text, pattern string
		want          []string
	}{
		"the functions whole_NAME":   {functions, `(?m)^whole_(\w+)\(\)`, all},
		"the functions short_NAME":   {functions, `(?m)^short_(\w+)\(\)`, planned(t, checkPlan)},
		"the table in .ci/README.md": {table, "(?m)^\\| `([a-z0-9-]+)` \\|", all},
	}

	for what, tc := range tests {
		var names []string
		for _, found := range regexp.MustCompile(tc.pattern).FindAllStringSubmatch(tc.text, -1) {
			names = append(names, strings.ReplaceAll(found[1], "_", "-"))
		}

		got := slices.Sorted(slices.Values(names))
		want := slices.Sorted(slices.Values(tc.want))
		if !slices.Equal(got, want) {
			t.Errorf("%s: found %v\nexpected what .ci/run has: %v", what, got, want)
		}
	}
}

// TestEveryTestHasASuite fails for a test that no name of .ci/run would run.
func TestEveryTestHasASuite(t *testing.T) {
	t.Parallel()
	for file, reason := range unrunTests(t, os.DirFS(e2e.Root()), e2e.ReadFile(t, ".ci/suites.sh")) {
		t.Errorf("no suite of .ci/run runs %s: %s", file, reason)
	}
}

// This tests the checker behind TestEveryTestHasASuite on a made-up tree. Its CI script runs only the end-to-end suite "old"
// and the nested module "known".
func TestUnrunTestsAreFound(t *testing.T) {
	t.Parallel()
	const suites = "whole_old() { suite old; }\ngo -C known test\n"
	files := []struct {
		name, text string
		runs       bool
	}{
		{"a/plain_test.go", "", true},
		{"a/tagged_test.go", "//go:build e2e && linux\n", true},
		{"a/untagged_test.go", "//go:build !e2e\n", true},
		{"a/other_tag_test.go", "//go:build slow\n", false},
		{"a/late_tag_test.go", "//go:build linux && e2e\n", false}, // e2e must be the first tag
		{"a/mac_darwin_test.go", "", false},
		{"scripts/e2e/old/a_test.go", "//go:build e2e\n// named.mjs", true},
		{"scripts/e2e/new/a_test.go", "//go:build e2e\n", false},
		{"known/go.mod", "", true},
		{"known/a_test.go", "", true},
		{"known/tagged_test.go", "//go:build e2e\n", false},
		{"unknown/go.mod", "", true},
		{"unknown/sub/a_test.go", "", false},
		{"js/test/named.mjs", "import './imported.js'", true}, // old/a_test.go names it
		{"js/test/imported.js", "", true},
		{"js/test/unnamed.mjs", "// unnamed.mjs", false}, // no other file names it
		{"js/stray.test.mjs", "", false},
		{"scripts/e2e/browser/test/new.test.mjs", "", true}, // browser tests are found by their directory
	}

	tree := fstest.MapFS{}
	for _, f := range files {
		tree[f.name] = &fstest.MapFile{Data: []byte(f.text)}
	}

	unrun := unrunTests(t, tree, suites)
	for _, f := range files {
		if reason, found := unrun[f.name]; found == f.runs {
			t.Errorf("%s: got runs = %t (%q), want %t", f.name, !found, reason, f.runs)
		}
	}
}

// unrunTests returns the test files of a tree that no suite runs, each with the reason. suites is the text of .ci/suites.sh.
func unrunTests(t *testing.T, tree fs.FS, suites string) map[string]string {
	t.Helper()
	tests := readTestFiles(t, tree)

	unrun := map[string]string{}
	for file, text := range tests {
		var reason string
		if path.Ext(file) == ".go" {
			reason = whyGoTestIsUnrun(tree, file, text, suites)
		} else {
			reason = whyScriptIsUnrun(file, tests)
		}
		if reason != "" {
			unrun[file] = reason
		}
	}
	return unrun
}

var testFile = regexp.MustCompile(`_test\.go$|\.test\.m?js$|/test/[^/]+\.(m?js|html)$`)

// readTestFiles returns the text of each test file, in Go or JavaScript, by its path.
func readTestFiles(t *testing.T, tree fs.FS) map[string]string {
	t.Helper()
	tests := map[string]string{}
	err := fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case entry.IsDir() || !testFile.MatchString(file):
			return nil
		}

		text, err := fs.ReadFile(tree, file)
		tests[file] = string(text)
		return err
	})

	if err != nil {
		t.Fatal(err)
	}
	return tests
}

var (
	otherPlatform = regexp.MustCompile(`_(darwin|windows|freebsd|arm64|arm|386)_test\.go$`)
	ignoredByGo   = regexp.MustCompile(`(^|/)([._]|testdata/)`)
	inSuite       = regexp.MustCompile(`^scripts/e2e/([^/]+)/`)
)

// whyGoTestIsUnrun returns "" for a file that a suite runs.
func whyGoTestIsUnrun(tree fs.FS, file, text, suites string) string {
	if otherPlatform.MatchString(file) || ignoredByGo.MatchString(file) {
		return "go test on linux/amd64 leaves it out for its path"
	}
	untagged := builds(text, "linux", "unix", "amd64")
	tagged := builds(text, "linux", "unix", "amd64", "e2e")

	if dir := nestedModule(tree, file); dir != "" {
		if !untagged || !strings.Contains(suites, "go -C "+dir+" test") {
			return "it is in the module " + dir + ". Give it no tag, and let a function of .ci/suites.sh test that module"
		}
		return ""
	}

	if untagged {
		return "" // the suites unit and race
	}
	if !tagged || !strings.HasPrefix(text, "//go:build e2e") {
		return "its first line must be //go:build e2e, with no other tag but linux or unix after it"
	}

	if !strings.HasPrefix(file, "scripts/e2e/") {
		return "" // the suite packages
	}
	name := inSuite.FindStringSubmatch(file)
	if name == nil || !regexp.MustCompile(`(?m)\bsuite `+regexp.QuoteMeta(name[1])+`( -parallel \d+)?(;|$)`).MatchString(suites) {
		return "put it into scripts/e2e/NAME, and let whole_NAME of .ci/suites.sh call `suite NAME`"
	}
	return ""
}

// builds reports whether a Go file is compiled with exactly these tags.
func builds(text string, tags ...string) bool {
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() && !strings.HasPrefix(lines.Text(), "package ") {
		if constraint.IsGoBuild(lines.Text()) {
			expr, err := constraint.Parse(lines.Text())
			return err == nil && expr.Eval(func(tag string) bool { return slices.Contains(tags, tag) })
		}
	}
	return true
}

// nestedModule returns the directory of a file's module, or "" for the main one.
func nestedModule(tree fs.FS, file string) string {
	for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
		if _, err := fs.Stat(tree, dir+"/go.mod"); err == nil {
			return dir
		}
	}
	return ""
}

// whyScriptIsUnrun returns "" for a journey, since all.mjs finds those, and for a file that another test file names.
func whyScriptIsUnrun(file string, tests map[string]string) string {
	if isJourney, _ := path.Match("scripts/e2e/browser/test/*.test.mjs", file); isJourney {
		return ""
	}

	name := regexp.MustCompile(`[^\w.-]` + regexp.QuoteMeta(path.Base(file)) + `\b`)
	for other, text := range tests {
		// Scripts import their neighbours. A Go test runs scripts only if it has the tag e2e.
		mayRun := path.Dir(other) == path.Dir(file) || strings.HasPrefix(text, "//go:build e2e")
		if other != file && mayRun && strings.Contains(text, path.Base(file)) && name.MatchString(text) {
			return ""
		}
	}
	return "no other test names it. Add it to TestJavaScript in scripts/e2e/javascript"
}
