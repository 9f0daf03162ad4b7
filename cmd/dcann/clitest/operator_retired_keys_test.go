package clitest

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// The directories of n1 and n9 belong to removed nodes. They still hold two old keys: the checkpoint key and the backup
// recipient's public key. Neither key may be copied to a new node or into the zone entry.
func TestNewNodeAndZoneEntryIgnoreKeysOfRemovedNodes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://127.0.0.1:1", "next.pem")
		read := func(name string) string { return string(rogue.Must(os.ReadFile(p.file(name)))) }
		//lint:ignore SA1019 X25519 keys are supported
		retired := rogue.Must(age.GenerateX25519Identity()).Recipient().String()
		//lint:ignore SA1019 X25519 keys are supported
		current := rogue.Must(age.GenerateX25519Identity()).Recipient().String()
		p.runLine("cluster init --dir ./D --country xa --set backup-recipients=%s %s", retired, nodeFlagsFor("--node", "129"))
		add := "cluster init --dir ./D" + nodeFlagsFor("--add", "4")
		const entry = "zone entry --cluster ./D --operator o --contact c --offline --endpoint https://xa.example"
		oldEntry := p.runLine(entry)

		// As long as the config files still list the removed nodes, the command cannot tell which keys are current.
		p.writeFile("D/n2/node.yaml", strings.ReplaceAll(read("D/n2/node.yaml"), retired, current))
		p.resultOf("%s", add).expect(program.ExitUsage, "differ in backup-recipients")
		p.writeFile("D/n2/checkpoint-key.pem", read("next.pem"))
		p.resultOf("%s", add).expect(program.ExitUsage, "differ in checkpoint-key")
		p.resultOf(entry).expect(program.ExitOK, "checkpoint key of n9, but n2 has another", "!n1 has another")

		p.runLine("cluster update-config --node n2=127.0.0.1:7502 ./D/n1/node.yaml ./D/n2/node.yaml ./D/n9/node.yaml")
		p.resultOf("%s", add).expect(program.ExitOK, "does not list n1")
		if !strings.Contains(read("D/n4/node.yaml"), current) || read("D/n4/checkpoint-key.pem") != read("next.pem") {
			t.Error("the new node has a retired key")
		}
		if p.runLine(entry) == oldEntry {
			t.Error("the zone entry has the retired checkpoint key")
		}

		p.runLine("cluster init --dir ./D %s", nodeFlagsFor("--add-replica", "5"))
		p.resultOf("zone entry --cluster ./D --operator o --contact c --offline").expect(program.ExitOK,
			":7402", ":7405", "!:7409", "omits the endpoint of n9", "!has another")
	})
}

func TestZoneEntryTakesAccreditationKeysFromSignedPolicies(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address := freeAddress(t)
		p := newPerson(t, "http://"+address)
		p.runLine("cluster init --dir ./D --country xa --log-host xa.example --node n1=127.0.0.1:7501,%s", address)

		// The node has no peer address, because a peer port does not work in virtual time.
		p.writeFile("alone.yaml", "data: data\nmin-free: 1MiB\npolicy: D/n1/policy.jwt\ncheckpoint-key: D/n1/checkpoint-key.pem\n"+
			"log-host: xa.example\nhttp: "+address+"\nadmin: "+freeAddress(t))
		p.serveLine("serve --config ./alone.yaml")
		const entry = "zone entry --cluster ./D --operator o --contact c"
		const keepsZoneKeys = "the country keeps the keys that the root zone has"

		next := p.runLine("key new --out ./next.pem")
		p.runLine("policy next --key ./D/accreditation.pem --accreditation ./next.pem --withdraw ./D/accreditation.pem --out ./2.jwt")
		p.resultOf("policy submit --yes -o json --config ./alone.yaml ./2.jwt").expect(program.ExitOK, `"inForce": true`)
		if got := p.runLine(entry); !regexp.MustCompile(`"accreditationKeys": \[\s+"` + next + `"\s+\][^$]*"dropKeys": \[\s+"z6Mk`).MatchString(got) {
			t.Errorf("got the entry %s, want only the key %s, and the first key dropped", got, next)
		}

		// "zone entry" warns about the new key until the cluster directory contains its public key.
		p.resultOf(entry).expect(program.ExitOK, "WARNING: policy 2 added the accreditation key "+next+" at "+time.Now().UTC().Format(time.DateOnly))
		p.writeFile("D/second.pub", next)
		p.resultOf(entry).expect(program.ExitOK, next, "!added the accreditation key")

		// This fake node reports the same key, but does not serve the signed policies.
		description := browse(t, "http://"+address+wire.PathRegistry, nil, 200, next)
		unsigned := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != wire.PathRegistry {
				http.Error(w, "no leader", http.StatusServiceUnavailable)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			io.WriteString(w, description)
		}))
		defer unsigned.Close()
		p.resultOf(entry+" --retry 0 --endpoint %s", unsigned.URL).expect(program.ExitOK,
			"cannot fetch the signed policies", keepsZoneKeys, `"accreditationKeys": []`, "The nodes claim ["+next+"]")

		// With both nodes, "zone entry" reports a conflict once the fake node's keys differ from the real node's signed policies.
		const conflict = "other accreditation keys in policy 2 than the signed policy 2"
		both := entry + " --endpoint http://" + address + "," + unsigned.URL
		p.resultOf("%s", both).expect(program.ExitOK, "!"+conflict)
		description = strings.ReplaceAll(description, next, p.runLine("key new --out ./other.pem"))
		p.resultOf("%s", both).expect(program.ExitOK, conflict)

		// A successor is an operator who has taken over a registry. The successor does not have the registry's first policy. The
		// successor's policy chain starts at a policy signed with one of the successor's own keys.
		settings := string(rogue.Must(os.ReadFile(p.file("D/n1/node.yaml"))))
		p.writeFile("D/n1/node.yaml", strings.Replace(settings, "\npolicy:", "\n# policy:", 1))
		p.resultOf(entry).expect(program.ExitOK, next, "!WARNING")
		if err := os.Remove(p.file("D/accreditation.pem")); err != nil {
			t.Fatal(err)
		}
		p.resultOf(entry).expect(program.ExitOK, keepsZoneKeys, `"accreditationKeys": []`)
		p.writeFile("D/second.pub", "")
		p.resultOf(entry).expect(program.ExitUsage, "add --successor")

		// After a restore, the policy may list both the successor's key and the previous operator's key.
		var who wire.Registry
		if err := wire.Decode([]byte(description), &who); err != nil {
			t.Fatal(err)
		}
		who.Policy.Accreditation = append(who.Policy.Accreditation, jws.Multikey(next))
		who.Timeline.Epoch = 2
		who.LogOrigin = ""
		successor := entry + " --retry 0 --successor ./next.pem --registry " + unsigned.URL + " --endpoint " + unsigned.URL

		who.FormerCheckpoints = []string{"previous.example/xa\n"}
		description = string(rogue.Must(wire.Encode(who)))
		p.resultOf("%s", successor).expect(program.ExitOK, `"successor": "`+next, "!"+keepsZoneKeys)

		// A restore of the successor's own log is not a takeover.
		who.FormerCheckpoints = append(who.FormerCheckpoints, "xa.example/xa/1\n")
		description = string(rogue.Must(wire.Encode(who)))
		p.resultOf("%s", successor).expect(program.ExitOK, `!"successor"`, keepsZoneKeys, "previous operator's keys with --drop-key")

		// Nor does a restore count as a takeover if the successor has already signed a policy in the current log.
		p.runLine("policy next --key ./next.pem --out ./3.jwt")
		p.runLine("policy submit --config ./alone.yaml ./3.jwt")
		who.Timeline.Epoch = 0 // the timeline number of the real node's log
		who.FormerCheckpoints = who.FormerCheckpoints[:1]
		description = string(rogue.Must(wire.Encode(who)))
		p.resultOf(entry+" --successor ./next.pem --registry %s", unsigned.URL).expect(program.ExitOK,
			`!"successor"`, next, "Check that these are yours")
	})
}
