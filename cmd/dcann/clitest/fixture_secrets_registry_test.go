package clitest

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/peer"
)

// This file has the cases of program_secrets_test.go for registries, witnesses and the root zone.

// soleOperator is the operator of a single-node registry. The node's files are in the operator's directory.
type soleOperator struct {
	*person
	address, admin string
	restart        func()
}

func newSoleOperator(t *testing.T) *soleOperator {
	o := &soleOperator{address: freeAddress(t), admin: freeAddress(t)}
	o.person = newPerson(t, "http://"+o.address, "first.pem", "second.pem", "log.pem", "next.pem", "owner.pem")
	o.runLine("policy new --country xa --key ./first.pem --accreditation ./second.pem --out ./policy.jwt")
	o.writeFile("node.yaml", fmt.Sprintf("{data: data, policy: policy.jwt, checkpoint-key: log.pem, log-host: registry.example, "+
		"min-free: 1MiB, http: %q, admin: %q}", o.address, o.admin))
	return o
}

func (o *soleOperator) start(flags string) {
	o.restart = o.serveLine("serve --config ./node.yaml %s", flags)
}

func (o *soleOperator) changePolicy(flags string) {
	o.runLine("policy next --key ./second.pem --out ./next.jwt %s", flags)
	o.runLine("policy submit --yes --config ./node.yaml ./next.jwt")
	rogue.Must(0, os.Remove(o.file("next.jwt")))
}

// logKey returns the checkpoint key in file, in the format of a trust file.
func (o *soleOperator) logKey(file string) string {
	return strings.Fields(o.runLine("trust --key ./%s --origin registry.example/xa", file))[1]
}

// saveProof creates a passport, and saves its proof with a copy of trust.txt.
func (o *soleOperator) saveProof(name string) {
	id := o.runLine("passport create --rotation ./owner.pem")
	o.writeFile(name+".json", o.runLine("--retry 1m prove %s", id))
	o.writeFile(name+".trust.txt", textOf(o.file("trust.txt")))
}

// leakOfSigner builds the test case for a leaked checkpoint key or witness key. The test saves a proof together with the trust
// file. After the key is replaced, that proof must still verify against the saved trust file.
func (o *soleOperator) leakOfSigner(kind string, remedy func()) leak {
	o.saveProof("old")
	return leak{
		useOld:  func() error { return o.tryLine("verify --at seal --trust ./trust.txt ./old.json") },
		remedy:  remedy,
		refusal: "names the " + kind + " key .* retired .* trust file of that day",
		useNew: func() error {
			o.saveProof("new")
			newErr := o.tryLine("verify --trust ./trust.txt ./new.json")
			savedErr := o.tryLine("verify --at seal --trust ./old.trust.txt ./old.json")
			return errors.Join(newErr, savedErr)
		},
	}
}

func leakAccreditationKey(t *testing.T) leak {
	o := newSoleOperator(t)
	o.start("")

	banks := 0
	accredit := func(key string) error {
		banks++
		id := o.runLine("org create --rotation ./owner.pem --name Bank%d --role attestor", banks)
		return o.tryLine("org status --accreditation-key ./%s --status active %s", key, id)
	}
	return leak{
		useOld:  func() error { return accredit("first.pem") },
		remedy:  func() { o.changePolicy("--withdraw ./first.pem") },
		refusal: "forbidden",
		useNew:  func() error { return accredit("second.pem") },
	}
}

func leakClerkPageLink(t *testing.T) leak {
	a := newApplicants(t)
	address := freeAddress(t)
	old, stop := startClerkPage(t, a.registryProxy.URL, a.file("desk"), address)

	var next string
	return leak{
		useOld: func() error { return getWithToken(old+"queue.csv", "") },
		remedy: func() {
			stop()
			rogue.Must(0, os.Remove(a.file("desk/link.txt")))
			next, _ = startClerkPage(t, a.registryProxy.URL, a.file("desk"), address)
		},
		refusal: "403.*token is missing or wrong",
		useNew:  func() error { return getWithToken(next+"queue.csv", "") },
	}
}

func leakCheckpointKey(t *testing.T) leak {
	o := newSoleOperator(t)
	old := o.logKey("log.pem")
	next := o.logKey("next.pem")
	o.writeFile("trust.txt", "log "+old+"\nquorum none\n")
	o.start("")

	return o.leakOfSigner("checkpoint", func() {
		o.changePolicy("--checkpoint " + old + "," + next)
		o.writeFile("log.pem", textOf(o.file("next.pem")))
		o.restart()
		o.changePolicy("--checkpoint " + next)
		o.writeFile("trust.txt", "log "+next+"\nquorum none\n")
	})
}

func leakWitnessKey(t *testing.T) leak {
	o := newSoleOperator(t)

	startWitness := func(name string) {
		address := freeAddress(t)
		o.runLine("key new --out ./%s.pem", name)
		key := o.runLine("witness key --key ./%s.pem --name witness.example", name)
		o.writeFile("trust.txt", fmt.Sprintf("log %s\nwitness w %s http://%s\nquorum w\n", o.logKey("log.pem"), key, address))
		o.serveLine("witness --trust ./trust.txt --data ./%s --key ./%[1]s.pem --name witness.example --http %s", name, address)
	}
	startWitness("old")
	o.start("--witnesses ./trust.txt")

	return o.leakOfSigner("witness", func() {
		startWitness("new")
		o.restart()
	})
}

func leakAdminToken(t *testing.T) leak {
	o := newSoleOperator(t)
	o.start("")
	file := o.file("data/admin.token")
	old := textOf(file)
	metrics := "http://" + o.admin + "/metrics"

	return leak{
		useOld:  func() error { return getWithToken(metrics, old) },
		remedy:  o.restart,
		refusal: "401.*admin token",
		useNew:  func() error { return getWithToken(metrics, textOf(file)) },
	}
}

// leakNodeKey builds the test case for a node's leaked TLS key. It runs only the peer transport, which checks the certificates.
func leakNodeKey(t *testing.T) leak {
	p := newPerson(t, "http://127.0.0.1:1")
	p.runLine("cluster init --dir ./D --country xa --node n1=127.0.0.1:7501,127.0.0.1:7401 " +
		"--node n2=127.0.0.1:7502,127.0.0.1:7402 --node n3=127.0.0.1:7503,127.0.0.1:7403")
	p.writeFile("cert.pem", textOf(p.file("D/n2/cert.pem")))
	p.writeFile("key.pem", textOf(p.file("D/n2/key.pem")))
	oldAuthority := textOf(p.file("D/n2/ca.pem"))

	open := func(name, dir string) *peer.Mesh {
		m := rogue.Must(peer.Open(peer.Config{Name: name, Listen: "127.0.0.1:0", HandshakeTimeout: waitTimeout,
			Cert: p.file(dir + "cert.pem"), Key: p.file(dir + "key.pem"), CA: p.file(dir + "ca.pem")}))
		t.Cleanup(func() { m.Close() })
		return m
	}
	n1 := open("n1", "D/n1/")
	listener := n1.OpenRaftStreamLayer()
	go func() {
		for {
			if _, err := listener.Accept(); err != nil { // the mesh closes the connections
				return
			}
		}
	}()

	connect := func(dir string) error {
		_, err := open("n2", dir).OpenRaftStreamLayer().Dial(raft.ServerAddress(peer.RaftAddress("n1", n1.Addr())), testkit.WaitTimeout)
		return err
	}
	return leak{
		useOld: func() error {
			p.writeFile("ca.pem", oldAuthority+textOf(p.file("D/n1/ca.pem"))) // the thief trusts both CAs, so any rejection comes from n1
			return connect("")
		},
		remedy: func() {
			for _, flag := range []string{"--add-authority", "", "--drop-authorities"} {
				p.runLine("cluster renew --dir ./D %s", flag)
				rogue.Must(n1.ReloadCertificates())
			}
		},
		refusal: "did not accept this node.*unknown certificate authority",
		useNew:  func() error { return connect("D/n2/") },
	}
}

// threeMembers is a root zone whose board is Anna, Ben and Cleo, with a threshold of two signatures.
type threeMembers struct {
	*person
	proposals int
}

func newThreeMembers(t *testing.T) *threeMembers {
	p := newPerson(t, "http://127.0.0.1:1", "anna", "ben", "cleo", "online", "next")
	p.runLine("zone init --test --member anna=./anna --member ben=./ben --member cleo=./cleo --threshold 2 " +
		"--online-key ./online --out ./first.json")
	p.runLine("zone sign --key ./anna ./first.json")
	p.runLine("zone sign --key ./ben ./first.json")
	p.runLine("zone publish --dir ./zone --key ./online ./first.json")
	return &threeMembers{person: p}
}

// decide proposes a change to the root zone, signs it with Anna's key and memberKey, and publishes it. It then verifies the zone
// as a client.
func (b *threeMembers) decide(change, memberKey, onlineKey string) error {
	b.proposals++
	proposal := fmt.Sprintf("./%d.json", b.proposals)
	b.runLine("zone propose --dir ./zone --out %s %s", proposal, change)

	for _, key := range []string{"anna", memberKey} {
		if err := b.tryLine("zone sign --dir ./zone --zone-root ./zone/1.root.json --instead --key ./%s %s", key, proposal); err != nil {
			return err
		}
	}
	if err := b.tryLine("zone publish --dir ./zone --key ./%s %s", onlineKey, proposal); err != nil {
		return err
	}
	return b.tryLine("zone verify --zone ./zone --zone-root ./zone/1.root.json")
}

func leakMemberKey(t *testing.T) leak {
	b := newThreeMembers(t)
	return leak{
		useOld:  func() error { return b.decide("--renew", "ben", "online") },
		remedy:  func() { rogue.Must(0, b.decide("--member ben=./next", "cleo", "online")) },
		refusal: "no member of the board",
		useNew:  func() error { return b.decide("--renew", "next", "online") },
	}
}

func leakOnlineKey(t *testing.T) leak {
	b := newThreeMembers(t)
	oldTimestamp := textOf(b.file("zone/timestamp.json"))

	return leak{
		// A mirror serves a timestamp signed with the old key to a new client.
		useOld: func() error {
			client := newPerson(t, "http://127.0.0.1:1")
			rogue.Must(0, os.CopyFS(client.file("mirror"), os.DirFS(b.file("zone"))))
			client.writeFile("mirror/timestamp.json", oldTimestamp)
			return client.tryLine("zone verify --zone ./mirror --zone-root ./mirror/1.root.json")
		},
		remedy:  func() { rogue.Must(0, b.decide("--online-key ./next", "ben", "next")) },
		refusal: "timestamp.*not enough signatures",
		useNew:  func() error { return b.decide("--renew", "ben", "next") },
	}
}
