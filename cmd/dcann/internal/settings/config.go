package settings

import (
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// Config describes the server's file, for dcann config check.
func (k Kind) Config() FileKind {
	needs := k.Needs
	if k.Organisation != "" {
		needs = []string{k.Organisation}
	}
	return FileKind{Name: k.Name, Needs: needs, New: func(a *program.Session) (*pflag.FlagSet, func() []error) {
		s := k.NewSettings(a)
		return s.Flags, s.problems
	}}
}

// problems reads the settings and the files that they name, and returns all that is wrong. It may include nil.
func (s *Settings) problems() []error {
	if err := s.read(); err != nil {
		return []error{err}
	}
	var key, registries error
	if s.kind.Organisation != "" {
		_, key = s.org.signer(s.Session)
		registries = s.org.registries.try(s.Session)
	}
	all := []error{key, s.Role.Load(s), s.common.CheckLog(), registries, s.Backups.Check(),
		CheckCertificate(s.Service.TLSCert, s.Service.TLSKey, s.Session.Now())}
	if s.kind.Backups {
		all = append(all, s.Backups.Forecast(s.Organisation().Country()))
	}

	warnings := append(s.warnings(), s.forecastFirstStart()...)
	if role, ok := s.Role.(Forecaster); ok {
		warnings = append(warnings, role.Forecast(s)...)
	}
	for _, warning := range warnings {
		all = append(all, Warning(warning))
	}
	return all
}

// warnings returns what is unsafe about the role's settings.
func (s *Settings) warnings() []string {
	if role, ok := s.Role.(Warner); ok {
		return role.Warnings(s)
	}
	return nil
}
