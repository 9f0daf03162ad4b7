package settings

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// Setting is the value that a server would use. It has no secret.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	From  string `json:"from"` // "file", "default", or the name of a variable
}

// inForce lists the settings that have a value, once Configure has read env and the file with these values.
func inForce(flags *pflag.FlagSet, env map[string]string, values map[string]fileValue) (all []Setting) {
	inFile := map[*pflag.Flag]bool{}
	for name := range values {
		inFile[lookUp(flags, name)] = true
	}

	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || isNoSetting(f.Name) || lookUp(flags, f.Name) != f {
			return
		}

		s := Setting{Name: f.Name, Value: shownValue(f), From: "default"}
		variables := program.VariablesOf(f)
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

// shownValue returns the value of a setting without its secrets. Of a Tree it returns only the names.
func shownValue(f *pflag.Flag) string {
	var items []string
	switch value := f.Value.(type) {
	case *Tree:
		entries, _ := value.Entries() // the check has passed
		for _, e := range entries {
			items = append(items, e.Name+": "+hidden)
		}
	case pflag.SliceValue:
		for _, item := range value.GetSlice() {
			items = append(items, withoutSecrets(item))
		}
	default:
		items = []string{withoutSecrets(program.ValueInForce(f))}
	}
	return strings.Join(items, ", ")
}

const hidden = "(hidden)"

// withoutSecrets hides the credentials and the query of a URL with any scheme, and a connection string with a password.
func withoutSecrets(value string) string {
	scheme, rest, isURL := strings.Cut(value, "://")
	if !isURL || strings.Contains(scheme, "=") {
		if strings.Contains(strings.ToLower(value), "password") && strings.Contains(value, "=") {
			return hidden
		}
		return value
	}

	rest, query, hasQuery := strings.Cut(rest, "?")
	if strings.Contains(query, "@") { // either sign may be part of a password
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
