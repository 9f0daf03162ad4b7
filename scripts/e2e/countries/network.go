package countries

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// network is the directory, the cables and the processes of a run. Each process has a place of its own in the
// wires.
type network struct {
	e2e.Drill

	binary    string // its name for messages
	wires     fleet.Wires
	processes []*process
	countries []*country
	resolver  *process
	follower  *process // a second resolver; nil in the benchmarks
	env       []string // of all processes
	decisions int      // of the board, after the first
}

type country struct {
	code   registry.Country
	nodes  []*process
	client *client.Client
	vault  vault
}

type process struct {
	name          string
	place         int // or onHost
	peer, address string
	args          []string
	running       *proc.Process // nil while it is down
}

func (p *process) url() string { return "http://" + p.address }

const (
	places = 16 // enough for ten nodes, four cosigners and two resolvers
	onHost = -1 // the place of a process that shares the network of this program
)

// withNetwork runs play, and ends all that it has started. The error is the first that was given to Must.
// binary is the path of dcann; if it is empty, this tree is built.
func withNetwork(ctx context.Context, netns bool, binary string, play func(*network)) (err error) {
	n := &network{binary: cmp.Or(binary, "the build of this tree")}
	if n.wires, err = fleet.NewWires(places, netns); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.wires.Close()) }()
	if n.Dir, err = os.MkdirTemp("", "dcann-countries."); err != nil {
		return err
	}

	err = n.Play(ctx, func() {
		if binary == "" {
			n.Must(proc.Build(ctx, n.Path("dcann"), ""))
		} else {
			n.Must(os.Symlink(rogue.Must(filepath.Abs(binary)), n.Path("dcann")))
		}
		play(n)
	})

	var logs string
	for _, p := range n.processes {
		p.kill()
		logs += n.LastLines(p.name)
	}
	if err != nil {
		fmt.Fprint(os.Stderr, logs)
		return fmt.Errorf("%w (see %s)", err, n.Dir)
	}
	return os.RemoveAll(n.Dir)
}

// until repeats try until it succeeds.
func (n *network) until(what string, try func() error) {
	if err := testkit.Poll(n.Ctx, 3*time.Minute, try); err != nil {
		n.Must(fmt.Errorf("%s: %w", what, err))
	}
}

// dcann runs a command, whose words have no spaces, and returns its output.
func (n *network) dcann(format string, args ...any) string {
	out, err := n.try(format, args...)
	n.Must(err)
	return out
}

// try is dcann for a command that may fail.
func (n *network) try(format string, args ...any) (string, error) {
	cmd := exec.Command(n.Path("dcann"), strings.Fields(fmt.Sprintf(format, args...))...)
	cmd.Dir = n.Dir
	cmd.Env = []string{"DCANN_WALLET=wallet"}
	out, err := proc.Check(n.Ctx, cmd)
	return strings.TrimSpace(out), err
}

const follow = " --zone zone --zone-root zone/1.root.json"

// add gives a process its place. The command ends in the flag for its address.
func (n *network) add(name, format string, args ...any) *process {
	p := &process{name: name, place: len(n.processes)}
	var err error
	p.peer, p.address, err = n.wires.Addresses(p.place)
	n.Must(err)
	p.args = strings.Fields(fmt.Sprintf(format, args...) + " " + p.address + follow)
	n.processes = append(n.processes, p)
	return p
}

func (n *network) start(p *process) {
	argv := append([]string{n.Path("dcann")}, p.args...)
	if p.place != onHost {
		argv = n.wires.Command(p.place, argv)
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = n.Dir
	cmd.Env = append([]string{}, n.env...)

	var err error
	p.running, err = proc.LaunchWithLog(cmd, n.Path(p.name+".log"))
	n.Must(err)
}

func (p *process) kill() {
	if p.running != nil {
		p.running.Close()
		p.running = nil
	}
}

// cosigner adds a witness or an auditor, and returns KEY@URL.
func (n *network) cosigner(command, owner string) string {
	n.dcann("key new --out %s.pem", owner)
	key := fmt.Sprintf("--key %s.pem --name %[1]s.example/cosigner", owner)
	return n.dcann("witness key %s", key) + "@" + n.add(owner+"-"+command, "%s --data %s-cosigner %s --http", command,
		owner, key).url()
}

// addCountry founds the next country. It is started with the zone.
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
	n.dcann("cluster init --dir %s --country %[1]s --log-host %[1]s.example "+
		"--recovery-window 2s --per-hour 1000 --per-day 1000 --set shutdown-delay=0s%s", c.code, members)

	var err error
	c.client, err = client.New(strings.Join(urls, ","), clientOptions)
	n.Must(err)
	n.countries = append(n.countries, c)
	return c
}

// begin has a board admit all countries, and starts all processes. The arguments are further flags: for a
// country's entry, for the zone, and for the resolver.
func (n *network) begin(entry func(*country) string, zone, resolver string) {
	for _, c := range n.countries {
		text := n.dcann("zone entry --cluster %s --operator %[1]s --contact %[1]s %s", c.code, entry(c))
		n.Must(os.WriteFile(n.Path(string(c.code)+".json"), []byte(text), 0o600))
		zone += fmt.Sprintf(" --country %s.json", c.code)
	}

	for _, key := range []string{"anna", "ben", "online"} {
		n.dcann("key new --out %s.pem", key)
	}
	n.dcann("zone init --test --member anna=anna.pem --member ben=ben.pem --threshold 2 --online-key online.pem "+
		"--reason founders --decision 1 --out first.json %s", zone)
	n.dcann("zone sign --key anna.pem first.json")
	n.dcann("zone sign --key ben.pem first.json")
	n.dcann("zone publish --dir zone --key online.pem first.json")

	n.resolver = n.addResolver("resolver", resolver)
	for _, p := range n.processes {
		n.start(p)
	}
	n.Parallel(len(n.countries), func(i int) { n.countries[i].vault = n.newVault(n.countries[i]) })
}

// addResolver adds a resolver with further flags. Its directory has its name.
func (n *network) addResolver(name, flags string) *process {
	return n.add(name, "resolver --data %s --min-free 32MiB --misses-per-second=-1 %s --listen", name, flags)
}

// decide has the board change the zone. The arguments are flags of dcann zone propose.
func (n *network) decide(format string, args ...any) {
	n.decisions++
	file := fmt.Sprintf("decision-%d.json", n.decisions)
	n.dcann("zone propose --dir zone --reason routine --decision %s --out %[1]s %s", file, fmt.Sprintf(format, args...))
	for _, member := range []string{"anna", "ben"} {
		n.dcann("zone sign --dir zone --zone-root zone/1.root.json --key %s.pem %s", member, file)
	}
	n.dcann("zone publish --dir zone --key online.pem %s", file)
}

// direct uses no proxy.
var direct = &http.Client{Timeout: 5 * time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true}}

var clientOptions = client.Options{Transport: direct.Transport, Retry: 3 * time.Minute, Consistency: wire.Linearizable}

// get returns an answer with its body.
func get(url string) (*http.Response, []byte, error) { return probe.Read(direct.Get(url)) }

// shows waits until each resolver's answer for a record has all of these texts.
func (n *network) shows(id registry.ID, texts ...string) {
	for _, resolver := range n.resolvers() {
		n.until(fmt.Sprintf("the %s shows %s with %q", resolver.name, id, texts), func() error {
			_, body, err := get(resolver.url() + wire.RecordPath(id) + "?consistency=linearizable")
			if slices.ContainsFunc(texts, func(text string) bool { return !bytes.Contains(body, []byte(text)) }) {
				return cmp.Or(err, errors.New(string(body)))
			}
			return nil
		})
	}
}
