package program

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/errtag"
)

// EnvPrefix is the prefix of every environment variable that sets a flag.
const EnvPrefix = "DCANN_"

// EnvName returns the name of the environment variable for a flag.
func EnvName(flagName string) string {
	return EnvPrefix + strings.ToUpper(strings.ReplaceAll(flagName, "-", "_"))
}

const variablesAnnotation = "dcann_variables"

// SetEnvNames sets the environment variables for a flag, replacing the default DCANN_<NAME>. The first one that is set wins.
func SetEnvNames(f *pflag.Flag, names ...string) { annotate(f, variablesAnnotation, names...) }

// EnvNamesOf returns the names of a flag's environment variables.
func EnvNamesOf(f *pflag.Flag) []string {
	if names, ok := f.Annotations[variablesAnnotation]; ok {
		return names
	}
	return []string{EnvName(f.Name)}
}

// SetFlagFromEnv sets a flag from its environment variable, unless the command line has set it.
func (s *Session) SetFlagFromEnv(f *pflag.Flag) error {
	for _, name := range EnvNamesOf(f) {
		if value, ok := s.Env[name]; ok && !f.Changed {
			if err := SetFlag(f, value); err != nil {
				return errtag.Usagef("%s=%q: %v", name, value, err)
			}
			f.Changed = true
		}
	}
	return nil
}

const choicesAnnotation = "dcann_choices"

// SetAllowedValues declares the allowed values of a flag, which SetFlag enforces.
func SetAllowedValues(f *pflag.Flag, values ...string) { annotate(f, choicesAnnotation, values...) }

// AllowedValuesOf returns the values declared with SetAllowedValues, or nil.
func AllowedValuesOf(f *pflag.Flag) []string { return f.Annotations[choicesAnnotation] }

// GlobalFlagNames returns the flags that all commands share. Each also has an environment variable.
func GlobalFlagNames() []string {
	return []string{"registry", "ca", "insecure", "proxy-all", "proxy-by-name", "output", "timeout", "retry", "wallet", "outbox", "trust",
		"proof-wait", "passphrase-file"}
}

// FlagNames returns the names of the flags that the help shows.
func FlagNames(flags *pflag.FlagSet) (names []string) {
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return names
}
