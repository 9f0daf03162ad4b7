package compat

import (
	"bytes"
	"cmp"
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/released"
)

const root = "../.."

var withReleases = flag.Bool("released", false, "build the released commits and compare this tree with them")

func needReleases(t *testing.T) []released.Release {
	t.Helper()
	if !*withReleases {
		t.Skip("NOT CHECKED: this test builds the releases. Run go test ./scripts/compat -released")
	}
	t.Parallel()
	return released.All()
}

func tree(t *testing.T, release released.Release) string {
	t.Helper()
	dir, err := release.Tree(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// goCommand runs the go command in dir and returns its output.
func goCommand(t *testing.T, dir string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %s in %s: %v\n%s", args[0], dir, err, &stderr)
	}
	return string(out)
}

// exception is one line of exceptions.txt.
type exception struct {
	release, guard, reason string
	subject                string // what a finding says before its first ": "
}

var exceptionLine = regexp.MustCompile(`^(\S+) +(go|commands|use) +(version|correction|contradiction|unsafe) +(\S.*)$`)

func readExceptions(t *testing.T) (list []exception) {
	t.Helper()
	text, err := os.ReadFile("exceptions.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		m := exceptionLine.FindStringSubmatch(line)
		if m == nil {
			t.Fatalf("exceptions.txt: %q is not of the form RELEASE GUARD REASON SUBJECT", line)
		}
		list = append(list, exception{release: m[1], guard: m[2], reason: m[3], subject: m[4]})
	}
	return list
}

// judge fails on each finding without an exception, and on each exception of this release and guard without a
// finding. A finding has the form "SUBJECT: what changed".
func judge(t *testing.T, release released.Release, guard string, findings []string) {
	t.Helper()
	slices.Sort(findings)
	for _, e := range readExceptions(t) {
		if e.guard != guard || e.release != release.String() && e.release != "all" {
			continue
		}
		before := len(findings)
		findings = slices.DeleteFunc(findings, e.covers)
		if len(findings) == before && e.release != "all" {
			t.Errorf("exceptions.txt: %s no longer differs from %s: remove its line", e.subject, release)
		}
	}
	if len(findings) > 0 {
		t.Errorf("programs written against %s break. Keep the old form beside the new one, and mark it as deprecated:\n%s",
			release, strings.Join(findings, "\n"))
	}
}

var valueChange = regexp.MustCompile(`^value changed from (\d+) to (\d+)$`)

// covers reports whether e allows the finding. The exception for a version constant allows only that it rises.
func (e exception) covers(finding string) bool {
	change, same := strings.CutPrefix(finding, e.subject+": ")
	if !same || e.reason != "version" {
		return same
	}
	m := valueChange.FindStringSubmatch(change)
	return m != nil && cmp.Or(len(m[1])-len(m[2]), strings.Compare(m[1], m[2])) < 0
}
