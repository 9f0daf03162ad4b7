package clitest

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
)

// A repeated sign-in reuses its grant until the holder adds a strand with a data class that the shop requests. Once the holder
// has excluded a strand, later sign-ins exclude it too.
func TestSignInExtendsGrantToNewStrands(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("Vault")
		second := d.addVault("Other")
		p, _ := d.addHolder(first)

		by := d.addOrganisation("Tea Shop", "--role", "recipient", "--domain", "shop.example",
			"--use", "Marketing:Name+EmailAddress+PhysicalAddress+TelephoneNumber")
		const pd = dpv.PersonalDataPrefix
		classes := []string{pd + "Name", pd + "EmailAddress", pd + "PhysicalAddress"}

		// signIn approves the shop's sign-in, checks that the grant covers exactly the wanted strands, and returns the grant ID.
		signIn := func(want string, flags ...string) grant.Name {
			t.Helper()
			time.Sleep(2 * time.Second) // grant timestamps are in whole seconds
			link := d.requestLink(func(a *grant.Ask, signer *grant.Signer) {
				*signer = by
				a.SignIn = true
				a.Class = classes
			})
			var g holder.Grant
			printed := p.mustRun(append([]string{"grant", "approve", "--yes", "-o", "json", link}, flags...)...)
			d.check(json.Unmarshal([]byte(printed), &g))
			if got := strings.Join(slices.Sorted(slices.Values(g.Strands)), " "); got != want {
				t.Fatalf("the sign-in gives %q: expected %q", got, want)
			}
			return g.Name
		}

		add := func(strand, class string, v *testVault) {
			p.mustRun("vault", "add", strand, "--class", class, "--provider", v.id)
		}
		p.mustRun("grant", "revoke", string(signIn("name"))) // no strand matches, so the wallet creates one

		// A grant covers one vault, so "work" at the second vault is not included.
		add("home", "PhysicalAddress", first)
		add("work", "PhysicalAddress", second)
		p.mustRun("grant", "revoke", string(signIn("home name")))

		// The holder leaves "home" out, and the next sign-in remembers that.
		old := signIn("name", "--strand", "name")
		if again := signIn("name"); again != old {
			t.Errorf("after leaving out a strand: got grant %s: expected %s to be reused", again, old)
		}

		// After the holder adds a matching strand, the next sign-in creates a wider grant.
		add("email", "EmailAddress", first)
		wider := signIn("email name")
		if again := signIn("email name"); again != wider {
			t.Errorf("after adding a strand: got grant %s: expected %s to be reused", again, wider)
		}

		// The shop requests another class, for which the holder has no strand yet. The sign-in must still leave "home" out.
		classes = append(classes, pd+"TelephoneNumber")
		signIn("email name")

		// A new matching strand at the second vault gets a grant of its own.
		add("phone", "TelephoneNumber", second)
		elsewhere := signIn("phone")
		if again := signIn("phone"); again != elsewhere {
			t.Errorf("with a strand at another vault: got grant %s: expected %s to be reused", again, elsewhere)
		}
	})
}
