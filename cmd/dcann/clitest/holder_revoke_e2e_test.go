//go:build e2e

package clitest

import (
	"bytes"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// This file tests listing and revoking grants. The cases that run without the e2e tag are in holder_revoke_test.go.
//
// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - addHolder creates a holder with the same file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// Looking up a company would reveal to the registry which companies the holder deals with. Listing and renewing grants must
// therefore make no such lookup, except with --check.
func TestRegistryDoesNotLearnWhichCompaniesHaveGrants(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		g := d.approve(p)
		phone := p.secondDevice(d)
		phone.mustRun("grant", "list")

		// Count the requests to the registry that name the shop.
		to, err := url.Parse(d.address)
		d.check(err)
		var lookups atomic.Int32
		watched := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.String(), string(d.shop.ID[len(d.shop.ID)-20:])) {
				lookups.Add(1)
			}
			httputil.NewSingleHostReverseProxy(to).ServeHTTP(w, r)
		}))
		defer watched.Close()
		p.registryProxy = watched
		phone.registryProxy = watched

		for _, device := range []*person{p, phone} {
			device.expectStdoutContains("Corner Shop", "grant", "list")
			device.expectStdoutContains("Corner Shop", "receipts")
		}

		p.expectStdoutContains("Corner Shop", "grant", "renew", "--yes", string(g.name))
		phone.expectStdoutContains("Corner Shop", "grant", "list")
		p.expectExit(program.ExitOK, "does not cover the strand", "strand", "edit", "--yes", "purchases", "--class", "Health")
		if n := lookups.Load(); n != 0 {
			t.Errorf("the shop was looked up %d times: expected 0", n)
		}

		p.mustRun("grant", "list", "--check")
		if lookups.Load() == 0 {
			t.Error("--check has not looked the shop up")
		}
	})
}

// After a vault is restored from a backup, no grant works until the holder confirms it, and revoked ones stay revoked.
func TestGrantsCanBeConfirmedOrRevokedAfterVaultRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		kept := d.approve(p)
		revoked := d.approve(p)

		// Take a backup. The restore will lose every later change.
		var backup bytes.Buffer
		d.check(v.gate.Load().WriteBackup(t.Context(), &backup, true))
		p.mustRun("vault", "add", "returns", "--class", purchases)
		later := d.approve(p, "--strand", "purchases")
		unwanted := d.approve(p, "--strand", "purchases")
		placeless := d.approve(p, "--strand", "returns")
		d.expectShopReads(kept, "shoes")
		d.expectShopReads(later, "shoes")
		p.mustRun("receipts")
		d.expectShopReads(revoked, "shoes") // the holder never sees this receipt
		p.mustRun("grant", "revoke", string(revoked.name))

		nextSecond := time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))

		// Restore the backup into empty stores.
		d.newStores(v)
		_, err := gate.Restore(t.Context(), &backup, v.config.Rows, v.config.Blobs, gate.RestoreOptions{})
		d.check(err)
		d.start(v)
		<-nextSecond // wait, so that a second deposit gets a different receipt

		// Grants from before the backup are paused, and later ones are missing.
		p.expectGrants("missing", "missing", "missing", "paused", "revoked")
		p.expectExit(program.ExitOK, "between numbers 0 and 2 are missing", "receipts")

		d.expectShopReads(kept, "paused")

		// Confirming revives a paused or missing grant, but not a revoked one.
		p.expectExit(program.ExitRefused, "is revoked", "grant", "confirm", "--yes", string(revoked.name))
		p.mustRun("grant", "confirm", "--yes", string(kept.name), string(later.name))
		d.expectShopReads(kept, "shoes")
		d.expectShopReads(later, "shoes")
		d.expectShopReads(revoked, "revoked") // the restore lost the revocation, so the wallet has repeated it

		// A grant that the vault has lost can be revoked too. If the vault has also lost the grant's strand, the status becomes
		// "dropped" instead of "revoked".
		v.intercept(badGatewayAt(http.MethodPost, vault.PathGrants))
		p.expectExit(program.ExitUnavailable, "NOT revoked", "grant", "revoke", string(unwanted.name))
		v.intercept(nil) // back to normal service
		p.mustRun("grant", "revoke", string(unwanted.name), string(placeless.name), string(revoked.name))
		d.expectShopReads(unwanted, "revoked")
		d.expectShopReads(revoked, "revoked")
		p.expectGrants("dropped", "live", "live", "revoked", "revoked")
		p.expectExit(program.ExitRefused, "is dropped", "grant", "renew", "--yes", string(placeless.name))

		// Both the holder and the shop see the restore in the receipts.
		p.expectStdoutContains("restored from a backup", "receipts")

		// The shop has read twice under this grant, at 0.25 EUR each.
		p.expectStdoutContains("promised you 0.50 EUR", "receipts", string(kept.name))

		_, text, _ := strings.Cut(p.mustRun("grant", "show", "-o", "json", string(kept.name)), `"grant":`)
		writeText(t, p.file("kept.grant"), strings.Split(text, `"`)[1])
		writeText(t, p.file("trust"), d.orgAdmin.mustRun("trust")+"\n")
		d.orgAdmin.expectStdoutContains("restored from a backup", "fetch", "receipts", "--trust", p.file("trust"),
			"--key", d.orgAdmin.file("Corner Shop sign"), p.file("kept.grant"))
	})
}

func TestGrantCanBeRevokedByCompanyName(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		g := d.approve(p)
		p.mustRun("grant", "revoke", "corner shop")
		d.expectShopReads(g, "revoked")

		// A second company of the same name makes the name ambiguous.
		d.orgAdmin = newPerson(t, d.address)
		d.shop = d.addOrganisation("Corner Shop", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:"+purchases)
		d.approve(p)
		p.expectExit(program.ExitUsage, "2 companies are called", "grant", "revoke", "Corner Shop")
	})
}

func TestGrantCanBeRevokedWithoutStrandList(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.phone.interceptPosts(badGateway) // private strands are read with a POST
		d.phone.mustRun("grant", "revoke", string(d.grant.name))
		d.expectShopReads(d.grant, "revoked")
	})
}
