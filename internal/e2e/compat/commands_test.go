//go:build e2e

package compat

import (
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit/proc"
)

var (
	commandLine = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) `)
	namesLine   = regexp.MustCompile(`(?m)^  (?:also: )?([a-z-]+(?:, [a-z-]+)*)$`) // commands that the root only names
	flagLine    = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[a-z0-9-]+)( \S+)?  `)
	flagFact    = regexp.MustCompile(`^(.*) (-\S+): flag`)
	variable    = regexp.MustCompile(`DCANN_[A-Z_]+`)
)

// TestCommands fails if a command, a flag or an environment variable in the help of a release is gone. A command
// or flag that is deprecated may leave the help, as long as the program still takes it.
func TestCommands(t *testing.T) {
	t.Parallel()
	commandsOf := func(r released.Release) facts {
		f := facts{}
		f.addCommands(t, releaseBinary(t, r), "dcann")
		return f
	}

	if updateGoldenIfAsked(t, "commands", commandsOf) {
		return
	}

	promised, now := facts{}, facts{}
	for _, release := range released.All() {
		maps.Copy(promised, addedIn(t, release, "commands"))
	}

	program := currentBinary(t)
	root, _ := helpOf(t, program, "dcann")
	for fact := range promised {
		if command, ok := strings.CutSuffix(fact, ": command"); ok {
			if text, ok := helpOf(t, program, command); ok {
				now.addHelp(command, text+unshownGlobalFlags(t, program, root, command, text))
			}
		}
	}

	// A flag that is missing from the help may only be hidden, so try it.
	for fact := range promised {
		m := flagFact.FindStringSubmatch(fact)
		if m == nil {
			continue
		}
		command, flag := m[1], m[2]
		inHelp := now[command+" "+flag+": flag"] || now[command+" "+flag+": flag with a value"]
		if inHelp || !now[command+": command"] {
			continue
		}

		out, _ := helpOf(t, program, command, flag)
		now[fact] = !strings.Contains(out, "unknown") || strings.Contains(out, "Usage:")
	}
	requireNoneRemoved(t, "commands", now)
}

// helpOf returns the help of a command such as "dcann key new". ok is false if program does not know the command, or
// one of the flags.
func helpOf(t *testing.T, program, command string, flags ...string) (text string, ok bool) {
	args := slices.Concat(strings.Fields(command)[1:], []string{"--help"}, flags)
	r := proc.Run(t, exec.Command(program, args...))
	text = r.Stdout + r.Stderr
	_, usage, _ := strings.Cut(text, "Usage:\n")
	return text, r.Code == 0 && strings.HasPrefix(strings.ReplaceAll(usage, "\n", " "), "  "+command+" ")
}

// addCommands adds a command and all commands below it.
func (f facts) addCommands(t *testing.T, program, command string) {
	if f[command+": command"] {
		return // the root lists it for several audiences
	}
	text, ok := helpOf(t, program, command)
	if !ok {
		t.Fatalf("%s --help of %s:\n%s", command, program, text)
	}
	f.addHelp(command, text)

	_, list, _ := strings.Cut(text, "\n\nUsage:\n")
	for section := range strings.SplitSeq(list, "\n\n") {
		if title, _, _ := strings.Cut(section, "\n"); strings.Contains(title, "Commands") {
			for _, m := range commandLine.FindAllStringSubmatch(section, -1) {
				f.addCommands(t, program, command+" "+m[1])
			}
			for _, m := range namesLine.FindAllStringSubmatch(section, -1) {
				for name := range strings.SplitSeq(m[1], ", ") {
					f.addCommands(t, program, command+" "+name)
				}
			}
		}
	}
}

// addHelp adds a command with the flags and variables in its help.
func (f facts) addHelp(command, text string) {
	f.add(command, "command")
	for _, m := range flagLine.FindAllStringSubmatch(text, -1) {
		what := "flag"
		if m[3] != "" {
			what = "flag with a value"
		}
		for name := range strings.FieldsSeq(m[1] + " " + m[2]) {
			f.add(command+" "+name, what)
		}
	}
	for _, name := range variable.FindAllString(text, -1) {
		f.add(command+" "+name, "variable")
	}
}

// unshownGlobalFlags returns the lines of root's help for the global flags that the help of a command leaves out,
// because the command does not read them. It returns nothing unless the command accepts them all.
func unshownGlobalFlags(t *testing.T, program, root, command, text string) (lines string) {
	shown := map[string]bool{"--version": true} // only the root has it
	for _, m := range flagLine.FindAllStringSubmatch(text, -1) {
		shown[m[2]] = true
	}

	var flags []string
	for line := range strings.Lines(root) {
		if m := flagLine.FindStringSubmatch(line); m != nil && !shown[m[2]] {
			lines = lines + line
			flags = append(flags, m[2])
			if m[3] != "" {
				flags = append(flags, "1s") // a duration, and also a text
			}
		}
	}

	if _, ok := helpOf(t, program, command, flags...); !ok {
		return ""
	}
	return lines
}
