package servecmd

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
)

// NewUnitCommand returns dcann systemd-unit.
func NewUnitCommand(a *program.Session) *cobra.Command {
	return serving.NewUnitCommand(a, "node", "serve", func(file string) (settings.Unit, error) {
		var values *pflag.FlagSet
		s, err := nodeconfig.SettingsFrom(func(flags *pflag.FlagSet) error {
			values = flags
			return settings.SetFromFile(flags, file)
		})
		c := s.Config
		return settings.Unit{Description: "DCANN registry, node " + c.Name, Waits: true, Founds: true, Watchdog: 30 * time.Second,
			Grace: c.ShutdownDelay + c.ShutdownGrace,
			Needs: settings.Needs{Data: c.Data, Writes: writes(s), Reads: settings.Reads(values),
				Addresses: []string{c.HTTP, c.NodeListen}}}, err
	})
}

// writes returns the directories of the node's socket and ready file. They are absolute if the configuration file
// was named by an absolute path.
func writes(s nodeconfig.Settings) (dirs []string) {
	if socket, ok := strings.CutPrefix(s.Config.Admin, "unix:"); ok {
		dirs = append(dirs, filepath.Dir(socket))
	}
	if s.ReadyFile != "" {
		dirs = append(dirs, filepath.Dir(s.ReadyFile))
	}
	return dirs
}
