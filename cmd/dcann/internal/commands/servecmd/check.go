package servecmd

import (
	"os"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node"
)

// Node describes the file of dcann serve, for dcann config check.
func Node() settings.FileKind {
	return settings.FileKind{Name: "node", New: func(a *program.Session) (*pflag.FlagSet, func() []error) {
		s := new(nodeconfig.Settings)
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		s.Add(flags)
		return flags, func() []error {
			if err := settings.Configure(a, flags); err != nil {
				return []error{err}
			}
			c, err := s.NodeConfig()
			if err != nil {
				return []error{err}
			}

			key := readCheckpointKey(a, &c)
			if key != nil {
				c.CheckpointKey = "" // or it is reported twice
			}
			return append(c.CheckFiles(), key, s.CheckLog(), s.Backups.Check(), s.Backups.Forecast(c.RegistryCountry()),
				forecastFounding(c), forecastHold(a, c, s.Backups), settings.CheckCertificate(c.TLSCert, c.TLSKey, a.Now()))
		}
	}}
}

// forecastHold returns a warning for a sole voter that is behind its backups.
func forecastHold(a *program.Session, c node.Config, where settings.BackupSettings) error {
	if err := node.ForecastHold(c, backups.ListLocalNames(backupflags.Env(a, where), where.Dir)); err != nil {
		return settings.Warning(settings.WillHold + err.Error())
	}
	return nil
}

// forecastFounding returns a warning for an empty node that will wait for its operator, although no setting says so.
func forecastFounding(c node.Config) error {
	if entries, _ := os.ReadDir(c.Data); len(entries) > 0 || c.Replica || c.ManualFounding || !c.WaitsForFounding() {
		return nil
	}

	warning := "this node has no data, so it will wait for its cluster, for dcann restore, or for dcann cluster found"
	if c.Admin == node.AdminOff {
		warning += ", which needs the setting admin"
	}
	return settings.Warning(warning)
}
