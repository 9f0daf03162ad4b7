//go:build e2e

package compat

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

var (
	commandLine = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) `)
	namesLine   = regexp.MustCompile(`(?m)^  (?:also: )?([a-z-]+(?:, [a-z-]+)*)$`) // commands listed without a description
	flagLine    = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[a-z0-9-]+)( \S+)?  `)
	variable    = regexp.MustCompile(`DCANN_[A-Z_]+`)
)

// commands returns the commands, flags and environment variables in a version's help.
func commands(t *testing.T, v version) surface {
	found := surface{}
	found.addCommand(t, v.program, "dcann")
	return found
}

// addCommand adds a command and all its subcommands, at any depth.
func (s surface) addCommand(t *testing.T, program, name string) {
	command := item{owner: name, what: "command"}
	if s[command] {
		return // the root help lists some commands in several groups
	}
	s[command] = true

	help := proc.Output(t, exec.Command(program, append(strings.Fields(name)[1:], "--help")...))
	s.addFlags(command, help)
	for _, name := range variable.FindAllString(help, -1) {
		s[item{owner: name, what: "environment variable"}] = true
	}
	for _, below := range subcommands(help) {
		s.addCommand(t, program, name+" "+below)
	}
}

// addFlags adds the flags in a command's help. A global flag is recorded only for the root command, since every command accepts
// it.
func (s surface) addFlags(command item, help string) {
	for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
		what := "flag"
		if m[3] != "" {
			what = "flag with a value"
		}
		for flag := range strings.FieldsSeq(m[1] + " " + m[2]) {
			if !s[item{owner: "dcann", name: flag, what: what}] {
				s[command.member(flag, what)] = true
			}
		}
	}
}

// subcommands returns the commands that a help text lists.
func subcommands(help string) []string {
	var names []string
	_, lists, _ := strings.Cut(help, "\n\nUsage:\n")
	for list := range strings.SplitSeq(lists, "\n\n") {
		title, _, _ := strings.Cut(list, "\n")
		if !strings.Contains(title, "Commands") {
			continue
		}
		for _, m := range commandLine.FindAllStringSubmatch(list, -1) {
			names = append(names, m[1])
		}
		for _, m := range namesLine.FindAllStringSubmatch(list, -1) {
			names = append(names, strings.Split(m[1], ", ")...)
		}
	}
	return names
}
