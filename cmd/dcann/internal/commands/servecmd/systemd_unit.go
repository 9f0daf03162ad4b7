package servecmd

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/server/nodeconfig"
	"github.com/dcann/dcann/cmd/dcann/internal/server/process"
)

// NewUnitCommand returns dcann systemd-unit.
func NewUnitCommand(a *program.Session) *cobra.Command {
	return serving.NewUnitCommand(a, "node", "serve", func(file string) (process.Unit, error) {
		var settings *pflag.FlagSet
		s, err := nodeconfig.SettingsFrom(func(flags *pflag.FlagSet) error {
			settings = flags
			return process.SetFromFile(flags, file)
		})
		c := s.Config
		return process.Unit{Description: "DCANN registry, node " + c.Name, Waits: true, Founds: true, Watchdog: 30 * time.Second,
			Grace: c.ShutdownDelay + c.ShutdownGrace,
			Needs: process.Needs{Data: c.Data, Writes: writes(s), Reads: process.Reads(settings),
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
