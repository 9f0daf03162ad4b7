package settings

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/outbound"
)

// Warning is a finding of dcann config check that does not make the file wrong.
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
func Check(a *program.Session, kinds []Kind, path string) Checked {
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

	var s *Settings
	best := math.MinInt
	for _, kind := range kinds {
		candidate := kind.NewSettings(a.Aside(env)) // the settings of this file must not reach the next file
		if fit := fitOf(kind, candidate.Flags, values); fit > best {
			best = fit
			s = candidate
		}
	}
	result.Server = s.kind.Name
	_ = s.Flags.Set("config", path) // any text is valid

	for _, err := range s.problems() {
		if warning, ok := err.(Warning); ok {
			result.Warnings = append(result.Warnings, string(warning))
		} else if err != nil {
			result.Problems = append(result.Problems, outbound.Redact(err.Error()))
		}
	}
	if len(result.Problems) == 0 {
		result.Settings = inForce(s.Flags, env, values)
	}
	return result
}

// problems reads the settings and the files that they name, and returns all that is wrong. It may include nil. It writes
// nothing, and asks nobody.
func (s *Settings) problems() []error {
	if err := s.read(); err != nil {
		return []error{err}
	}

	_, logErr := s.Common.logHandler()
	all := []error{s.Role.Load(s), logErr, s.Backups.Check(),
		checkCertificate(s.Service.TLSCert, s.Service.TLSKey, s.Session.Now())}
	if err := s.checkReadyFile(); !errors.Is(err, os.ErrPermission) { // this user may have fewer rights than the server
		all = append(all, err)
	}
	if s.kind.Organisation != "" {
		all = append(all, s.loadOrganisation()...)
	}
	if s.kind.Backups {
		all = append(all, s.Backups.Forecast(s.Organisation().Country(), s.Service.Data))
	}

	for _, warning := range s.Warnings {
		all = append(all, Warning(warning))
	}
	all = append(all, s.forecastFirstStart())
	if s.Forecast != nil {
		all = append(all, s.Forecast(s)...)
	}
	return all
}

func sameFile(a, b string) bool {
	first, _ := os.Stat(a) // SameFile is false for nil
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// fitOf rates how well a file fits a kind. What counts most is how many of the settings it has, and then Kind.Needs.
// The last is whether it has a setting under the usual name, with the short variable: a file with "http" is rather a
// node's than a resolver's.
func fitOf(kind Kind, flags *pflag.FlagSet, values map[string]fileValue) (fit int) {
	for name := range values {
		switch f := flags.Lookup(name); {
		case f == nil:
		case slices.Contains(program.VariablesOf(f), program.Variable(name)):
			fit += 100
		default:
			fit += 99
		}
	}

	needs := kind.Needs
	if kind.Organisation != "" {
		needs = []string{kind.Organisation}
	}
	if needs != nil && !slices.ContainsFunc(needs, func(name string) bool { _, ok := values[name]; return ok }) {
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

// checkCertificate checks the files of --tls-cert and --tls-key, if there are any. A server starts with a certificate
// that has expired, but no client accepts it.
func checkCertificate(cert, key string, now time.Time) error {
	if cert == "" {
		return nil
	}
	c, err := httpservice.OpenCertificate(cert, key)
	if err != nil {
		return err
	}
	if leaf := c.Leaf(); now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return fmt.Errorf("the certificate in the setting 'tls-cert', %s, is valid only from %s to %s, so clients will refuse it now",
			cert, leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
	}
	return nil
}
