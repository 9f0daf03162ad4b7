package clitest

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// noResponse is the warning for a failed endpoint probe. The tests use the in-memory network, so they make no DNS lookups.

const noResponse = "WARNING: no HTTP response from the new endpoint"

func TestNewPrimaryEndpointIsProbed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		var requests atomic.Int32
		gate := "http://" + localDomain(t, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(http.StatusUnauthorized)
		}) + "/"
		silent := "http://" + localDomain(t, neverAnswers) + "/"
		const closed = "http://localhost:1/"

		// Each case starts from the endpoints that the previous case has set.
		for _, c := range []struct{ endpoints, says string }{
			{closed + "," + gate, noResponse + " " + closed + " within 3s: connection refused"},
			{closed, "!" + noResponse}, // no probe is sent, because the first endpoint is unchanged
			{silent, noResponse + " " + silent + " within 3s: no answer in time"},
			{gate + "v2/," + closed, "!" + noResponse},
			{"urn:ietf:rfc:4918=" + closed, "!" + noResponse},
			{"https://vault.example/", "!" + noResponse},
			{"https://vault.example.org/", "!" + noResponse},
		} {
			p.runLine("org update DID --yes --key ./owner.pem --endpoint "+c.endpoints).expect(program.ExitOK, c.says)
		}

		p.runLine("org update DID --unsigned ./closed.json --endpoint "+closed).expect(program.ExitOK, noResponse)
		p.runLine("org update DID --unsigned ./gate.json --endpoint "+gate).expect(program.ExitOK, "!"+noResponse)
		p.runLine("sign --yes --key ./owner.pem --out ./gate.txt ./gate.json").expect(program.ExitOK)
		if got := requests.Load(); got != 2 {
			t.Errorf("the gate got %d requests, want one for each update that has put it first", got)
		}
	})
}

// The update removes no endpoint, so only the failed probe triggers the prompt.
func TestUnreachableEndpointNeedsConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		const update = "org update DID --key ./owner.pem --endpoint http://localhost:1/,https://a.example/,https://b.example/"

		p.runLine(update).expect(program.ExitUsage, noResponse, "add --yes", "!removed")
		p.atTerminal("no", update).expect(program.ExitRefused, noResponse, "you said no")
		p.runLine("org show DID").expect(program.ExitOK, "!localhost:1")

		p.atTerminal("yes", update).expect(program.ExitOK, noResponse)
		p.runLine("org show DID").expect(program.ExitOK, "localhost:1")
	})
}

func TestOrgUpdateErrorSuggestsFixForInvalidValue(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.runLine("org update DID --key ./owner.pem --domain Müller.example").expect(program.ExitUsage, "xn--mller-kva.example")

		rotation := "./owner.pem"
		for _, name := range []string{"2", "3", "4", "5", "6"} {
			p.runLine("key new --out ./" + name + ".pem").expect(program.ExitOK)
			rotation += " --rotation ./" + name + ".pem"
		}
		p.runLine("org update DID --key ./owner.pem --rotation "+rotation).expect(program.ExitUsage, "remove a rotation key")
	})
}
