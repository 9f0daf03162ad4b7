//go:build e2e && linux

package life

import (
	"fmt"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// cosigner is the witness or the auditor: an independent server that checks the registry's log, and signs its checkpoints
// too.
type cosigner struct {
	role    string // its command
	address string
	key     string // as in a trust file
	process *proc.Process
}

// newCosigner makes the key and reserves the address of a cosigner. role is "witness" or "audit".
func newCosigner(c *country, role string) *cosigner {
	c.dcann("key", "new", "--out", role+".pem")
	key := c.dcann("witness", "key", "--key", role+".pem", "--name", role+".example")
	return &cosigner{role: role, address: testkit.Address(c.t), key: key}
}

func (s *cosigner) start(c *country) {
	cmd := c.command(s.role, "--trust", c.trustFile(), "--data", s.role, "--key", s.role+".pem", "--name", s.role+".example", "--http", s.address)
	if s.role == "audit" {
		cmd.Args = append(cmd.Args, registryFlag(c.VoterNodes()))
	}
	s.process = proc.Start(c.t, cmd)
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
