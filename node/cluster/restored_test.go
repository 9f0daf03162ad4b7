package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// backup returns a backup of the leader, taken while the leader runs.
func (f *fleet) backup() []byte {
	f.t.Helper()
	backup, err := f.settled().Backup(inTime(f.t), false)
	if err != nil {
		f.t.Fatal(err)
	}
	data, err := io.ReadAll(backup)
	if err := backup.Close(); err != nil {
		f.t.Error(err)
	}
	if err != nil || int64(len(data)) != backup.Size() {
		f.t.Fatalf("%d bytes of %d: %v", len(data), backup.Size(), err)
	}
	return data
}

// onDisk gives a stopped node an empty directory on the real disk. Restore needs one.
func (s *server) onDisk() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dir, s.fs = s.f.t.TempDir(), nil
}

// restore restores a backup to the directory of a stopped node.
func (s *server) restore(ctx context.Context, r io.Reader) error {
	_, err := Restore(ctx, s.config(s.dir), s.dir, r, s.f.founders, nil, nil)
	return err
}

// A backup of a running registry is restored as a registry of one node, and as one of three.
func TestABackupIsRestored(t *testing.T) {
	t.Parallel()
	for _, count := range []int{1, 3} {
		runInBubble(t, fmt.Sprint(count), func(t *testing.T) {
			f := startCluster(t, 3, nil)
			all := f.fill("n3", 10)
			data := f.backup()
			f.halt()
			g := newFleet(t, count, newNet(), nil)
			for _, s := range g.servers {
				s.onDisk()
				bad := bytes.Clone(data)
				bad[len(bad)/2] ^= 1
				for what, r := range map[string]io.Reader{"altered": bytes.NewReader(bad), "truncated": bytes.NewReader(data[:len(data)-1]), "too long": bytes.NewReader(append(bytes.Clone(data), 0))} {
					if err := s.restore(inTime(t), r); err == nil {
						t.Errorf("an archive that is %s was taken", what)
					}
				}
				if err := s.restore(inTime(t), bytes.NewReader(data)); err != nil {
					t.Fatal(err)
				}
				if err := s.restore(inTime(t), bytes.NewReader(data)); err == nil {
					t.Error("restored over data")
				}
				s.start()
			}
			p, op := create()
			g.write("n1", op)
			for _, s := range g.servers {
				g.mustHold(s.name, append(all[:len(all):len(all)], p)...)
			}
			g.mustAgree()

			// Only the first start needs all nodes. Later a majority begins without the rest.
			for _, s := range g.servers {
				s.halt()
			}
			for _, s := range g.servers[:count/2+1] {
				s.start()
			}
			p, op = create()
			g.write("n1", op)
			g.mustHold("n1", append(all[:len(all):len(all)], p)...)
		})
	}
}

// A member of a running registry was restored from a backup. It has forgotten what it acknowledged since, so
// it must not vote. When it is wiped, it is admitted again.
func TestAMemberThatWasRestoredAloneDoesNotVote(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.fill("n1", 20)
		data := f.backup()
		all = append(all, f.fill("n2", 5)...) // n3 acknowledges these, and will forget them
		n3 := f.server("n3")
		f.mustHold("n3", all...)
		n3.halt()
		n3.onDisk()
		if err := n3.restore(inTime(t), bytes.NewReader(data)); err != nil {
			t.Fatal(err)
		}
		n3.start()
		testkit.Eventually(t, "n3 gives up", func() bool { return n3.err() != nil })
		if err := n3.err(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "empty its data directory") {
			t.Fatalf("n3 ended with %v, expected an error of kind invalid that says what to do", err)
		}
		n3.halt()
		n3.onDisk()
		n3.start()
		f.mustHold("n3", all...)
		f.mustAgree()
	})
}

// A restored registry begins only when all its nodes are restored. A node that is restored a second time is
// not the one with which the others began, although the backup is the same. So it gives up.
func TestARestoredRegistryBeginsTogether(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.fill("n1", 10)
		data := f.backup()
		g := newFleet(t, 3, newNet(), nil)
		again := func(s *server) {
			t.Helper()
			s.onDisk()
			if err := s.restore(inTime(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
		}
		n1, n2, n3 := g.servers[0], g.servers[1], g.servers[2]
		again(n1)
		again(n2)
		n3.onDisk()
		n3.start() // without data: it must not found a registry either
		waits := func(s *server, what string) bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			return strings.Contains(s.waiting, what)
		}
		testkit.Eventually(t, "all wait", func() bool {
			return waits(n1, "n3 (it has no data") && waits(n2, "n3 (it has no data") && waits(n3, "a leader of the cluster that")
		})
		for _, s := range g.servers {
			if s.node() != nil {
				t.Fatalf("%s runs Raft before n3 has the backup too", s.name)
			}
		}
		n3.halt()
		again(n3)
		_, op := create()
		g.write("n3", op)
		for _, s := range g.servers {
			g.mustHold(s.name, all...)
		}
		n2.halt()
		again(n2)
		testkit.Eventually(t, "n2 gives up", func() bool { return n2.err() != nil })
		if err := n2.err(); !errors.Is(err, registry.Invalid) {
			t.Errorf("n2, restored once more, ended with %v", err)
		}
	})
}

// Former bug: two nodes that were restored from different backups waited for each other. Each was told that
// the other goes on without the backup.
func TestNodesRestoredFromDifferentBackupsSaySo(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		f.fill("n1", 3)
		backups := [][]byte{f.backup()}
		f.fill("n1", 3)
		backups = append(backups, f.backup())
		g := newFleet(t, 2, newNet(), nil)
		for i, s := range g.servers {
			s.onDisk()
			if err := s.restore(inTime(t), bytes.NewReader(backups[i])); err != nil {
				t.Fatal(err)
			}
			s.start()
		}
		said := func() error { return errors.Join(g.servers[0].err(), g.servers[1].err()) }
		testkit.Eventually(t, "one gives up", func() bool { return said() != nil })
		if err := said(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "from different backups") {
			t.Errorf("it ended with %v", err)
		}
	})
}

// n5 was restored with the others, and is late to begin. Meanwhile n1 lost its data and was admitted again,
// so it knows nothing of the backup. That is no reason to refuse n5, as long as another node counts on it.
func TestWhoIsLateToBeginIsCountedOnByOthers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		all := f.fill("n1", 5)
		data := f.backup()
		network := newNet()
		var late atomic.Bool
		late.Store(true)
		network.onCall = func(from, _, _ string, _ []byte) error {
			if from == "n5" && late.Load() {
				return errors.New("connection refused")
			}
			return nil
		}
		g := newFleet(t, 5, network, nil)
		for _, s := range g.servers {
			s.onDisk()
			if err := s.restore(inTime(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
		}
		n1, n5 := g.server("n1"), g.server("n5")
		p, op := create()
		for _, s := range g.servers[:4] {
			testkit.Eventually(t, s.name+" begins", func() bool { return s.node() != nil })
		}
		g.write("n2", op)
		n1.halt()
		n1.onDisk()
		n1.start()
		g.mustHold("n1", append(all, p)...)
		late.Store(false)
		testkit.Eventually(t, "n5 begins", func() bool { return n5.node() != nil || n5.err() != nil })
		if err := n5.err(); err != nil {
			t.Fatalf("n5 ended with %v, although the others count on it", err)
		}
		g.mustHold("n5", append(all, p)...)
	})
}

// A backup may be older than the time after which a clock is doubted.
func TestAnOldBackupIsNoReasonToDoubtTheClock(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		f.fill("n1", 1)
		data := f.backup()
		for _, tt := range []struct {
			later time.Duration
			right bool
		}{{40 * day, true}, {-time.Hour, false}} {
			machine := wrongBy(tt.later)
			g := newFleet(t, 1, newNet(), func(_ string, c *Config) { c.Clock = machine })
			s := g.servers[0]
			s.onDisk()
			if err := s.restore(inTime(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
			testkit.Eventually(t, "it begins", func() bool { return s.node() != nil })
			if !tt.right {
				testkit.Eventually(t, "a clock that is behind the backup is doubted", func() bool {
					return s.node().Clock().Doubt != ""
				})
				continue
			}
			testkit.Eventually(t, "it writes", func() bool { return s.node().canWrite(t, tt.later) })
		}
	})
}
