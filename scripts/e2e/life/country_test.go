//go:build e2e && linux

package life

import (
	"context"
	"fmt"
	"hash/fnv"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

const (
	recoveryWindow = 3 * time.Second
	memoryLimit    = 384 << 20 // the minimum that docs/reference/sizing.md allows
	roundTrip      = 150 * time.Millisecond
	oldPassports   = 2000 // created at the start, so that a snapshot transfer takes time
)

// country holds all servers of a test run. All its methods except country.must are safe for concurrent use.
type country struct {
	*fleet.Fleet
	schedule

	t     *testing.T
	ctx   context.Context // cancelled at the first failure
	abort context.CancelFunc
	began time.Time

	site        *sitetest.Site
	replicaLink *link       // from the voters to the replica
	joined      atomic.Bool // whether the replica has caught up
	cosigners   []*cosigner
	transport   *http.Transport

	// filledIndex is the Raft index that the first node had applied once the old passports were created.
	filledIndex uint64
}

// newCountry starts the voters, the witness and the auditor. The replica joins later.
func newCountry(t *testing.T, periods schedule) *country {
	c := &country{schedule: periods, t: t, transport: &http.Transport{MaxIdleConnsPerHost: 32}}
	c.site = sitetest.NewWithDefaultSettings(t, sitetest.BinaryPath(t))
	c.site.Env = append(c.site.Env, "DCANN_PROOF_WAIT=0")
	c.ctx, c.abort = context.WithCancel(t.Context())
	c.began = time.Now()
	c.logf("the seed is %d", *seed)

	c.cosigners = []*cosigner{newCosigner(c, "witness"), newCosigner(c, "audit")}
	c.makeFleet()
	for _, n := range c.VoterNodes() {
		c.must(n.Start())
	}
	for _, s := range c.cosigners {
		s.start(c)
	}
	for _, n := range c.VoterNodes() {
		c.must(c.awaitReady(n))
	}

	c.site.Run("bench fill --registry %s -n %d --conns 1 --ids ids", c.Nodes()[0].URL(), oldPassports)
	applied, err := c.metric(c.Nodes()[0], "dcann_raft_applied_index")
	c.must(err)
	c.filledIndex = uint64(applied)

	c.logf("the country is founded")
	return c
}

// makeFleet configures the nodes, and puts the slow link in front of the replica. It starts none of them.
func (c *country) makeFleet() {
	witnesses := c.site.Path("witnesses.txt")
	c.must(os.WriteFile(witnesses, []byte(quorumOf(c.cosigners)), 0o600))

	c.Fleet = fleet.New(c.site, fleet.Config{
		MemoryBytes: memoryLimit,
		Log:         slog.New(slog.NewTextHandler(c.t.Output(), nil)),
		Init: []string{
			"--recovery-window", recoveryWindow.String(),
			"--witnesses", witnesses,
			"--set", "data=" + c.site.Path("{node}/data"),
			"--set", "election-timeout=" + (10 * roundTrip).String(),
			"--set", "scrub-every=" + c.scrubEvery.String(),
		},
		// Use environment variables, because an older release ignores unknown variables. The Raft log gets its default size
		// limit, which is so large that only an erasure scrub truncates the log.
		Env: []string{"DCANN_ERASE_WITHIN=" + c.eraseWithin.String(), "DCANN_LOG_BYTES=256MiB"},
	})
	c.site.Accreditation = filepath.Join(c.ClusterDir(), "accreditation.pem")

	replica := c.Replica()
	farEnd := testkit.FreeAddress(c.t)
	replica.Env = []string{"DCANN_NODE_LISTEN=" + farEnd, "DCANN_NODE_ADDRESS=" + replica.Address}
	c.replicaLink = newLink(c.t, replica.Address, farEnd, roundTrip/2)
}

func (c *country) trustFile() string { return filepath.Join(c.ClusterDir(), "trust.txt") }

func (c *country) logf(format string, args ...any) {
	fmt.Fprintf(c.t.Output(), "%s  %s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

// The method check ends the run if err is not nil. Only the first error is reported, since it causes others.
func (c *country) check(err error) {
	c.t.Helper()
	if err != nil && c.ctx.Err() == nil {
		c.abort()
		c.t.Errorf("%s  %v", time.Now().Format(time.TimeOnly), err)
	}
}

// must is like c.check, but also stops the test if the run has failed. Only the test's own goroutine may call it.
func (c *country) must(err error) {
	c.t.Helper()
	c.check(err)
	if c.t.Failed() {
		c.t.FailNow()
	}
}

// await retries the callback until it succeeds. The timeout is generous, and only guards against a hang.
func (c *country) await(try func() error) error { return poll(c.ctx, testkit.WaitTimeout, try) }

func (c *country) awaitReady(n *fleet.Node) error {
	return c.await(testkit.ConditionAsErrorFunc(n.Name+" is ready", func() bool { return n.IsReady(c.ctx) }))
}

// awaitLeader polls the voters until one reports that it is the leader. It does not use Fleet.LeaderAndTerm, whose timeout is
// designed for frozen nodes and is too short for a busy machine.
func (c *country) awaitLeader() (leader *fleet.Node, term uint64, err error) {
	err = c.await(testkit.ConditionAsErrorFunc("a leader", func() bool {
		for _, n := range c.VoterNodes() {
			overview, err := n.ClusterOverview(c.ctx)
			if err == nil && overview.Leader == n.Name {
				leader = n
				term = overview.Term
				return true
			}
		}
		return false
	}))
	return leader, term, err
}

// client returns a client that tries the given nodes in order.
func (c *country) client(nodes ...*fleet.Node) (*client.Client, error) {
	return client.New(registryFlag(nodes), client.Options{Transport: c.transport, Retry: time.Minute})
}

// metric returns the value of the first sample with this name in a node's metrics.
func (c *country) metric(n *fleet.Node, name string) (float64, error) {
	web := http.Client{Transport: c.transport, Timeout: testkit.WaitTimeout}
	response, err := web.Get(n.URL() + "/metrics")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}

	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+"{") {
			fields := strings.Fields(line)
			return strconv.ParseFloat(fields[len(fields)-1], 64)
		}
	}
	return 0, fmt.Errorf("%s has no metric %s", n.Name, name)
}

func urls(nodes []*fleet.Node) []string {
	var list []string
	for _, n := range nodes {
		list = append(list, n.URL())
	}
	return list
}

func registryFlag(nodes []*fleet.Node) string { return strings.Join(urls(nodes), ",") }

// newRandom returns a random source for one actor. Its values depend only on -seed and the actor's name, not on other actors.
func newRandom(actor string) *rand.Rand {
	hash := fnv.New64()
	hash.Write([]byte(actor))
	return rand.New(rand.NewPCG(*seed, hash.Sum64()))
}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }

func shuffled[T any](random *rand.Rand, list []T) []T {
	var result []T
	for _, i := range random.Perm(len(list)) {
		result = append(result, list[i])
	}
	return result
}

// poll wraps testkit.PollUntilOK with a longer pause between attempts, to add little load to the nodes.
func poll(ctx context.Context, patience time.Duration, try func() error) error {
	return testkit.PollUntilOK(ctx, patience, func() error {
		err := try()
		if err != nil {
			timeutil.Sleep(ctx, 100*time.Millisecond)
		}
		return err
	})
}
