package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// knowsClock reports whether n has saved the offset between its wall clock and its uptime. A node saves that offset once its
// clock is known to be correct.
func (n *node) knowsClock(t *testing.T) bool {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.cfg.Dir, "clock.json"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return strings.Contains(string(text), `"offset"`)
}

// canWrite reports whether n accepts an operation from a wallet. The argument "ahead" is how far the wallet's clock is ahead of
// this process's clock.
func (n *node) canWrite(t *testing.T, ahead time.Duration) bool {
	t.Helper()
	_, op := newPassportAhead(ahead)
	_, err := n.Submit(t.Context(), op)
	if err != nil && registry.KindOf(err) != registry.Unavailable {
		t.Fatal(err)
	}
	return err == nil
}

// mustRefuseWritesForClock checks that n rejects writes because its clock is suspect, appends no entries of its own, and is not
// ready.
func (n *node) mustRefuseWritesForClock(t *testing.T, ahead time.Duration) {
	t.Helper()
	// The barrier ensures that Raft's no-op entry for the new term is already in the Raft log.
	if err := n.raft.Barrier(time.Minute).Error(); err != nil {
		t.Fatal(err)
	}

	last, index := n.st.LastLogEntryTime(), n.raft.LastIndex()
	for range 3 {
		_, op := newPassportAhead(ahead)
		if _, err := n.Submit(t.Context(), op); err == nil || !strings.Contains(err.Error(), "confirm-clock") {
			t.Fatalf("write with a suspect clock: got %v, want an error that mentions confirm-clock", err)
		}
		n.leadership.establish()
	}

	if n.st.LastLogEntryTime() != last || n.raft.LastIndex() != index {
		t.Errorf("with a suspect clock, registry time went from %d to %d and the log from %d to %d, want no change",
			last, n.st.LastLogEntryTime(), index, n.raft.LastIndex())
	}
	if err := n.CheckReady(); err == nil || !strings.Contains(err.Error(), "confirm-clock") {
		t.Errorf("ready: got %v, want what to do about the clock", err)
	}
}

// If the wall clock is stepped by more than clock.MaxOffset (5 s), a single node rejects writes and warns once. It resumes when
// the clock is correct again. A fakeClock's "ahead" field moves only the wall clock, and its "asleep" field moves both the wall
// clock and the uptime.
func TestSingleNodeRejectsWritesAfterClockJump(t *testing.T) {
	t.Parallel()
	for _, step := range []time.Duration{10 * year, day, 6 * time.Second, -6 * time.Second, -time.Hour} {
		runInBubble(t, step.String(), func(t *testing.T) {
			var machine fakeClock
			var operator operatorMessages
			n := start(t, t.TempDir(), func(c *Config) { c.Clock, c.onEvent = &machine, operator.add })
			if !n.canWrite(t, 0) {
				t.Fatal("a write was refused before the clock was changed")
			}

			machine.ahead.Store(int64(step))
			n.mustRefuseWritesForClock(t, step)
			if times := operator.count("it was set"); times != 1 {
				t.Errorf("got %d clock warnings, want 1: %q", times, operator.all)
			}

			machine.ahead.Store(0)
			testkit.Eventually(t, "it continues by itself with a clock that is right again", func() bool {
				return n.canWrite(t, 0) && n.CheckReady() == nil
			})
		})
	}
}

// A leap second, small NTP steps, and a suspend of over a month without any writes must not need an operator's confirmation.
func TestClockIsTrustedAfterLeapSecondAndSuspend(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var machine fakeClock
		n := start(t, t.TempDir(), func(c *Config) { c.Clock = &machine })
		machine.ahead.Add(int64(time.Second))
		if !n.canWrite(t, 0) {
			t.Error("a write was refused after a leap second")
		}

		machine.asleep.Store(int64(40 * day))
		if !n.canWrite(t, 40*day) {
			t.Error("a write was refused after a suspension of 40 days")
		}

		for i := range 3 { // small NTP steps
			machine.ahead.Add(int64(-3 * time.Second))
			machine.asleep.Add(int64(2 * time.Minute))
			n.clocks.Watch.RecordAgreementWithMajority()
			if !n.canWrite(t, 40*day+time.Duration(i+1)*2*time.Minute) {
				t.Errorf("a write was refused after small step %d", i)
			}
		}
	})
}

// On some virtual machines the time since boot runs slow, and the host steps the wall clock forward by 200 ms every 40 s. If the
// steps were summed, all nodes would stop writing together after a quarter of an hour.
func TestSmallClockStepsDoNotAccumulate(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var machine fakeClock
		n := start(t, t.TempDir(), func(c *Config) { c.Clock = &machine })
		const every = 40 * time.Second
		for i := range 60 {
			machine.ahead.Add(int64(time.Second / 5))
			machine.asleep.Add(int64(every))
			n.clocks.Watch.RecordAgreementWithMajority()
			if !n.canWrite(t, time.Duration(i+1)*every) {
				t.Fatalf("a write was refused after %v of small steps", time.Duration(i+1)*every)
			}
		}
	})
}

// A starting node needs the operator's confirmation in two cases:
//   - Its clock was stepped while the node was stopped.
//   - The machine has rebooted, and the clock is either behind the last entry or more than 30 days ahead of that entry.
//
// A confirmation survives restarts.
func TestSuspectClockNeedsConfirmationAtStartup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var machine fakeClock
		useClock := func(c *Config) { c.Clock = &machine }
		n := start(t, t.TempDir(), useClock)

		// The function "restart" stops the node, steps its wall clock, and starts the node again. "ahead" is the size of the
		// step, and "later" is the downtime.
		restart := func(reboot bool, later, ahead time.Duration) {
			t.Helper()
			if err := n.close(); err != nil {
				t.Fatal(err)
			}
			if reboot {
				machine.boots.Add(1)
			}

			machine.asleep.Add(int64(later))
			machine.ahead.Add(int64(ahead))
			fresh, err := open(t.Context(), n.dir, useClock)
			if err != nil {
				t.Fatal(err)
			}
			*n = *fresh

			// The only node is named "a".
			testkit.Eventually(t, "the node leads", func() bool { return n.leader() == "a" })
		}

		expectWritable := func(writable bool, when string) {
			t.Helper()
			now := time.Duration(machine.ahead.Load() + machine.asleep.Load())
			if writable {
				testkit.Eventually(t, when+": it writes", func() bool { return n.canWrite(t, now) })
				return
			}
			t.Log(when)
			n.mustRefuseWritesForClock(t, now)
		}

		confirm := func() {
			t.Helper()
			if _, err := n.ConfirmClock(); err != nil {
				t.Fatal(err)
			}
			expectWritable(true, "confirmed")
		}
		expectWritable(true, "begun")

		restart(false, time.Minute, 0)
		expectWritable(true, "restarted")
		restart(false, time.Minute, time.Hour)
		expectWritable(false, "the clock was set while the node was stopped")

		confirm()
		restart(false, time.Minute, 0)
		expectWritable(true, "restarted after that was confirmed")
		restart(true, 20*day, 0)
		expectWritable(true, "off for 20 days")

		restart(true, 20*day, 0)
		expectWritable(true, "off for 20 days again, and nobody wrote")
		restart(true, 40*day, 0)
		expectWritable(false, "off for 40 days, or the machine's battery is dead")

		confirm()
		restart(true, time.Minute, 0)
		expectWritable(true, "booted after that was confirmed")
		restart(true, time.Minute, -time.Hour)
		expectWritable(false, "booted with a clock that is behind the last entry")

		confirm()
		restart(true, time.Minute, 0)
		expectWritable(true, "booted while registry time is ahead, as was confirmed")
		restart(true, time.Minute, -time.Hour)
		expectWritable(false, "booted with a clock that is further behind")
	})
}

// With --dev, Config.ClockRight always returns true. The node then trusts its clock after any step, and keeps writing.
func TestAutoConfirmedClockJumpDoesNotStopWrites(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var machine fakeClock
		var operator operatorMessages
		n := start(t, t.TempDir(), func(c *Config) {
			c.Clock, c.ClockRight = &machine, func(doubt string) bool {
				operator.add(doubt)
				return true
			}
		})

		machine.ahead.Store(int64(10 * year))
		if !n.canWrite(t, 10*year) || n.CheckReady() != nil {
			t.Errorf("clock 10 years ahead: the node refuses writes or is not ready (%v)", n.CheckReady())
		}

		machine.ahead.Store(0)
		if !n.canWrite(t, 0) {
			t.Error("clock set back: the node refuses writes")
		}
		if len(operator.all) != 2 {
			t.Errorf("ClockRight was called with %q, want one call for each of the two steps", operator.all)
		}
	})
}

// This test simulates a faulty time server that all nodes follow.
func TestClusterRejectsWritesAfterAllClocksJump(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		clocks := map[string]*fakeClock{"n1": new(fakeClock), "n2": new(fakeClock), "n3": new(fakeClock)}
		f := startCluster(t, 3, func(name string, c *Config) { c.Clock = clocks[name] })
		f.waitAllUp()
		leader := f.leader()
		_, op := newPassport()
		f.write("n1", op)
		for _, s := range f.servers {
			testkit.Eventually(t, s.name+" knows that its clock is right", func() bool {
				return s.node().knowsClock(t)
			})
		}

		// All clocks jump by a day. No node may write, although the clocks agree with each other.
		before := leader.st.LastLogEntryTime()
		for _, machine := range clocks {
			machine.ahead.Store(int64(day))
		}

		for _, s := range f.servers {
			_, op := newPassportAhead(day)
			if err := f.tryWrite(s.name, op, 3*time.Second); registry.KindOf(err) != registry.Unavailable {
				t.Errorf("a write through %s: got %v, want none, since all clocks were set", s.name, err)
			}
			testkit.Eventually(t, s.name+" is not ready", func() bool {
				err := s.node().CheckReady()
				return err != nil && strings.Contains(err.Error(), "confirm-clock")
			})
			if s.node().st.LastLogEntryTime() > before.Add(day/2) {
				t.Errorf("%s has a registry time made by a wrong clock", s.name)
			}
		}
		testkit.Eventually(t, "leadership does not go round among nodes whose clocks are all distrusted", func() bool {
			term := leader.raft.CurrentTerm()
			time.Sleep(5 * leader.cfg.ElectionTimeout)
			return leader.raft.CurrentTerm() <= term+1
		})

		// Confirming one clock is enough.
		if _, err := f.server("n2").node().ConfirmClock(); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "n2, whose clock is confirmed, leads, and the others write through it", func() bool {
			_, op := newPassportAhead(day)
			return f.tryWrite("n3", op, 3*time.Second) == nil && f.leader().cfg.Name == "n2"
		})
	})
}

// When the leader's clock is stepped, another node takes over. The former leader is not ready until its clock is corrected or
// confirmed.
func TestLeaderIsNotReadyAfterClockStep(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		clocks := map[string]*fakeClock{"n1": new(fakeClock), "n2": new(fakeClock), "n3": new(fakeClock)}
		f := startCluster(t, 3, func(name string, c *Config) { c.Clock = clocks[name] })
		n1 := f.makeLeader("n1")
		_, op := newPassport()
		f.write("n1", op)
		clocks["n1"].ahead.Store(int64(time.Minute))
		_, op = newPassport()
		f.write("n2", op)
		if f.leader("n1").st.LastLogEntryTime() > registry.MillisOf(time.Now().Add(time.Minute/2)) {
			t.Error("registry time followed a clock that was set")
		}
		testkit.Eventually(t, "n1 is not ready, and the leader tells why", func() bool {
			o, err := f.leader("n1").Overview(t.Context())
			return err == nil && n1.CheckReady() != nil && strings.Contains(o.Nodes[0].ClockDoubt, "it was set forward, by 1m0s")
		})
		clocks["n1"].ahead.Store(0)
		testkit.Eventually(t, "n1 is ready again", func() bool { return n1.CheckReady() == nil })
	})
}

// A virtual machine was paused, which stopped all its clocks. The step that later corrects its wall clock must not raise a
// warning.
func TestClockMayBeCorrectedAfterVMIsPaused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		clocks := map[string]*fakeClock{"n1": new(fakeClock), "n2": new(fakeClock), "n3": new(fakeClock)}
		f := startCluster(t, 3, func(name string, c *Config) { c.Clock = clocks[name] })
		f.makeLeader("n2")
		n1 := f.server("n1").node()
		offset := func() bool { return n1.knowsClock(t) }
		testkit.Eventually(t, "n1 knows that its clock is right", offset)
		clocks["n1"].asleep.Store(-int64(time.Minute)) // both the wall clock and the uptime fall behind
		testkit.Eventually(t, "n1 knows that it is wrong", func() bool { return !offset() })
		clocks["n1"].ahead.Store(int64(time.Minute))
		testkit.Eventually(t, "n1 is ready, and its clock known to be right", func() bool { return offset() && n1.CheckReady() == nil })
	})
}

// Registry time can be ahead of the clock if an operator confirmed a wrong clock, or if an earlier release wrote entries with a
// wrong clock. The node keeps accepting writes, logs that registry time is ahead, and logs again when the clock has caught up.
func TestNodeWarnsIfClockIsBehindRegistryTime(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var machine fakeClock
		var operator operatorMessages
		n := start(t, t.TempDir(), func(c *Config) { c.Clock, c.onEvent = &machine, operator.add })
		confirm := func() {
			t.Helper()
			if _, err := n.ConfirmClock(); err != nil {
				t.Fatal(err)
			}
		}

		// A write with a clock that is an hour fast moves registry time ahead. Then the clock is corrected.
		machine.ahead.Store(int64(time.Hour))
		confirm()
		testkit.Eventually(t, "the node writes by a wrong clock that was confirmed", func() bool { return n.canWrite(t, time.Hour) })
		machine.ahead.Store(0)
		if r := n.ClockReport(); r.Doubt == "" || time.Duration(r.Ahead)*time.Millisecond < time.Hour-time.Minute {
			t.Errorf("got %+v, want a doubt, and registry time an hour ahead", r)
		}

		confirm()
		testkit.Eventually(t, "the node writes by the right clock", func() bool { return n.canWrite(t, 0) })
		if n.RegistryTimeAheadBy() == 0 || n.CheckReady() != nil {
			t.Errorf("registry time is %s ahead, ready: got %v, want an hour, and ready", n.RegistryTimeAheadBy(), n.CheckReady())
		}
		testkit.Eventually(t, "the node says that registry time is ahead", func() bool {
			return operator.count(" ahead of the clock") == 1
		})

		// An hour passes.
		machine.asleep.Store(int64(time.Hour))
		testkit.Eventually(t, "the node says that the clock has caught up", func() bool { return operator.count("not ahead") == 1 })
		if n.RegistryTimeAheadBy() != 0 || n.CheckReady() != nil || !n.canWrite(t, time.Hour) {
			t.Errorf("after the clock caught up: %v ahead, Ready = %v, want 0, nil and a successful write", n.RegistryTimeAheadBy(), n.CheckReady())
		}
		// Expect two matches: the warning, and the "not ahead" message.
		if times := operator.count(" ahead of the clock"); times != 2 {
			t.Errorf("it said %d times that registry time is ahead, want once: %q", times, operator.all)
		}
	})
}

// Writes continue when the machines are paused one after the other, and their clocks are corrected as they resume. If each node
// kept distrusting its clock after the correction, no node would be left to write.
func TestWritesContinueAfterEachVMIsPaused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		machines := map[string]*fakeClock{"n1": {}, "n2": {}, "n3": {}}
		f := startClusterOn(t, 3, newNet(), nil, func(name string, c *Config) { c.Clock = machines[name] })
		f.waitSettled()
		testkit.Eventually(t, "all clocks are known to be right", func() bool {
			for _, s := range f.servers {
				if !s.node().knowsClock(t) {
					return false
				}
			}
			return true
		})

		for _, s := range f.servers {
			m := machines[s.name]
			m.ahead.Store(int64(30 * time.Second))   // correct the wall clock after the pause
			m.asleep.Store(-int64(30 * time.Second)) // the uptime does not include the pause
			testkit.Eventually(t, s.name+" continues", func() bool { return s.node().CheckReady() == nil })
		}
		_, op := newPassport()
		f.write("n1", op)
	})
}

// Each entry advances registry time by at least a millisecond, so the proposer must pace its entries. Otherwise more than a
// thousand entries a second would push registry time ahead of the clock, until the node distrusted that clock.
func TestRegistryTimeFollowsClockUnderHeavyLoad(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), func(c *Config) {
			c.OpenLog = func(path string) (raftlog.File, error) { // appends to this log take no virtual time
				f, err := openQuickLog(path)
				return f.(quickFile).File, err
			}
		})

		// These writes take no virtual time. Without the proposer's pacing, registry time would end up 100 ms ahead.
		for range 100 {
			_, op := newPassport()
			n.mustSubmit(t, op)
		}
		if ahead := time.Until(n.st.LastLogEntryTime().Time()); ahead > 20*time.Millisecond {
			t.Errorf("registry time is %s ahead of the clock, want at most 20ms", ahead)
		}
	})
}
