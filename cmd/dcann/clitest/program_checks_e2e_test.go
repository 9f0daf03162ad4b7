//go:build e2e && linux

package clitest

import (
	"cmp"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
)

// TestChecksOfEveryServerAreDocumented compares each server's metric dcann_check with the table in the manual.
func TestChecksOfEveryServerAreDocumented(t *testing.T) {
	t.Parallel()
	f := newServerFixture(t)
	servers := append(serverCases(t, f), serverCase{name: "node", command: "serve", settings: "dev: true\nmin-free: 1MiB"})
	expectRowForEachServer(t, root.NewCommand(&program.Session{}), servers)

	for _, s := range servers {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.dir = f.file(s.name + "-server")
			_, ready := s.startWithLongDelay(t)
			expectChecksInManual(t, s.name, cmp.Or(ready.Monitor, ready.HTTP))
		})
	}
}
