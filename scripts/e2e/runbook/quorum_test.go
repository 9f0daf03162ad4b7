//go:build e2e && linux

package runbook

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// auditedCountry is a new country with the default quorum. Each of its three servers runs a node and an auditor.
type auditedCountry struct {
	*sitetest.Site
	nodes    []string          // URLs
	auditors map[string]string // addresses, by server
	resolver string
	files    int // a counter for unique file names
}

func newAuditedCountry(s *sitetest.Site) *auditedCountry {
	c := &auditedCountry{Site: s, nodes: s.InitCluster("xa", 3), auditors: map[string]string{}}
	s.CreateKeyFiles("anna", "online")
	c.writeEntry("--offline")
	s.Run("zone init --test --member anna=anna.pem --threshold 1 --online-key online.pem --country xa.json --reason founding "+
		"--decision 1 --out first.json %s %s %s", c.newAuditor("n1"), c.newAuditor("n2"), c.newAuditor("n3"))
	s.Run("zone sign --key anna.pem first.json")
	s.Run("zone publish --dir zone --key online.pem first.json")

	s.Env = append(s.Env, "DCANN_ZONE=zone", "DCANN_ZONE_ROOT=zone/1.root.json", "DCANN_ZONE_REFRESH=1s", "DCANN_RETRY=1m",
		"DCANN_REGISTRY="+strings.Join(c.nodes, ","))
	s.ExpectOutput("group auditors 2 ", "zone trust xa")
	for server := range c.auditors {
		c.startAuditor(server)
		s.StartNode("xa/" + server)
	}

	address := s.FreeAddress()
	s.StartServer("resolver", "resolver --data resolver --listen %s --refresh 1s --min-free 32MiB", address)
	c.resolver = "http://" + address
	c.expectNewProof()
	return c
}

func (c *auditedCountry) newName() string {
	c.files++
	return fmt.Sprint("file-", c.files)
}

// newAuditor gives a server's auditor a new key and an empty directory. It returns the "--auditor" flag that adds the auditor to
// the root zone.
func (c *auditedCountry) newAuditor(server string) string {
	c.Must(os.RemoveAll(c.Path(server)))
	c.Must(os.Mkdir(c.Path(server), 0o700))
	c.CreateKeyFiles(server + "/audit")
	c.auditors[server] = c.FreeAddress()
	key := c.Run("witness key --key %s/audit.pem --name auditor.%[1]s.example", server)
	return "--auditor " + key + "@http://" + c.auditors[server]
}

func (c *auditedCountry) startAuditor(server string) {
	c.StartServer("audit-"+server, "audit --data %s/data --key %[1]s/audit.pem --name auditor.%[1]s.example --http %s",
		server, c.auditors[server])
}

func (c *auditedCountry) lose(server string) {
	c.StopServer("xa/"+server, syscall.SIGKILL)
	c.StopServer("audit-"+server, syscall.SIGKILL)
}

func (c *auditedCountry) writeEntry(flags string) {
	c.WriteFile("xa.json", c.Run("zone entry --cluster xa --operator Registry --contact ops@xa.example %s", flags))
}

// The method decide proposes, signs and publishes a change to the root zone. It returns the text that the signing board member
// saw.
func (c *auditedCountry) decide(flags ...string) string {
	name := c.newName()
	c.Run("zone propose --dir zone --reason test --decision %s --out %[1]s %s", name, strings.Join(flags, " "))
	shown := c.Run("zone sign --dir zone --zone-root zone/1.root.json --key anna.pem %s", name)
	c.Run("zone publish --dir zone --key online.pem %s", name)
	return shown
}

func (c *auditedCountry) changePolicy(flags string) {
	name := c.newName()
	c.Run("policy next --key xa/accreditation.pem --out %s %s", name, flags)
	c.RetryUntilOK(func() error { // retry until the node has fetched the latest root zone
		_, err := c.TryRun("policy submit --config xa/n1/node.yaml %s", name)
		return err
	})
}

// expectNewProof creates a passport, and waits until the resolver has verified it under the zone's quorum.
func (c *auditedCountry) expectNewProof() {
	c.T.Helper()
	name := c.newName()
	c.CreateKeyFiles(name)
	c.AwaitResponseContaining(c.resolver+"/v1/records/"+c.Run("passport create --rotation %s.pem", name), `"active"`)
}

func TestVerifiersAcceptRestrictedAccreditationKey(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newSite(t)
	c := newAuditedCountry(s)
	s.Run("zone key --out daily.pem")
	c.writeEntry("--add-accreditation-key daily.pem")
	c.decide("--country xa.json")
	c.changePolicy("--accreditation xa/accreditation.pem,daily.pem --service daily.pem")

	s.Env = append(s.Env, "DCANN_PROOF_WAIT=1m")
	vault := s.RegisterProvider()
	const status = "org status --yes --accreditation-key daily.pem --status %s %s"
	s.Run(status, "suspended", vault)
	s.Run(status, "active", vault)
	s.ExpectFailure("is restricted", status, "revoked", vault)

	customer, _ := s.CreatePassportWithStrand(c.nodes[0], "customer", vault)
	s.Run("strand accept --key vault-sign.pem --id purchases --path s/1 %s", customer)
	s.AwaitResponseContaining(c.resolver+"/v1/records/"+customer, "https://vault.example/s/1/")
	s.Run("passport check %s", customer)
}

// This test follows docs/upgrading.md, and then "A break-in on a server" in docs/guides/keys.md.
func TestCountryCanRecoverAfterServerIsCompromised(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newSite(t)
	c := newAuditedCountry(s)
	for server, address := range c.auditors {
		line := s.StopServer("audit-"+server, syscall.SIGTERM)
		c.expectNewProof()
		s.StartServer("audit-"+server, "%s", line)
		s.RetryUntilOK(func() error {
			if said := s.Run("health http://%s", address); strings.Contains(said, "replaying") || strings.Contains(said, "country xa ") {
				return errors.New(said)
			}
			return nil
		})
	}

	c.lose("n3")
	c.expectNewProof()
	s.Run("cluster remove --yes --config xa/n1/node.yaml n3")
	c.replaceCheckpointKey("--remove-auditor auditor.n3.example")
	c.expectNewProof()

	c.decide(c.newAuditor("n3"))
	c.startAuditor("n3")
	s.StopServer("audit-n1", syscall.SIGKILL)
	c.expectNewProof()
	s.ExpectOutput(" 0 unverifiable", "cluster check --full --config xa/n1/node.yaml")
}

// replaceCheckpointKey rotates the checkpoint key on n1 and n2. That takes two root zone changes, one to add the new key and one
// to retire the old. The argument is an extra flag for the first change.
func (c *auditedCountry) replaceCheckpointKey(flag string) {
	logKey := func(file string) string {
		_, line, _ := strings.Cut("\n"+c.Run("trust --key %s --origin xa.example/xa", file), "\nlog ")
		return strings.Fields(line)[0]
	}
	c.CreateKeyFiles("next")
	next := logKey("next.pem")
	c.writeEntry("--add-checkpoint-key next.pem")
	c.decide("--country xa.json", flag)
	c.changePolicy("--checkpoint " + logKey("xa/n1/checkpoint-key.pem") + "," + next)

	pem, err := os.ReadFile(c.Path("next.pem"))
	c.Must(err)
	for server := range c.auditors {
		c.WriteFile("xa/"+server+"/checkpoint-key.pem", string(pem))
	}
	for i, node := range []string{"xa/n1", "xa/n2"} {
		c.StartServer(node, "%s", c.StopServer(node, syscall.SIGTERM))
		c.AwaitResponseContaining(c.nodes[i]+"/readyz", "") // until it has caught up, the node may serve the previous policy
	}

	c.changePolicy("--checkpoint " + next)
	c.expectNewProof()
	c.writeEntry("")
	c.decide("--country xa.json")
}

// This test follows "The board's decision" in docs/guides/restoring.md.
func TestBoardCanLowerQuorumAfterTwoAuditorsAreLost(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newSite(t)
	c := newAuditedCountry(s)
	c.lose("n2")
	c.lose("n3")
	s.StopServer("xa/n1", syscall.SIGTERM)
	s.Run("cluster recover --yes --config xa/n1/node.yaml")
	s.StartNode("xa/n1")
	s.Run("health %s", c.nodes[0])

	const warning = "quorum is only 1 of 3"
	c.writeEntry("")
	if shown := c.decide("--country xa.json --need-auditors 1"); !strings.Contains(shown, warning) {
		t.Errorf("the board was shown %s, want a warning of the weak quorum", shown)
	}
	c.expectNewProof()

	c.decide(c.newAuditor("n2"), c.newAuditor("n3"))
	c.startAuditor("n2")
	c.startAuditor("n3")
	if shown := c.decide("--need-auditors 2"); strings.Contains(shown, warning) {
		t.Errorf("the board was shown %s, want no warning", shown)
	}
	s.StopServer("audit-n1", syscall.SIGKILL)
	c.expectNewProof()
}
