//go:build e2e

package released_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// The commands of an old release work against today's node. fill creates the records, among them Alice's passport, which was
// recovered from a theft and has a vault whose endpoint has changed.
func TestReleasedClientWorksWithCurrentNode(t *testing.T) {
	forReleases(t, func(t *testing.T, s *site) {
		s.dcann = s.current
		url := s.oneNode()
		s.dcann = s.old
		r := s.fill(func() {})
		s.expectOutput("recover", "watch --until-now %s", r.alice)
		s.expectOutput("DataVault", "resolve --document %s", r.alice)
		s.expectOutput("https://new.vault.example/s/1/", "resolve %s %s", r.vault, r.alice)
		s.expectOutput("n1", "cluster status --admin unix:xa/n1/data/admin.sock")
		if s.releaseAtLeast("2f6334b") {
			s.save("trust.txt", s.run("trust"))
			s.expectOutput("proved", "resolve --trust trust.txt %s", r.alice)
			s.run("audit --trust trust.txt --data auditor --once %s", url)
		}
		s.expectRegistryWorks(r)
	}, first, last)
}

// A rolling upgrade from an old release loses no acknowledged write, and preserves the answers about existing records.
func TestThreeNodesUpgradeUnderWrites(t *testing.T) {
	forReleases(t, func(t *testing.T, s *site) {
		urls := s.initCluster("xa", 3)
		nodes := []string{"xa/n1", "xa/n2", "xa/n3"}
		s.env = append(s.env, "DCANN_REGISTRY="+urls[0])
		for _, node := range nodes {
			s.serve(node)
		}

		s.awaitHealthy(urls)
		r := s.fill(func() {})
		answers := s.answers(urls[0], r)
		w := s.startWriter(urls)
		w.awaitMoreWrites()

		s.dcann = s.current
		for i, node := range nodes {
			s.stopServer(node, syscall.SIGTERM)
			s.serve(node)
			s.awaitHealthy(urls)
			w.awaitMoreWrites()
			if i == 0 { // today's release leads released nodes, whichever led before
				s.await(func() error { return s.ensureLeader("n1") })
				w.awaitMoreWrites()
			}
			s.run("cluster check --admin unix:xa/n1/data/admin.sock")
		}

		for _, program := range []string{s.old, s.current} { // until the level rises, a node can go back
			s.dcann = program
			s.stopServer("xa/n3", syscall.SIGTERM)
			s.serve("xa/n3")
			s.dcann = s.current
			s.awaitHealthy(urls)
			w.awaitMoreWrites()
		}

		// Finish the upgrade by raising the cluster version.
		s.raiseLevel()
		w.awaitMoreWrites()
		ids := w.stop()
		for _, url := range urls {
			s.expectPreserved(url, answers, s.answers(url, r))
			s.run("resolve --registry %s %s", url, strings.Join(ids, " ")) // fails unless it finds all
		}
		s.expectRegistryWorks(r)
	}, first, unmarked, last)
}

// overview returns the output of dcann cluster status at n1.
func (s *site) overview() (o wire.Overview, err error) {
	out, err := s.try("cluster status --admin unix:xa/n1/data/admin.sock -o json")
	return o, errors.Join(err, json.Unmarshal([]byte(out), &o))
}

// awaitHealthy waits until all nodes are ready, and n1 reports them as healthy voters.
func (s *site) awaitHealthy(urls []string) {
	s.t.Helper()
	for _, url := range urls {
		s.awaitText(url+"/readyz", "")
	}
	s.await(func() error {
		o, err := s.overview()
		if len(o.Nodes) != len(urls) || slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool { return !n.Healthy || !n.Voter }) {
			return fmt.Errorf("%+v, %v: expected %d healthy voters", o, err, len(urls))
		}
		return err
	})
}

// ensureLeader returns nil if the node leads. Otherwise it asks for that.
func (s *site) ensureLeader(name string) error {
	if o, err := s.overview(); err != nil || o.Leader == name {
		return err
	}
	_, err := s.try("cluster transfer --admin unix:xa/n1/data/admin.sock --to %s", name)
	return errors.Join(fmt.Errorf("%s does not lead", name), err)
}

// raiseLevel raises the cluster version to the newest. It repeats the command until the leader has heard from each member.
func (s *site) raiseLevel() {
	s.t.Helper()
	s.await(func() error {
		out, refusal := s.try("cluster upgrade --admin unix:xa/n1/data/admin.sock")
		if o, err := s.overview(); err != nil || o.Level != state.MaxLevel {
			return fmt.Errorf("level %d, %v: expected %d; upgrade said: %s %v", o.Level, err, state.MaxLevel, out, refusal)
		}
		return refusal
	})
}

// A writer creates passports without a pause, at each node in turn.
type writer struct {
	s            *site
	acknowledged atomic.Int64
	stop         func() []string // ends the writer, and returns the identifiers
}

func (s *site) startWriter(urls []string) *writer {
	var clients []*client.Client
	for i := range urls {
		c, err := client.New(strings.Join(slices.Concat(urls[i:], urls[:i]), ","), client.Options{Retry: stepTimeout})
		s.must(err)
		s.t.Cleanup(c.Close)
		clients = append(clients, c)
	}

	w := &writer{s: s}
	stop := make(chan struct{})
	var ids []string
	var done sync.WaitGroup
	done.Go(func() {
		for {
			id, err := create(s.t.Context(), clients[len(ids)%len(clients)])
			if err != nil {
				if s.t.Context().Err() == nil {
					s.t.Errorf("a write failed although it was tried again: %v", err)
				}
				return
			}

			ids = append(ids, string(id))
			w.acknowledged.Add(1)
			select {
			case <-time.After(20 * time.Millisecond): // leaves processor time to the nodes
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
	s.t.Cleanup(func() { w.stop() })
	return w
}

// awaitMoreWrites waits until each node was given further writes, and these are acknowledged.
func (w *writer) awaitMoreWrites() {
	w.s.t.Helper()
	want := w.acknowledged.Load() + 10
	w.s.await(func() error {
		if w.acknowledged.Load() < want {
			return errors.New("no more writes are acknowledged")
		}
		return nil
	})
}

// newCreateOp returns the create of a passport in xa.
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
