//go:build e2e

package released_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// After a restore, the news feed of 800603f starts from the beginning, that of 8936a00 goes back part of the way, and today's
// does as its client asks. Each connector must learn of a revocation from each gate.
func TestRevocationReachesConnectorAfterGateRestore(t *testing.T) {
	t.Parallel()
	programs := map[string]string{"current": proc.Binary(t)}
	for _, name := range []string{"800603f", "8936a00"} {
		programs[name] = siteOf(t, released.All()[releaseIndex(name)]).old
	}

	for gateName, gate := range programs {
		for connectorName, connector := range programs {
			t.Run("gate-"+gateName+"-connector-"+connectorName, func(t *testing.T) {
				newSite(t).revokeAcrossRestore(gate, connector)
			})
		}
	}
}

// revokeAcrossRestore revokes the connector's grant in the span that the gate's restore loses. The arguments are programs.
func (s *site) revokeAcrossRestore(gate, connector string) {
	s.env = append(s.env, "DCANN_CONNECTOR_POLL=1s")
	s.dcann = gate
	g := s.startGate()
	s.dcann = connector
	s.storeConnector()

	// The connector knows the feed from before the backup, and is away during the revocation.
	s.dcann = gate
	s.awaitNewsCursor()
	s.run("gate backup --data gate --to gate.backup")
	startConnector := s.stopServer("connector", syscall.SIGKILL)
	s.run("grant revoke Tea")

	s.stopServer("gate", syscall.SIGKILL)
	s.must(os.RemoveAll(s.path("gate")))
	s.run("gate restore --data gate --revocations revocations gate.backup")
	s.start("gate", "%s", g.gate)
	s.awaitText(g.readyz, "")

	s.dcann = connector
	s.start("connector", "%s", startConnector)
	s.awaitText("http://"+s.text("connector address")+"/readyz", "")
	s.await(func() error {
		if customers := fmt.Sprint(s.customers(s.text("api"))); !strings.Contains(customers, "state:revoked") {
			return fmt.Errorf("the connector lists no revoked permission: %s", customers)
		}
		return nil
	})
}

var newsCursor = regexp.MustCompile(`[0-9a-f]{14}\.\.0`)

// awaitNewsCursor waits until the connector has stored a cursor of the gate's feed.
func (s *site) awaitNewsCursor() {
	s.await(func() error {
		if !newsCursor.MatchString(s.read("connector/data/connector.db")) {
			return errors.New("the connector has not read the news feed")
		}
		return nil
	})
}
