package clitest

// These tests cover processes that take days, with the real recovery window. The nodes are stopped while virtual time skips
// ahead, because a running node uses CPU time for each virtual second.

import (
	"os"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// useRealWindow sets a country's recovery window to 72 hours.
func (e *emigrant) useRealWindow(country string) {
	e.runLine("policy next --key ./%s/accreditation.pem --recovery-window 72h --out ./window.jwt", country)
	e.runLine("policy submit --yes --config ./%s/n1/node.yaml ./window.jwt", country)
}

// The pass method stops the nodes, advances virtual time by d, renews the root zone, and restarts the nodes.
func (e *emigrant) pass(d time.Duration) {
	for _, node := range e.nodes {
		node.SignalAndWait(os.Interrupt)
	}
	time.Sleep(d)

	keeper := startCommand(e.t, nil, e.words("zone keep --dir ./zone --data ./keeper --key ./online --http %s", freeAddress(e.t))...)
	time.Sleep(time.Second)
	keeper.SignalAndWait(os.Interrupt)
	for country := range e.nodes {
		e.start(country)
	}
}

func TestErasureWaitsForEndOfRecoveryWindow(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		e.useRealWindow("xa")
		id := e.runLine("wallet init --sheet ./sheet")
		closing := e.runLine("passport deactivate --yes %s", id)

		e.pass(71 * time.Hour)
		e.resultOf("passport erase --yes %s", id).expect(program.ExitRefused)
		e.resultOf("wallet recover --wallet ./new --yes ./sheet").expect(program.ExitUsage, "--undo "+closing)

		e.pass(2 * time.Hour)
		e.resultOf("wallet recover --wallet ./late --yes --undo %s ./sheet", closing).expect(program.ExitRefused)
		e.runLine("passport erase --yes %s", id)
		e.resultOf("passport show %s", id).expect(program.ExitOK, "passport, erased")
		e.resultOf("passport history %s", id).expect(program.ExitRefused, "gone")
	})
}

func TestMoveAbroadCompletesOnlyAfterRecoveryWindow(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.useRealWindow("xa")
		e.do("xa", replacePhone)
		move := e.in("xa", "move --yes --key ./next --to xb")
		// expectFound retries, because a node's last checkpoint is stale just after a restart.
		expectFound := func(country string) {
			testkit.RetryUntilOK(t, func() error { return e.tryLine("resolve --wallet %s %s", t.TempDir(), e.id) })
			e.expectFound(country)
		}

		e.expectExit(program.ExitUnavailable, "step 1 of 4 is done", move...)
		e.pass(71 * time.Hour)
		e.expectExit(program.ExitUnavailable, "step 1 of 4 is done", move...)
		expectFound("xa")

		e.pass(2 * time.Hour)
		e.expectExit(program.ExitOK, "4/4", move...)
		e.expectExit(program.ExitRefused, "misdirected", e.in("xa", "recover --yes --key ./safe --keep-keys")...)
		expectFound("xb")

		// The old country purges the history after 30 days, but still redirects lookups to the new country.
		hasHistory := func() bool {
			c := rogue.Must(client.New(e.urls["xa"], client.Options{}))
			defer c.Close()
			bundle, _, err := c.Bundle(t.Context(), registry.ID(e.id), proof.Query{}, true)
			return len(rogue.Must(bundle, err).Record.Entries) > 0
		}
		if !hasHistory() {
			t.Error("the old country has purged the history at once")
		}
		e.pass(31 * 24 * time.Hour)
		testkit.Eventually(t, "the old country has purged the history", func() bool { return !hasHistory() })
		expectFound("xb")
		e.do("xb", "update --key ./next --grant-key ./online")
	})
}
