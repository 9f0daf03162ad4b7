package clitest

import (
	"os"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestNewClusterKeepsDeadVotersByDefault(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://127.0.0.1:1")
		p.runLine("cluster init --dir ./B --country xa %s", nodeFlagsFor("--node", "12345"))
		c, err := nodeconfig.ReadConfigFromFileOnly(p.file("B/n1/node.yaml"))
		if err != nil || c.RemoveDeadAfter > 0 {
			t.Errorf("remove-dead-after is %v, %v: expected never", c.RemoveDeadAfter, err)
		}
		p.resultOf("config check --show ./B/n1/node.yaml").expect(program.ExitOK, " never\n")

		settings := rogue.Must(os.ReadFile(p.file("B/n1/node.yaml")))
		p.writeFile("B/n1/node.yaml", string(settings)+"remove-dead-after: 1h\n")
		p.resultOf("cluster init --dir ./B %s", nodeFlagsFor("--add", "6")).expect(program.ExitOK)
		if c, err := nodeconfig.ReadConfigFromFileOnly(p.file("B/n6/node.yaml")); err != nil || c.RemoveDeadAfter != time.Hour {
			t.Errorf("the added node has remove-dead-after %v, %v: expected the voter's hour", c.RemoveDeadAfter, err)
		}
	})
}

func TestCertificateRenewalListsItsFilesAsJSON(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://127.0.0.1:1")
		p.runLine("cluster init --dir ./D --country xa %s", nodeFlagsFor("--node", "1"))
		p.resultOf("cluster renew -o json --dir ./D --add-authority").expect(program.ExitOK, `n1/ca.pem"`, `"expires"`)
		p.resultOf("cluster renew -o json --dir ./D").expect(program.ExitOK, `n1/cert.pem"`, `n1/key.pem"`)
		p.resultOf("cluster renew -o json --dir ./D --drop-authorities").expect(program.ExitOK, `n1/ca.pem"`)
	})
}

func TestMisusedOrgStatusCommandSuggestsAlternative(t *testing.T) {
	expectOutput(t, nil, "org status DID", program.ExitUsage, "dcann org show DID")
}
