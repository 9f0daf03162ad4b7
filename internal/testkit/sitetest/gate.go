package sitetest

import (
	"fmt"
	"regexp"
	"strings"
)

// A Gate describes the fixture that StartGate creates. A holder has one file, and a shop has read that file under two grants.
type Gate struct {
	Line        string // the command line that starts the gate
	Readyz      string
	Vault, Shop string
	// Revocable is the ID of the grant in the file first.grant. The file second.grant holds a second grant.
	Revocable string
}

// ReplaceIPWithLocalhost replaces 127.0.0.1 in address with "localhost", because a test country's records allow that name but not
// the IP address.
func ReplaceIPWithLocalhost(address string) string {
	return strings.Replace(address, "127.0.0.1", "localhost", 1)
}

// StartGate starts a node and a gate with s.Program. It uploads the files "kept" and "deleted", deletes the second one, and
// approves two grants.
func (s *Site) StartGate(flags ...string) Gate {
	s.T.Helper()
	s.StartSingleNode()
	return s.StartGateOnRunningRegistry(flags...)
}

// StartGateOnRunningRegistry is like StartGate, but uses the registry xa that is already running.
func (s *Site) StartGateOnRunningRegistry(flags ...string) (g Gate) {
	s.T.Helper()
	s.WriteFile("trust.txt", s.Run("trust"))
	s.Env = append(s.Env, "DCANN_TRUST=trust.txt", "DCANN_PROOF_WAIT="+Timeout.String())

	address := s.FreeAddressOn("127.0.0.1")
	g.Vault = s.RegisterOrg("vault", "--name Vault --role provider --endpoint http://%s/", ReplaceIPWithLocalhost(address))
	const use = "--purpose ServicePersonalisation --class PurchasesAndSpendingHabit"
	g.Shop = s.RegisterCompany()
	s.Run("wallet init --sheet sheet.txt") // waits for a checkpoint, which also publishes the accreditations

	g.Line = fmt.Sprintf("gate --provider %s --sign-key vault-sign.pem --data gate --http %s --min-free 1MiB", g.Vault, address)
	for _, flag := range flags {
		g.Line += " " + flag
	}
	if !strings.Contains(g.Line, "--revocations") {
		g.Line += " --revocations revocations"
	}

	g.Readyz = "http://" + address + "/dcann/readyz"
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")

	s.Run("vault add purchases --class PurchasesAndSpendingHabit --provider %s", g.Vault)
	for _, name := range []string{"kept", "deleted"} {
		s.WriteFile(name, "the file "+name)
		s.Run("vault put purchases %s", name)
	}

	s.Run("vault rm --yes purchases/deleted")
	for _, file := range []string{"second.grant", "first.grant"} {
		link := s.Run("request --key shop-sign.pem %s --life P90D --redirect-uri https://shop.example/back %s", use, g.Shop)
		back := s.Run("grant approve --yes %s", link)
		s.WriteFile(file, s.Run("fetch grant --key shop-sign.pem %s %s", link, back))
		s.ExpectOutput("the file kept", "fetch get --key shop-sign.pem %s kept", file)
		_, g.Revocable, _ = strings.Cut(back, "grant=")
		g.Revocable, _, _ = strings.Cut(g.Revocable, "&")
	}
	return g
}

// DIDPattern finds an identifier in a text.
var DIDPattern = regexp.MustCompile(`did:dcann:\w+:\w+`)
