package clitest

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// This file uses these helpers:
//   - addHolder creates a holder with "shoes" in purchases/2026.json.
//   - approve gives Corner Shop a grant to read that file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// A renewal or a move replaces a grant with a successor. Revoking the old grant by its ID must end the successor too.
func TestRevokingGrantAlsoRevokesItsSuccessors(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		p, _ := d.addHolder(first)
		phone := p.secondDevice(d)

		// Case 1: a renewal created the successor.
		renewed := d.approve(p)
		p.mustRun("grant", "renew", "--yes", string(renewed.name))
		p.mustRun("grant", "revoke", string(renewed.name))
		d.expectShopReads(renewed, "revoked")

		// Case 2: an interrupted move created the successor.
		halfMoved := d.approve(p)
		first.intercept(badGatewayAt(http.MethodDelete, vault.PathGrants))
		p.expectExit(program.ExitUnavailable, "but the old grant may not have ended yet",
			"strand", "move", "purchases", "--to", second.id, "--yes")
		first.intercept(nil) // back to normal service
		p.mustRun("grant", "revoke", string(halfMoved.name))

		// The renewed grant is "replaced". The other three are revoked: its successor, halfMoved, and halfMoved's successor.
		p.expectGrants("replaced", "revoked", "revoked", "revoked")
		p.mustRun("strand", "move", "purchases", "--to", second.id, "--yes")

		// Case 3: the successor is at another vault, and the revoking device has never seen it.
		moved := d.approve(p)
		phone.mustRun("grant", "list") // the phone syncs before the successor exists
		p.mustRun("strand", "move", "purchases", "--to", first.id, "--yes")
		first.intercept(badGateway)
		phone.expectExit(program.ExitUnavailable, "NOT revoked", "grant", "revoke", string(moved.name))
		first.intercept(nil)
		phone.mustRun("grant", "revoke", string(moved.name))
		d.expectShopReads(moved, "revoked")
	})
}

// A vault lists a grant as ended, but provides no receipt. The wallet must not trust that, and must revoke the grant anyway.
func TestWalletRequiresReceiptToTreatGrantAsEnded(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		g := d.approve(p)

		for _, lie := range []string{"revoked", "replaced", "expired", "gone"} {
			v.intercept(rewriteResponses(vault.PathHolder, func(list string) string {
				return strings.ReplaceAll(list, `"live"`, `"`+lie+`"`)
			}))
			p.expectStdoutContains("unconfirmed", "grant", "list")
		}

		p.mustRun("grant", "revoke", string(d.shop.ID))
		d.expectShopReads(g, "revoked")

		// The vault still lists live grants as ended. Removing the strand must revoke its grant anyway.
		g = d.approve(p)
		p.mustRun("strand", "remove", "--yes", "--id", "purchases")
		d.expectShopReads(g, "revoked")
	})
}

// A gate that starts before its disk is mounted seems to have no customers, but its grants come back at the next start. While the
// disk is missing, a revocation must fail. The wallet must complete the revocation later.
func TestRevocationStaysPendingWhileGateDiskIsUnmounted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		g := d.approve(p)
		mounted := v.config

		d.restartEmpty(v, func(*gate.Config) {})
		p.expectExit(program.ExitUnavailable, "dcann strand remove --id purchases", "grant", "revoke", string(g.name))

		v.config = mounted
		d.start(v)
		p.expectGrants("revoked")
		d.expectShopReads(g, "revoked")

		// The error suggests removing the strand as a workaround. That works even while the gate stays empty.
		g = d.approve(p)
		d.restartEmpty(v, func(*gate.Config) {})
		p.mustRun("strand", "remove", "--yes", "--id", "purchases")
		p.mustRun("grant", "revoke", string(g.name))
	})
}

// After a gate erases a customer, it has none of that customer's folders, just like a gate that has started without its disk.
// Unlike a missing disk, the erasure has revoked the grants, so the holder's revocation must succeed.
func TestRevocationSucceedsAfterGateErasesCustomer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, id := d.addHolder(v)
		g := d.approve(p)

		_, err := v.gate.Load().CustomerManager().Erase(t.Context(), registry.ID(id))
		d.check(err)
		p.mustRun("grant", "revoke", string(g.name))
		d.expectShopReads(g, "revoked")
	})
}

func TestExpiredGrantCannotBeRenewed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, accreditation, stop := stoppableDevNode(t)
		d := newDeploymentAt(t, address, accreditation)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		g := d.approve(p, "--days", "1")

		// Stop the servers, because simulating a day of heartbeats, checkpoints and gate maintenance would take minutes.
		stop()
		v.gate.Load().Close()
		time.Sleep(25 * time.Hour)
		devNode(t, func(c *node.Config) {
			c.Data = filepath.Dir(accreditation)
			c.HTTP = strings.TrimPrefix(address, "http://")
		})
		testkit.RetryUntilOK(t, func() error { return p.tryLine("org check %s", d.shop.ID) }) // wait for a fresh checkpoint
		d.start(v)

		p.expectExit(program.ExitRefused, "start at the company's site", "grant", "renew", "--yes", string(g.name))
		p.expectGrants("expired")
	})
}
