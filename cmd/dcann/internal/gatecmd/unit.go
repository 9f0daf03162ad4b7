package gatecmd

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
)

var unitFile = template.Must(template.New("unit").Parse(`# dcann-gate.service: a gate, made by dcann gate systemd-unit.
#   useradd --system --home-dir / --shell /usr/sbin/nologin {{.User}}
#   install -d -o {{.User}} -m 0700{{range .Writes}} {{.}}{{end}}
#   systemctl daemon-reload && systemctl enable --now dcann-gate
[Unit]
Description=DCANN gate
After=network-online.target time-sync.target
Wants=network-online.target
# A gate whose database is away, or whose disk is full, must come back by itself.
StartLimitIntervalSec=0

[Service]
Type=notify
User={{.User}}
# For secrets such as PGPASSWORD and AWS_SECRET_ACCESS_KEY. Only root needs to read it.
EnvironmentFile=-{{.Secrets}}
{{if eq .PrivateTmp "no"}}Environment={{.Temporary}}
{{end}}ExecStart={{.Command}} gate --config {{.Config}}
Restart=always
RestartSec=1
# A mistake in the configuration does not go away by itself.
RestartPreventExitStatus={{.Usage}}
# The gate gives signs of life while its store answers, also with an error.
WatchdogSec=60
TimeoutStopSec={{.Stop}}
` + process.UnitLimits))

func newUnitCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "systemd-unit --config FILE",
		Short: "print a systemd unit that keeps a gate running",
		Long: `Prints a unit that runs dcann gate with this file. The gate is watched, is restarted when it ends,
and can write only where the file says. Print the unit anew when the file changes.

The unit reads secrets from a file beside the configuration, with the ending .env: for gate.yaml,
that is gate.env. It has lines such as PGPASSWORD=….`,
		Example: "  dcann gate systemd-unit --config /etc/dcann/gate.yaml > /etc/systemd/system/dcann-gate.service",
		Args:    cli.Exactly(),
	}
	s := newSettings(c, "config")
	user := c.Flags().String("user", "dcann", "user that the gate runs as")
	c.RunE = func(*cobra.Command, []string) error {
		program, err := os.Executable()
		if err != nil {
			return err
		}
		a.Env = nil // the unit does not have this environment
		file, err := filepath.Abs(s.flags.Lookup("config").Value.String())
		if err = cmp.Or(err, s.flags.Set("config", file), s.read(a), s.check()); err != nil {
			return err
		}
		values := process.LimitsOf(s.writes(), s.service.HTTP, s.monitor)
		maps.Copy(values, map[string]any{
			"User": *user, "Command": process.CommandQuote(program), "Config": process.CommandQuote(file),
			"Secrets":   strings.ReplaceAll(strings.TrimSuffix(file, filepath.Ext(file))+".env", "%", "%%"),
			"Temporary": process.UnitQuote("TMPDIR=" + s.service.Data), // for backups, if /tmp is read-only
			"Stop":      int((s.service.Grace + 30*time.Second) / time.Second),
		})
		return unitFile.Execute(a.Stdout, values)
	}
	cli.Required(c, "config")
	return c
}

// writes returns the directories that the gate writes to.
func (s *settings) writes() []string {
	dirs := []string{filepath.Clean(s.service.Data)}
	for _, path := range []string{s.socket(), s.revocationsPath(), s.readyFile} {
		if dir := filepath.Dir(path); path != "" && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
