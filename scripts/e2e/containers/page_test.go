//go:build e2e && linux

package containers

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e"
)

// An operator runs the guide's commands on one engine, and records the passports that the registry has acknowledged.
type operator struct {
	t      *testing.T // the current job's subtest
	engine engine

	sections map[string]string // the commands for this engine, by their heading
	typed    map[string]bool   // the headings of the sections that have run
	prelude  string            // shell code that runs at the start of each new shell

	passports []registry.ID
}

var (
	heading     = regexp.MustCompile(`(?m)^###? `)
	engineLabel = regexp.MustCompile(`^# (Compose|Kubernetes)\n`)
)

func newOperator(t *testing.T, e engine) *operator {
	return &operator{t: t, engine: e, sections: parsePage(e2e.ReadFile(t, e2e.ContainersPage), e), typed: map[string]bool{}}
}

// parsePage returns the commands for an engine, by their heading.
func parsePage(text string, e engine) map[string]string {
	sections := map[string]string{}
	for _, section := range heading.Split(text, -1) {
		title, body, _ := strings.Cut(section, "\n")
		for _, block := range e2e.ShellBlockPattern.FindAllStringSubmatch(body, -1) {
			commands := block[1]
			label := engineLabel.FindStringSubmatch(commands)
			if label == nil || label[1] == e.name {
				sections[title] += commands + "test $? = 0\n" // check the exit status, because "set -e" ignores a failure before "&&"
			}
		}
	}
	return sections
}

// The method "on" returns the shell command that runs dcann in a node's backup container.
func (o *operator) on(node, arguments string) string {
	return fmt.Sprintf(o.engine.nodeCommand, node) + arguments
}

// commandsOf returns the commands under a heading, and records the heading in o.typed.
func (o *operator) commandsOf(title string) string {
	o.t.Helper()
	commands, found := o.sections[title]
	if !found {
		o.t.Fatalf("%s has no commands for %s under the heading %q", e2e.ContainersPage, o.engine.name, title)
	}

	o.typed[title] = true
	return commands
}

// The method follow runs the commands under a heading, and returns their standard output.
func (o *operator) follow(title string) string {
	o.t.Helper()
	return o.shell(o.commandsOf(title))
}

// edited returns the commands under a heading, with one string replaced. Tests use it for variants that the guide describes only
// in prose.
func (o *operator) edited(title, old, replacement string) string {
	o.t.Helper()
	commands := o.commandsOf(title)
	if !strings.Contains(commands, old) {
		o.t.Fatalf("the commands under %q lack %q", title, old)
	}
	return strings.ReplaceAll(commands, old, replacement)
}

// wantRefusal checks that the commands fail, and that their output contains reason.
func (o *operator) wantRefusal(commands, reason string) {
	o.t.Helper()
	result, err := o.try(commands)
	if err != nil || result.Code == 0 {
		o.t.Fatalf("these commands ended with code %d and error %v, want a refusal:\n%s", result.Code, err, commands)
	}
	o.wantOutput(commands, result.Stdout+result.Stderr, reason)
}

// shell runs commands in a new shell, and returns their standard output. It fails the test if any command fails.
func (o *operator) shell(commands string) string {
	o.t.Helper()
	result, err := o.try(commands)
	if err != nil || result.Code != 0 {
		o.t.Fatalf("these commands ended with code %d and error %v, want success:\n%s\nstdout:\n%s\nstderr:\n%s",
			result.Code, err, commands, result.Stdout, result.Stderr)
	}
	return strings.TrimSpace(result.Stdout)
}

func (o *operator) try(commands string) (proc.Result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), e2e.Timeout)
	defer cancel()
	return proc.Exec(ctx, exec.Command("bash", "-euo", "pipefail", "-c", o.prelude+commands))
}

// wantOutput fails the test unless output contains the wanted text. The first argument names the source of the output in the
// error message.
func (o *operator) wantOutput(what, output, want string) {
	o.t.Helper()
	if !strings.Contains(output, want) {
		o.t.Fatalf("%s printed the following, want %q in it:\n%s", what, want, output)
	}
}
