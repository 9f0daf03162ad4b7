//go:build e2e

package released_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
)

// The previous release's commands work against a current node. s.fill creates the records. They include Alice's passport, which
// was recovered after a theft, and her vault, whose endpoint has changed.
func TestPreviousReleaseClientWorksWithCurrentNode(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	s.Program = s.current
	url := s.StartSingleNode()
	s.Program = s.old
	r := s.fill(func() {})
	s.ExpectOutput("recover", "watch --until-now %s", r.alice)
	s.ExpectOutput("DataVault", "resolve --document %s", r.alice)
	s.ExpectOutput("https://new.vault.example/s/1/", "resolve %s %s", r.vault, r.alice)
	s.ExpectOutput("n1", "cluster status --admin unix:xa/n1/data/admin.sock")

	s.WriteFile("trust.txt", s.Run("trust"))
	s.ExpectOutput("proved", "resolve --trust trust.txt %s", r.alice)
	s.Run("audit --trust trust.txt --data auditor --once %s", url)
	s.expectRegistryWorks(r)
}

// A rolling upgrade from the previous release, and the downgrade of one node, lose no acknowledged write and change no response
// for an existing record.
func TestRollingUpgradeLosesNoAcknowledgedWrite(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	urls := s.InitCluster("xa", 3)
	nodes := []string{"xa/n1", "xa/n2", "xa/n3"}
	s.Env = append(s.Env, "DCANN_REGISTRY="+urls[0])
	for _, node := range nodes {
		s.StartNode(node)
	}

	s.AwaitHealthy(urls)
	r := s.fill(func() {})
	answers := s.lookupResponses(urls[0], r)
	w := s.startWriter(urls)
	w.awaitMoreWrites()

	s.Program = s.current
	for i, node := range nodes {
		s.StopServer(node, syscall.SIGTERM)
		s.StartNode(node)
		s.AwaitHealthy(urls)
		w.awaitMoreWrites()
		if i == 0 { // make the upgraded node the leader, while the others still run the old release
			s.RetryUntilOK(func() error { return s.TryMakeLeader("n1") })
			w.awaitMoreWrites()
		}
		s.Run("cluster check --admin unix:xa/n1/data/admin.sock")
	}

	for _, program := range []string{s.old, s.current} { // a node can downgrade until the cluster version is raised
		s.Program = program
		s.StopServer("xa/n3", syscall.SIGTERM)
		s.StartNode("xa/n3")
		s.Program = s.current
		s.AwaitHealthy(urls)
		w.awaitMoreWrites()
	}

	s.raiseClusterVersion()
	w.awaitMoreWrites()
	ids := w.stop()
	for _, url := range urls {
		s.ExpectJSONSuperset(url, answers, s.lookupResponses(url, r))
		s.expectResolves(url, ids)
	}
	s.expectRegistryWorks(r)
}

// Nodes of both releases reject a Raft entry with a bad signature, so their states do not diverge.
func TestOldAndNewNodesBothRejectBadSignature(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	s.current = proc.DcannBinaryPath(t, "chaos")
	s.Env = append(s.Env, "DCANN_CHAOS_SPOIL="+s.Path("spoil"))
	urls := s.InitCluster("xa", 3)
	nodes := []string{"xa/n1", "xa/n2", "xa/n3"}
	for _, node := range nodes {
		s.StartNode(node)
	}
	s.AwaitHealthy(urls)
	w := s.startWriter(urls)

	leader, err := client.New(urls[0], client.Options{})
	s.Must(err)
	defer leader.Close()
	submitDamaged := func() error {
		s.RetryUntilOK(func() error { return s.TryMakeLeader("n1") })
		op, err := newCreateOp(testkit.Key())
		s.Must(err)
		s.WriteFile("spoil", "damage "+string(op.Bytes()))
		_, err = leader.Submit(t.Context(), op.Bytes())

		w.awaitMoreWrites()
		s.ExpectOutput("equal: hashes of 3 nodes", "cluster check --admin unix:xa/n1/data/admin.sock")
		return err
	}

	s.Program = s.current
	for i, node := range nodes {
		s.StopServer(node, syscall.SIGTERM)
		s.StartNode(node)
		s.AwaitHealthy(urls)
		if err := submitDamaged(); !errors.Is(err, registry.Unavailable) {
			t.Errorf("a damaged write after the upgrade of %s: got %v, want a refusal", node, err)
		}
		s.AwaitResponseContaining(urls[0]+"/metrics", fmt.Sprintf("dcann_raft_bad_signatures_total %d\n", i+1))
	}
	s.expectResolves(urls[2], w.stop())
}

// expectResolves checks that the node at url resolves all of ids. It first waits for the last one, since a follower may lag.
func (s *site) expectResolves(url string, ids []string) {
	s.T.Helper()
	s.AwaitResponseContaining(url+"/v1/records/"+ids[len(ids)-1]+"?consistency=linearizable", "")
	s.Run("resolve --registry %s %s", url, strings.Join(ids, " "))
}

// raiseClusterVersion raises the cluster version to the newest. It repeats the command until the leader has heard from each
// member.
func (s *site) raiseClusterVersion() {
	s.T.Helper()
	s.RetryUntilOK(func() error {
		out, refusal := s.TryRun("cluster upgrade --admin unix:xa/n1/data/admin.sock")
		if o, err := s.ClusterStatus(); err != nil || o.ClusterVersion != state.MaxClusterVersion {
			return fmt.Errorf("cluster version %d, %v: expected %d; upgrade said: %s %v",
				o.ClusterVersion, err, state.MaxClusterVersion, out, refusal)
		}
		return refusal
	})
}

// A writer continuously creates passports, rotating through the nodes.
type writer struct {
	s            *site
	acknowledged atomic.Int64
	stop         func() []string // stops the writer, and returns the created identifiers
}

func (s *site) startWriter(urls []string) *writer {
	var clients []*client.Client
	for i := range urls {
		c, err := client.New(strings.Join(slices.Concat(urls[i:], urls[:i]), ","), client.Options{Retry: sitetest.Timeout})
		s.Must(err)
		s.T.Cleanup(c.Close)
		clients = append(clients, c)
	}

	w := &writer{s: s}
	stop := make(chan struct{})
	var ids []string
	var done sync.WaitGroup
	done.Go(func() {
		for {
			id, err := create(s.T.Context(), clients[len(ids)%len(clients)])
			if err != nil {
				if s.T.Context().Err() == nil {
					s.T.Errorf("a write failed although it was tried again: %v", err)
				}
				return
			}

			ids = append(ids, string(id))
			w.acknowledged.Add(1)
			select {
			case <-time.After(20 * time.Millisecond): // leaves CPU time for the nodes
			case <-stop:
				return
			}
		}
	})

	w.stop = sync.OnceValue(func() []string {
		close(stop)
		done.Wait()
		return ids
	})
	s.T.Cleanup(func() { w.stop() })
	return w
}

// awaitMoreWrites waits until ten more writes are acknowledged, which is enough to reach every node.
func (w *writer) awaitMoreWrites() {
	w.s.T.Helper()
	want := w.acknowledged.Load() + 10
	w.s.RetryUntilOK(func() error {
		if w.acknowledged.Load() < want {
			return errors.New("no more writes are acknowledged")
		}
		return nil
	})
}

// newCreateOp returns an operation that creates a passport in country xa.
func newCreateOp(key jws.PrivateKey) (*registry.Operation, error) {
	record := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}, Strands: registry.PadStrands(nil)}
	return registry.Content{Act: registry.Create, Country: "xa", Iat: time.Now().Unix(), Record: record}.Sign(key)
}

func create(ctx context.Context, c *client.Client) (registry.ID, error) {
	op, err := newCreateOp(testkit.Key())
	if err != nil {
		return "", err
	}
	_, err = c.Submit(ctx, op.Bytes())
	return op.ID, err
}

// During an upgrade, both releases publicly report why a peer is unreachable, but omit the details meant for the operator.
func TestBothReleasesExplainWhyPeerIsUnreachable(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	urls := s.InitCluster("xa", 3)
	programs := []string{s.old, s.current}
	for i, program := range programs {
		s.Program = program
		s.StartNode(fmt.Sprintf("xa/n%d", i+1))
	}
	for _, url := range urls[:2] {
		s.awaitCause(url, "n3 (connection refused)")
	}

	s.StartNode("xa/n3")
	s.AwaitHealthy(urls)

	// For each release, start a node that has not joined the cluster. Members of both releases must reject these nodes.
	const unknown = " (it does not know this node as a member)"
	for i, program := range programs {
		s.Program = program
		public := s.FreeAddress()
		s.Run("cluster init --dir xa --add n%d=%s,%s", i+4, s.FreeAddress(), public)
		s.StartNode(fmt.Sprintf("xa/n%d", i+4))
		s.awaitCause("http://"+public, "n1"+unknown+", n2"+unknown)
	}

	s.StopServer("xa/n3", syscall.SIGKILL)
	for _, url := range urls[:2] {
		s.awaitCause(url, "n3 (connection refused)")
	}
}

// operatorDetails matches text that must not appear in a public response.
var operatorDetails = regexp.MustCompile(`details:|127\.\d+\.\d+\.\d+|/site-|cannot be reached at|it refused`)

// awaitCause waits until the node's /readyz contains want. The test fails if any response matches operatorDetails.
func (s *site) awaitCause(url, want string) {
	s.T.Helper()
	s.RetryUntilOK(func() error {
		_, body, err := sitetest.Get(url + "/readyz")
		if operatorDetails.MatchString(body) {
			s.T.Fatalf("%s/readyz shows an operator's details: %s", url, body)
		}
		if err == nil && !strings.Contains(body, want) {
			err = fmt.Errorf("%s/readyz says %s, want %q", url, body, want)
		}
		return err
	})
}
