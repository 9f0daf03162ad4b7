//go:build e2e

package released_test

import (
	"fmt"
	"regexp"
	"strconv"
	"syscall"
	"testing"
)

// A network is two countries of one node each, with all the servers around them. The fields are URLs.
type network struct {
	xa, xb, resolver string
	cosigners        map[string]string // the witness of each country, and the auditor
}

// startNetwork starts the servers of a network, and directs all commands to xa.
func (s *site) startNetwork() network {
	s.t.Helper()
	n := network{xa: s.initCluster("xa", 1)[0], xb: s.initCluster("xb", 1)[0], cosigners: map[string]string{}}
	s.newKeys("anna", "ben", "online")
	entries, lines := map[string]string{}, map[string]string{}
	for name, command := range map[string]string{"xa": "witness", "xb": "witness", "auditor": "audit"} {
		s.newKeys(name)
		identity := fmt.Sprintf("--key %s.pem --name %[1]s.example/cosigner", name)
		address := s.address()
		n.cosigners[name] = "http://" + address
		entries[name] = s.run("witness key %s", identity) + "@" + n.cosigners[name]
		s.notes.Texts[name+" cosigner"] = entries[name]
		s.notes.Texts[name+" page"] = n.cosigners[name]
		lines[name] = fmt.Sprintf("%s --data %s-cosigner --http %s %s", command, name, address, identity)
	}

	// The board's two members sign and publish a root zone with both countries.
	for _, c := range []string{"xa", "xb"} {
		s.save(c+".json", s.run("zone entry --cluster %s --operator Registry --contact ops@%[1]s.example --cosigner %s", c, entries[c]))
	}
	s.run("zone init --test --member anna=anna.pem --member ben=ben.pem --threshold 2 --online-key online.pem "+
		"--need-witnesses 1 --need-auditors 1 --country xa.json --country xb.json --auditor %s "+
		"--reason founders --decision 1 --out first.json", entries["auditor"])

	s.run("zone sign --key anna.pem first.json")
	s.run("zone sign --key ben.pem first.json")
	s.run("zone publish --dir zone --key online.pem first.json")

	keeper, resolver := s.address(), s.address()
	s.start("keeper", "zone keep --dir zone --data keeper --key online.pem --http %s", keeper)
	s.awaitText("http://"+keeper+"/zone/timestamp.json", "signed")
	s.env = append(s.env, "DCANN_ZONE=http://"+keeper+"/zone", "DCANN_ZONE_ROOT=zone/1.root.json",
		"DCANN_ZONE_REFRESH=1s", "DCANN_REGISTRY="+n.xa)
	for name, line := range lines {
		s.start(name, "%s", line)
	}

	s.start("resolver", "resolver --data resolver --listen %s --refresh 1s --min-free 32MiB", resolver)
	n.resolver = "http://" + resolver
	s.notes.Texts["keeper"] = "http://" + keeper
	s.notes.Texts["resolver"] = n.resolver
	s.serve("xa/n1")
	s.serve("xb/n1")
	s.awaitText(n.xa+"/checkpoint", "auditor.example")
	s.awaitText(n.xb+"/checkpoint", "auditor.example")
	return n
}

// Today's servers start while the registries and the keeper of the zone are down. So whatever they answer then
// comes from the files of the release.
func TestUpgradeKeepsZoneResolverAndCosignerState(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		n := s.startNetwork()
		vault := s.newVault()
		shop := s.newShop()
		s.newKeys("bob", "next")

		// Bob's passport moves from xb to xa, and the resolver caches it.
		bob := s.run("passport create --registry %s --rotation bob.pem", n.xb)
		s.run("strand add --registry %s --key bob.pem --provider %s %s %s", n.xb, vault, publicStrand, bob)
		s.run("strand accept --key vault-sign.pem --id purchases %s", bob)
		s.run("passport move --registry %s --key bob.pem --to xa %s", n.xb, bob)

		record := "/v1/records/" + bob
		s.awaitText(n.resolver+record, `"origin":"xa.example/xa"`)
		s.awaitText(n.resolver+record, "https://vault.example/s/1/")
		cached := []string{record, "/v1/records/" + vault, "/v1/records/" + shop}
		for _, path := range cached[1:] {
			s.awaitText(n.resolver+path, `"organisation":{"status":"active"`)
		}
		atHome := s.jsonValues(s.awaitText(n.xa+record, ""))

		// Leave a proposal with one of its two signatures. It is completed after the upgrade.
		s.run("zone propose --dir zone --status xb=leaving --reason drill --decision 2 --out second.json")
		s.run("zone sign --dir zone --zone-root zone/1.root.json --key anna.pem second.json")

		// Stop the release's servers, and record what they last answered.
		lines, cosigned := map[string]string{}, map[string]string{}
		for _, name := range []string{"xa/n1", "xb/n1", "keeper"} {
			lines[name] = s.stopServer(name, syscall.SIGKILL)
		}

		for name, url := range n.cosigners {
			cosigned[name] = s.awaitText(url, "cosigned up to size")
			lines[name] = s.stopServer(name, syscall.SIGKILL)
		}

		resolved := map[string]any{}
		for _, path := range cached {
			resolved[path] = s.jsonValues(s.awaitText(n.resolver+path, `"stale":true`))
		}
		lines["resolver"] = s.stopServer("resolver", syscall.SIGTERM) // a kill may lose cached answers, by design

		// Start today's resolver and cosigners, and compare their answers.
		s.dcann = s.current
		s.start("resolver", "%s", lines["resolver"])
		for path, before := range resolved {
			s.expectPreserved("the resolver: "+path, before, s.jsonValues(s.awaitText(n.resolver+path, "")))
		}

		s.awaitText(n.resolver+"/v1/records/"+shop, `"accreditedUses"`)
		for name, url := range n.cosigners {
			s.start(name, "%s", lines[name])
			s.expectSizesPreserved(name, cosigned[name], s.awaitText(url, "cosigned up to size"))
		}

		// With everything running again, the zone and the passport can still be changed.
		for _, name := range []string{"keeper", "xa/n1", "xb/n1"} {
			s.start(name, "%s", lines[name])
		}
		s.expectPreserved("the passport that moved:", atHome, s.jsonValues(s.awaitText(n.xa+record+"?consistency=linearizable", "")))
		s.raiseLevel()
		s.run("zone sign --dir zone --zone-root zone/1.root.json --key ben.pem second.json")
		s.run("zone publish --dir zone --key online.pem second.json")
		s.awaitText(n.xa+"/metrics", `dcann_zone_version{role="targets"} 2`)
		head := s.run("passport rotate --key bob.pem --rotation next.pem %s", bob)
		s.awaitText(n.resolver+record, `"head":"`+head) // needs new cosignatures of the witness and the auditor
		for _, s.dcann = range []string{s.current, s.old} {
			s.expectOutput(head, "resolve %s", bob)
		}
	})
}

var cosignedLine = regexp.MustCompile(`(?m)^(\S+): cosigned up to size (\d+)$`)

// expectSizesPreserved compares the front pages of a cosigner before a kill and after it. It may have cosigned once more in
// between.
func (s *site) expectSizesPreserved(name, before, after string) {
	s.t.Helper()
	for log, size := range sizes(before) {
		if is := sizes(after)[log]; size == 0 || is < size {
			s.t.Errorf("%s has cosigned %s up to size %d: it was %d, and expected above 0", name, log, is, size)
		}
	}
}

// sizes reads the front page of a witness or an auditor.
func sizes(page string) map[string]int {
	byLog := map[string]int{}
	for _, m := range cosignedLine.FindAllStringSubmatch(page, -1) {
		byLog[m[1]], _ = strconv.Atoi(m[2])
	}
	return byLog
}
