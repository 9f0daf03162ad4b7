package cluster

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/registry"
)

// The leader compares the states periodically, so a diverged follower is found without an operator's check. The follower exits
// and refuses to restart on the same data, while the other nodes continue.
func TestDivergedFollowerIsDetectedAndExits(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var messages operatorMessages
		f, leader, s := startWithStoppedFollower(t, func(_ string, c *Config) {
			c.CompareEvery = 50 * time.Millisecond
			c.onEvent = messages.add
		})

		s.applyForeignEntry(leader)
		// The first of these writes gets the Raft index at which s applied a different entry, so s diverges from the others.
		f.createPassports(leader.cfg.Name, 3)
		s.start()
		testkit.Eventually(t, s.name+" exits", func() bool { return s.err() != nil })
		if err := s.err().Error(); !strings.Contains(err, "differs from that of the majority") || !strings.Contains(err, s.name) {
			t.Errorf("%s exited with %q, want an error that names it as differing from the majority", s.name, err)
		}
		testkit.Eventually(t, "the operator is told who differs", func() bool {
			return messages.count(s.name, "differs from that of the majority") > 0
		})

		if !f.log.hasLine("level=ERROR", `msg="state mismatch"`, "component=cluster", "members="+s.name) {
			t.Errorf("the log has no state mismatch of %s", s.name)
		}

		divergedNodes := func() (names []string) {
			for _, n := range f.leader(s.name).LocalOverview().Nodes {
				if n.Differs {
					names = append(names, n.Name)
				}
			}
			return names
		}
		if got := divergedNodes(); !slices.Equal(got, []string{s.name}) {
			t.Errorf("known to differ: got %v, want %s", got, s.name)
		}

		// A marker file keeps the node from starting on the same data.
		s.halt()
		s.start()
		testkit.Eventually(t, s.name+" does not start again", func() bool { return s.err() != nil })
		if err := s.err().Error(); !strings.Contains(err, "data as invalid") || !strings.Contains(err, filepath.Join(s.dir, "raft", "unfit")) {
			t.Errorf("restart: got %q, want a refusal that names the marker file", err)
		}

		// After its disk is wiped, the node rejoins.
		s.wipe()
		s.start()
		f.mustAgree()
		testkit.Eventually(t, "nobody differs", func() bool { return len(divergedNodes()) == 0 })
	})
}

func TestDivergedLeaderExits(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, leader, s := startWithStoppedFollower(t, func(_ string, c *Config) { c.CompareEvery = time.Hour })
		s.applyForeignEntry(leader)
		all := f.createPassports(leader.cfg.Name, 3)
		s.start()
		testkit.Eventually(t, s.name+" exits", func() bool { // retry, because a comparison may time out
			if n := f.leader(); n.cfg.Name == s.name { // do not call makeLeader, because the node may be exiting already
				n.comparer.CompareStatesOnce(t.Context())
			} else {
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				defer cancel()
				_ = n.TransferLeadership(ctx, s.name)
			}
			return s.err() != nil
		})
		if err := s.err().Error(); !strings.Contains(err, "differs from that of the majority") {
			t.Errorf("the leader exited with %q, want an error that it differs from the majority", err)
		}

		for _, name := range f.followers(f.leader(s.name)) {
			f.mustHavePassports(name, all...)
		}
	})
}

// If only two nodes are up and their states differ, there is no way to tell which is correct. Both keep running, and the operator
// is warned.
func TestDivergedNodesKeepRunningIfNoMajorityAgrees(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var messages operatorMessages
		f, leader, s := startWithStoppedFollower(t, func(_ string, c *Config) { c.CompareEvery, c.onEvent = time.Hour, messages.add })
		third := f.followers(leader)[0]
		s.applyForeignEntry(leader)
		f.createPassports(leader.cfg.Name, 3)
		s.start()
		f.waitSettled()
		// The two remaining nodes have different states.
		f.server(third).halt()
		testkit.Eventually(t, "the operator is told", func() bool { // retry, because a comparison may time out
			f.leader().comparer.CompareStatesOnce(t.Context())
			return messages.count("nodes", s.name, leader.cfg.Name, "no majority", "dcann cluster check --config FILE --full") > 0
		})

		for _, name := range []string{leader.cfg.Name, s.name} {
			if n := f.server(name).node(); n == nil || n.Err() != nil {
				t.Errorf("%s exited with %v, want it to keep running", name, f.server(name).err())
			}
		}
	})
}

// corruptEntry flips a bit of an entry's checksum in the file of a running node, as a disk fault does.
func (n *node) corruptEntry(t *testing.T, index uint64) {
	t.Helper()
	var entry raft.Log
	if err := n.data.Log.GetLog(index, &entry); err != nil {
		t.Fatal(err)
	}

	checksum := append([]byte("Extensions\xa4"), entry.Extensions...) // the field as MessagePack encodes it
	err := n.data.Log.RunExclusively(func() error {
		text, err := os.ReadFile(n.data.Log.Path())
		if err != nil {
			return err
		}

		f, err := os.OpenFile(n.data.Log.Path(), os.O_WRONLY, 0)
		if err != nil {
			return err
		}

		// Corrupt every copy, including those in free pages.
		for at := bytes.Index(text, checksum); at >= 0 && err == nil; at = bytes.Index(text, checksum) {
			at += len(checksum) - 1
			text[at] ^= 1
			_, err = f.WriteAt(text[at:at+1], int64(at))
		}
		return errors.Join(err, f.Close())
	})
	if err != nil {
		t.Fatal(err)
	}
}

// An old Raft entry that no node needs is corrupted. A full check must still read it and report the damage.
func TestFullStateCheckFindsCorruptRaftEntry(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		_, op := newPassport()
		n.corruptEntry(t, n.mustSubmit(t, op).Index)
		report, err := n.CompareStates(timeoutContext(t), true)
		if err != nil || report.Equal || !strings.Contains(report.Nodes[0].Problem, "the Raft log") || n.Err() != nil {
			t.Errorf("got %+v, %v, want a damaged log, and a node that continues", report, err)
		}
		if report, err := n.CompareStates(timeoutContext(t), true); err != nil || !report.Equal {
			t.Errorf("second check: got %+v, %v, want no problem, since the damaged entry was truncated", report, err)
		}
	})
}

// A lagging follower needs an entry that the leader applied long ago. That entry is corrupted in the leader's Raft log. The
// leader must exit instead of sending the entry.
func TestLeaderExitsInsteadOfSendingCorruptEntry(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, leader, s := startWithStoppedFollower(t, nil)
		index := leader.AppliedIndex() + 1
		all := f.createPassports(leader.cfg.Name, 3)
		for range logCacheEntries { // push the entry out of the cache, so that the leader reads it from disk
			testkit.Eventually(t, "one more entry", func() bool {
				_, err := f.leader().leadership.AppendTick(timeoutContext(t))
				return err == nil
			})
		}

		leader.corruptEntry(t, index)
		s.start()
		testkit.Eventually(t, leader.cfg.Name+" exits", func() bool { return leader.Err() != nil })
		if err := leader.Err(); !boltlog.IsDamageError(err) || !strings.Contains(err.Error(), "entry ") {
			t.Errorf("%s exited with %v, want a damage error that names the entry", leader.cfg.Name, err)
		}
		f.mustHavePassports(s.name, all...)
		_, op := newPassport()
		f.write(s.name, op)
	})
}

// readDamage writes a passport, corrupts the state's files and reads the passport back, until such a read fails. Each attempt
// needs a new passport, because an older one may be in the cache, or a compaction may be copying it to another file.
func (n *node) readDamage(t *testing.T, write func(*registry.Operation)) {
	t.Helper()
	testkit.Eventually(t, "a row is read from a damaged file", func() bool {
		var err error
		n.use(func() {
			p, op := newPassport()
			write(op)
			testkit.Eventually(t, "the row is here", func() bool {
				_, err := n.st.Record(p.id)
				return err == nil || n.Err() != nil
			})
			n.corruptTables(t)
			_, err = n.st.Record(p.id)
		})
		return err != nil || n.Err() != nil
	})
}

// noAutoFlush disables the periodic flush of the state, so that a test never corrupts a half-written file.
func noAutoFlush(c *Config) { c.FlushInterval = time.Hour }

// corruptTables flushes an open state, and overwrites the rows in its files.
func (n *node) corruptTables(t *testing.T) {
	t.Helper()
	if err := n.st.Flush(); err != nil {
		t.Fatal(err)
	}

	tables, err := filepath.Glob(filepath.Join(n.dir, "state", "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatalf("table files: got %v, %v, want at least one", tables, err)
	}

	for _, path := range tables {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if errors.Is(err, fs.ErrNotExist) {
			continue // compaction has deleted the file
		}
		if err != nil {
			t.Fatal(err)
		}

		info, err := f.Stat()
		if err == nil {
			_, err = f.Write(make([]byte, info.Size()*4/5)) // zero the rows, but keep the index that follows them
		}
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// A follower that reads a damaged state file exits with an error that names the file. The other nodes continue.
func TestFollowerWithCorruptStateFileExits(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, func(_ string, c *Config) { noAutoFlush(c) })
		leader := f.waitSettled()
		s := f.server(f.followers(leader)[0])
		n := s.node()
		n.readDamage(t, func(op *registry.Operation) { f.write(leader.cfg.Name, op) })
		testkit.Eventually(t, s.name+" exits", func() bool { return n.Err() != nil })
		if err := n.Err().Error(); !strings.Contains(err, ".sst is damaged") || !strings.Contains(err, boltlog.ResetAdvice) {
			t.Errorf("the follower exited with %q, want the damaged file and the advice to wipe", err)
		}
		_, op := newPassport()
		f.write(leader.cfg.Name, op)
	})
}

// A sole voter with a damaged file keeps running, because no other node can serve in its place. It reports that it is not ready,
// and keeps serving the requests that it can.
func TestSoleVoterWithCorruptStateFileKeepsRunning(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), noAutoFlush)
		// Seals are normally a minute apart, but after a write the next seal is due one second after the previous one. Wait for a
		// seal here, so that the write in readDamage makes another seal due soon after the damage.
		_, earlier := newPassport()
		n.mustSubmit(t, earlier)
		testkit.Eventually(t, "all is sealed", func() bool {
			due, _ := n.st.NextSealTime()
			return time.Until(due) > 10*time.Second
		})

		n.readDamage(t, func(op *registry.Operation) { n.mustSubmit(t, op) })
		if err := n.CheckReady(); cause.Of(err) != cause.FileDamaged || strings.Contains(err.Error(), "/") ||
			!strings.Contains(errtext.TextWithPrivateDetails(err), ".sst") {
			t.Errorf("Ready: got %v, want an error that names the damaged file", err)
		}

		n.quarantine.StopIfStateIsDamaged()
		if n.Err() != nil {
			t.Errorf("the sole voter exited with %v, want it to keep running", n.Err())
		}

		// The node must not commit a seal that needs the damaged file. If it did, it could not apply that seal, and would exit
		// now and at every later start.
		testkit.Eventually(t, "a seal is due", func() bool {
			due, ok := n.st.NextSealTime()
			return ok && !due.After(time.Now())
		})

		n.sealer.PublishAndProposeSeal(t.Context())
		if n.Err() != nil {
			t.Errorf("the sole voter exited at a seal with %v, want it to keep running", n.Err())
		}
		n.Fail(errPower) // a damaged state cannot be closed cleanly
	})
}

// A node refuses to start if an unapplied Raft entry has a flipped bit. If the node applied that entry, it would serve a wrong
// record, or none.
func TestCorruptRaftEntryPreventsStartup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), func(c *Config) { c.FlushInterval = time.Hour })
		p, op := newPassport()
		n.mustSubmit(t, op)
		n.waitIdle(t) // an idle node writes nothing while its files are copied
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(n.dir)); err != nil { // the copy has the files that "kill -9" would leave
			t.Fatal(err)
		}

		path := filepath.Join(dir, "raft", "raft.db")
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(text, op.Bytes()) {
			t.Fatal("the operation is not in the log")
		}

		wrong := slices.Clone(op.Bytes())
		wrong[300] ^= 1                                  // any byte of the operation would do
		text = bytes.ReplaceAll(text, op.Bytes(), wrong) // free pages may hold further copies
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}

		reopened, err := open(t.Context(), dir, nil)
		if err == nil {
			v, err := reopened.st.Record(p.id)
			_ = reopened.close()
			t.Fatalf("the node started and serves %+v, %v, want it to refuse to start", v, err)
		}
		if !boltlog.IsDamageError(err) || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), "entry ") ||
			!strings.Contains(err.Error(), boltlog.ResetAdvice) {
			t.Errorf("open: got %v, want the file, the entry and what to do", err)
		}
	})
}
