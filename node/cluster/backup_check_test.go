package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry/wire"
)

// backedUpFleet is three voters that share a fake backup destination, which stores only file names.
type backedUpFleet struct {
	*fleet
	said operatorMessages

	mu      sync.Mutex
	names   []string
	listErr error
}

func startBackedUpFleet(t *testing.T) *backedUpFleet {
	f := new(backedUpFleet)
	f.fleet = startClusterOn(t, 3, newNet(), nil, f.configure)
	f.createPassports("n1", 1)
	f.waitSettled()
	return f
}

func (f *backedUpFleet) configure(_ string, c *Config) {
	c.onEvent = f.said.add
	c.Runs = lastbackup.OpenUptimeHistory(filepath.Dir(c.Dir))
	c.ListBackups = func(context.Context, string, time.Time) ([]string, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		return slices.Clone(f.names), f.listErr
	}
}

func (f *backedUpFleet) setListError(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.listErr = err
}

// backUp adds the name of a change file for the named node. The file ends "ahead" entries beyond the node's applied index, as a
// file from a test restore can.
func (f *backedUpFleet) backUp(name string, ahead uint64) {
	f.t.Helper()
	time.Sleep(2 * time.Second) // file names have a resolution of one second
	n := f.server(name).node()
	timeline, err := n.BackupTimeline()
	if err != nil {
		f.t.Fatal(err)
	}

	file := fmt.Sprintf("changes-%s-%s-%s-1-%d-1.changes", backups.RegistrySeriesName(n.st.Policy().Country, name),
		time.Now().UTC().Format("20060102T150405Z"), timeline.ID, n.AppliedIndex()+ahead)
	f.mu.Lock()
	f.names = append(f.names, file)
	f.mu.Unlock()
	time.Sleep(2 * time.Second)
}

// mustBeHeld starts the named nodes, and checks that they are on hold because of their backups, and that no leader is elected.
func (f *backedUpFleet) mustBeHeld(names ...string) {
	f.t.Helper()
	for _, name := range names {
		f.server(name).start()
	}
	time.Sleep(time.Minute)

	for _, name := range names {
		n := f.server(name).node()
		if n == nil || n.leader() != "" || !strings.Contains(fmt.Sprint(n.CheckReady()), "dcann restore") {
			f.t.Fatalf("%s: want a node without a leader that advises a restore", f.server(name).describe())
		}
	}
}

// mustElectUnheld restarts only the nodes a and b, and checks that neither is put on hold, and that they accept a write.
func (f *backedUpFleet) mustElectUnheld(a, b string) {
	f.t.Helper()
	f.halt()
	holds := f.said.count(behindBackups)
	f.server(a).start()
	f.server(b).start()
	f.createPassports(a, 1)
	if f.said.count(behindBackups) != holds {
		f.t.Errorf("%s or %s was held", a, b)
	}
}

// rollBackUnseen creates a passport on n1 and n2 while n3 is down. It then stops all nodes, and rolls n2 back to before that
// write. It returns the passport that n2 lost.
func (f *backedUpFleet) rollBackUnseen() *passport {
	n2 := f.server("n2")
	f.halt()
	image := n2.copyDir()
	f.server("n1").start()
	n2.start()

	lost := f.createPassports("n1", 1)[0]
	f.mustHavePassports("n2", lost)
	f.backUp("n2", 0)
	f.halt()
	n2.moveTo(image)
	return lost
}

func TestRolledBackVoterIsDetectedFromBackups(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startBackedUpFleet(t)
		lost := f.rollBackUnseen()
		f.server("n3").start()
		f.mustBeHeld("n2")
		if _, err := f.server("n2").node().Backup(timeoutContext(t), true); !strings.Contains(fmt.Sprint(err), behindBackups) {
			t.Errorf("a stale backup: got %v, want a refusal", err)
		}

		// The hold survives a restart, even if the backup files have disappeared.
		f.server("n2").halt()
		f.names = nil
		f.mustBeHeld("n2")

		f.server("n1").start()
		f.mustHavePassports("n2", lost)
		f.waitForVote("n2")
		f.mustAgree()
		f.mustElectUnheld("n2", "n3")
	})
}

// Recover must not count a voter that is on hold towards a surviving majority. If it did, the operator could not recover the
// registry.
func TestRolledBackVoterDoesNotBlockRecovery(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startBackedUpFleet(t)
		f.rollBackUnseen()
		f.mustBeHeld("n2")
		f.recoverNode("n3")
	})
}

func (f *backedUpFleet) recoverNode(name string) {
	f.t.Helper()
	s := f.server(name)
	stateDir, err := s.stateDir(s.dir, s.fs)
	if err == nil {
		_, err = Recover(f.t.Context(), s.config(s.dir), stateDir, startup.RecoverOptions{})
	}
	if err != nil {
		f.t.Fatal(err)
	}
}

func TestRollbackCheckCanBeOverriddenWithoutLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startBackedUpFleet(t)
		for _, s := range f.servers {
			f.backUp(s.name, 1000)
		}
		f.halt()
		f.mustBeHeld("n1", "n2", "n3")

		for _, name := range []string{"n1", "n2"} {
			if err := f.server(name).node().OverruleObjection(wire.OverruleBackups); err != nil {
				t.Fatal(err)
			}
		}
		f.mustHavePassports("n3", f.createPassports("n1", 1)...)
		f.waitForVote("n3")
		f.mustAgree()

		// The operator has lifted n1's hold, and n3 was readmitted. Neither may be put on hold again, although both are still far
		// behind the backup files.
		f.mustElectUnheld("n1", "n3")
	})
}

// The leader has lost its majority, and has not noticed yet. The leader must not start demoting the voter that is on hold. If it
// did, lifting the hold would not restore the quorum.
func TestRollbackCheckCanBeOverriddenAfterQuorumLoss(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startBackedUpFleet(t)
		f.makeLeader("n1")
		f.backUp("n2", 1000)
		f.server("n3").halt()
		f.server("n2").halt()
		f.mustBeHeld("n2")

		if err := f.server("n2").node().OverruleObjection(wire.OverruleBackups); err != nil {
			t.Fatal(err)
		}
		f.createPassports("n2", 1)
	})
}

// In each case, a backup file is ahead of n2 or the backups cannot be listed, but n2 has not lost data. n2 and n3 must still
// elect a leader without n1.
func TestRollbackCheckAcceptsIntactVoter(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(f *backedUpFleet){
		"a shared bucket": func(f *backedUpFleet) {
			f.backUp("n2", 0)
			f.server("n2").halt()
			f.createPassports("n1", 3)
			f.backUp("n1", 0)
		},
		"a drill while it ran": func(f *backedUpFleet) {
			f.backUp("n2", 1000)
			f.server("n2").node().PutOnHoldIfBehindBackups(nil) // each backup job makes this call
		},
		"an unreachable bucket": func(f *backedUpFleet) {
			f.setListError(errors.New("connection refused"))
			f.mustElectUnheld("n1", "n2")
			if f.said.count("cannot list its backups") == 0 {
				f.t.Error("no node has warned")
			}
		},
		"reset and joined": func(f *backedUpFleet) {
			f.backUp("n2", 1000)
			f.rejoin("n2")
		},
		"restored": func(f *backedUpFleet) {
			data := f.backup()
			f.backUp("n2", 1000)
			f.halt()
			for _, s := range f.servers {
				s.onDisk()
				if err := s.restore(timeoutContext(f.t), bytes.NewReader(data)); err != nil {
					f.t.Fatal(err)
				}
				s.start()
			}
			f.createPassports("n2", 1)
		},
		"recovered": func(f *backedUpFleet) {
			f.backUp("n2", 1000)
			f.halt()
			f.recoverNode("n2")
			f.server("n2").start()
			for _, p := range slices.Delete(slices.Clone(f.founders), 1, 2) {
				f.server(p.Name).wipe()
				f.server(p.Name).start()
				f.leader().mustJoin(f.t, p, false)
			}
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			f := startBackedUpFleet(t)
			prepare(f)
			f.mustElectUnheld("n2", "n3")
			if holds := f.said.count(behindBackups); holds > 0 {
				t.Errorf("got %d holds, want none", holds)
			}
		})
	}
}

// rejoin wipes a voter's data, restarts it, and waits until it votes again.
func (f *backedUpFleet) rejoin(name string) {
	s := f.server(name)
	s.halt()
	s.wipe()
	s.start()
	f.waitForVote(name)
	testkit.Eventually(f.t, "the leader has promoted "+name, func() bool { return !f.leader().data.IsNonvoter(name) })
	f.waitSettled()
}
