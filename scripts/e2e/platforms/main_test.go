//go:build e2e && linux

// Package platforms simulates other platforms on Linux: macOS, Windows, WebKit (Safari's engine) and arm64.
package platforms

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) {
	proc.ReexecInNamespaces() // Wine and WebKit can only reach loopback
	e2e.Main(m)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// crossCompile builds dcann for target, such as "GOOS=windows", and returns the binary's path.
func crossCompile(t *testing.T, name, target string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	proc.Output(t, e2e.Command("", []string{target, "CGO_ENABLED=0"}, "go", "build", "-o", path, "./cmd/dcann"))
	return path
}

// A terminal runs the commands of one dcann build in a directory. Command lines are split at spaces, and $name is expanded from
// the field "vars".
type terminal struct {
	t       *testing.T
	dir     string
	program []string // the dcann binary, preceded by its emulator if any
	env     []string
	vars    map[string]string
}

func newTerminal(t *testing.T, dir string, program ...string) *terminal {
	env := []string{"DCANN_RETRY=2m", "DCANN_TIMEOUT=2m", "DCANN_PROOF_WAIT=2m"}
	return &terminal{t: t, dir: dir, program: program, env: env, vars: map[string]string{}}
}

func (term *terminal) command(line string) *exec.Cmd {
	args := slices.Clone(term.program[1:])
	for word := range strings.FieldsSeq(line) {
		args = append(args, os.Expand(word, func(name string) string { return term.vars[name] }))
	}
	return e2e.Command(term.dir, term.env, term.program[0], args...)
}

// run returns the output of a command that must succeed.
func (term *terminal) run(line string) string {
	term.t.Helper()
	return strings.TrimSpace(proc.Output(term.t, term.command(line)))
}

// The method expect runs a command, checks its exit code, and checks that it prints each of the texts.
func (term *terminal) expect(code int, line string, texts ...string) {
	term.t.Helper()
	result := proc.Run(term.t, term.command(line))
	printed := result.Stdout + result.Stderr
	isMissing := func(text string) bool { return !strings.Contains(printed, text) }
	if result.Code != code || slices.ContainsFunc(texts, isMissing) {
		term.t.Errorf("dcann %s: want exit code %d and %q, got %d and:\n%s", line, code, texts, result.Code, printed)
	}
}

func (term *terminal) write(name, content string) {
	term.t.Helper()
	path := filepath.Join(term.dir, name)
	check(term.t, os.MkdirAll(filepath.Dir(path), 0o700))
	check(term.t, os.WriteFile(path, []byte(content), 0o600))
}

func (term *terminal) read(name string) string {
	term.t.Helper()
	content, err := os.ReadFile(filepath.Join(term.dir, name))
	check(term.t, err)
	return string(content)
}

// startDemo starts "dcann demo" in the directory "demo", and loads the variables of its env file into the terminal.
func (term *terminal) startDemo() *proc.Process {
	term.t.Helper()
	demo := proc.Start(term.t, term.command("demo --no-story --data demo --http 127.0.0.1:0"))
	e2e.AwaitLog(term.t, demo, "For a terminal")

	setting := regexp.MustCompile(`(?m)^(export )?(\w+)='(.*)'$`)
	for _, found := range setting.FindAllStringSubmatch(term.read("demo/env"), -1) {
		name := found[2]
		value := strings.TrimPrefix(found[3], term.dir+"/") // a relative path also works on Windows
		term.vars[name] = value
		if found[1] != "" {
			term.env = append(term.env, name+"="+value)
		}
	}
	return demo
}
