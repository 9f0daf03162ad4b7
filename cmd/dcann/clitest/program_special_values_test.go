package clitest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// If a flag's help says that it can be switched off, the flag must accept the value "never".
func TestFlagsThatCanBeDisabledAcceptNever(t *testing.T) {
	checked := 0
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			offered := strings.Contains(f.Usage, "never") || strings.Contains(f.Usage, "negative:")
			if !offered || f.Value.Type() == "bool" || f.Value.Type() == "string" {
				return
			}
			checked++
			if err := program.SetFlag(f, "never"); err != nil {
				t.Errorf("%s --%s never: %v", c.CommandPath(), f.Name, err)
			}
		})
		for _, below := range c.Commands() {
			visit(below)
		}
	}

	visit(root.NewCommand(&program.Session{}))
	if checked < 10 {
		t.Errorf("checked %d flags: expected those of all servers", checked)
	}
}

func TestConfigCheckWarnsIfZeroMeansDefault(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		for setting, want := range map[string]string{
			"remove-dead-after: 0":     "",
			"requests-per-second: 0":   "means its default: 1000. To switch",
			"min-free: 0":              "means its default: 256MiB",
			"min-free: 512B":           "",
			"min-free: 1048576":        "",
			"remove-dead-after: never": "",
			"shutdown-delay: 0":        "",
		} {
			file := p.writeFile("node.yaml", "data: d\ndev: true\ncountry: xz\nadmin: off\n"+setting)
			code, _, said := p.run(t.Context(), "config", "check", file)
			wantWarnings := 1
			if want == "" {
				wantWarnings = 0
			}
			if code != program.ExitOK || !strings.Contains(said, want) || strings.Count(said, "WARNING") != wantWarnings {
				t.Errorf("%s: exit code %d, %q: expected 0, and the warning %q", setting, code, said, want)
			}
		}

		// These commands exit right after the warning, because other required flags are missing.
		for _, line := range []string{"serve --requests-per-second 0", "serve --min-free 0"} {
			if _, _, said := p.run(t.Context(), strings.Fields(line)...); strings.Count(said, "WARNING") != 1 {
				t.Errorf("dcann %s: %q: expected one warning", line, said)
			}
		}
	})
}

// The file contains only zero bytes, so a command that read it would report a different error.
func TestSubmitRejectsHugeFileWithoutReadingIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		huge := p.writeFile("huge", "")
		if err := os.Truncate(huge, 65<<20); err != nil {
			t.Fatal(err)
		}
		p.expectExit(program.ExitUsage, "huge is too long", "submit", huge)
	})
}

func TestAmbiguousNumberIsRejected(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)
		p.writeFile("trust.txt", p.runLine("trust")+"\n")

		check := func(setting string) commandResult {
			return p.resultOf("config check %s", writeGateSettings(p, "trust: trust.txt\n"+setting))
		}
		check("requests-per-second: 10.000").expect(program.ExitUsage, "write 10000 if the dot separates thousands, or else 10")
		check("requests-per-second: 1.125").expect(program.ExitUsage, "write 1125 ", "or else 1.1250")
		check("requests-per-second: 1.1250").expect(program.ExitOK, "good for a gate")
		check("min-free: 512").expect(program.ExitUsage, "512MiB", "512B")
		p.resultOf("backup --min-free 5").expect(program.ExitUsage, "5MiB", "5B")
	})
}

// A container's temporary directory is often read-only.
func TestConfigCheckNeedsNoTemporaryDirectory(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		e.writeFile("trust.txt", e.runLine("zone trust xa")+"\n")

		// A dangling symlink imitates a read-only directory: not even root can create a file in it.
		if err := os.Symlink("absent", e.file("tmp")); err != nil {
			t.Fatal(err)
		}
		t.Setenv("TMPDIR", e.file("tmp"))

		for _, trust := range []string{"trust: trust.txt", "zone: zone\nzone-root: zone/1.root.json"} {
			e.resultOf("config check %s", writeGateSettings(e.person, trust)).expect(program.ExitOK, "good for a gate")
		}
	})
}

// writeGateSettings writes a gate's configuration file, appends lines to it, and returns its path.
func writeGateSettings(p *person, lines string) string {
	key := p.writeFile("gate.pem", string(rogue.Must(testkit.Key().PEM())))
	return p.writeFile("gate.yaml", fmt.Sprintf("provider: %s\nsign-key: %s\ndata: gate\nadmin: off\n%s", unregisteredID, key, lines))
}
