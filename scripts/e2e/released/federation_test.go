//go:build e2e

package released_test

import (
	"fmt"
	"regexp"
	"strconv"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// A network is two single-node countries, with a resolver, witnesses and an auditor. Each field holds a server's URL.
type network struct {
	xa, xb, resolver string
	cosigners        map[string]string // the URLs of each country's witness, and of the auditor
}

// startNetwork starts the servers of a network, and directs all commands to xa.
func (s *site) startNetwork() network {
	s.T.Helper()
	n := network{xa: s.InitCluster("xa", 1)[0], xb: s.InitCluster("xb", 1)[0], cosigners: map[string]string{}}
	s.CreateKeyFiles("anna", "ben", "online")
	entries, lines := map[string]string{}, map[string]string{}
	for name, command := range map[string]string{"xa": "witness", "xb": "witness", "auditor": "audit"} {
		s.CreateKeyFiles(name)
		identity := fmt.Sprintf("--key %s.pem --name %[1]s.example/cosigner", name)
		address := s.FreeAddress()
		n.cosigners[name] = "http://" + address
		entries[name] = s.Run("witness key %s", identity) + "@" + n.cosigners[name]
		s.notes.Texts[name+" cosigner"] = entries[name]
		s.notes.Texts[name+" page"] = n.cosigners[name]
		lines[name] = fmt.Sprintf("%s --data %s-cosigner --http %s %s", command, name, address, identity)
	}

	// The board's two members sign and publish a root zone with both countries.
	for _, c := range []string{"xa", "xb"} {
		s.WriteFile(c+".json", s.Run("zone entry --cluster %s --operator Registry --contact ops@%[1]s.example --cosigner %s", c, entries[c]))
	}
	s.Run("zone init --test --member anna=anna.pem --member ben=ben.pem --threshold 2 --online-key online.pem "+
		"--need-witnesses 1 --need-auditors 1 --country xa.json --country xb.json --auditor %s "+
		"--reason founders --decision 1 --out first.json", entries["auditor"])

	s.Run("zone sign --key anna.pem first.json")
	s.Run("zone sign --key ben.pem first.json")
	s.Run("zone publish --dir zone --key online.pem first.json")

	keeper, resolver := s.FreeAddress(), s.FreeAddress()
	s.StartServer("keeper", "zone keep --dir zone --data keeper --key online.pem --http %s", keeper)
	s.AwaitResponseContaining("http://"+keeper+"/zone/timestamp.json", "signed")
	s.Env = append(s.Env, "DCANN_ZONE=http://"+keeper+"/zone", "DCANN_ZONE_ROOT=zone/1.root.json",
		"DCANN_ZONE_REFRESH=1s", "DCANN_REGISTRY="+n.xa)
	for name, line := range lines {
		s.StartServer(name, "%s", line)
	}

	s.StartServer("resolver", "resolver --data resolver --listen %s --refresh 1s --min-free 32MiB", resolver)
	n.resolver = "http://" + resolver
	s.notes.Texts["keeper"] = "http://" + keeper
	s.notes.Texts["resolver"] = n.resolver
	s.StartNode("xa/n1")
	s.StartNode("xb/n1")
	s.AwaitResponseContaining(n.xa+"/checkpoint", "auditor.example")
	s.AwaitResponseContaining(n.xb+"/checkpoint", "auditor.example")
	return n
}

// The current servers start while the registries and the zone's keeper are down. The servers can therefore respond only from the
// files that the old release wrote.
func TestUpgradeKeepsStateOfFederationServers(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	n := s.startNetwork()
	vault := s.RegisterProvider()
	shop := s.RegisterCompany()
	s.CreateKeyFiles("bob", "next")

	// Bob's passport moves from xb to xa, and the resolver caches it.
	bob := s.Run("passport create --registry %s --rotation bob.pem", n.xb)
	s.Run("strand add --registry %s --key bob.pem --provider %s %s %s", n.xb, vault, sitetest.PublicStrandFlags, bob)
	s.Run("strand accept --key vault-sign.pem --id purchases --path s/1 %s", bob)
	s.Run("passport move --yes --registry %s --key bob.pem --to xa %s", n.xb, bob)

	record := "/v1/records/" + bob
	s.AwaitResponseContaining(n.resolver+record, `"origin":"xa.example/xa"`)
	s.AwaitResponseContaining(n.resolver+record, "https://vault.example/s/1/")
	cached := []string{record, "/v1/records/" + vault, "/v1/records/" + shop}
	for _, path := range cached[1:] {
		s.AwaitResponseContaining(n.resolver+path, `"organisation":{"status":"active"`)
	}
	atHome := s.DecodeJSONValues(s.AwaitResponseContaining(n.xa+record, ""))

	// Leave a proposal with one of its two signatures. It is completed after the upgrade.
	s.Run("zone propose --dir zone --status xb=leaving --reason drill --decision 2 --out second.json")
	s.Run("zone sign --dir zone --zone-root zone/1.root.json --key anna.pem second.json")

	// Stop the old release's servers, and record their last responses.
	lines, cosigned := map[string]string{}, map[string]string{}
	for _, name := range []string{"xa/n1", "xb/n1", "keeper"} {
		lines[name] = s.StopServer(name, syscall.SIGKILL)
	}

	for name, url := range n.cosigners {
		cosigned[name] = s.AwaitResponseContaining(url, "cosigned up to size")
		lines[name] = s.StopServer(name, syscall.SIGKILL)
	}

	resolved := map[string]any{}
	for _, path := range cached {
		resolved[path] = s.DecodeJSONValues(s.AwaitResponseContaining(n.resolver+path, `"stale":true`))
	}
	lines["resolver"] = s.StopServer("resolver", syscall.SIGTERM) // SIGKILL may lose cached responses, by design

	// Start the current resolver and cosigners, and compare their responses.
	s.Program = s.current
	s.StartServer("resolver", "%s", lines["resolver"])
	for path, before := range resolved {
		s.ExpectJSONSuperset("the resolver: "+path, before, s.DecodeJSONValues(s.AwaitResponseContaining(n.resolver+path, "")))
	}

	s.AwaitResponseContaining(n.resolver+"/v1/records/"+shop, `"accreditedUses"`)
	for name, url := range n.cosigners {
		s.StartServer(name, "%s", lines[name])
		s.expectSizesPreserved(name, cosigned[name], s.AwaitResponseContaining(url, "cosigned up to size"))
	}

	// With everything running again, the zone and the passport can still be changed.
	for _, name := range []string{"keeper", "xa/n1", "xb/n1"} {
		s.StartServer(name, "%s", lines[name])
	}
	s.ExpectJSONSuperset("the passport that moved:", atHome, s.DecodeJSONValues(s.AwaitResponseContaining(n.xa+record+"?consistency=linearizable", "")))
	s.raiseClusterVersion()
	s.Run("zone sign --dir zone --zone-root zone/1.root.json --key ben.pem second.json")
	s.Run("zone publish --dir zone --key online.pem second.json")
	s.AwaitResponseContaining(n.xa+"/metrics", `dcann_zone_version{role="targets"} 2`)
	head := s.Run("passport rotate --yes --key bob.pem --rotation next.pem %s", bob)
	s.AwaitResponseContaining(n.resolver+record, `"head":"`+head) // needs new cosignatures from the witness and the auditor
	for _, s.Program = range []string{s.current, s.old} {
		s.ExpectOutput(head, "resolve %s", bob)
	}
}

var cosignedLine = regexp.MustCompile(`(?m)^(\S+): cosigned up to size (\d+)$`)

// expectSizesPreserved compares a cosigner's home page before and after a kill. No cosigned log size may shrink. A size may grow,
// because the cosigner may have signed again in between.
func (s *site) expectSizesPreserved(name, before, after string) {
	s.T.Helper()
	for log, size := range sizes(before) {
		if is := sizes(after)[log]; size == 0 || is < size {
			s.T.Errorf("%s has cosigned %s up to size %d: it was %d, and expected above 0", name, log, is, size)
		}
	}
}

// The function sizes parses the home page of a witness or an auditor, and returns the cosigned size of each log.
func sizes(page string) map[string]int {
	byLog := map[string]int{}
	for _, m := range cosignedLine.FindAllStringSubmatch(page, -1) {
		byLog[m[1]], _ = strconv.Atoi(m[2])
	}
	return byLog
}
