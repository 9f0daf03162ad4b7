//go:build e2e

package released_test

import (
	"syscall"
	"testing"
)

// Today's program must open the federation that each release since 2f6334b has stored in testdata. storeZone wrote those
// samples, and runs only with the flag -store. It leaves values in s.notes, which openZone reads.
func TestStoredZoneOpens(t *testing.T) { sample(t, "zone", "2f6334b", storeZone, openZone) }

// cosigners names the witnesses of the countries xa and xb, and the auditor.
var cosigners = []string{"xa", "xb", "auditor"}

// storeZone moves a passport between two countries, watched by their witnesses, an auditor and a resolver.
func storeZone(s *site) {
	n := s.startNetwork()
	shop := s.newShop()
	s.newKeys("bob", "next")
	bob := s.run("passport create --registry %s --rotation bob.pem", n.xb)
	s.run("passport move --registry %s --key bob.pem --to xa %s", n.xb, bob)
	s.awaitText(n.resolver+"/v1/records/"+bob, `"origin":"xa.example/xa"`)
	s.awaitText(n.resolver+"/v1/records/"+shop, `"organisation":{"status":"active"`)

	s.notes.Texts["bob"] = bob
	s.notes.Texts["shop"] = shop
	s.notes.Shown["bob"] = s.jsonValues(s.awaitText(n.xa+"/v1/records/"+bob, ""))
	for _, name := range cosigners {
		s.notes.Texts[name+" cosigned"] = s.awaitText(n.cosigners[name], "cosigned up to size")
	}
	s.notes.Texts["start resolver"] = s.stopServer("resolver", syscall.SIGTERM) // a kill may lose cached answers, by design
}

// openZone renews the stored zone with the new addresses. The cosigners start while the registries are down, so their sizes come
// from the files of the release.
func openZone(s *site) {
	for _, c := range []string{"xa", "xb"} {
		s.save(c+".json", s.run("zone entry --cluster %s --operator Registry --contact ops@%[1]s.example --cosigner %s", c, s.text(c+" cosigner")))
	}
	s.run("zone propose --dir zone --renew --country xa.json --country xb.json --auditor %s --reason moved --decision 2 --out second.json",
		s.text("auditor cosigner"))
	for _, member := range []string{"anna", "ben"} {
		s.run("zone sign --dir zone --zone-root zone/1.root.json --key %s.pem second.json", member)
	}
	s.run("zone publish --dir zone --key online.pem second.json")

	s.resume("keeper")
	s.awaitText(s.text("keeper")+"/zone/timestamp.json", "signed")
	s.env = append(s.env, "DCANN_ZONE="+s.text("keeper")+"/zone", "DCANN_ZONE_ROOT=zone/1.root.json", "DCANN_ZONE_REFRESH=1s",
		"DCANN_REGISTRY="+s.text("xa"))
	for _, name := range cosigners {
		s.resume(name)
		s.expectSizesPreserved(name, s.text(name+" cosigned"), s.awaitText(s.text(name+" page"), "cosigned up to size"))
	}

	// With the registries running, the moved passport is as it was, and a new change to it can be proved.
	s.resume("resolver")
	s.resumeNode("xb")
	bob := s.text("bob")
	record := "/v1/records/" + bob
	s.expectPreserved("the passport that moved:", s.notes.Shown["bob"], s.jsonValues(s.awaitText(s.resumeNode("xa")+record+"?consistency=linearizable", "")))

	s.raiseLevel()
	head := s.run("passport rotate --key bob.pem --rotation next.pem %s", bob)
	s.awaitText(s.text("resolver")+record, `"head":"`+head) // needs new cosignatures of the witness and the auditor
	s.expectOutput(head, "resolve %s", bob)
	s.expectHistoriesVerify("xa")
	s.awaitText(s.text("resolver")+"/v1/records/"+s.text("shop"), `"accreditedUses"`) // early releases cached it without
}
