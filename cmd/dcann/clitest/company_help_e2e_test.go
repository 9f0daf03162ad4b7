//go:build e2e && linux

package clitest

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/peer"
)

// TestCompanyHelpExamplesWorkInProduction uses a shell to run the commands that "dcann help companies" shows. The test supplies
// only the registry's URL, and the steps that the operator and a customer must take.
func TestCompanyHelpExamplesWorkInProduction(t *testing.T) {
	t.Parallel()
	if !runInNetworkNamespace(t, "127.0.0.1 localhost org.example\n") {
		return
	}

	c := newRealCountry(t)
	authority := rogue.Must(peer.NewCertificateAuthority("authority of a test", time.Now()))
	ca, _, _ := authority.PEM()
	cert, key, err := authority.IssueCertificate("org.example", nil, time.Now(), time.Hour)
	c.check(err)
	c.server("gate").start("--http", "127.0.0.1:443",
		"--tls-cert", c.writeFile("cert.pem", string(cert)), "--tls-key", c.writeFile("key.pem", string(key)))

	const customer = `holder() { dcann --wallet ../holder --trust ../trust.txt "$@"; }
accredit() { dcann org status --yes --accreditation-key ../accreditation.pem --status active "$1"; dcann prove "$1" >/dev/null; }
holder wallet init --sheet ../sheet.txt > customers.csv
holder vault add purchases --class PurchasesAndSpendingHabit --yes --provider "$(sed -n 's/^provider: //p' ../gate.yaml)"
echo '{"shoes":38}' > ../2026.json
holder vault put purchases ../2026.json
`
	const results = `accredit "$(grep -o 'did:dcann:[a-z0-9:]*' connector/connector.yaml)"
dcann health --retry 1m http://127.0.0.1:7480
grep '"event":"result".*"fresh":true.*"status":"active"' events.jsonl
`
	typed := strings.NewReplacer(
		"https://registry.example", "http://"+c.address,
		"  dcann org show", "accredit \"$shop\"\n  dcann org show",
		"  dcann fetch grant", "answer=$(holder grant approve --yes \"$link\")\n  dcann fetch grant",
	).Replace(strings.Join(regexp.MustCompile(`(?m)^  \S.*\n( {6}.*\n)*`).FindAllString(helpOf(t, "help", "companies"), -1), ""))

	const strict = "set -euxo pipefail\ntrap 'kill $(jobs -p); wait' EXIT\n"
	c.check(os.Mkdir(c.file("company"), 0o700))
	shell := exec.Command("bash", "-c", strict+customer+typed+results)
	shell.Dir = c.file("company")
	shell.Env = append(os.Environ(), "DCANN_REGISTRY=http://"+c.address, "DCANN_WALLET="+c.file("company/wallet"),
		"DCANN_CA="+c.writeFile("ca.pem", string(ca)), "DCANN_ALLOW_PRIVATE=true", "DCANN_PROOF_WAIT=2m")
	if printed := proc.Output(t, shell); !strings.Contains(printed, `{"shoes":38}`) {
		t.Errorf("the company has not read the customer's file:\n%s", printed)
	}
}
