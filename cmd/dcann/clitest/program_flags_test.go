package clitest

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// workingCommands returns all commands except those that only group subcommands, keyed by command path without "dcann".
func workingCommands() map[string]*cobra.Command {
	found := map[string]*cobra.Command{}
	for _, c := range documentedCommands()[1:] {
		if reflect.ValueOf(c.RunE).Pointer() != reflect.ValueOf(cli.ShowHelpOrRejectSubcommand).Pointer() {
			found[strings.TrimPrefix(c.CommandPath(), "dcann ")] = c
		}
	}
	return found
}

func TestEveryCommandDeclaresItsSideEffect(t *testing.T) {
	t.Parallel()
	effects := []string{cli.Reads, cli.Adds, cli.Commits, cli.Loses, cli.Emergency, cli.Serves}
	for name, c := range workingCommands() {
		if !slices.Contains(effects, c.Annotations[cli.SideEffectAnnotation]) {
			t.Errorf("dcann %s declares no effect: give it the annotation cli.EffectAnnotation", name)
		}
		if hasYes := c.Flags().Lookup("yes") != nil; hasYes != cli.MayPrompt(c) {
			t.Errorf("dcann %s has its own --yes: declare the effect cli.Loses or cli.Commits instead", name)
		}
	}
}

func TestUnusedOrRepeatedFlagIsRejected(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://"+freeAddress(t))
		for _, c := range []struct{ line, want string }{
			{"org list --trust ./trust.txt", "does not use --trust"},
			{"--ca ./ca.pem key new --out ./key.pem", "does not use --ca"},
			{"cluster status --admin unix:./admin.sock --registry http://127.0.0.1:1", "does not use --registry"},
			{"key new --out ./key.pem --out ./other.pem", "--out is given twice"},
			{"resolve --trust ./a --trust=./b " + unregisteredID, "--trust is given twice"},
			{"version -o json --output text", "--output is given twice"},
			{"backup --admin unix:./admin.sock --dir ./a --dir ./b", "--dir is given twice"},
			{"resolve --unverified --trust ./trust.txt " + unregisteredID, "--trust has no effect with --unverified"},
			{"resolve --column 2 " + unregisteredID, "--column has no effect"},
			{"watch --trust ./trust.txt " + unregisteredID, "--trust has no effect"},
			{"zone propose --dir ./zone --out ./p.json --overwrite", "--overwrite needs --country"},
		} {
			p.resultOf("%s", c.line).expect(program.ExitUsage, c.want)
		}
		if textOf(p.file("key.pem")) != "" {
			t.Error("a refused command has written its file")
		}

		p.env = []string{"DCANN_TRUST=missing", "DCANN_CA=missing"}
		p.runLine("key new --out ./key.pem --out ./key.pem --timeout 1s --retry 1m")
	})
}

// The packaged systemd units pass these flags, followed by $OPTIONS. Each command must accept the flags twice, because $OPTIONS
// may repeat them.
func TestFlagsSetBySystemdUnitsCanBeRepeated(t *testing.T) {
	t.Parallel()
	backup := []string{"config", "default-dir", "keep", "retry"}
	testRestore := []string{"config", "identity", "rehearse", "unattended", "metrics-file"}
	commands := workingCommands()
	for name, flags := range map[string][]string{
		"backup": append(slices.Clip(backup), "changes"), "gate backup": append(slices.Clip(backup), "journal"), "connector backup": backup,
		"restore": testRestore, "gate restore": testRestore, "connector restore": testRestore,
		"audit": {"data"}, "witness": {"data"}, "zone keep": {"data", "dir"},
	} {
		c := commands[name]
		c.InheritedFlags() // adds the shared flags to c.Flags
		for _, flag := range flags {
			if c.Flags().Lookup(flag) == nil {
				t.Errorf("dcann %s has no --%s", name, flag)
			}
			s := &program.Session{Args: []string{"--" + flag + "=1", "--" + flag + "=0"}}
			if err := cli.RejectIgnoredFlags(s, c, c.Flags()); err != nil {
				t.Errorf("dcann %s: %v", name, err)
			}
		}
	}
}

// A backup's systemd service passes $OPTIONS, followed by a variable with the options for a single server. Both variables may set
// the same flag.
func TestBackupCommandAllowsRepeatedFlags(t *testing.T) {
	t.Parallel()
	commands := workingCommands()
	for _, name := range []string{"backup", "gate backup", "connector backup"} {
		c := commands[name]
		c.InheritedFlags() // adds the shared flags to c.Flags
		if err := c.Flags().Set("default-dir", "/var/backups"); err != nil {
			t.Fatal(err)
		}

		c.Flags().VisitAll(func(f *pflag.Flag) {
			s := &program.Session{Args: []string{"--" + f.Name + "=1", "--" + f.Name + "=0"}}
			if err := cli.RejectIgnoredFlags(s, c, c.Flags()); err != nil {
				t.Errorf("dcann %s: %v", name, err)
			}
		})
	}
}

func TestListFlagIsSplitAtNewlinesAndCommas(t *testing.T) {
	t.Parallel()
	for _, typed := range []string{"a\nb,c", "a\r\nb\r\nc\r\n", "a,\n\nb, c\n"} {
		flags := new(cobra.Command).Flags()
		items := flags.StringSlice("remove", nil, "")
		program.NormaliseFlagInput(flags)
		if err := flags.Parse([]string{"--remove", typed}); err != nil || !slices.Equal(*items, []string{"a", "b", "c"}) {
			t.Errorf("%q is read as %q, %v: expected a, b and c", typed, *items, err)
		}
	}
}

func TestSystemdUnitOutputFormatIgnoresEnvironment(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://"+freeAddress(t), "online.pem")
		p.env = []string{"DCANN_OUTPUT=json"}
		const line = "zone keep --systemd-unit --dir ./zone --data ./data --key ./online.pem"
		p.resultOf(line).expect(program.ExitOK, "\n[Service]\n")
		p.resultOf(line+" -o json").expect(program.ExitOK, `"unit": "`)
	})
}

func TestNetworkFlagsAreTestedForEveryCommand(t *testing.T) {
	t.Parallel()
	for name := range guardedCommands() {
		if guardLines[name] == "" && guardAction(name) == nil {
			t.Errorf("no test shows that dcann %s obeys --trust, --timeout and --retry: give it a line in fixture_guard_flags_test.go", name)
		}
	}
}
