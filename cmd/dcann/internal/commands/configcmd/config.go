// Package configcmd implements "dcann config", which validates any server's configuration file.
package configcmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/text"
)

// NewCommand returns the command "dcann config". If a file matches several kinds of server equally well, the first kind is
// assumed.
func NewCommand(a *program.Session, kinds ...settings.Kind) *cobra.Command {
	var name string
	var show bool
	var flagged, names []string
	for _, k := range kinds {
		names = append(names, k.Name)
	}
	c := &cobra.Command{
		Use:   "check [FILE…]",
		Short: "validate a server's configuration file and the files it refers to",
		Long: `Validates each file as its server would at startup, including the keys, certificates, policy, trust
file and zone root that it refers to. Run it before a restart, on the server's machine and as the
server's user. The server can be running. The exit code is 2 if anything is wrong.

The server type is detected from the setting names. The command changes nothing and makes no
connections, so it does not test addresses, data, or a gate's database and bucket. It does detect an
address that is used in two settings.

--show lists the settings for the next start, including defaults; a running server may still use
older ones. It hides passwords and URL query strings, and shows only the names in nested settings.

FILE defaults to DCANN_CONFIG, as in a container. DCANN_* variables apply only to that file.`,
		Example: `  dcann config check D/*/node.yaml
  dcann config check --show /etc/dcann/node.yaml
  dcann config check --server gate /etc/dcann/gate.yaml`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	c.Flags().StringArrayVar(&flagged, "config", nil, "a configuration `file` to check, passed as to its server")
	c.Flags().StringVar(&name, "server", "", strings.Join(names, ", ")+" (default: detected from the settings)")
	c.Flags().BoolVar(&show, "show", false, "print the settings that the next start would use, without secrets")
	cli.RestrictFlagValues(c, "server", names...)
	c.RunE = func(c *cobra.Command, args []string) error {
		files := append(args, flagged...)
		if own := a.Env[program.EnvName("config")]; len(files) == 0 && own != "" {
			files = []string{own}
		}
		if err := cli.MinimumArgs("FILE")(c, files); err != nil {
			return err
		}

		if i := slices.Index(names, name); i >= 0 {
			kinds = kinds[i : i+1]
		} else if name != "" {
			return errtag.Usagef("--server %q: expected one of %s", name, strings.Join(names, ", "))
		}
		return checkFiles(a, kinds, files, show)
	}
	return cli.NewGroupCommand("config", "validate the configuration files of servers", "", c)
}

func checkFiles(a *program.Session, kinds []settings.Kind, files []string, show bool) error {
	var all []settings.ConfigCheckResult
	wrong := 0
	for _, file := range files {
		checked := settings.CheckConfigFile(a, kinds, file)
		if !show {
			checked.Settings = nil
		}
		all = append(all, checked)
		if len(checked.Problems) > 0 {
			wrong++
		}
		for _, warning := range checked.Warnings {
			a.Say("WARNING: %s: %s", file, warning)
		}
	}

	err := a.Show(map[string]any{"files": all}, func(w io.Writer) {
		for _, c := range all {
			verdict := "good"
			if len(c.Problems) > 0 {
				verdict = "WRONG"
			}
			_ = program.PrintLine(w, "%s: %s%s", c.File, verdict, forKind(c.Server))
			for _, problem := range c.Problems {
				fmt.Fprintln(w, " ", text.EscapeControls(problem))
			}
			render.WriteTable(w, c.Settings, "  SETTING\tFROM\tVALUE", func(s settings.EffectiveSetting) []string {
				return []string{"  " + s.Name, s.From, s.Value}
			})
		}
	})

	switch {
	case err != nil || wrong == 0:
		return err
	case wrong == 1:
		return errtag.Usagef("1 file is invalid")
	}
	return errtag.Usagef("%d files are invalid", wrong)
}

// forKind returns a phrase such as " for a gate", or "" if name is empty.
func forKind(name string) string {
	switch {
	case name == "":
		return ""
	case strings.ContainsAny(name[:1], "aeiou"):
		return " for an " + name
	}
	return " for a " + name
}
