package gatecmd

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"text/template"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
)

var unitFile = template.Must(template.New("unit").Parse(`# dcann-gate.service: a gate, made by dcann gate systemd-unit.
` + process.UnitSetup + `#   systemctl daemon-reload && systemctl enable --now dcann-gate
[Unit]
Description=DCANN gate
` + process.UnitOrder + `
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
		values := process.Needs{User: *user, Data: s.service.Data, Writes: s.writes(),
			Reads: append([]string{program, file}, process.Reads(s.flags)...), Addresses: []string{s.service.HTTP, s.monitor}}.Values()
		maps.Copy(values, map[string]any{
			"Command": process.UnitQuote(program), "Config": process.CommandQuote(file),
			"Secrets":   strings.ReplaceAll(strings.TrimSuffix(file, filepath.Ext(file))+".env", "%", "%%"),
			"Temporary": process.UnitQuote("TMPDIR=" + s.service.Data), // for backups, if /tmp is read-only
			"Stop":      int((s.service.Grace + 30*time.Second) / time.Second),
		})
		return unitFile.Execute(a.Stdout, values)
	}
	cli.Required(c, "config")
	return c
}

// writes returns the directories of the files that may be outside the data directory.
func (s *settings) writes() (dirs []string) {
	for _, path := range []string{s.socket(), s.revocationsPath(), s.readyFile} {
		if path != "" {
			dirs = append(dirs, filepath.Dir(path))
		}
	}
	return dirs
}
