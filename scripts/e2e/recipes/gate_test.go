//go:build e2e

package recipes

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// registerProvider adds a third provider to the demo, whose gate the test controls. Its keys are own.pem and own-1.pem.
func (s *fixture) registerProvider(t *testing.T, endpoint string) string {
	t.Helper()
	s.variables["own"] = s.shell(t, `for key in own own-1; do dcann key new --out $key.pem >&2; done
		dcann org create --rotation own.pem --sign-key own-1.pem --name "Vault Three" --role provider --endpoint "$1"`, endpoint)
	s.shell(t, `dcann org status --accreditation-key "$operator" --status active "$own"; dcann prove "$own"`)
	return s.variables["own"]
}

// startGate starts a gate for the provider that registerProvider added, with its data in the directory "own".
func (s *fixture) startGate(t *testing.T, flags ...string) *proc.Process {
	t.Helper()
	ready := filepath.Join(t.TempDir(), "ready")
	const command = `exec dcann gate --provider "$own" --data own --revocations own.journal --no-notices --refresh 1s \
		--min-free 32MiB --ready-file "$@"`
	if !slices.Contains(flags, "--admin") {
		flags = append([]string{"--admin", "off"}, flags...)
	}
	gate := proc.Start(t, s.shellCommand(command, append([]string{ready}, flags...)...))
	check(t, gate.AwaitCondition(t.Context(), func() error {
		_, err := os.Stat(ready)
		return err
	}))
	return gate
}
