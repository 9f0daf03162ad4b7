package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry/wire"
)

// injectFaultUntilDetected injects a fault into the named host, and waits until its node has detected the fault.
func (f *faultyFleet) injectFaultUntilDetected(name string, fault *persistentFault) *node {
	f.injectFault(name, fault)
	n := f.server(name).node()
	testkit.Eventually(f.t, name+" knows that it is unhealthy", func() bool { return n.health.AssessHealth().Active.Affect(fault.ability) })
	return n
}

// A follower with a nearly full disk stays ready, but does not become the leader, either by transfer or by election.
func TestUnhealthyFollowerStaysReadyButIsNotElected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startFaultyFleet(t, 3, 1, false, nil) // three voters, seed 1, no witnesses
		n1 := f.makeLeader("n1")
		time.Sleep(n1.cfg.ReportWait) // n2 accepts any transfer for a while after the leader has requested its report
		n2 := f.injectFaultUntilDetected("n2", diskLow)
		if w := n2.HealthWarnings(); n2.CheckReady() != nil || len(w) != 1 ||
			!strings.Contains(w[0].Error(), "unable to lead: this node's disk is nearly full") {
			t.Errorf("Ready = %v with the warnings %q, want nil and one warning about the disk", n2.CheckReady(), w)
		}
		if err := n1.handover.TransferTo("n2"); err == nil || !strings.Contains(err.Error(), "n2 is unable to lead") {
			t.Errorf("unchecked transfer: got %v, want n2 to refuse", err)
		}
		if err := n1.TransferLeadership(timeoutContext(t), "n2"); err == nil || !strings.Contains(err.Error(), "n2 is less healthy") {
			t.Errorf("operator's transfer: got %v, want a refusal because n2 is less healthy", err)
		}

		// Crash the leader again and again, to force elections.
		for range 6 {
			f.restart(f.waitSettled().cfg.Name, true)
			if f.leader() == n2 {
				t.Fatal("the unhealthy n2 was elected, want a healthy node")
			}
		}

		// A node keeps the health grade wire.Impaired for a while after its fault has cleared.
		f.heal()
		time.Sleep(2 * health.ProbeInterval)
		if grade := n2.follower.ownReport().Health; grade != wire.Impaired {
			t.Errorf("right after its recovery n2 is %s, want impaired", grade)
		}
	})
}

// If only an unhealthy node has the newest entries, that node must win the election despite its health. It can then replicate the
// entries before it hands over leadership.
func TestUnhealthyNodeWithLongestLogIsElected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startFaultyFleet(t, 3, 1, false, nil)
		f.makeLeader("n1")
		f.injectFaultUntilDetected("n2", diskLow)
		f.server("n3").halt()
		written := f.createPassports("n1", 1)
		f.server("n1").crash(vfs.CrashCloneCfg{})
		f.server("n3").start()
		f.createPassports("n3", 1)
		f.mustHavePassports("n3", written...)
	})
}

// A few seconds of slowness at a time are normal on a busy machine, and must not make the leader unhealthy.
func TestBriefSlownessDoesNotMakeNodeUnhealthy(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var messages operatorMessages
		f := startFaultyFleet(t, 3, 1, false, func(_ string, c *Config) { c.onEvent = messages.add })
		n1 := f.makeLeader("n1")
		for range 4 {
			f.injectFault("n1", diskSlow)
			f.createPassports("n1", 1)
			time.Sleep(4 * time.Second)
			f.heal()
			time.Sleep(3 * time.Second)
			f.createPassports("n1", 1)
			time.Sleep(time.Second)
		}

		if f.leader() != n1 || messages.count("n1 is ") > 0 {
			t.Errorf("%s leads and n1 was reported unhealthy %d times, want n1 and 0", f.leader().cfg.Name, messages.count("n1 is "))
		}
	})
}
