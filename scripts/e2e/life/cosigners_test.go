//go:build e2e && linux

package life

import (
	"fmt"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// cosigner is the witness or the auditor: an independent server that checks the registry's log, and signs its checkpoints
// too.
type cosigner struct {
	role    string // the dcann subcommand: "witness" or "audit"
	address string
	key     string // the public key, in trust file format
	process *sitetest.Process
}

// newCosigner makes the key and reserves the address of a cosigner. The role must be "witness" or "audit".
func newCosigner(c *country, role string) *cosigner {
	c.site.CreateKeyFiles(role)
	key := c.site.Run("witness key --key %s.pem --name %[1]s.example", role)
	return &cosigner{role: role, address: testkit.FreeAddress(c.t), key: key}
}

func (s *cosigner) start(c *country) {
	s.process = c.site.NewServer(s.role, "%s --data %[1]s --key %[1]s.pem --name %[1]s.example --trust %s --http %s",
		s.role, c.trustFile(), s.address)
	if s.role == "audit" {
		s.process.Args = append(s.process.Args, registryFlag(c.VoterNodes()))
	}
	s.process.Start()
}

// quorumOf returns the lines of a trust file that requires all these cosignatures.
func quorumOf(cosigners []*cosigner) string {
	var lines, names string
	for _, s := range cosigners {
		lines += fmt.Sprintf("witness %s %s http://%s\n", s.role, s.key, s.address)
		names += " " + s.role
	}
	return lines + "group cosigners all" + names + "\nquorum cosigners\n"
}
