//go:build e2e

package clitest

import (
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// This file tests one passport that is used from two devices at once. The cases that run without the e2e tag are in
// holder_devices_test.go.
//
// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - d.moveArgs() returns the command line that moves the strand to d.newVault.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// A move or renewal replaces a grant with a successor. If either grant is revoked at the same time, both must end.
func TestConcurrentRevocationAlsoEndsSuccessorGrant(t *testing.T) {
	t.Parallel()
	for name, scenario := range map[string]func(*twoDevices){
		"phone revokes during a move": func(d *twoDevices) {
			d.beforeDeposit(d.newVault, "grant", "revoke", string(d.grant.name))
			d.laptop.expectExit(program.ExitOK, "0 grants went along", d.moveArgs()...)
		},
		"phone revokes during a renewal": func(d *twoDevices) {
			d.beforeDeposit(d.oldVault, "grant", "revoke", string(d.grant.name))
			d.laptop.expectExit(program.ExitRefused, "was not reissued", "grant", "renew", "--yes", "--days", "30", string(d.grant.name))
		},
		"phone revokes while a move is interrupted": func(d *twoDevices) {
			d.interruptAfterDeposit(d.moveArgs()...)
			d.newVault.intercept(badGateway)
			d.phone.mustRun("grant", "revoke", string(d.grant.name))
			d.newVault.intercept(nil) // back to normal service
			d.laptop.mustRun(d.moveArgs()...)
		},
		"phone revokes the successor while a move is interrupted": func(d *twoDevices) {
			d.interruptAfterDeposit(d.moveArgs()...)
			successor := d.successor()
			d.oldVault.intercept(badGateway)
			d.phone.mustRun("grant", "revoke", successor)
			d.oldVault.intercept(nil)
			d.laptop.expectExit(program.ExitOK, "0 grants went along", d.moveArgs()...)
		},
		"phone revokes the successor of an interrupted renewal": func(d *twoDevices) {
			d.interruptAfterDeposit("grant", "renew", "--yes", "--days", "30", string(d.grant.name))
			d.phone.mustRun("grant", "revoke", d.successor())
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				d := newTwoDevices(t)
				scenario(d)
				d.laptop.expectGrants("revoked", "revoked")
				d.expectShopReads(d.grant, "revoked")
			})
		})
	}
}

// Of two concurrent renewals, the first wins. The loser revokes its own new grant, so that only one is live.
func TestConcurrentRenewalsLeaveOneLiveGrant(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.beforeDeposit(d.oldVault, "grant", "renew", "--yes", "--days", "7", string(d.grant.name))
		d.laptop.expectExit(program.ExitRefused, "was not reissued", "grant", "renew", "--yes", "--days", "30", string(d.grant.name))
		d.laptop.expectGrants("live", "replaced", "revoked")
		d.expectShopReads(d.grant, "shoes")
	})
}

// If the phone cannot read the current strands, the command must fail and say why. The phone's saved list of strands may be
// outdated, since the laptop may have moved them.
func TestCommandsFailIfStrandListIsUnavailable(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.mustRun("grant", "revoke", string(d.grant.name))
		d.approve(d.laptop)
		d.laptop.mustRun(d.moveArgs()...)

		d.phone.interceptPosts(badGateway) // private strands are read with a POST
		for _, args := range [][]string{{"vault", "ls"}, {"vault", "ls", "purchases"}, {"grant", "list"},
			{"grant", "revoke", "Corner Shop"}, {"vault", "rm", "purchases", "--yes"}} {
			d.phone.expectExit(program.ExitUnavailable, "from your other devices may be missing", args...)
		}
		d.phone.interceptPosts(nil)
		d.phone.expectGrants("live", "replaced", "revoked")
		d.laptop.secondDevice(d.deployment).expectGrants("live", "replaced", "revoked") // a new device, which never saw the old vault
	})
}

// If a vault has lost a revocation or a renewal, the wallet must end the old grant again.
func TestWalletRepeatsRevocationsThatVaultLost(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		renewed := d.approve(d.laptop)
		untouched := d.approve(d.laptop)
		d.laptop.mustRun("grant", "revoke", string(d.grant.name))
		d.laptop.mustRun("grant", "renew", "--yes", string(renewed.name))
		d.phone.expectGrants("live", "live", "replaced", "revoked") // the phone learns of the revocation and the renewal

		// Make the vault list the ended grants as live. The wallet then ends these grants again. Record each such request, and
		// whether it names a successor.
		var mu sync.Mutex
		var ended []string
		alive := rewriteResponses(vault.PathHolder, func(list string) string {
			list = regexp.MustCompile(`"status":"(revoked|replaced)"`).ReplaceAllString(list, `"status":"live"`)
			return strings.Replace(list, "{", `{"lost":[{"from":"2026-03-01T10:00:00Z","to":"2026-03-01T11:00:00Z"}],`, 1)
		})
		d.oldVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if r.Method == http.MethodDelete {
				mu.Lock()
				defer mu.Unlock()
				ended = append(ended, fmt.Sprint(path.Base(r.URL.Path), r.URL.Query().Has("successor")))
			}
			alive(w, r, backend)
		})

		d.phone.expectExit(program.ExitOK, "This wallet has ended the grant again", "grant", "list")
		want := []string{string(d.grant.name) + "false", string(renewed.name) + "true"}
		slices.Sort(ended)
		if !slices.Equal(ended, slices.Sorted(slices.Values(want))) {
			t.Errorf("the vault was asked to end %v: expected %v", ended, want)
		}

		d.phone.expectExit(program.ExitOK, "between 2026-03-01T10:00:00Z and 2026-03-01T11:00:00Z may be lost", "grant", "list")
		d.expectShopReads(renewed, "shoes")
		d.expectShopReads(untouched, "shoes")
	})
}

// Each command must fetch the vault's list of grants once, and not once for each of the six grants.
func TestGrantListIsFetchedOncePerCommand(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		for range 5 {
			d.approve(d.laptop)
		}

		var lists atomic.Int32
		d.oldVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if r.URL.Path == "/"+vault.PathHolder {
				lists.Add(1)
			}
			backend.ServeHTTP(w, r)
		})

		d.laptop.mustRun("grant", "renew", "--yes", "Corner Shop")
		d.laptop.mustRun("grant", "revoke", "Corner Shop")
		if n := lists.Load(); n != 2 {
			t.Errorf("two commands have listed the vault %d times: expected 2", n)
		}
	})
}

// beforeDeposit runs a command on the phone just before the laptop's next grant reaches a vault.
func (d *twoDevices) beforeDeposit(v *testVault, args ...string) {
	var once sync.Once
	v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.Method == http.MethodPost && r.URL.Path == "/"+vault.PathGrants {
			once.Do(func() {
				v.intercept(nil)
				d.phone.expectExit(program.ExitOK, "", args...)
			})
		}
		backend.ServeHTTP(w, r)
	})
}

// successor returns the short ID of the only grant in the laptop's list other than d.grant.
func (d *twoDevices) successor() string {
	for _, line := range strings.Split(d.laptop.mustRun("grant", "list"), "\n")[1:] {
		if name := strings.Fields(line)[0]; !strings.HasPrefix(string(d.grant.name), name) {
			return name
		}
	}
	d.t.Fatal("the grant has no successor")
	return ""
}
