package clitest

import (
	"regexp"
	"strings"
	"testing"
)

// expectExit runs a command, and checks its exit code and that its stderr contains text.
func (p *person) expectExit(code int, text string, args ...string) {
	p.t.Helper()
	if got, _, stderr := p.run(p.t.Context(), args...); got != code || !strings.Contains(stderr, text) {
		p.t.Errorf("dcann %.80s: exit code %d, %s: expected %d and %q", args, got, stderr, code, text)
	}
}

// expectStdout runs a command that must succeed, and checks that its stdout equals want.
func (p *person) expectStdout(want string, args ...string) {
	p.t.Helper()
	if got := p.mustRun(args...); got != want {
		p.t.Errorf("dcann %v printed %q: expected %q", args, got, want)
	}
}

// expectStdoutContains runs a command that must succeed, and checks that its stdout contains the given text.
func (p *person) expectStdoutContains(text string, args ...string) {
	p.t.Helper()
	if got := p.mustRun(args...); !strings.Contains(got, text) {
		p.t.Errorf("dcann %.80s printed\n%s\nexpected %q", args, got, text)
	}
}

// expectStdoutMatches runs a command that must succeed, and checks that its stdout matches a regular expression.
func (p *person) expectStdoutMatches(pattern string, args ...string) {
	p.t.Helper()
	if got := p.mustRun(args...); !regexp.MustCompile(pattern).MatchString(got) {
		p.t.Errorf("dcann %.80s printed\n%s\nexpected %s", args, got, pattern)
	}
}

var timeText = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

// expectResult runs a command, and checks its exit code and stdout. In the expected output, TIME stands for any timestamp.
func (p *person) expectResult(code int, want string, args ...string) {
	p.t.Helper()
	got, stdout, stderr := p.run(p.t.Context(), args...)
	if stdout = timeText.ReplaceAllString(stdout, "TIME"); got != code || stdout != want {
		p.t.Errorf("dcann %s: exit code %d, %s\n%s\nexpected %d, and\n%s", args, got, stderr, stdout, code, want)
	}
}

// expectOutput runs a command in this process, and matches each pattern against its output.
func expectOutput(t *testing.T, env []string, line string, code int, patterns ...string) {
	t.Helper()
	var stdout, stderr strings.Builder
	got := run(t.Context(), strings.Fields(line), nil, &stdout, &stderr, env)
	for _, pattern := range patterns {
		output := stdout.String() + stderr.String()
		if got != code || !regexp.MustCompile("(?m)"+pattern).MatchString(output) {
			t.Errorf("dcann %s: exit code %d, %s: expected %d and %s", line, got, output, code, pattern)
		}
	}
}

// commandResult is the exit code and output of a finished command.
type commandResult struct {
	t              *testing.T
	code           int
	stdout, stderr string
}

// The expect method checks the exit code, and that the output contains each of the given parts. A part that starts with "!" must
// be absent instead.
func (r commandResult) expect(code int, parts ...string) commandResult {
	r.t.Helper()
	ok := r.code == code
	for _, part := range parts {
		part, absent := strings.CutPrefix(part, "!")
		ok = ok && strings.Contains(r.stdout+r.stderr, part) != absent
	}
	if !ok {
		r.t.Errorf("exit code %d: expected %d and %q in\n%s%s", r.code, code, parts, r.stdout, r.stderr)
	}
	return r
}

// advised returns the arguments of a dcann command that stderr suggests. It takes the first suggestion whose line starts with the
// given label.
func (r commandResult) advised(label string) []string {
	r.t.Helper()
	for line := range strings.Lines(r.stderr) {
		if _, command, found := strings.Cut(line, ": dcann "); found && strings.HasPrefix(line, label) {
			return strings.Fields(command)
		}
	}
	r.t.Fatalf("no message begins with %q and ends with a command: %s", label, r.stderr)
	return nil
}
