package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// The method backup takes an online backup of the leader, and returns the backup's bytes.
func (f *fleet) backup() []byte {
	f.t.Helper()
	backup, err := f.waitSettled().Backup(timeoutContext(f.t), false)
	if err != nil {
		f.t.Fatal(err)
	}

	data, err := io.ReadAll(backup)
	if err := backup.Close(); err != nil {
		f.t.Error(err)
	}
	if err != nil || int64(len(data)) != backup.Size() {
		f.t.Fatalf("read %d bytes of the backup, want %d: %v", len(data), backup.Size(), err)
	}
	return data
}

// onDisk gives a stopped server an empty data directory on the real disk, which Restore requires.
func (s *server) onDisk() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dir, s.fs = s.f.t.TempDir(), nil
}

// The method restore unpacks a backup into the directory of a stopped node.
func (s *server) restore(ctx context.Context, r io.Reader) error {
	_, err := Restore(ctx, s.config(s.dir), s.dir, r, s.f.founders, fsm.RestoreOptions{})
	return err
}

// A restore that omits a write shifts all later log positions. The old and new timelines therefore share only the entries before
// the omitted write, and a cursor past that point would refer to a different entry.
func TestTimelinesDivergeAtWriteOmittedByRestore(t *testing.T) {
	t.Parallel()
	runInBubble(t, "restore", func(t *testing.T) {
		f := startCluster(t, 1, nil)
		f.createPassports("n1", 5)
		data := f.backup()
		f.halt()

		var shared fsm.HistoryPrefix
		var ended uint64
		leaveOut := func(draft *fsm.RestoringState, h archive.Header) error {
			shared = fsm.HistoryPrefix{Position: h.Position - 3, Index: h.Index - 3}
			draft.SharedPrefix = &shared
			ended = draft.Timelines().Current().Number
			return nil
		}

		restored := newFleet(t, 1, newNet(), nil)
		s := restored.servers[0]
		s.onDisk()
		_, err := Restore(t.Context(), s.config(s.dir), s.dir, bytes.NewReader(data), restored.founders, fsm.RestoreOptions{Prepare: leaveOut})
		if err != nil {
			t.Fatal(err)
		}
		s.start()

		leader := restored.waitSettled()
		if position, index, _ := leader.data.State.Timelines().SharedHistoryEnd(ended); position != shared.Position || index != shared.Index {
			t.Errorf("the timelines share the position %d and the index %d, want %+v", position, index, shared)
		}
		if leader.signer.EndedTimeline != ended {
			t.Errorf("the signer takes the timeline %d for ended, want %d", leader.signer.EndedTimeline, ended)
		}
	})
}

func TestBackupCanBeRestoredToOneOrThreeNodes(t *testing.T) {
	t.Parallel()
	for _, count := range []int{1, 3} {
		runInBubble(t, fmt.Sprint(count), func(t *testing.T) {
			f := startCluster(t, 3, nil)
			all := f.createPassports("n3", 10)
			data := f.backup()
			f.halt()
			restored := newFleet(t, count, newNet(), nil)
			for _, s := range restored.servers {
				s.onDisk()

				// Damaged archives are refused.
				bad := bytes.Clone(data)
				bad[len(bad)/2] ^= 1
				for what, r := range map[string]io.Reader{
					"altered":   bytes.NewReader(bad),
					"truncated": bytes.NewReader(data[:len(data)-1]),
					"too long":  bytes.NewReader(append(bytes.Clone(data), 0)),
				} {
					if err := s.restore(timeoutContext(t), r); err == nil {
						t.Errorf("restore of an archive that is %s: got nil, want an error", what)
					}
				}

				// The intact archive is restored, but only into an empty directory.
				if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
					t.Fatal(err)
				}
				if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err == nil {
					t.Error("restore over existing data: got nil, want an error")
				}
				s.start()
			}

			p, op := newPassport()
			restored.write("n1", op)
			for _, s := range restored.servers {
				restored.mustHavePassports(s.name, append(all[:len(all):len(all)], p)...)
			}
			restored.mustAgree()

			// Only the first start after a restore needs all nodes. Later, a majority can start without the rest.
			for _, s := range restored.servers {
				s.halt()
			}
			for _, s := range restored.servers[:count/2+1] {
				s.start()
			}

			p, op = newPassport()
			restored.write("n1", op)
			restored.mustHavePassports("n1", append(all[:len(all):len(all)], p)...)
		})
	}
}

// Each restored voter starts in a random Raft term. The test adds latency to the voter with the highest term, so that its replies
// arrive only after each election is decided. The other voters must adopt that highest term. Otherwise the slow voter would
// depose every leader that they elect.
func TestRestoredVotersElectStableLeaderDespiteLatency(t *testing.T) {
	const restores, maxElections = 30, 4
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		data := f.backup()
		f.halt()

		var elections []int
		for range restores {
			elections = append(elections, electionsAfterRestore(t, data))
		}
		t.Logf("elections: %v", elections)
		if most := slices.Max(elections); most > maxElections {
			t.Errorf("a restore needed %d elections, want at most %d", most, maxElections)
		}
	})
}

// electionsAfterRestore restores three voters, one of them a 50 ms round trip away. It returns the number of terms in which a
// leader was elected during the first 10 s.
func electionsAfterRestore(t *testing.T, backup []byte) int {
	var said operatorMessages
	f := newFleet(t, 3, newNet(), func(_ string, c *Config) { c.onEvent = said.add })
	defer f.halt()

	var far string
	var highest uint64
	for _, s := range f.servers {
		s.onDisk()
		if err := s.restore(t.Context(), bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		if term := s.storedTerm(); term > highest {
			far = s.name
			highest = term
		}
	}

	for _, s := range f.servers {
		if s.name != far {
			f.net.delay(s.name, far, 25*time.Millisecond)
			f.net.delay(far, s.name, 25*time.Millisecond)
		}
		s.start()
	}
	time.Sleep(10 * time.Second)

	said.mu.Lock()
	leaders := slices.DeleteFunc(slices.Clone(said.all), func(what string) bool { return !strings.Contains(what, "leads in term") })
	said.mu.Unlock()
	slices.Sort(leaders)
	count := len(slices.Compact(leaders))

	if n := f.server(far).node(); n == nil || n.CheckReady() != nil {
		t.Errorf("after %d elections, want the far voter ready: %s", count, f.server(far).describe())
	}
	return count
}

// storedTerm returns the Raft term of a stopped node.
func (s *server) storedTerm() uint64 {
	log, err := openQuickLog(filepath.Join(s.dir, "raft", raftlog.FileName))
	if err != nil {
		s.f.t.Fatal(err)
	}
	defer log.Close()

	term, err := log.GetUint64(raftlog.CurrentTermStoreKey)
	if err != nil {
		s.f.t.Fatal(err)
	}
	return term
}

// One member of a running registry is restored from a backup. The member has lost the entries that it acknowledged since that
// backup, so it must refuse to start rather than vote. After its data is wiped, the member is readmitted.
func TestRestoredMemberCannotStartInLiveCluster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.createPassports("n1", 20)
		data := f.backup()
		all = append(all, f.createPassports("n2", 5)...) // n3 acknowledges these writes, and loses them in the restore
		n3 := f.server("n3")
		f.mustHavePassports("n3", all...)

		n3.halt()
		n3.onDisk()
		if err := n3.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
			t.Fatal(err)
		}

		n3.start()
		testkit.Eventually(t, "n3 gives up", func() bool { return n3.err() != nil })
		if err := n3.err(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "empty its data directory") {
			t.Fatalf("n3 exited with %v, want an error of kind invalid that says what to do", err)
		}

		// With an empty directory, n3 is admitted again.
		n3.halt()
		n3.onDisk()
		n3.start()
		f.mustHavePassports("n3", all...)
		f.mustAgree()
	})
}

// A restored registry starts only when all its nodes have been restored. A node that is restored a second time must exit, even if
// the backup is the same, because the other nodes have recorded its first restore.
func TestRestoredClusterWaitsForAllNodes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.createPassports("n1", 10)
		data := f.backup()
		restored := newFleet(t, 3, newNet(), nil)
		restoreAndStart := func(s *server) {
			t.Helper()
			s.onDisk()
			if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
		}

		n1 := restored.servers[0]
		n2 := restored.servers[1]
		n3 := restored.servers[2]
		restoreAndStart(n1)
		restoreAndStart(n2)
		n3.onDisk()
		n3.start() // n3 has no data, and must not bootstrap a registry
		waits := func(s *server, what string) bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			return strings.Contains(s.waiting, what)
		}
		testkit.Eventually(t, "all wait", func() bool {
			return waits(n1, "n3 (it has no data") && waits(n2, "n3 (it has no data") && waits(n3, "a leader of the cluster that")
		})

		for _, s := range restored.servers {
			if s.node() != nil {
				t.Fatalf("%s runs Raft before n3 has the backup too", s.name)
			}
		}

		// Once n3 is restored too, the registry works.
		n3.halt()
		restoreAndStart(n3)
		_, op := newPassport()
		restored.write("n3", op)
		for _, s := range restored.servers {
			restored.mustHavePassports(s.name, all...)
		}

		// Restore n2 a second time.
		n2.halt()
		restoreAndStart(n2)
		testkit.Eventually(t, "n2 gives up", func() bool { return n2.err() != nil })
		if err := n2.err(); !errors.Is(err, registry.Invalid) {
			t.Errorf("n2, restored a second time, exited with %v, want Invalid", err)
		}
	})
}

// Nodes that were restored from different backups exit with an error that says so. Otherwise each would wait for the
// other forever.
func TestRestoreFromDifferentBackupsIsRefused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		f.createPassports("n1", 3)
		backups := [][]byte{f.backup()}
		f.createPassports("n1", 3)
		backups = append(backups, f.backup())
		restored := newFleet(t, 2, newNet(), nil)
		for i, s := range restored.servers {
			s.onDisk()
			if err := s.restore(timeoutContext(t), bytes.NewReader(backups[i])); err != nil {
				t.Fatal(err)
			}
			s.start()
		}

		exitErr := func() error { return errors.Join(restored.servers[0].err(), restored.servers[1].err()) }
		testkit.Eventually(t, "one gives up", func() bool { return exitErr() != nil })
		if err := exitErr(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "from different backups") {
			t.Errorf("the nodes exited with %v, want Invalid because of different backups", err)
		}
	})
}

// n5 is restored with the others, but starts late. Meanwhile n1 loses its data and is readmitted, so n1 has no record of the
// restore. n5 must still be allowed to start, because the other restored nodes still expect n5.
func TestRestoredNodeCanStartAfterOthersElectedLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		all := f.createPassports("n1", 5)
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

		restored := newFleet(t, 5, network, nil)
		for _, s := range restored.servers {
			s.onDisk()
			if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
		}

		n1 := restored.server("n1")
		n5 := restored.server("n5")
		p, op := newPassport()
		for _, s := range restored.servers[:4] {
			testkit.Eventually(t, s.name+" begins", func() bool { return s.node() != nil })
		}

		restored.write("n2", op)
		n1.halt()
		n1.onDisk()
		n1.start()
		restored.mustHavePassports("n1", append(all, p)...)

		late.Store(false)
		testkit.Eventually(t, "n5 begins", func() bool { return n5.node() != nil || n5.err() != nil })
		if err := n5.err(); err != nil {
			t.Fatalf("n5 exited with %v, although the others count on it", err)
		}
		restored.mustHavePassports("n5", append(all, p)...)
	})
}

// After a restore, a clock that is 40 days ahead of the backup is trusted, because backups may be old. A clock that is behind the
// backup is suspect.
func TestRestoreOfOldBackupCausesNoClockWarning(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		f.createPassports("n1", 1)
		data := f.backup()
		for _, tt := range []struct {
			later   time.Duration
			trusted bool
		}{{40 * day, true}, {-time.Hour, false}} {
			machine := clockAheadBy(tt.later)
			restored := newFleet(t, 1, newNet(), func(_ string, c *Config) { c.Clock = machine })
			s := restored.servers[0]
			s.onDisk()
			if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}

			s.start()
			testkit.Eventually(t, "the node begins", func() bool { return s.node() != nil })
			if !tt.trusted {
				testkit.Eventually(t, "a clock that is behind the backup is distrusted", func() bool {
					return s.node().ClockReport().Doubt != ""
				})
				continue
			}
			testkit.Eventually(t, "the node writes", func() bool { return s.node().canWrite(t, tt.later) })
		}
	})
}
