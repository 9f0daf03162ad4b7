//go:build e2e

package released_test

import (
	"syscall"
	"testing"
)

// The current program must open the federation sample in testdata from each release since commit 2f6334b. storeZone wrote those
// samples, and runs only with the -store flag. storeZone also saves values in s.notes for openZone.
func TestStoredFederationSamplesAreStillReadable(t *testing.T) {
	sample(t, "zone", since("2f6334b"), storeZone, openZone)
}

// These are the names of the witnesses of the countries xa and xb, and of the auditor.
var cosigners = []string{"xa", "xb", "auditor"}

// storeZone moves a passport between two countries, watched by their witnesses, an auditor and a resolver.
func storeZone(s *site) {
	n := s.startNetwork()
	shop := s.RegisterCompany()
	s.CreateKeyFiles("bob", "next")
	bob := s.Run("passport create --registry %s --rotation bob.pem", n.xb)
	s.Run("passport move --yes --registry %s --key bob.pem --to xa %s", n.xb, bob)
	s.AwaitResponseContaining(n.resolver+"/v1/records/"+bob, `"origin":"xa.example/xa"`)
	s.AwaitResponseContaining(n.resolver+"/v1/records/"+shop, `"organisation":{"status":"active"`)

	s.notes.Texts["bob"] = bob
	s.notes.Texts["shop"] = shop
	s.notes.Shown["bob"] = s.DecodeJSONValues(s.AwaitResponseContaining(n.xa+"/v1/records/"+bob, ""))
	for _, name := range cosigners {
		s.notes.Texts[name+" cosigned"] = s.AwaitResponseContaining(n.cosigners[name], "cosigned up to size")
	}
	// Use SIGTERM, because SIGKILL may lose cached responses by design.
	s.notes.Texts["start resolver"] = s.StopServer("resolver", syscall.SIGTERM)
}

// openZone renews the stored zone with the new addresses. The cosigners start while the registries are down. The cosigners can
// therefore know the log sizes only from the old release's files.
func openZone(s *site) {
	for _, c := range []string{"xa", "xb"} {
		s.WriteFile(c+".json", s.Run("zone entry --cluster %s --operator Registry --contact ops@%[1]s.example --cosigner %s",
			c, s.text(c+" cosigner")))
	}
	s.Run("zone propose --dir zone --renew --country xa.json --country xb.json --auditor %s --reason moved --decision 2 --out second.json",
		s.text("auditor cosigner"))
	for _, member := range []string{"anna", "ben"} {
		s.Run("zone sign --dir zone --zone-root zone/1.root.json --key %s.pem second.json", member)
	}
	s.Run("zone publish --dir zone --key online.pem second.json")

	s.resume("keeper")
	s.AwaitResponseContaining(s.text("keeper")+"/zone/timestamp.json", "signed")
	s.Env = append(s.Env, "DCANN_ZONE="+s.text("keeper")+"/zone", "DCANN_ZONE_ROOT=zone/1.root.json", "DCANN_ZONE_REFRESH=1s",
		"DCANN_REGISTRY="+s.text("xa"))
	for _, name := range cosigners {
		s.resume(name)
		s.expectSizesPreserved(name, s.text(name+" cosigned"), s.AwaitResponseContaining(s.text(name+" page"), "cosigned up to size"))
	}

	// With the registries running, the moved passport is unchanged, and a new change to it can be proved.
	s.resume("resolver")
	s.resumeNode("xb")
	bob := s.text("bob")
	record := "/v1/records/" + bob
	moved := s.AwaitResponseContaining(s.resumeNode("xa")+record+"?consistency=linearizable", "")
	s.ExpectJSONSuperset("the passport that moved:", s.notes.Shown["bob"], s.DecodeJSONValues(moved))

	s.raiseClusterVersion()
	head := s.Run("passport rotate --yes --key bob.pem --rotation next.pem %s", bob)
	s.AwaitResponseContaining(s.text("resolver")+record, `"head":"`+head) // needs new cosignatures from the witness and the auditor
	s.ExpectOutput(head, "resolve %s", bob)
	s.expectHistoriesVerify("xa")
	// The response must include "accreditedUses", although the caches that early releases wrote lack that member.
	s.AwaitResponseContaining(s.text("resolver")+"/v1/records/"+s.text("shop"), `"accreditedUses"`)
}
