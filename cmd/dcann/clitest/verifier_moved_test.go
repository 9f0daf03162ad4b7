package clitest

import (
	"os"
	"testing"
)

func TestMovedPassportIsStillVerifiable(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		verifyIn := func(country string) {
			e.writeFile("trust.txt", e.runLine("zone trust %s", country))
			e.writeFile("proof.json", e.runLine("prove --registry %s %s", e.urls[country], e.id))
			e.runLine("verify --wallet ./reader --trust ./trust.txt ./proof.json")
		}

		e.writeFile("before.json", e.runLine("prove %s", e.id))
		e.do("xa", "move --key ./phone --to xb")
		verifyIn("xb")
		e.expectExit(1, "which the trust file does not name", e.words("verify --trust ./trust.txt --at seal ./before.json")...)

		// A restore starts a new log in xa. Then the passport moves back to xa.
		e.backUp("xa")
		e.restore("xa")
		e.do("xb", "move --key ./phone --to xa")
		verifyIn("xa")

		check := e.words("cluster check --full --config ./xa/n1/node.yaml --retry 1m")
		e.expectStdoutContains("1 verified, 0 unverifiable, 0 unchecked", check...)

		// Without the root zone, the node cannot verify the record, because it lacks the keys of the passport's earlier logs.
		e.nodes["xa"].SignalAndWait(os.Interrupt)
		startCommand(t, nil, e.words("serve --config ./xa/n1/node.yaml")...)
		e.expectStdoutContains("0 verified, 0 unverifiable, 1 unchecked", check...)
	})
}
