package servecmd

import (
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/server/nodeconfig"
	"github.com/dcann/dcann/cmd/dcann/internal/server/process"
)

// Node describes the file of dcann serve, for dcann config check.
func Node() process.Kind {
	return process.Kind{Name: "node", New: func(a *program.Session) (*pflag.FlagSet, func() []error) {
		s := new(nodeconfig.Settings)
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		s.Add(flags)
		return flags, func() []error {
			if err := process.Configure(a, flags); err != nil {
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
				process.CheckCertificate(c.TLSCert, c.TLSKey, a.Now()))
		}
	}}
}
