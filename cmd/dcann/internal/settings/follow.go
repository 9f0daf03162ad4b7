package settings

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/registry"
)

// FollowedCountries is the "follow" setting of a resolver or a gate: the countries whose logs it follows.
type FollowedCountries struct{ codes []string }

// Add defines the --follow flag. program.SetFlag validates its values.
func (s *FollowedCountries) Add(f *pflag.FlagSet) {
	f.StringSliceVar(&s.codes, "follow", nil,
		"`countries` whose logs to follow, such as de,fr, or all: changes apply within seconds, and unchanged records stay cached for a day")
}

// All reports whether the flag names all countries of the root zone or the trust file, including later ones.
func (s *FollowedCountries) All() bool { return slices.Contains(s.codes, "all") }

// Countries returns the value of resolver.Options.Follow.
func (s *FollowedCountries) Countries() (all []registry.Country) {
	for _, code := range s.codes {
		if code != "" && code != "all" { // it is empty after a trailing comma
			all = append(all, registry.Country(code))
		}
	}
	return all
}
