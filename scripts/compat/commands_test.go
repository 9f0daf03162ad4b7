//go:build e2e

package compat

import (
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

var (
	commandLine = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) `)
	flagLine    = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[a-z0-9-]+)( \S+)?  `)
	variable    = regexp.MustCompile(`DCANN_[A-Z_]+`)
)

// TestCommands fails if a command, a flag or an environment variable in the help of a release is gone. A command
// or flag that is deprecated may leave the help, as long as the program still takes it.
func TestCommands(t *testing.T) {
	releases := needReleases(t)
	now := current(t)
	for _, release := range releases {
		t.Run(release.String(), func(t *testing.T) {
			helps := map[string]string{}
			readHelps(t, binary(t, release), "dcann", helps)
			if len(helps) < 40 {
				t.Fatalf("found only the commands %q", slices.Sorted(maps.Keys(helps)))
			}
			var broken []string
			root, _ := help(t, now, "dcann")
			for command, before := range helps {
				broken = append(broken, lostFromHelp(t, now, root, command, before)...)
			}
			judge(t, release, "commands", broken)
		})
	}
}

// help returns the help of a command such as "dcann key new". ok is false if program does not know the command, or
// one of the flags.
func help(t *testing.T, program, command string, flags ...string) (text string, ok bool) {
	args := slices.Concat(strings.Fields(command)[1:], []string{"--help"}, flags)
	r := proc.Run(t, exec.Command(program, args...))
	text = r.Stdout + r.Stderr
	_, usage, _ := strings.Cut(text, "Usage:\n")
	return text, r.Code == 0 && strings.HasPrefix(strings.ReplaceAll(usage, "\n", " "), "  "+command+" ")
}

// readHelps adds the help of a command and of all commands below it to helps.
func readHelps(t *testing.T, program, command string, helps map[string]string) {
	text, ok := help(t, program, command)
	if !ok {
		t.Fatalf("%s --help of %s:\n%s", command, program, text)
	}
	helps[command] = text
	_, list, _ := strings.Cut(text, "\n\nUsage:\n")
	for section := range strings.SplitSeq(list, "\n\n") {
		if title, _, _ := strings.Cut(section, "\n"); strings.Contains(title, "Commands") {
			for _, m := range commandLine.FindAllStringSubmatch(section, -1) {
				readHelps(t, program, command+" "+m[1], helps)
			}
		}
	}
}

// lostFromHelp returns what program lacks of a command whose help was before. root is the help of program itself.
func lostFromHelp(t *testing.T, program, root, command, before string) (broken []string) {
	text, ok := help(t, program, command)
	if !ok {
		return []string{command + ": command removed"}
	}
	text += unshownGlobalFlags(t, program, root, command, text)
	takesValue := map[string]bool{}
	for _, m := range flagLine.FindAllStringSubmatch(text, -1) {
		takesValue[m[1]], takesValue[m[2]] = m[3] != "", m[3] != ""
	}
	for _, m := range flagLine.FindAllStringSubmatch(before, -1) {
		for _, name := range strings.Fields(m[1] + " " + m[2]) {
			value, listed := takesValue[name]
			if listed && value != (m[3] != "") {
				broken = append(broken, command+" "+name+": whether it takes a value has changed")
			} else if !listed {
				if out, _ := help(t, program, command, name); strings.Contains(out, "unknown") && !strings.Contains(out, "Usage:") {
					broken = append(broken, command+" "+name+": flag removed")
				}
			}
		}
	}
	variables := variable.FindAllString(text, -1)
	for _, name := range variable.FindAllString(before, -1) {
		if !slices.Contains(variables, name) {
			broken = append(broken, command+" "+name+": the help no longer has the variable")
		}
	}
	return broken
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
			lines, flags = lines+line, append(flags, m[2])
			if m[3] != "" {
				flags = append(flags, "1s") // a duration, and also a text
			}
		}
	}
	if _, ok := help(t, program, command, flags...); !ok {
		return ""
	}
	return lines
}
