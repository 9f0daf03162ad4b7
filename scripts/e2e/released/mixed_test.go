//go:build e2e

package released_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// A mixedCluster runs the previous release on n1 and n3, and the current one on n2 and n4. With four voters, a leader can reach
// one follower and still lack a quorum.
type mixedCluster struct {
	*site
	urls          []string
	peerAddresses []string
}

// bothLeaders holds the numbers of the nodes that take turns as leader: one node of each release.
var bothLeaders = []int{1, 2}

func newMixedCluster(t *testing.T, flags string) *mixedCluster {
	c := &mixedCluster{site: previousSite(t)}
	c.urls = c.InitCluster("xa", 4)
	c.peerAddresses = slices.DeleteFunc(slices.Clone(c.Addresses), func(a string) bool { return slices.Contains(c.urls, "http://"+a) })

	for n := 1; n <= len(c.urls); n++ {
		c.serve(n, flags)
	}
	c.AwaitHealthy(c.urls)
	return c
}

func nodeName(n int) string { return fmt.Sprintf("xa/n%d", n) }

// serve starts node n with the release assigned to it, and leaves c.Program set to the current release.
func (c *mixedCluster) serve(n int, flags string) {
	if n%2 == 1 {
		c.Program = c.old
	}
	c.StartServer(nodeName(n), "serve --config %s/node.yaml %s", nodeName(n), flags)
	c.Program = c.current
}

func (c *mixedCluster) lead(n int) {
	c.T.Helper()
	c.AwaitHealthy(c.urls)
	c.RetryUntilOK(func() error { return c.TryMakeLeader(fmt.Sprintf("n%d", n)) })
}

// A leader loses quorum while a follower of the other release is forwarding a write.
func TestMixedClusterReportsUnknownWriteOutcomeOnQuorumLoss(t *testing.T) {
	testkit.SkipIfShort(t)
	// After it loses quorum, the leader must stay in office long enough to propose the write.
	const flags = "--min-free 32MiB --election-timeout 2500ms"
	c := newMixedCluster(t, flags)

	for _, leader := range bothLeaders {
		follower := c.urls[2-leader]
		c.lead(leader)
		w := c.startWriter([]string{c.urls[leader-1]})
		w.awaitMoreWrites()

		c.Must(c.submit(follower, c.newCreate().Bytes())) // the follower now knows the leader, and is connected to it
		op := c.newCreate()
		before := c.forwards(follower)
		c.signalMinority(syscall.SIGSTOP)
		refusal := c.refusalOf(follower, op)
		if refusal.Kind != registry.Unavailable || refusal.CauseCode() != "outcome-unknown" {
			t.Errorf("behind n%d: %s with the cause %q: %v: expected outcome-unknown", leader, refusal.Kind, refusal.CauseCode(), refusal)
		}
		if sent := c.forwards(follower) - before; sent != 1 {
			t.Errorf("behind n%d, the follower sent the write %d times: expected once", leader, sent)
		}
		c.expectNothingPrivate("the refusal of a write", refusal.Detail)
		c.signalMinority(syscall.SIGCONT)

		c.Must(c.submit(follower, op.Bytes()))
		w.awaitMoreWrites()
		c.expectResolves(follower, append(w.stop(), string(op.ID)))
	}
	c.AwaitHealthy(c.urls)
	c.ExpectOutput("equal: hashes of 4 nodes", "cluster check --admin unix:xa/n1/data/admin.sock")
}

// signalMinority sends a signal to n3 and n4. Without those two, the cluster has no quorum.
func (c *mixedCluster) signalMinority(signal syscall.Signal) {
	c.Running[nodeName(3)].Signal(signal)
	c.Running[nodeName(4)].Signal(signal)
}

func (c *mixedCluster) newCreate() *registry.Operation {
	op, err := newCreateOp(testkit.Key())
	c.Must(err)
	return op
}

// refusalOf submits an operation once, and returns the error with which the node must reject it.
func (c *mixedCluster) refusalOf(url string, op *registry.Operation) *registry.Error {
	c.T.Helper()
	node, err := client.New(url, client.Options{Timeout: sitetest.Timeout})
	c.Must(err)
	defer node.Close()

	_, err = node.Submit(c.T.Context(), op.Bytes())
	refusal, ok := errors.AsType[*registry.Error](err)
	if !ok {
		c.T.Fatalf("a write without a majority: %v: expected a refusal", err)
	}
	return refusal
}

// The method forwards returns how many writes a node has forwarded to a leader.
func (c *mixedCluster) forwards(url string) int {
	const name = "\ndcann_forwards_total "
	_, rest, _ := strings.Cut(c.AwaitResponseContaining(url+wire.PathMetrics, name), name)
	count, err := strconv.Atoi(strings.Fields(rest)[0])
	c.Must(err)
	return count
}

// The errors that nodes send each other include details meant for the operator. Neither release may expose those in a public
// response.
func TestMixedVersionClusterHidesPrivateAddresses(t *testing.T) {
	testkit.SkipIfShort(t)
	const flags = "--min-free 32MiB"
	c := newMixedCluster(t, flags)

	for _, leader := range bothLeaders {
		c.lead(leader)
		w := c.startWriter(c.urls[:2])
		w.awaitMoreWrites()
		id := c.newCreate().ID
		c.expectPublicPages(id)

		c.StopServer(nodeName(3), syscall.SIGKILL)
		c.RetryUntilOK(func() error {
			o, _ := c.ClusterStatus()
			if !slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool { return strings.Contains(n.Unreachable, c.peerAddresses[2]) }) {
				return fmt.Errorf("%+v: expected that the operator sees the address at which n3 is unreachable", o.Nodes)
			}
			return nil
		})
		w.awaitMoreWrites()
		c.expectPublicPages(id)
		w.stop()

		c.StopServer(nodeName(4), syscall.SIGKILL)
		for _, url := range c.urls[:2] {
			c.expectNothingPrivate("the refusal of a write", c.refusalOf(url, c.newCreate()).Detail)
			c.awaitCause(url, "n4")
		}
		c.expectPublicPages(id)

		c.serve(3, flags)
		c.serve(4, flags)
	}
}

// expectPublicPages checks that the public status pages of n1 and n2 contain no private details.
func (c *mixedCluster) expectPublicPages(id registry.ID) {
	c.T.Helper()
	for _, url := range c.urls[:2] {
		for _, path := range []string{"/", wire.PathReady, wire.PathRegistry, wire.PathMetrics, "/explorer/",
			wire.PathRecords + string(id) + "?consistency=linearizable"} {
			_, body, err := sitetest.Get(url + path)
			c.Must(err)
			c.expectNothingPrivate(url+path, body)
		}
	}
}

func (c *mixedCluster) expectNothingPrivate(what, text string) {
	c.T.Helper()
	for _, private := range append([]string{"; details: ", c.Dir}, c.peerAddresses...) {
		if strings.Contains(text, private) {
			c.T.Errorf("%s has %q: %s", what, private, text)
		}
	}
}

// Voters compare their settings as text, so both releases must format each value identically.
func TestBothReleasesFormatSettingsIdentically(t *testing.T) {
	testkit.SkipIfShort(t)
	for name, flags := range map[string]string{
		"default": "",
		"numbers": "--election-timeout 1500ms --remove-dead-after 90m --scrub-every 2h --erase-within 48h --min-free 32MiB " +
			"--log-bytes 64MiB --requests-per-second 5000 --creations-per-hour 500 --limit-loopback " +
			"--trusted-proxies 10.0.0.0/8,192.0.2.1 --creations-by-network 10.1.0.0/16=7,10.2.0.0/16=never",
		"never": "--remove-dead-after never --requests-per-second never --creations-per-hour never --scrub-every 2h --min-free 32MiB",
	} {
		t.Run(name, func(t *testing.T) {
			c := newMixedCluster(t, flags)
			for _, leader := range bothLeaders {
				c.lead(leader)
				c.expectDifferences(leader)
			}

			// A setting that really differs between the nodes must still be reported.
			c.StopServer(nodeName(4), syscall.SIGTERM)
			c.serve(4, flags+" --manual-founding")
			for _, leader := range bothLeaders {
				c.lead(leader)
				c.expectDifferences(leader, "manual-founding")
			}
		})
	}
}

// expectDifferences checks that the leader reports exactly the given settings as differing between nodes. It first waits until
// every node has responded to the leader.
func (c *mixedCluster) expectDifferences(leader int, want ...string) {
	c.T.Helper()
	var status string
	c.RetryUntilOK(func() (err error) {
		status, err = c.TryRun("cluster status --admin unix:%s/data/admin.sock -o json", nodeName(leader))
		if strings.Contains(status, "settings are not checked") {
			return errors.New(status)
		}
		return err
	})

	var got []string
	for _, match := range regexp.MustCompile(`the setting (\S+) (?:on .* )?differs`).FindAllStringSubmatch(status, -1) {
		got = append(got, match[1])
	}
	if !slices.Equal(got, want) {
		c.T.Errorf("n%d reports that the settings %v differ: expected %v\n%s", leader, got, want, status)
	}
}

// The status command of each release works with the nodes of each release. It shows the last backup only if the command and the
// node are both from the current release.
func TestClusterStatusCommandWorksAcrossReleases(t *testing.T) {
	c := newMixedCluster(t, "--min-free 32MiB")
	c.Run("backup --admin unix:xa/n2/data/admin.sock --to xa.backup")

	for _, leader := range bothLeaders {
		c.lead(leader)
		for _, program := range []string{c.old, c.current} {
			c.Program = program
			for _, asked := range bothLeaders {
				c.RetryUntilOK(func() error {
					status, err := c.TryRun("cluster status --check --admin unix:%s/data/admin.sock", nodeName(asked))
					knowsBackup := program == c.current && asked == 2
					if err == nil && strings.Contains(status, "last backup: ") != knowsBackup {
						return fmt.Errorf("n%d shows\n%s\nexpected the last backup: %t", asked, status, knowsBackup)
					}
					return err
				})
			}
		}
	}
}

// Installing a package restarts no server. The current commands must therefore work with the previous release's servers, and must
// also display those servers' errors.
func TestCurrentCommandsWorkWithOldServers(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	s.StartGate()
	connector := s.StartConnector()
	s.Program = s.current

	const node = "--admin unix:xa/n1/data/admin.sock"
	s.ExpectOutput("n1", "cluster status %s", node)
	s.ExpectOutput("n1", "cluster certificates %s", node)
	s.Run("cluster check --full %s", node)
	s.Run("backup %s --to xa.backup", node)
	s.ExpectOutput("xa", "backup show xa.backup")
	s.ExpectFailure("invalid: node n9 is not a voter", "cluster transfer %s --to n9", node)

	holder := sitetest.DIDPattern.FindString(s.Run("gate customer list --data gate -o json"))
	s.Run("gate invite --data gate")
	s.Run("gate invitation list --data gate")
	s.Run("gate block --data gate %s", holder)
	s.ExpectFailure("blocked", "vault put purchases deleted")
	s.Run("gate unblock --data gate %s", holder)
	s.Run("vault put purchases deleted")
	s.Run("gate rotate-secret --data gate")
	s.Run("gate backup --data gate --to gate.backup")
	s.ExpectFailure("never had a folder", "gate customer show --data gate %s", connector.Company)

	const config = "--config connector/connector.yaml"
	keys := "http://" + sitetest.ReplaceIPWithLocalhost(connector.Public) + "/keys"
	before := s.AwaitResponseContaining(keys, "kid")
	s.Run("connector rotate-keys %s", config)
	if after := s.AwaitResponseContaining(keys, "kid"); after == before {
		t.Errorf("the connector has the same keys after rotate-keys: %s", after)
	}
	s.Run("connector backup %s --to connector.backup", config)
	s.Run("connector restore %s --data restored connector.backup", config)
}
