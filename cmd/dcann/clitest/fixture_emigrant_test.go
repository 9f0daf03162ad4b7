package clitest

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
)

// emigrant is a fixture for moving a passport between countries whose registries can be restored from backups. It creates the
// passport in xa, with the rotation keys "safe" and "phone", and then backs up each country.
type emigrant struct {
	*person
	id        string
	urls      map[string]string // by country
	nodes     map[string]backgroundCommand
	decisions int // the number of the board's latest decision
}

func newEmigrant(t *testing.T, countries ...string) *emigrant {
	e := &emigrant{urls: map[string]string{}, nodes: map[string]backgroundCommand{}}
	for _, country := range countries {
		e.urls[country] = "http://" + freeAddress(t)
	}
	e.person = newPerson(t, e.urls["xa"])
	e.dir = testkit.SocketDir(t) // the path must be short, since "cluster init" checks the paths of the admin sockets
	for _, key := range []string{"board", "online", "safe", "phone", "next", "thief"} {
		e.runLine("key new --out ./%s", key)
	}

	founders := ""
	for _, country := range countries {
		address := strings.TrimPrefix(e.urls[country], "http://")
		e.runLine("cluster init --dir ./%s --country %[1]s --log-host %[1]s.example --node n1=%s,%s --recovery-window 10s",
			country, freeAddress(t), address)

		// Configure no peer address, or the node would listen on a real port.
		e.writeFile(country+"/n1/node.yaml", fmt.Sprintf("{country: %s, log-host: %[1]s.example, data: data, policy: policy.jwt, "+
			"checkpoint-key: checkpoint-key.pem, min-free: 1MiB, http: %q, admin: %q}", country, address, freeAddress(t)))
		founders += " --country " + e.entry(country)
	}
	e.runLine("zone init --test --member m=./board --threshold 1 --online-key ./online --need-witnesses 0 --need-auditors 0 "+
		"--reason founders --decision 0 --out ./0.json %s", founders)
	e.runLine("zone sign --key ./board ./0.json")
	e.runLine("zone publish --dir ./zone --key ./online ./0.json")

	e.env = e.words("DCANN_ZONE=./zone DCANN_ZONE_ROOT=./zone/1.root.json DCANN_ZONE_REFRESH=1s DCANN_PROOF_WAIT=1m DCANN_RETRY=1m")
	for _, country := range countries {
		e.start(country)
	}
	e.id = e.runLine("passport create --rotation ./safe,./phone")
	for _, country := range countries {
		e.backUp(country)
	}
	return e
}

// backUp makes a new backup of a country's registry, replacing the previous one.
func (e *emigrant) backUp(country string) {
	rogue.Must(0, os.RemoveAll(e.file(country+".backup")))
	e.runLine("backup --config ./%s/n1/node.yaml --to ./%[1]s.backup", country)
}

// entry writes a country's entry for the root zone to a file, and returns the file's path.
func (e *emigrant) entry(country string) string {
	text := e.runLine("zone entry --cluster ./%s --operator %[1]s --contact c --endpoint %s", country, e.urls[country])
	return e.writeFile(country+".json", text)
}

func (e *emigrant) start(country string) {
	e.nodes[country] = startCommand(e.t, e.env, e.words("serve --config ./%s/n1/node.yaml", country)...)
	c := rogue.Must(client.New(e.urls[country], client.Options{}))
	defer c.Close()
	testkit.Eventually(e.t, country+" has joined the zone", func() bool {
		about, err := c.Registry(e.t.Context())
		return err == nil && about.Federated && about.CheckpointKey != ""
	})
}

// restoreNode stops a country's node, and restores its data from the backup.
func (e *emigrant) restoreNode(country string) {
	e.nodes[country].SignalAndWait(os.Interrupt)
	rogue.Must(0, os.RemoveAll(e.file(country+"/n1/data")))

	// A restore records the machine's uptime, so it must use the same clock as the node. In virtual time, both run in this
	// process and use steadyClocks. Otherwise both run as separate processes.
	args := e.words("restore --config ./%s/n1/node.yaml ./%[1]s.backup", country)
	if isVirtual() {
		e.mustRun(args...)
	} else {
		proc.Output(e.t, exec.Command("dcann", args...))
	}
}

// The restore method restores a country's node, starts it, and publishes a root zone that lists its new log.
func (e *emigrant) restore(country string) {
	e.restoreNode(country)
	e.start(country)

	e.decisions++
	e.runLine("zone propose --dir ./zone --country %s --reason restore --decision %d --out ./%[2]d.json",
		e.entry(country), e.decisions)
	e.runLine("zone sign --dir ./zone --zone-root ./zone/1.root.json --key ./board ./%d.json", e.decisions)
	e.runLine("zone publish --dir ./zone --key ./online ./%d.json", e.decisions)
	time.Sleep(5 * time.Second) // all nodes refresh the zone during this sleep, which is in virtual time
}

// The method "in" returns the command line for a subcommand of "dcann passport" against the given country's registry.
func (e *emigrant) in(country, command string) []string {
	return e.words("passport %s --registry %s %s", command, e.urls[country], e.id)
}

// The method "do" runs a subcommand of "dcann passport" that must succeed. It adds --yes to skip confirmation prompts.
func (e *emigrant) do(country, command string) string {
	e.t.Helper()
	if !strings.HasPrefix(command, "check") {
		command += " --yes"
	}
	return e.mustRun(e.in(country, command)...)
}

// expectFound checks that a client without a cache resolves the passport in the given country, with the key "next" instead of
// "phone".
func (e *emigrant) expectFound(country string) {
	e.t.Helper()
	answer := e.runLine("resolve -o json --wallet %s %s", e.t.TempDir(), e.id)
	lists := func(name string) bool {
		key := rogue.Must(wallet.ReadKey(e.file(name)))
		return strings.Contains(answer, string(key.Public().Multikey()))
	}
	if !strings.Contains(answer, country+".example/"+country) || !lists("next") || lists("phone") {
		e.t.Errorf("a new reader gets %s: expected the newest keys, from %s", answer, country)
	}
}

const replacePhone = "rotate --keep-keys --key ./safe --rotation ./safe,./next"

// eraseRestoredRecord erases the passport in a restored country. The restore has lost the passport's move abroad, so the passport
// is active there again. The method first updates and deactivates it, so that the new history is longer than the lost one.
func (e *emigrant) eraseRestoredRecord(country string) {
	e.do(country, "update --wallet ./other --key ./safe --grant-key ./online")
	e.do(country, "deactivate --wallet ./other --key ./safe --yes")
	time.Sleep(time.Minute) // the recovery window ends during this sleep, which is in virtual time
	e.do(country, "erase --wallet ./other --key ./safe --yes")
}
