package settings

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// EffectiveSetting is the effective value of one server setting, with secrets redacted.
type EffectiveSetting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	From  string `json:"from"` // "file", "default", or the name of a variable
}

// inForce lists the non-empty settings and their sources. Call it after ApplyEnvAndConfigFile, and pass the same environment and
// file values that ApplyEnvAndConfigFile read.
func inForce(flags *pflag.FlagSet, env map[string]string, values map[string]fileValue) (all []EffectiveSetting) {
	inFile := map[*pflag.Flag]bool{}
	for name := range values {
		inFile[lookUp(flags, name)] = true
	}

	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || isNoSetting(f.Name) || lookUp(flags, f.Name) != f {
			return
		}

		s := EffectiveSetting{Name: f.Name, Value: shownValue(f), From: "default"}
		variables := program.EnvNamesOf(f)
		set := slices.IndexFunc(variables, func(name string) bool {
			_, ok := env[name]
			return ok
		})
		if set >= 0 {
			s.From = variables[set]
		} else if inFile[f] {
			s.From = "file"
		}

		if s.Value != "" {
			all = append(all, s)
		}
	})
	return all
}

// shownValue returns a setting's value with secrets redacted. For a YAMLMapping, it shows only the names.
func shownValue(f *pflag.Flag) string {
	var items []string
	switch value := f.Value.(type) {
	case *YAMLMapping:
		entries, _ := value.Entries() // already validated
		for _, e := range entries {
			items = append(items, e.Name+": "+hidden)
		}
	case pflag.SliceValue:
		for _, item := range value.GetSlice() {
			items = append(items, withoutSecrets(item))
		}
	default:
		items = []string{withoutSecrets(program.EffectiveValue(f))}
	}
	return strings.Join(items, ", ")
}

const hidden = "(hidden)"

// withoutSecrets redacts the credentials and the query of a URL, whatever its scheme. A connection string that contains a
// password is redacted entirely.
func withoutSecrets(value string) string {
	scheme, rest, isURL := strings.Cut(value, "://")
	if !isURL || strings.Contains(scheme, "=") {
		if strings.Contains(strings.ToLower(value), "password") && strings.Contains(value, "=") {
			return hidden
		}
		return value
	}

	rest, query, hasQuery := strings.Cut(rest, "?")
	if strings.Contains(query, "@") { // the "?" or the "@" may be part of a password
		return scheme + "://" + hidden
	}
	if at := strings.LastIndex(rest, "@"); at >= 0 {
		rest = hidden + rest[at:]
	}
	if hasQuery {
		rest += "?" + hidden
	}
	return scheme + "://" + rest
}
