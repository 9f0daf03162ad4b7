//go:build e2e && linux

package life

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// This file has the operator's routine jobs, which operator.work schedules. In this package's identifiers, "copy" means a
// snapshot of the whole state that the leader sends to a node.

func (o *operator) restartFollower(random *rand.Rand) error {
	return o.outage(func() error {
		follower, err := o.pickFollower(random)
		if err != nil {
			return err
		}
		return o.restart(random, follower)
	})
}

func (o *operator) restartReplica(random *rand.Rand) error {
	return o.outage(func() error { return o.restart(random, o.Replica()) })
}

func (o *operator) restartLeader(random *rand.Rand) error {
	leader, _, err := o.awaitLeader()
	if err != nil {
		return err
	}
	return o.outage(func() error { return o.restart(random, leader) })
}

// pickFollower returns a random voter that is neither the leader nor sending a snapshot to the replica.
func (o *operator) pickFollower(random *rand.Rand) (*fleet.Node, error) {
	leader, _, err := o.awaitLeader()
	followers := slices.DeleteFunc(slices.Clone(o.VoterNodes()), func(n *fleet.Node) bool { return n == leader || n == o.sender.Load() })
	return pick(random, followers), err
}

// restart simulates a reboot. It stops or kills a node, and leaves it down for a fifth of the erasure scrub interval.
func (o *operator) restart(random *rand.Rand, n *fleet.Node) error {
	began := time.Now()
	copies := copiesOf(n)
	if random.IntN(2) == 0 {
		o.logf("%s is killed", n.Name)
		n.Kill()
	} else {
		o.logf("%s is stopped", n.Name)
		if err := n.Stop(); err != nil {
			return err
		}
	}

	timeutil.Sleep(o.ctx, o.scrubEvery/5)
	if err := n.Start(); err != nil {
		return err
	}

	// The node is back once it serves metrics.
	err := o.await(func() error {
		_, err := o.metric(n, "dcann_raft_applied_index")
		return err
	})
	if err != nil {
		return err
	}

	// A node that is out of contact for a whole erasure scrub interval may need a snapshot. After the restart, the leader needs a
	// third of the interval to reconnect. Allow a snapshot if the node was down for more than the other two thirds.
	if away := time.Since(began); away > o.scrubEvery*2/3 {
		o.logf("this machine is so busy that %s was away for %.1f s: it may take a copy", n.Name, away.Seconds())
		o.allowCopies(n, copies+1)
		defer func() { o.allowCopies(n, min(copiesOf(n), copies+1)) }()
	}
	return o.awaitMembers()
}

func (o *operator) awaitMembers() error {
	for _, n := range o.members() {
		if err := o.awaitReady(n); err != nil {
			return err
		}
	}
	return nil
}

// replaceDisk wipes a node and joins it again. The node must install exactly one snapshot.
func (o *operator) replaceDisk(n *fleet.Node) error {
	want := copiesOf(n) + 1
	o.allowCopies(n, want)
	if err := n.WipeData(); err != nil {
		return err
	}
	if err := o.join(n); err != nil {
		return err
	}
	if err := o.awaitMembers(); err != nil {
		return err
	}

	if got := copiesOf(n); got != want {
		return fmt.Errorf("%s has taken %d copies, with that for its new disk: expected %d", n.Name, got, want)
	}
	return nil
}

// awaitScrubs waits until each node has scrubbed everything that was erased before the call.
func (o *operator) awaitScrubs() error {
	began := time.Now()
	for _, n := range o.Nodes() {
		err := poll(o.ctx, o.eraseWithin, func() error {
			age, err := o.metric(n, pendingMetric)
			if err == nil && age > time.Since(began).Seconds() {
				return fmt.Errorf("an erasure has waited for %.0f s on %s: expected at most erase-within", age, n.Name)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *operator) transferLeadership(random *rand.Rand) error {
	next, err := o.pickFollower(random)
	if err != nil {
		return err
	}

	return o.outage(func() error {
		err := o.await(func() error { // the leader refuses a transfer to a voter that has just restarted
			_, err := o.RunClusterCommand(o.ctx, next, "transfer", "--to", next.Name)
			return err
		})
		if err != nil {
			return err
		}
		return o.awaitMembers()
	})
}

// renewCertificates gives all nodes new certificates, and waits until they use them.
func (o *operator) renewCertificates(random *rand.Rand) error {
	days := 100 + random.IntN(1000)
	want := time.Now().Add(time.Duration(days) * 24 * time.Hour)
	if _, err := o.RunDcann(o.ctx, "cluster", "renew", "--dir", o.ClusterDir(), "--days", fmt.Sprint(days)); err != nil {
		return err
	}

	for _, n := range o.members() {
		err := o.await(func() error {
			seconds, err := o.metric(n, "dcann_certificate_expiry_timestamp_seconds")
			if err != nil {
				return err
			}
			if got := time.Unix(int64(seconds), 0); got.Sub(want).Abs() > 12*time.Hour {
				return fmt.Errorf("the certificate of %s expires at %v: expected %v", n.Name, got, want)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// compareNodes runs "cluster check --full", which makes every node read all of its rows.
func (o *operator) compareNodes() error {
	return o.unlessDisturbed(func() error {
		out, err := o.RunClusterCommand(o.ctx, o.Nodes()[0], "check", "--full")
		if err == nil && !strings.Contains(out, fmt.Sprintf("of %d nodes", len(o.Nodes()))) {
			return fmt.Errorf("not all nodes were compared: %s", out)
		}
		return err
	})
}

func (o *operator) backUp(random *rand.Rand) error {
	n := pick(random, o.members())
	return o.unlessDisturbed(func() error {
		_, err := o.RunDcann(o.ctx, "backup", "--config", n.ConfigFile(), "--dir", o.site.Path("backups"), "--keep", "2")
		return err
	})
}

// backUpSlowly reads a backup so slowly that the node still has its state snapshot open during the next erasure scrub.
func (o *operator) backUpSlowly(random *rand.Rand) error {
	receiver := &lateWriter{delay: o.scrubEvery}
	cmd := o.site.Command("backup --to - --config " + pick(random, o.members()).ConfigFile())
	cmd.Stdout = receiver
	err := o.unlessDisturbed(func() error {
		_, err := proc.ExecOutput(o.ctx, cmd)
		return err
	})
	if err != nil {
		return err
	}

	file := o.site.Path("slow.backup")
	if err := os.WriteFile(file, receiver.received.Bytes(), 0o600); err != nil {
		return err
	}
	_, err = o.RunDcann(o.ctx, "backup", "show", file)
	return err
}

// lateWriter delays its first write.
type lateWriter struct {
	delay    time.Duration
	received bytes.Buffer
}

func (w *lateWriter) Write(p []byte) (int, error) {
	if w.received.Len() == 0 {
		time.Sleep(w.delay)
	}
	return w.received.Write(p)
}
