package clitest

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

func TestMakingStrandPrivateRevokesPublicAccessGrant(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, id := d.addHolder(d.addVault("Vault"))
		shop := d.approve(p)
		open := func() {
			p.runLine("strand edit purchases --visibility public")
			p.runLine("grant open --yes purchases --licence https://licence.example/")
		}

		open()
		p.runLine("strand edit purchases --tag groceries")
		p.expectGrants("live", "live")
		p.runLine("strand edit purchases --visibility granted")
		p.expectGrants("live", "revoked")

		// Undoing the passport's last change makes the strand private, but does not revoke the strand's open grant. Wallets of
		// release 0.20.0 can also leave a strand in this state. Making the strand public again must not revive that grant.
		open()
		p.runLine("wallet recover --yes --keep-keys --undo %s --wallet ./other ./sheet", p.history(id).Lineage().Head)
		p.expectGrants("live", "revoked", "strand-gone")
		p.runLine("strand edit purchases --visibility public")
		p.expectGrants("live", "revoked", "revoked")
		d.expectShopReads(shop, "shoes")
	})
}

func TestMakingOneStrandPrivateDoesNotAffectOthers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		p.runLine("strand edit purchases --visibility public")
		p.runLine("vault add --yes poems --class Interest --visibility public")
		p.runLine("grant open --yes purchases poems --licence https://licence.example/")

		for _, visibility := range []string{"granted", "public"} {
			p.runLine("strand edit purchases --visibility %s", visibility)
			p.expectGrants("live", "replaced")
			p.resultOf("grant list").expect(program.ExitOK, "poems", "!purchases")
		}
		p.runLine("strand edit poems --visibility granted")
		p.expectGrants("replaced", "revoked")
	})
}

func TestStrandWithoutGateCanBeMadePrivate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		plain := newServer(http.NotFoundHandler())
		t.Cleanup(plain.Close)
		host := d.addOrganisation("Host", "--role", "provider", "--endpoint", strings.Replace(plain.URL, "127.0.0.1", "localhost", 1)+"/")

		p := newPerson(t, d.address)
		id := p.runLine("wallet init --sheet ./sheet")
		p.runLine("strand add --id blog --provider %s --path alice/blog --class Interest --visibility public", host.ID)
		p.resultOf("strand edit blog --visibility granted").expect(program.ExitOK, "dcann strand accept")
		if record := p.runLine("resolve %s", id); strings.Contains(record, "blog") {
			t.Errorf("the strand is still public: %s", record)
		}
	})
}

func TestMoveAbroadNeedsFlagIfPrivateStrandIsAccepted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		host := e.runLine("org create --rotation ./next --sign-key ./online --name Host --role provider --endpoint https://host.example/")
		e.runLine("org status --accreditation-key ./xa/accreditation.pem --status active %s", host)

		// The move function creates a passport with a private strand. It returns the passport's identifier, and the command line
		// that moves the passport abroad.
		move := func(isAccepted bool) (id, line string) {
			id = e.runLine("passport create --rotation ./safe --id health --provider %s --path h", host)
			if isAccepted {
				e.runLine("strand accept --any-path --key ./online --id health %s", id)
			}
			return id, "passport move --yes --key ./safe --to xb " + id
		}
		expectAcceptances := func(want int) {
			t.Helper()
			answer := rogue.Must(http.Get(e.urls["xb"] + "/v1/events?follow=false"))
			defer answer.Body.Close()
			if got := strings.Count(string(rogue.Must(io.ReadAll(answer.Body))), `"type":"accepted"`); got != want {
				t.Errorf("the new country's feed has %d acceptances, want %d", got, want)
			}
		}

		// The provider has not accepted this strand, so the move has no acceptance to reveal, and needs no extra flag. The same
		// holds for a private strand behind a gate.
		_, line := move(false)
		e.runLine("%s", line)
		expectAcceptances(0)

		id, line := move(true)
		e.resultOf("%s", line).expect(program.ExitUsage, "health", "add --discreet")
		if l := e.history(id).Lineage(); l.Status != registry.Active || l.Leaving() {
			t.Fatal("the refused move has begun")
		}
		e.resultOf("%s --discreet --wait 0", line).expect(program.ExitUnavailable, "step 1 of 4 is done")
		e.resultOf("%s", line).expect(program.ExitUsage, "add --discreet")
		e.runLine("%s --discreet", line)
		expectAcceptances(0)

		_, line = move(true)
		e.runLine("%s --discreet=false", line)
		expectAcceptances(1)
	})
}
