package compat

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
)

// exception is a line of exceptions.txt: an incompatibility with a release that is allowed.
type exception struct {
	release string // or "all"
	guard   string // the check that finds it, such as "go" or "commands"
	reason  string
	subject string // the part of a finding before its first ": "
}

var exceptionLine = regexp.MustCompile(`^(\S+) +(go|javascript|python|commands|described|use) +(version|correction|contradiction|unsafe) +(\S.*)$`)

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

// reportUnlessExcepted fails on each finding without an exception, and on each exception of this release and guard without a
// finding. A finding has the form "SUBJECT: what changed".
func reportUnlessExcepted(t *testing.T, release released.Release, guard string, findings []string) {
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

var valueChange = regexp.MustCompile(`^: value changed from (\d+) to (\d+)$`)

// covers reports whether e allows the finding, which may also be about a member of e's subject. The exception for a
// version constant allows only that it rises.
func (e exception) covers(finding string) bool {
	rest, same := strings.CutPrefix(finding, e.subject)
	if !same {
		return false
	}
	if e.reason != "version" {
		return strings.IndexAny(rest, ":.[ ") == 0
	}

	m := valueChange.FindStringSubmatch(rest)
	if m == nil {
		return false
	}
	before, after := m[1], m[2] // decimal numbers, so the shorter is the smaller
	return cmp.Or(len(before)-len(after), strings.Compare(before, after)) < 0
}

// TestExceptions checks that each exception has an allowed reason, and is documented.
func TestExceptions(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(repoRoot + "/docs/upgrading.md")
	if err != nil {
		t.Fatal(err)
	}
	older, err := os.ReadFile(repoRoot + "/docs/reference/older-releases.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := string(page) + string(older)

	for _, e := range readExceptions(t) {
		known := slices.ContainsFunc(released.All(), func(r released.Release) bool { return r.String() == e.release })
		switch {
		case !known && (e.release != "all" || e.reason != "version"):
			t.Errorf("%s: %q is no release, and only a version constant may differ from all", e.subject, e.release)
		case e.release != "2bd6f12" && (e.reason == "contradiction" || e.reason == "unsafe"):
			t.Errorf("%s: only a difference from 2bd6f12 can have the reason %q. Keep what %s offers", e.subject, e.reason, e.release)
		case e.reason == "version" && !strings.HasSuffix(e.subject, "Level") && !strings.HasSuffix(e.subject, "Version"):
			t.Errorf("%s is no version constant: its name ends in neither Level nor Version", e.subject)
		case !strings.Contains(documented, "`"+e.subject+"`"):
			t.Errorf("docs/upgrading.md and docs/reference/older-releases.md have no line with `%s`: say there what to write instead", e.subject)
		}
	}
}
