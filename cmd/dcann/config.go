//go:build unix

package main

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/attestorcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/coalitioncmd"
	"github.com/dcann/dcann/cmd/dcann/internal/gatecmd"
	server "github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
)

const serverKinds = "node, resolver, gate, wallet, attestor or coalition"

func newConfigCommand(s *cli.Session) *cobra.Command {
	var name string
	var flagged []string
	c := &cobra.Command{
		Use:   "check FILE…",
		Short: "check the file of a server, and the files that it names",
		Long: `Reads each file as its server would at a start, and the keys, certificates, policy, trust file and
root that it names. Run it on the server's machine and as its user, before a restart. The server may
be running. The exit code is 2 if anything is wrong.

It changes nothing and asks nobody, so it does not try addresses, the data, or a gate's database and
bucket. DCANN_* variables do not count. The names of the settings tell whose file it is.`,
		Example: `  dcann config check D/*/node.yaml
  dcann config check --server gate /etc/dcann/gate.yaml`,
		Args: func(c *cobra.Command, files []string) error { return cli.AtLeast("FILE")(c, append(files, flagged...)) },
	}
	c.Flags().StringArrayVar(&flagged, "config", nil, "a `file` to check, as its server takes it")
	c.Flags().StringVar(&name, "server", "", serverKinds+" (default: the one that has the file's settings)")
	cli.Choices(c, "server", "node", "resolver", "gate", "wallet", "attestor", "coalition")
	c.RunE = func(_ *cobra.Command, files []string) error {
		servers := []server.Kind{serve.Resolver(), serve.Node(), gatecmd.Gate(), serve.Wallet(),
			attestorcmd.Kind.Config(), coalitioncmd.Kind.Config()}
		if name != "" {
			if servers = slices.DeleteFunc(servers, func(k server.Kind) bool { return k.Name != name }); len(servers) == 0 {
				return cli.Usagef("--server %q: expected %s", name, serverKinds)
			}
		}
		return checkConfigs(s, servers, append(files, flagged...))
	}
	return cli.Group("config", "the configuration files of servers", "", c)
}

func checkConfigs(s *cli.Session, servers []server.Kind, files []string) error {
	var all []server.Checked
	wrong := 0
	for _, file := range files {
		checked := server.Check(s, servers, file)
		if all = append(all, checked); len(checked.Problems) > 0 {
			wrong++
		}
	}
	err := s.Show(map[string]any{"files": all}, func(w io.Writer) {
		for _, c := range all {
			if len(c.Problems) == 0 {
				_ = cli.PrintLine(w, "%s: good for %s", c.File, oneOfKind(c.Server))
				continue
			}
			_ = cli.PrintLine(w, "%s: WRONG%s", c.File, render.After(" for ", oneOfKind(c.Server)))
			for _, problem := range c.Problems {
				fmt.Fprintln(w, " ", cli.Visible(problem))
			}
		}
	})
	if err == nil && wrong > 0 {
		return cli.Usagef("%s", render.Counted(wrong, "file is wrong", "files are wrong"))
	}
	return err
}

// oneOfKind returns a server's name with its article, or "" for no name.
func oneOfKind(name string) string {
	if name == attestorcmd.Kind.Name {
		return "an " + name
	}
	return render.After("a ", name)
}
