package clitest

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

// An identity link is an attestor's signed statement about a holder, such as an age. The test issues a link, uses it in a grant,
// renews and moves the grant, and finally removes the link's strand.
func TestIdentityLinkCanBeUsedUntilRemoved(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		one := d.addVault("Vault One")
		two := d.addVault("Vault Two")
		state := d.addOrganisation("State", "--role", "attestor")
		bar := d.addOrganisation("Bar", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:AgeRange+Name")
		alice, id := d.addHolder(one)
		bob := newPerson(t, d.address)
		bobID := bob.mustRun("wallet", "init", "--sheet", bob.file("sheet"))
		writeText(t, d.orgAdmin.file("trust.txt"), d.orgAdmin.mustRun("trust")+"\n")

		// attestArgs returns the command line with which the attestor issues a link.
		attestArgs := func(passport string, more ...string) []string {
			return append([]string{"attest", "--trust", d.orgAdmin.file("trust.txt"), "--attestor", string(state.ID), "--kind", "passport",
				"--sign-key", d.orgAdmin.file("State sign"), "--claim", "given_name=Alice", passport}, more...)
		}

		saved := func(text string) string { return alice.writeFile("link", text) }
		addLinkWithBirthdate := func(date string) {
			t.Helper()
			link := d.orgAdmin.mustRun(attestArgs(id, "--claim", "birthdate="+date)...)
			alice.mustRun("link", "add", saved(link))
		}

		request := func() string {
			return d.requestLink(func(a *grant.Ask, signer *grant.Signer) {
				a.Permission = grant.Permission{Purpose: a.Purpose}
				*signer = bar
				a.Links = []grant.LinkAsk{{Kind: grant.LinkPassport, Claims: []string{"age_over_18"}, Optional: []string{"given_name"}}}
			})
		}

		// expectRevealed runs a command that creates a grant, and checks that the grant reveals exactly the wanted claims. It
		// returns the grant's identity link.
		expectRevealed := func(want string, args ...string) *grant.Attestation {
			t.Helper()
			var made []holder.Grant
			out := alice.mustRun(append(args, "--yes", "-o", "json")...)
			d.check(json.Unmarshal([]byte("["+strings.Trim(out, "[]")+"]"), &made))
			g, err := grant.Parse(made[0].Text)
			d.check(err)
			if got := attest.FormatClaims(g.Shown()[0].Attested); got != want || g.Paths != nil {
				t.Errorf("the grant shows %q, and has %q: expected %q", got, g.Paths, want)
			}
			return g.Shown()[0]
		}

		// The attestor refuses a malformed date, an unknown claim, a repeated claim, and a company as the subject.
		d.orgAdmin.expectExit(program.ExitUsage, "1990-12-31", attestArgs(id, "--claim", "birthdate=31.12.1990")...)
		d.orgAdmin.expectExit(program.ExitUsage, "has no claim", attestArgs(id, "--claim", "iban=x")...)
		d.orgAdmin.expectExit(program.ExitUsage, "once for each", attestArgs(id, "--claim", "given_name=Eve")...)
		d.orgAdmin.expectExit(program.ExitRefused, "identifier of a company", attestArgs(string(bar.ID))...)

		// Alice cannot add Bob's link, and cannot approve the bar's request without a link.
		alice.expectExit(program.ExitRefused, "and not about "+id, "link", "add", saved(d.orgAdmin.mustRun(attestArgs(bobID)...)))
		alice.expectExit(program.ExitRefused, "none that matches", "grant", "approve", "--yes", request())

		// A truncated link is rejected. A link that an editor has quoted and line-wrapped is accepted.
		first := d.orgAdmin.mustRun(attestArgs(id, "--claim", "birthdate=1990-12-31", "--days", "5")...)
		alice.expectExit(program.ExitUsage, "does not end in ~", "link", "add", saved(first[:len(first)-9]))
		alice.mustRun("link", "add", saved("\ufeff\""+first[:70]+"\r\n  "+first[70:]+"\"\r\n"))
		alice.upload("identity-links/broken.sd-jwt", "no link")
		alice.expectExit(program.ExitOK, "WARNING: your passport link from the attestor State ends on", "link", "list")

		// A grant always reveals the required claim. It reveals an optional claim only with --show.
		alice.expectExit(program.ExitUsage, "does not ask for the claim", "grant", "approve", "--yes", "--show", "birthdate", request())
		expectRevealed("given_name=Alice; age_over_18=yes", "grant", "approve", "--show", "given_name", request())
		alice.mustRun("grant", "revoke", "Bar")
		old := expectRevealed("age_over_18=yes", "grant", "approve", request())

		// Renewing the grant uses the newest identity link, but only if the revealed claims are unchanged.
		addLinkWithBirthdate("1990-12-31")
		if renewed := expectRevealed("age_over_18=yes", "grant", "renew", "Bar"); renewed.Exp <= old.Exp {
			t.Errorf("the renewed grant's link expires at %d: expected later than %d", renewed.Exp, old.Exp)
		}

		noSuccessor := func(why string) {
			t.Helper()
			alice.expectExit(program.ExitRefused, why, "grant", "renew", "--yes", "Bar")
			alice.expectExit(program.ExitRefused, why, "strand", "move", "--yes", "--to", two.id, holder.LinksStrand)
		}

		// The newest link makes Alice nine years old, which changes the claim age_over_18. The grant can then be neither renewed
		// nor moved.
		addLinkWithBirthdate(time.Now().AddDate(-9, 0, 0).Format(time.DateOnly))
		noSuccessor("now has other details")
		alice.mustRun("link", "remove", "passport")
		noSuccessor("is removed")

		// With a matching link again, the grant moves with its strand.
		addLinkWithBirthdate("1990-12-31")
		alice.mustRun("strand", "move", "--yes", "--to", two.id, holder.LinksStrand)
		alice.expectGrants("live", "replaced", "replaced", "revoked")

		// Identity links from a suspended attestor are rejected.
		d.setStatus(state.ID, "suspended")
		alice.expectExit(program.ExitRefused, "not an active, accredited attestor", "grant", "approve", "--yes", request())
		alice.expectExit(program.ExitRefused, "is no longer valid", "grant", "renew", "--yes", "Bar")
		alice.mustRun("vault", "rm", "--yes", holder.LinksStrand)
		if left := alice.mustRun("grant", "list"); left != "" {
			t.Errorf("a grant for links outlives their strand: %s", left)
		}
	})
}
