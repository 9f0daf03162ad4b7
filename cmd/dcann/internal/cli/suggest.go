package cli

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
)

// noCommand is the error for words whose first is no command of the group c.
func noCommand(c *cobra.Command, words []string) error {
	suggestion := cmp.Or(suggestConfig(c, words[0]), NearCommand(c, words))
	return errtag.Usagef("%s has no command %q: see %[1]s --help%[3]s", c.CommandPath(), words[0], suggestion)
}

// suggestConfig returns the end of a message for an argument that looks like the file of c's flag --config, or else "".
func suggestConfig(c *cobra.Command, arg string) string {
	extension := strings.ToLower(filepath.Ext(arg))
	if c.Flags().Lookup("config") == nil || extension != ".yaml" && extension != ".yml" {
		return ""
	}
	return input.Suggest([]string{c.CommandPath() + " --config " + arg})
}

// suggestForArgument returns the end of a message for an argument of a command that takes none, or else "".
func suggestForArgument(c *cobra.Command, arg string) string {
	if config := suggestConfig(c, arg); config != "" {
		return config
	}
	if c.HasSubCommands() && !strings.ContainsAny(arg, `./\`) {
		return NearCommand(c, []string{arg})
	}
	if c.Flags().Lookup("to") != nil {
		return input.Suggest([]string{"--to " + arg})
	}
	return ""
}

// otherWords are what other programs call a command.
var otherWords = map[string][]string{
	"delete": {"remove", "rm"}, "get": {"show", "resolve"},
	"info": {"show", "status"}, "create": {"new", "init", "add"}, "new": {"create", "init", "add"}, "generate": {"new"},
	"init": {"create", "new"}, "lookup": {"resolve"}, "upload": {"put"}, "download": {"get"},
	"suspend": {"status"},
}

// guesses has our commands for words that mean something only in one group.
var guesses = map[string][]string{
	"cluster add":    {"cluster init --add", "cluster join"},
	"cluster list":   {"cluster status"},
	"cluster leader": {"cluster status", "cluster transfer"},
	"org apply":      {"org create"},
	"org approve":    {"org accredit"},
	"org decline":    {"org status --status declined"},
	"org recover":    {"passport recover"},
	"org reject":     {"org status --status declined"},
}

// operatorWords has our commands for those of etcdctl and consul. Operators type these after "dcann" or "dcann cluster".
var operatorWords = map[string][]string{
	"member":           {"cluster status", "cluster join", "cluster remove"},
	"member list":      {"cluster status"},
	"member add":       {"cluster join"},
	"member promote":   {"cluster join"},
	"member remove":    {"cluster remove"},
	"members":          {"cluster status"},
	"operator raft":    {"cluster status", "cluster remove", "cluster transfer"},
	"alarm":            {"cluster status"},
	"leave":            {"cluster remove"},
	"force-leave":      {"cluster remove"},
	"move-leader":      {"cluster transfer"},
	"endpoint":         {"health", "cluster status"},
	"endpoint health":  {"health"},
	"endpoint status":  {"cluster status"},
	"endpoint hashkv":  {"cluster check"},
	"health":           {"health"},
	"snapshot":         {"backup", "restore"},
	"snapshot save":    {"backup"},
	"snapshot restore": {"restore"},
	"snapshot status":  {"backup show"},
	"snapshot inspect": {"backup show"},
	"agent":            {"serve"},
	"validate":         {"config check"},
}

// operatorCommands returns the commands that guesses or operatorWords have for the words after c, if this system has them.
func operatorCommands(c *cobra.Command, words []string) (paths []string) {
	for _, path := range guesses[c.Name()+" "+words[0]] {
		paths = append(paths, c.Root().Name()+" "+path)
	}
	if paths != nil {
		return paths
	}
	if c.HasParent() && c.Name() != "cluster" {
		return nil
	}

	known, found := operatorWords[strings.Join(words[:min(len(words), 2)], " ")]
	if !found {
		known = operatorWords[words[0]]
	}
	for _, path := range known {
		if ours, rest, _ := c.Root().Find(strings.Fields(path)); len(rest) == 0 {
			paths = append(paths, ours.CommandPath())
		}
	}
	return paths
}

// NearCommand returns the end of a message that names the commands that the words after c may mean: ours for another
// program's, one of c, or one of that name in a group below c.
func NearCommand(c *cobra.Command, words []string) string {
	if len(words) == 0 {
		return ""
	}
	if paths := operatorCommands(c, words); paths != nil {
		return input.Suggest(paths)
	}

	word := words[0]
	var names, near, below []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.IsAdditionalHelpTopicCommand() {
			names = append(names, sub.Name())
		}
		for _, other := range otherWords[word] {
			if sub.Name() == other {
				near = append(near, other)
			}
		}
		for _, deeper := range sub.Commands() {
			if deeper.Name() == word && deeper.IsAvailableCommand() {
				below = append(below, sub.Name()+" "+word)
			}
		}
	}

	near = append(near, below...)
	if near == nil {
		near = input.Nearest(word, names)
	}
	for i := range near {
		near[i] = c.CommandPath() + " " + near[i]
	}
	return input.Suggest(near)
}

var seeHelp = errtag.New("See %s --help") // command

// FlagError says what is wrong with a flag, and where its help is.
func FlagError(c *cobra.Command, err error) error {
	if words := c.Flags().Args(); len(words) > 0 && c.HasSubCommands() && !strings.Contains(c.Use, " ") {
		return noCommand(c, words) // the flag is that of the command that was meant
	}

	if wrong, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return seeHelp.Of(errtag.Usagef("--%s %q: %v", wrong.GetFlag().Name, wrong.GetValue(), wrong.Unwrap()), c.CommandPath())
	}

	hint := ""
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && unknown.GetSpecifiedShortnames() == "" {
		hint = nearFlag(c, unknown.GetSpecifiedName())
	}
	return errtag.Usagef("%v: see %s --help%s", err, c.CommandPath(), hint)
}

// operatorFlags has our flags for those of etcdctl, consul and our other commands. The first that a command has is suggested.
var operatorFlags = map[string][]string{
	"endpoints": {"endpoint", "config", "registry"},
	"cluster":   {"config", "registry"},
	"key":       {"accreditation-key"},
	"data-dir":  {"data", "config", "dir"},
}

// nearFlag returns the end of a message that names the flags of c that an unknown one may mean.
func nearFlag(c *cobra.Command, unknown string) string {
	for _, ours := range operatorFlags[unknown] {
		if c.Flags().Lookup(ours) == nil {
			continue
		}
		if ours == "config" {
			return input.Suggest([]string{"--config"}) + " That file has the addresses and the data directory"
		}
		return input.Suggest([]string{"--" + ours})
	}

	near := input.Nearest(unknown, program.FlagNames(c.Flags()))
	for i := range near {
		near[i] = "--" + near[i]
	}
	return input.Suggest(near)
}

// WrongDashes returns an error for the first argument that is a flag of c but for its dashes: one too few, or what a
// word processor makes of two. Ask only when the command line has failed, since a value may look like that.
func WrongDashes(c *cobra.Command, args []string) error {
	for _, arg := range args {
		typed, _, _ := strings.Cut(arg, "=")
		name := strings.TrimLeft(typed, "-‐‑–—−")
		if dashes := typed[:len(typed)-len(name)]; arg == "--" {
			break
		} else if dashes != "" && dashes != "--" && c.Flags().Lookup(name) != nil {
			return errtag.Usagef("%s is not a flag: did you mean --%s, with two hyphens?", typed, name)
		}
	}
	return nil
}
