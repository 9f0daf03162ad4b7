//go:build e2e

package clitest

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

// This file tests repeated requests and sign-ins from one company. The cases that run without the e2e tag are in
// holder_signin_test.go. The tests use these helpers:
//   - addHolder creates a holder with "shoes" in purchases/2026.json.
//   - approve gives Corner Shop a grant to read that file.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// Approving or revoking one grant must remind the holder of the company's other grants.
func TestHolderIsShownOtherGrantsToSameCompany(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		first := d.approve(p)
		second := d.approve(p)

		brief := "  " + string(second.name[:holder.ShortGrantIDLen]) + ": purchases at Vault, until "

		// This approval creates a third grant, so two remain after the first is revoked.
		p.expectExit(program.ExitOK, brief, "grant", "approve", "--yes", d.requestLink())
		p.expectExit(program.ExitOK, "Corner Shop still has 2 grants:", "grant", "revoke", string(first.name))

		var ended []struct{ Remaining []grant.Name }
		printed := p.mustRun("grant", "revoke", "-o", "json", string(first.name))
		d.check(json.Unmarshal([]byte(printed), &ended))
		if len(ended) != 1 || len(ended[0].Remaining) != 2 || !slices.Contains(ended[0].Remaining, second.name) {
			t.Errorf("got %v, expected two remaining grants with %s", ended, second.name)
		}
		if out := p.mustRun("grant", "revoke", "-o", "json", "Corner Shop"); strings.Contains(out, "remaining") {
			t.Errorf("after revoking all grants: %s: expected none to remain", out)
		}
	})
}

// A sign-in reuses the company's grant, unless the company asks for earlier months than it did before.
func TestSignInCreatesNewGrantIfEarlierMonthsAreRequested(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))

		var last grant.Name

		// signIn approves a request for the records since the month "asked". It checks that the grant starts at the month "want",
		// and that the grant is new if and only if wantNew is true.
		signIn := func(asked, want string, wantNew bool, flags ...string) {
			t.Helper()
			time.Sleep(2 * time.Second) // grant timestamps are in whole seconds
			link := d.requestLink(func(a *grant.Ask, _ *grant.Signer) {
				a.SignIn = true
				a.Shapes = []string{"purchase"}
				a.Since = asked
			})
			var g holder.Grant
			printed := p.mustRun(append([]string{"grant", "approve", "--yes", "-o", "json", link}, flags...)...)
			d.check(json.Unmarshal([]byte(printed), &g))
			if g.Since != want || (g.Name != last) != wantNew {
				t.Fatalf("asked since %q, got since %q in grant %s (previous: %s): expected %q, new: %t",
					asked, g.Since, g.Name, last, want, wantNew)
			}
			last = g.Name
		}

		signIn("2026-01", "2026-01", true)
		signIn("2026-02", "2026-01", false)
		signIn("2025-01", "2025-01", true)
		signIn("2025-01", "2025-01", false)

		// The holder grants less than was asked for. The same request then reuses that grant.
		signIn("2024-01", "2024-06", true, "--since", "2024-06")
		signIn("2024-01", "2024-06", false)

		// An empty Since requests all months. That needs a new grant, which still omits the months that the holder excluded.
		signIn("", "2024-06", true)
		signIn("", "2024-06", false)
	})
}

func TestRepeatedSignInReusesGrant(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		since := func(month string) string {
			return d.requestLink(func(a *grant.Ask, _ *grant.Signer) {
				a.SignIn = true
				a.Shapes = []string{"purchase"}
				a.Since = month
			})
		}

		signIn := func(link string, flags ...string) grant.Name {
			t.Helper()
			back, err := url.Parse(p.mustRun(append([]string{"grant", "approve", "--yes", link}, flags...)...))
			d.check(err)
			text, err := grant.ParseSignIn(back.Query().Get("signin"))
			d.check(err)
			return text.Grant
		}

		// A sign-in that asks for no data makes no grant.
		alone := d.requestLink(func(a *grant.Ask, _ *grant.Signer) {
			a.SignIn = true
			a.Permission = grant.Permission{}
			a.Life = 0
		})
		p.expectExit(program.ExitOK, "All companies see the same", "grant", "approve", "--yes", alone)
		p.expectExit(program.ExitUsage, "only for a sign-in", "grant", "approve", "--yes", "--strand", "purchases", alone)
		p.expectGrants()

		// The second sign-in reuses the grant from the first sign-in, and cannot narrow that grant.
		first := signIn(since("2026-01"), "--since", "2026-06")
		if again := signIn(since("2026-02")); first == "" || again != first {
			t.Errorf("the sign-ins name %q and %q: expected the same grant", first, again)
		}

		p.expectExit(program.ExitRefused, "revoke grant "+string(first),
			"grant", "approve", "--yes", "--since", "2026-07", since("2026-02"))
		p.expectGrants("live")

		// After a revocation, a sign-in makes a new grant.
		p.mustRun("grant", "revoke", string(first))
		signIn(since("2026-02"))
		p.expectGrants("live", "revoked")
	})
}
