package serve

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"text/template"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
)

// unitFile is the template of a systemd unit. It limits the node to what it needs: it can write only to its
// own directories and a private /tmp, and use only IP and Unix sockets. Programs that the node starts have
// the same limits.
var unitFile = template.Must(template.New("unit").Parse(`# {{.Unit}}: node {{.Name}} of a DCANN registry, made by dcann systemd-unit.
` + process.UnitSetup + `#   systemctl daemon-reload && systemctl enable --now --no-block {{.Unit}}
[Unit]
Description=DCANN registry, node {{.Name}}
# A clock that is set after the start is doubted: hence time-sync.target.
` + process.UnitOrder + `
[Service]
# Started when it answers. The first nodes of a registry wait for each other: hence no time-out.
Type=notify
TimeoutStartSec=infinity
User={{.User}}
ExecStart={{.Command}} serve --config {{.Config}}
# Takes up new certificates.
ExecReload=/bin/kill -HUP $MAINPID
Restart=always
RestartSec=1
# A mistake in the configuration does not go away by itself.
RestartPreventExitStatus={{.Usage}}
# The node gives signs of life while its own loops and the disk of its log answer.
WatchdogSec=30
TimeoutStopSec={{.Stop}}
` + process.UnitLimits))

func NewUnitCommand(a *cli.Session) *cobra.Command {
	var file, user string
	c := &cobra.Command{
		Use:   "systemd-unit --config FILE",
		Short: "print a systemd unit that keeps a node running",
		Long: `Prints a unit file for a node: started when it answers, watched, restarted when it ends, and
kept from everything on the machine but its own directories. The settings of FILE decide what
it may write and whether it may listen on a port below 1024; print the unit anew when they
change.`,
		Example: `  dcann systemd-unit --config /etc/dcann/node.yaml > /etc/systemd/system/dcann.service
  systemctl daemon-reload && systemctl enable --now --no-block dcann`,
		Args: cli.Exactly(),
	}
	c.Flags().StringVar(&file, "config", "", "file for dcann serve --config")
	c.Flags().StringVar(&user, "user", "dcann", "user that the node runs as")
	c.RunE = func(*cobra.Command, []string) error {
		file, err := filepath.Abs(file)
		if err != nil {
			return cli.Usage(err)
		}
		var settings *pflag.FlagSet
		s, err := flagsFrom(func(flags *pflag.FlagSet) error {
			settings = flags
			return process.SetFromFile(flags, file)
		})
		if err != nil {
			return err
		}
		program, err := os.Executable()
		if err != nil {
			return err
		}
		values := process.Needs{User: user, Data: s.config.Data, Writes: s.writes(),
			Reads: append([]string{program, file}, process.Reads(settings)...), Addresses: []string{s.config.HTTP, s.config.NodeListen}}.Values()
		maps.Copy(values, map[string]any{
			"Unit": "dcann.service", "Name": s.config.Name, "Command": process.UnitQuote(program),
			"Config": process.CommandQuote(file), "Stop": int((s.config.ShutdownGrace + 30*time.Second) / time.Second),
		})
		return unitFile.Execute(a.Stdout, values)
	}
	cli.Required(c, "config")
	return c
}

// writes returns the directories of the node's socket and ready file. They are absolute if the configuration file
// was named by an absolute path.
func (s serveFlags) writes() (dirs []string) {
	if socket, ok := strings.CutPrefix(s.config.Admin, "unix:"); ok {
		dirs = append(dirs, filepath.Dir(socket))
	}
	if s.readyFile != "" {
		dirs = append(dirs, filepath.Dir(s.readyFile))
	}
	return dirs
}
