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

// Warning is a finding of "dcann config check" that does not make the file invalid.
type Warning string

func (w Warning) Error() string { return string(w) }

// ConfigCheckResult is the result of CheckConfigFile.
type ConfigCheckResult struct {
	File     string   `json:"file"`
	Server   string   `json:"server,omitzero"` // absent if the file cannot be read
	Problems []string `json:"problems"`
	Warnings []string `json:"warnings,omitempty"`

	Settings []EffectiveSetting `json:"settings,omitempty"` // empty if there are problems, since reading may have stopped early
}

// CheckConfigFile validates a configuration file for the kind of server that recognises most of the file's settings. On a tie,
// the first kind wins.
func CheckConfigFile(session *program.Session, kinds []Kind, path string) ConfigCheckResult {
	result := ConfigCheckResult{File: path}
	values, err := readFile(path)
	if err != nil {
		result.Problems = []string{err.Error()}
		return result
	}

	// Take settings from the environment only if DCANN_CONFIG names this file, as it does inside the server's container.
	env := map[string]string{program.PassphraseEnvName: session.Env[program.PassphraseEnvName]}
	if sameFile(path, session.Env[program.EnvName("config")]) {
		env = session.Env
	}

	var s *Settings
	best := math.MinInt
	for _, kind := range kinds {
		candidate := kind.NewSettings(session.NewIsolatedSession(env)) // keep this file's settings from affecting the next file
		if fit := fitOf(kind, candidate.Flags, values); fit > best {
			best = fit
			s = candidate
		}
	}
	result.Server = s.kind.Name
	_ = s.Flags.Set("config", path) // cannot fail for a string flag

	for _, err := range s.problems() {
		if warning, ok := err.(Warning); ok {
			result.Warnings = append(result.Warnings, string(warning))
		} else if err != nil {
			result.Problems = append(result.Problems, outbound.RedactURLsInText(err.Error()))
		}
	}
	if len(result.Problems) == 0 {
		result.Settings = inForce(s.Flags, env, values)
	}
	return result
}

// The method problems reads the settings and the files that they name, and returns every problem found. The result may contain
// nils. The method writes nothing, and makes no network requests.
func (s *Settings) problems() []error {
	if err := s.read(); err != nil {
		return []error{err}
	}

	_, logErr := s.Common.logHandler()
	all := []error{s.Role.Load(s), logErr, s.Backups.Check(),
		checkCertificate(s.Service.TLSCert, s.Service.TLSKey, s.Session.Now())}
	// Ignore a permission error, because the current user may have fewer rights than the server.
	if err := s.checkReadyFile(); !errors.Is(err, os.ErrPermission) {
		all = append(all, err)
	}
	if s.kind.OrgSetting != "" {
		all = append(all, s.loadOrganisation()...)
	}
	if s.kind.HasBackups {
		all = append(all, s.Backups.CheckEncryptionConfigured(s.OrganisationID().Country(), s.Service.Data))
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
	first, _ := os.Stat(a) // on error, the result is nil, for which os.SameFile returns false
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// fitOf scores how well a file matches a kind of server. Each setting that the kind recognises scores 100. The kind loses 50 if
// the file has none of its identifying settings (Kind.OrgSetting, or else Kind.IdentifyingSettings). To break ties, a setting
// scores only 99 if it lacks a short environment variable (Kind.HasShortEnvName). A file with only the setting "http" therefore
// matches a node rather than a resolver.
func fitOf(kind Kind, flags *pflag.FlagSet, values map[string]fileValue) (fit int) {
	for name := range values {
		switch f := flags.Lookup(name); {
		case f == nil:
		case slices.Contains(program.EnvNamesOf(f), program.EnvName(name)):
			fit += 100
		default:
			fit += 99
		}
	}

	needs := kind.IdentifyingSettings
	if kind.OrgSetting != "" {
		needs = []string{kind.OrgSetting}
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

// checkCertificate checks the --tls-cert and --tls-key files, if set. It also checks the validity period, because a server would
// start with an expired certificate that no client accepts.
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
