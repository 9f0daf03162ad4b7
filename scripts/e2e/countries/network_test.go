//go:build e2e && linux

package countries

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// network holds the directory, the network links and the processes of a run. Each process runs on its own host of the test
// network.
type network struct {
	*sitetest.Scenario

	servers   *sitetest.Site // a copy of the site, without the environment variables that only commands need
	wires     fleet.Network
	processes []*process
	countries []*country
	resolver  *process
	follower  *process // a second resolver; nil in the benchmarks
	decisions int      // number of board decisions, not counting the first
}

type country struct {
	code   registry.Country
	nodes  []*process
	client *client.Client
	vault  vault
}

type process struct {
	*sitetest.Process
	host          int // host number in network.wires; unset for the gate
	peer, address string
}

func (p *process) url() string { return "http://" + p.address }

// maxHosts is enough for ten nodes, four cosigners and two resolvers.
const maxHosts = 16

// withNetwork runs the callback with a new network. The network uses network namespaces if netns is set, and loopback if not.
func withNetwork(t testing.TB, netns bool, play func(*network)) {
	t.Helper()
	sitetest.RunScenario(t, sitetest.BinaryPath(t), func(d *sitetest.Scenario) {
		n := &network{Scenario: d, wires: fleet.NewNetwork(d.Site, maxHosts, netns), servers: d.WithEnv()}
		n.servers.Env = nil
		d.Env = []string{"DCANN_WALLET=wallet"}
		play(n)
	})
}

// The method "until" retries the callback, and returns once the callback succeeds.
func (n *network) until(what string, try func() error) {
	if err := testkit.PollUntilOK(n.Ctx, 3*time.Minute, try); err != nil {
		n.Must(fmt.Errorf("%s: %w", what, err))
	}
}

const follow = " --zone zone --zone-root zone/1.root.json"

// add defines a server on the next free host, without starting it. The command must end in the flag that takes the listen
// address.
func (n *network) add(name, format string, args ...any) *process {
	p := &process{host: len(n.processes)}
	p.peer, p.address = n.wires.Addresses(p.host)
	p.Process = n.servers.WithCommandPrefix(n.wires.Prefix(p.host)...).NewServer(name, "%s %s"+follow, fmt.Sprintf(format, args...), p.address)
	n.processes = append(n.processes, p)
	return p
}

// The method cosigner adds a witness or an auditor, and returns its public key and address in the form KEY@URL.
func (n *network) cosigner(command, owner string) string {
	n.Run("key new --out %s.pem", owner)
	key := fmt.Sprintf("--key %s.pem --name %[1]s.example/cosigner", owner)
	return n.Run("witness key %s", key) + "@" + n.add(owner+"-"+command, "%s --data %s-cosigner %s --http", command,
		owner, key).url()
}

// addCountry initialises the next country with the given number of nodes. They are started later, by n.begin.
func (n *network) addCountry(nodes int) *country {
	c := &country{code: registry.Country([]byte{'x', 'a' + byte(len(n.countries))})}
	var members string
	var urls []string
	for i := range nodes {
		p := n.add(fmt.Sprint(c.code, i), "serve --config %s/n%d/node.yaml --min-free 32MiB --creations-per-hour=-1 --http",
			c.code, i)
		c.nodes = append(c.nodes, p)
		urls = append(urls, p.url())
		members += fmt.Sprintf(" --node n%d=%s,%s", i, p.peer, p.address)
	}
	n.Run("cluster init --dir %s --country %[1]s --log-host %[1]s.example "+
		"--recovery-window 2s --per-hour 1000 --per-day 1000 --set shutdown-delay=0s%s", c.code, members)

	var err error
	c.client, err = client.New(strings.Join(urls, ","), clientOptions)
	n.Must(err)
	n.countries = append(n.countries, c)
	return c
}

// begin creates a root zone with all countries, and starts all processes. The arguments supply extra flags for a country's zone
// entry, for "dcann zone init", and for the resolver.
func (n *network) begin(entry func(*country) string, zone, resolver string) {
	for _, c := range n.countries {
		text := n.Run("zone entry --cluster %s --operator %[1]s --contact %[1]s %s", c.code, entry(c))
		n.Must(os.WriteFile(n.Path(string(c.code)+".json"), []byte(text), 0o600))
		zone += fmt.Sprintf(" --country %s.json", c.code)
	}

	for _, key := range []string{"anna", "ben", "online"} {
		n.Run("key new --out %s.pem", key)
	}
	n.Run("zone init --test --member anna=anna.pem --member ben=ben.pem --threshold 2 --online-key online.pem "+
		"--reason founders --decision 1 --out first.json %s", zone)
	n.Run("zone sign --key anna.pem first.json")
	n.Run("zone sign --key ben.pem first.json")
	n.Run("zone publish --dir zone --key online.pem first.json")

	n.resolver = n.addResolver("resolver", resolver)
	for _, p := range n.processes {
		p.Start()
	}
	n.RunInParallel(len(n.countries), func(i int) { n.countries[i].vault = n.newVault(n.countries[i]) })
}

// addResolver adds a resolver with extra flags. The resolver's name is also the name of its data directory.
func (n *network) addResolver(name, flags string) *process {
	return n.add(name, "resolver --data %s --min-free 32MiB --misses-per-second=-1 %s --listen", name, flags)
}

// The method decide makes the board change the zone. The arguments are flags of "dcann zone propose".
func (n *network) decide(format string, args ...any) {
	n.decisions++
	file := fmt.Sprintf("decision-%d.json", n.decisions)
	n.Run("zone propose --dir zone --reason routine --decision %s --out %[1]s %s", file, fmt.Sprintf(format, args...))
	for _, member := range []string{"anna", "ben"} {
		n.Run("zone sign --dir zone --zone-root zone/1.root.json --key %s.pem %s", member, file)
	}
	n.Run("zone publish --dir zone --key online.pem %s", file)
}

// direct is an HTTP client that uses no proxy.
var direct = &http.Client{Timeout: 5 * time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true}}

var clientOptions = client.Options{Transport: direct.Transport, Retry: 3 * time.Minute, Consistency: wire.Linearizable}

func get(url string) (*http.Response, []byte, error) { return probe.ReadResponse(direct.Get(url)) }

// The method shows waits until every resolver's response for the record contains all the given texts.
func (n *network) shows(id registry.ID, texts ...string) {
	for _, resolver := range n.resolvers() {
		n.until(fmt.Sprintf("the %s shows %s with %q", resolver.Name, id, texts), func() error {
			_, body, err := get(resolver.url() + wire.RecordPath(id) + "?consistency=linearizable")
			if slices.ContainsFunc(texts, func(text string) bool { return !bytes.Contains(body, []byte(text)) }) {
				return cmp.Or(err, errors.New(string(body)))
			}
			return nil
		})
	}
}
