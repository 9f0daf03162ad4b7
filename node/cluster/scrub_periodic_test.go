package cluster

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// Settings of the erasure scrub, which removes erased data from a node's files. All sleeps in this file use virtual time.

const (
	scrubPeriod   = 4 * time.Second
	eraseDeadline = 15 * scrubPeriod
)

func withScrubbing(_ string, c *Config) {
	c.ScrubEvery = scrubPeriod
	c.EraseWithin = eraseDeadline
}

// closedPassport creates and deactivates a passport.
func (f *fleet) closedPassport() *passport {
	p, op := newPassport()
	f.write(f.leader().cfg.Name, op)
	deactivate := p.next(registry.Deactivate)
	f.write(f.leader().cfg.Name, deactivate)
	p.setHead(deactivate)
	return p
}

// erase erases a deactivated passport. The call takes one second, the length of the recovery window.
func (f *fleet) erase(p *passport) {
	f.t.Helper()
	if err := f.leader().eraseWhenFinal(p); err != nil {
		f.t.Fatal(err)
	}
}

// keepErasing erases one passport after another for about the duration d.
func (f *fleet) keepErasing(d time.Duration) {
	for began := time.Now(); time.Since(began) < d-time.Second; {
		f.erase(f.closedPassport())
	}
}

// filesWithKey returns the server's files that contain p's rotation key, either as the state stores it or inside an operation's
// encoded header.
func (s *server) filesWithKey(t *testing.T, p *passport) []string {
	header, _, _ := strings.Cut(p.next(registry.Erase).Message().Compact(), ".")
	found := filesWith(t, s.dir, []byte(header))

	// Table compression may replace a few characters of the key, so search for each quarter of the key separately.
	random := []byte(p.key.Public().Multikey())[8:]
	for quarter := range slices.Chunk(random, len(random)/4) {
		found = append(found, filesWith(t, s.dir, quarter)...)
	}

	slices.Sort(found)
	return slices.Compact(found)
}

// mustBeClean requires that no file has the key of p, and that no erasure is pending.
func (s *server) mustBeClean(t *testing.T, p *passport) {
	t.Helper()
	if found := s.filesWithKey(t, p); len(found) > 0 {
		t.Errorf("the erased key is still in %v", found)
	}
	if pending := s.node().Status().ErasurePending; pending != 0 {
		t.Errorf("%s says that an erasure has waited for %v, want none", s.name, pending)
	}
}

// Two scrub periods after an erasure, no file of any node holds the erased passport's key.
func TestErasedDataIsGoneAfterTwoScrubIntervals(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, withScrubbing)
		p := f.closedPassport()
		f.keepErasing(scrubPeriod) // ensures that an erasure scrub has just run
		f.erase(p)
		deadline := time.After(2 * scrubPeriod)

		// A restart neither delays the scrub nor resets the age of the pending erasure.
		time.Sleep(scrubPeriod / 2)
		restarted := f.server(f.followers(f.leader())[0])
		restarted.halt()
		restarted.start()
		f.waitSettled()
		if pending := restarted.node().Status().ErasurePending; pending < scrubPeriod/2 || len(restarted.filesWithKey(t, p)) == 0 {
			t.Errorf("after half a period: pending for %v with the key in %v, want at least half a period and a file",
				pending, restarted.filesWithKey(t, p))
		}

		<-deadline
		for _, s := range f.servers {
			s.mustBeClean(t, p)
		}
	})
}

// An erasure scrub truncates the Raft log, but a follower that is down for less than one scrub period can still catch up without
// a snapshot.
func TestScrubKeepsEntriesForLaggingFollower(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, withScrubbing)
		f.makeLeader("n1")
		f.keepErasing(scrubPeriod)

		for _, next := range []string{"n2", "n1", "n2"} {
			f.server("n3").halt()
			f.keepErasing(scrubPeriod - time.Second)
			f.makeLeader(next)
			f.server("n3").start()
			f.waitSettled()
		}

		if first := f.leader().logFirst(); first <= 1 {
			t.Errorf("the log begins at %d: no scrub has run", first)
		}
		if _, _, installed := f.server("n3").node().data.StateDir.InstalledSnapshotIndexAndTerm(); installed {
			t.Error("n3 needed a snapshot")
		}
	})
}

// An open backup pins a snapshot that contains erased data. The erasure scrub must fail with an error that names that backup. The
// snapshot must be removed before the EraseWithin deadline.
func TestErasureMeetsDeadlineDespiteUnfinishedBackup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 1, newNet(), nil, withScrubbing)
		p := f.closedPassport()
		n := f.leader()
		backup, err := n.Backup(t.Context(), false)
		if err != nil {
			t.Fatal(err)
		}

		f.erase(p)

		if err := n.ScrubErasedData(t.Context()); err == nil || !strings.Contains(err.Error(), "for a backup") {
			t.Errorf("a scrub beside a backup: got %v, want an error that names the snapshot", err)
		}
		time.Sleep(3 * scrubPeriod)
		if pending := n.Status().ErasurePending; pending < 3*scrubPeriod || len(f.server("n1").filesWithKey(t, p)) == 0 {
			t.Errorf("beside a backup the erasure has waited for %v, want %v and a file with the key", pending, 3*scrubPeriod)
		}

		time.Sleep(eraseDeadline * 2 / 3)
		f.server("n1").mustBeClean(t, p)
		if _, err := backup.WriteTo(io.Discard); err == nil {
			t.Error("the expired backup can be read")
		}
		if err := backup.Close(); err == nil || !strings.Contains(err.Error(), "erase-within") {
			t.Errorf("closing the expired backup: got %v, want the cause", err)
		}
	})
}

// With only 100 bytes free, the node warns that it cannot scrub. It scrubs as soon as there is space.
func TestErasureScrubWaitsForDiskSpaceAndWarns(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		disk := newSizedDisk(100)
		f := startClusterOn(t, 1, newNet(), nil, func(name string, c *Config) {
			withScrubbing(name, c)
			c.Disk = disk
		})

		warnings := func() string { return f.leader().ErasureScrubWarning() }
		p := f.closedPassport()
		f.erase(p)
		testkit.Eventually(t, "a warning", func() bool { return strings.Contains(warnings(), "erased data stays") })
		testkit.Eventually(t, "an error in the log", func() bool {
			return f.log.hasLine("level=ERROR", `msg="scrub failed"`, "component=cluster")
		})

		disk.free.Store(1 << 30)
		time.Sleep(2 * scrubPeriod)
		if !f.log.hasLine("level=INFO", `msg="scrub recovered"`, "component=cluster") {
			t.Error("the log does not say that the scrub has recovered")
		}
		f.server("n1").mustBeClean(t, p)
		if got := warnings(); got != "" {
			t.Errorf("with space again, the node warns: %s", got)
		}
	})
}

// While a backup is open, erasure scrubs keep the Raft log entries that follow the backup's index. They also keep those entries
// for a short time after the backup is closed.
func TestScrubRetainsRaftEntriesDuringBackup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, withScrubbing)
		n := f.leader()
		backup, err := n.Backup(t.Context(), false)
		if err != nil {
			t.Fatal(err)
		}

		next := backup.Header().Index + 1

		f.keepErasing(3 * scrubPeriod)
		if err := backup.Close(); err != nil {
			t.Fatal(err)
		}

		time.Sleep(scrubPeriod * 3 / 4)
		if first := n.logFirst(); first > next {
			t.Errorf("soon after the backup, the log begins at %d, want at most %d", first, next)
		}

		time.Sleep(scrubPeriod)
		if pending := n.Status().ErasurePending; pending != 0 {
			t.Errorf("two periods after the backup, an erasure has waited for %v, want none pending", pending)
		}
	})
}
