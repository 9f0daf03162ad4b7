//go:build e2e

package released_test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
)

// The auditor of 0.17.0 keeps no state, and appends leaves behind the back of today's. So the first upgrade finds no state, and
// the second an older one. With one auditor stopped, each new proof needs the cosignature of the one under test.
func TestAuditorSurvivesUpgradeRollbackAndSecondUpgrade(t *testing.T) {
	t.Parallel()
	s := siteOf(t, released.All()[releaseIndex("51c9d0b")]) // the last whose auditor keeps no state
	c := newAuditedCountry(s)
	s.stopServer("audit-n3", syscall.SIGTERM)
	c.expectNewProof()

	line := s.stopServer("audit-n1", syscall.SIGTERM)
	for _, program := range []string{s.current, s.old, s.current} {
		s.dcann = program
		s.start("audit-n1", "%s", line)
		s.dcann = s.current
		c.expectNewProof()
		c.expectNewProof()

		if said := s.running["audit-n1"].Log(); strings.Contains(said, "rebuilding") || strings.Contains(said, "break a rule") {
			t.Errorf("the auditor has taken its files for damaged:\n%s", said)
		}
		s.stopServer("audit-n1", syscall.SIGTERM)
	}
}
