package serve

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/federation"
)

// Node describes the file of dcann serve, for dcann config check.
func Node() process.Kind {
	return process.Kind{Name: "node", New: func(a *cli.Session) (*pflag.FlagSet, func() []error) {
		s, flags := new(serveFlags), pflag.NewFlagSet("", pflag.ContinueOnError)
		s.add(flags)
		return flags, func() []error {
			if err := process.Configure(a, flags); err != nil {
				return []error{err}
			}
			c, err := s.nodeConfig()
			if err != nil {
				return []error{err}
			}
			key := readCheckpointKey(a, &c)
			if key != nil {
				c.CheckpointKey = "" // or it is reported twice
			}
			return append(c.CheckFiles(), key, s.CheckLog(), process.CheckCertificate(c.TLSCert, c.TLSKey, a.Now()))
		}
	}}
}

// Resolver describes the file of dcann resolver, for dcann config check.
func Resolver() process.Kind {
	return process.Kind{Name: "resolver", Needs: []string{"zone", "trust"}, New: func(a *cli.Session) (*pflag.FlagSet, func() []error) {
		s, flags := new(resolverSettings), pflag.NewFlagSet("", pflag.ContinueOnError)
		s.add(flags, a)
		return flags, func() []error { return s.check(a, s.read(a, flags)) }
	}}
}

// Wallet describes the file of dcann wallet serve, for dcann config check.
func Wallet() process.Kind {
	return process.Kind{Name: "wallet", Needs: []string{"zone", "trust"}, New: func(a *cli.Session) (*pflag.FlagSet, func() []error) {
		s := new(walletSettings)
		flags := s.flags(a)
		return flags, func() []error { return s.check(a, s.read(a, flags)) }
	}}
}

// check returns what is wrong with settings that were read with this result.
func (s *resolverSettings) check(a *cli.Session, read error) []error {
	if read != nil {
		return []error{read}
	}
	if err := s.service.Validate(); err != nil {
		return []error{err}
	}
	errs := []error{s.CheckLog(), process.CheckCertificate(s.service.TLSCert, s.service.TLSKey, a.Now())}
	if _, err := federation.NewFollower(s.server.Zone); err != nil && s.server.Zone.Root != nil {
		errs = append(errs, fmt.Errorf("zone-root: %w", err))
	}
	return errs
}
