package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry/wire"
)

// This file determines whether the registry would survive the loss of any one machine. "dcann cluster status" shows the result.
// Three groups of servers matter: the Raft voters; the registry's public endpoints, as listed in the root zone; and the
// witnesses, whose cosignatures make the registry's proofs valid.

// probeTimeout limits the DNS lookups and requests for one group of servers.
const probeTimeout = 2 * time.Second

// faultTolerance reports whether clients could still write and get proofs after the loss of any one machine. For that, clients
// need a majority of healthy voters, one of the endpoints in the root zone, and a quorum of witnesses.
func (n *Node) faultTolerance(ctx context.Context, s *session, o wire.Overview) *wire.Survival {
	if o.Leader == "" {
		return &wire.Survival{Detail: "there is no leader"}
	}

	groups := []serverGroup{voterGroup(o)}
	if urls := n.zone.endpoints(n.Country()); len(urls) > 0 {
		groups = append(groups, endpointGroup(urls, n.zone.Transport()))
	}
	// Skip the witnesses until the first checkpoint is published, because they may not have been contacted yet. Until then, the
	// self-check below fails anyway.
	if trust, _ := n.witnessesOf(n.Country()); trust != nil && s.store.Log().CurrentPublication() != nil {
		cosigned := n.cosigners(s.store.Log())
		g := serverGroup{
			needed:  "quorum of witnesses and auditors",
			failing: "not cosigning",
			hosts:   map[string]string{},
			works:   func(_ context.Context, name string) (bool, error) { return cosigned[name], nil },
			enough:  trust.IsQuorum,
		}
		for _, w := range trust.Witnesses(n.config.logHost()) {
			g.hosts[w.Name] = hostOf(w.URL)
		}
		groups = append(groups, g)
	}

	for _, g := range groups {
		if why := g.singlePointOfFailure(ctx); why != "" {
			return &wire.Survival{Detail: why}
		}
	}

	// Redundancy does not help if clients already reject the registry's proofs.
	if err := n.selfCheckError(s); err != nil {
		return &wire.Survival{Detail: "resolvers refuse this registry already"}
	}
	if n.zone == nil {
		return &wire.Survival{Survives: true, Detail: "if clients know the addresses of several nodes"}
	}
	return &wire.Survival{Survives: true}
}

// serverGroup is a set of redundant servers, such as the voters. Clients need enough of them to work.
type serverGroup struct {
	needed  string // for messages: what clients need from the group
	failing string // for messages: describes a server that does not work
	// The field "together" is the message to show if all servers work but share one machine. It may be empty.
	together string
	hosts    map[string]string                                    // server name -> host
	works    func(ctx context.Context, name string) (bool, error) // probes one server; the error is an optional reason for false
	enough   func(working map[string]bool) bool                   // whether these servers suffice
}

// voterGroup returns the Raft voters. Clients need a healthy majority of them.
func voterGroup(o wire.Overview) serverGroup {
	hosts := map[string]string{}
	healthy := map[string]bool{}
	for _, n := range o.Nodes {
		if n.Voter {
			hosts[n.Name] = hostOf("//" + n.Address)
			healthy[n.Name] = n.Healthy && !n.Differs // Differs means that the node's state diverges from the majority's
		}
	}

	together := fmt.Sprintf("all %d voters run on one machine, which is fine only for a trial", len(hosts))
	if len(hosts) == 1 {
		together = "there is one voter, which is fine only for a trial"
	}

	works := func(_ context.Context, name string) (bool, error) {
		if pemfile.HasExpired(o.Certificates[name].Expires) { // existing connections still work, but new ones fail
			return false, errors.New("its certificate has expired")
		}
		return healthy[name], nil
	}

	return serverGroup{
		needed:   "healthy majority of the voters",
		together: together,
		failing:  "not healthy",
		hosts:    hosts,
		works:    works,
		enough:   func(working map[string]bool) bool { return len(working) > len(hosts)/2 },
	}
}

// endpointGroup returns the registry's endpoints in the root zone. Clients need one that is ready.
func endpointGroup(urls []string, transport http.RoundTripper) serverGroup {
	g := serverGroup{
		needed:  "endpoint in the root zone",
		failing: "not ready",
		hosts:   map[string]string{},
		enough:  func(working map[string]bool) bool { return len(working) > 0 },
	}
	for _, u := range urls {
		g.hosts[u] = hostOf(u)
	}

	g.works = func(ctx context.Context, base string) (bool, error) {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(base, "/")+wire.PathReady, nil)
		if err != nil {
			return false, err
		}
		answer, err := transport.RoundTrip(r)
		if err != nil {
			return false, err
		}
		defer answer.Body.Close()

		if answer.StatusCode != http.StatusOK {
			return false, fmt.Errorf("status %d", answer.StatusCode)
		}
		return true, nil
	}
	return g
}

// singlePointOfFailure describes a machine whose loss would leave too few working servers. It returns "" if there is none.
func (g serverGroup) singlePointOfFailure(ctx context.Context) string {
	machines, failing, reasons := g.inspect(ctx)
	note := ""
	if len(failing) > 0 {
		note = fmt.Sprintf(" (%s: %s)", g.failing, strings.Join(failing, ", "))
	}
	note = errtext.FormatWithDetails(note, reasons...)

	workingWithout := func(lost []string) map[string]bool {
		working := map[string]bool{}
		for name := range g.hosts {
			if !slices.Contains(failing, name) && !slices.Contains(lost, name) {
				working[name] = true
			}
		}
		return working
	}

	if !g.enough(workingWithout(nil)) {
		return fmt.Sprintf("there is no %s even now%s", g.needed, note)
	}
	if len(machines) == 1 && len(failing) == 0 && g.together != "" {
		return g.together
	}
	if len(machines) == 1 && len(machines[0]) > 1 && len(failing) > 0 {
		return fmt.Sprintf("only %s work, and they run on one machine%s", strings.Join(machines[0], " and "), note)
	}
	for _, lost := range machines {
		if !g.enough(workingWithout(lost)) {
			return fmt.Sprintf("without the machine of %s, no %s is left%s", strings.Join(lost, " and "), g.needed, note)
		}
	}
	return ""
}

// The method inspect probes all servers in parallel. It returns three sorted lists: the working servers grouped by machine, the
// failing servers, and the errors of the failing servers.
func (g serverGroup) inspect(ctx context.Context) (machines [][]string, failing, reasons []string) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	var asking sync.WaitGroup
	var mu sync.Mutex
	serversByMachine := map[string][]string{}
	for name, host := range g.hosts {
		asking.Go(func() {
			works, err := g.works(ctx, name)
			if works && len(g.hosts) > 1 { // a lone server cannot share a machine, so it needs no DNS lookup
				host = machineOf(ctx, host)
			}
			mu.Lock()
			defer mu.Unlock()
			if works {
				serversByMachine[host] = append(serversByMachine[host], name)
			} else {
				failing = append(failing, name)
			}
			if err != nil {
				reasons = append(reasons, name+": "+err.Error())
			}
		})
	}
	asking.Wait()

	for _, names := range serversByMachine {
		slices.Sort(names)
		machines = append(machines, names)
	}
	slices.SortFunc(machines, slices.Compare)
	slices.Sort(failing)
	slices.Sort(reasons)
	return machines, failing, reasons
}

// machineOf identifies the machine behind host by the host's lowest IP address. Two names of one machine thus get the same
// identifier. A name that does not resolve counts as a separate machine.
func machineOf(ctx context.Context, host string) string {
	ip, err := netip.ParseAddr(host)
	if err != nil && host != "localhost" {
		found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if len(found) == 0 {
			return host
		}
		ip = slices.MinFunc(found, netip.Addr.Compare)
	}

	if host == "localhost" || ip.IsLoopback() {
		return "localhost"
	}
	return ip.Unmap().String()
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return u.Hostname()
}
