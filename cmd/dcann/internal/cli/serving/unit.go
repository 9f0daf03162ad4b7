package serving

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
)

// NewSystemdUnitCommand returns a server's systemd-unit command. The command ignores environment variables, because the unit will
// not have them.
func NewSystemdUnitCommand(k settings.Kind, a *program.Session) *cobra.Command {
	server := k.Name
	words := cmp.Or(k.CommandName, k.Name)
	first, _, _ := strings.Cut(words, " ")
	name := "dcann-" + first
	parent := "dcann " + words
	if server == "node" {
		name = "dcann"
		parent = "dcann"
	}
	c := &cobra.Command{
		Use:   "systemd-unit --config FILE",
		Short: "print a systemd unit that keeps the " + server + " running",
		Long: "Prints a systemd unit that runs dcann " + words + ` and restarts it if it exits.
The settings in FILE determine its writable paths and whether it may bind ports below 1024, so
regenerate the unit when they change.

Each server runs as its own user, as in the deb and rpm packages. If its data directory belongs to
the user dcann, that is the default instead.`,
		Example: fmt.Sprintf("  %s systemd-unit --config /etc/dcann/%s.yaml > /etc/systemd/system/%s.service\n"+
			"  systemctl daemon-reload && systemctl enable --now --no-block %[3]s", parent, server, name),
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	config := c.Flags().String("config", "", "configuration file for dcann "+words)
	user := c.Flags().String("user", name, "user that the "+server+" runs as")
	c.RunE = func(*cobra.Command, []string) error {
		a.Env = nil
		file, err := filepath.Abs(*config)
		if err != nil {
			return errtag.Usage(err)
		}
		u, err := k.BuildSystemdUnit(a, file)
		if err != nil {
			return err
		}
		u.Name = name
		if c.Flag("user").Changed {
			u.User = *user
		}
		u.Arguments = settings.QuoteSystemdArgs(append(strings.Fields(words), "--config", file)...)
		// In a unit with a watchdog, quote only the file name, because scripts search such units for that exact form.
		if u.Watchdog > 0 {
			u.Arguments = words + " --config " + settings.QuoteSystemdArgs(file)
		}
		return PrintSystemdUnit(a, u)
	}
	cli.RequireFlags(c, "config")
	return c
}

// PrintSystemdUnit prints a systemd unit. It wraps the unit in JSON only if -o json is on the command line, so that DCANN_OUTPUT
// cannot corrupt a unit file.
func PrintSystemdUnit(a *program.Session, u settings.SystemdUnit) error {
	if a.Output != "json" || !a.IsFlagOnCommandLine("output") {
		return u.Write(a.Stdout)
	}
	var text strings.Builder
	if err := u.Write(&text); err != nil {
		return err
	}
	return program.WriteJSON(a.Stdout, map[string]string{"unit": text.String()})
}
