package settings

import (
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/service"
)

// FileKind is a kind of server that has a configuration file.
type FileKind struct {
	Name string

	// Needs are settings of which each of its files has one. They tell it from a kind with the same settings.
	Needs []string

	// New returns the server's settings, and a function that reads and checks them once --config is set. That
	// returns all that is wrong, and may include nil. It writes nothing, and asks nobody.
	New func(a *program.Session) (flags *pflag.FlagSet, check func() []error)
}

// Warning is a finding of a FileKind's check that does not make the file wrong.
type Warning string

func (w Warning) Error() string { return string(w) }

// Checked is the result of Check.
type Checked struct {
	File     string   `json:"file"`
	Server   string   `json:"server,omitzero"` // absent if the file cannot be read
	Problems []string `json:"problems"`
	Warnings []string `json:"warnings,omitempty"`

	Settings []Setting `json:"settings,omitempty"` // none if there is a problem, since the reading may have stopped there
}

// Check checks a file for the kind of server that knows most of its settings. Of equal kinds it takes the first.
func Check(a *program.Session, kinds []FileKind, path string) Checked {
	result := Checked{File: path}
	values, err := readFile(path)
	if err != nil {
		result.Problems = []string{err.Error()}
		return result
	}

	// The variables count only if they are those of this file's server, as in its container.
	env := map[string]string{program.PassphraseVariable: a.Env[program.PassphraseVariable]}
	if sameFile(path, a.Env[program.Variable("config")]) {
		env = a.Env
	}

	var check func() []error
	var settings *pflag.FlagSet
	best := math.MinInt
	for _, kind := range kinds {
		// The settings of this file must not reach the next file.
		flags, own := kind.New(a.Aside(env))
		_ = flags.Set("config", path) // any text is valid
		if fit := fitOf(kind, flags, values); fit > best {
			best = fit
			result.Server = kind.Name
			check = own
			settings = flags
		}
	}

	for _, err := range append(check(), checkReadyFile(settings)) {
		if warning, ok := err.(Warning); ok {
			result.Warnings = append(result.Warnings, string(warning))
		} else if err != nil {
			result.Problems = append(result.Problems, outbound.Redact(err.Error()))
		}
	}
	if len(result.Problems) == 0 {
		result.Settings = inForce(settings, env, values)
	}
	return result
}

func sameFile(a, b string) bool {
	first, _ := os.Stat(a) // SameFile is false for nil
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// fitOf rates how well a file fits a kind. What counts most is how many of the settings it has, and then FileKind.Needs.
// The last is whether it has a setting under the usual name, with the short variable: a file with "http" is rather a
// node's than a resolver's.
func fitOf(kind FileKind, flags *pflag.FlagSet, values map[string]fileValue) (fit int) {
	for name := range values {
		switch f := flags.Lookup(name); {
		case f == nil:
		case slices.Contains(program.VariablesOf(f), program.Variable(name)):
			fit += 100
		default:
			fit += 99
		}
	}
	if kind.Needs != nil && !slices.ContainsFunc(kind.Needs, func(name string) bool { _, ok := values[name]; return ok }) {
		fit -= 50
	}
	return fit
}

func readFile(path string) (map[string]fileValue, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readConfig(f, path)
}

// CheckLog checks --log-level and --log-format.
func (s *Flags) CheckLog() error {
	_, err := s.Logger(new(LogQueue))
	return err
}

// CheckCertificate checks the files of --tls-cert and --tls-key, if there are any. A server starts with a certificate
// that has expired, but no client accepts it.
func CheckCertificate(cert, key string, now time.Time) error {
	if cert == "" {
		return nil
	}
	c, err := service.OpenCertificate(cert, key)
	if err != nil {
		return err
	}
	if leaf := c.Leaf(); now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return fmt.Errorf("the certificate in the setting 'tls-cert', %s, is valid only from %s to %s, so clients will refuse it now",
			cert, leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
	}
	return nil
}
