package settings

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/registry"
)

// FollowedCountries is the "follow" setting: the countries whose logs a resolver or a gate follows.
type FollowedCountries struct{ codes []string }

// AddFlag defines the --follow flag, whose values are validated by program.SetFlag.
func (s *FollowedCountries) AddFlag(f *pflag.FlagSet) {
	f.StringSliceVar(&s.codes, "follow", nil,
		"`countries` whose logs to follow, such as de,fr, or all: changes apply within seconds, and unchanged records stay cached for a day")
}

// IncludesAll reports whether the flag is "all". That selects every country in the root zone or the trust file, including
// countries added later.
func (s *FollowedCountries) IncludesAll() bool { return slices.Contains(s.codes, "all") }

// Countries returns the value of resolver.Options.Follow.
func (s *FollowedCountries) Countries() (countries []registry.Country) {
	for _, code := range s.codes {
		if code != "" && code != "all" { // a trailing comma gives an empty code
			countries = append(countries, registry.Country(code))
		}
	}
	return countries
}
