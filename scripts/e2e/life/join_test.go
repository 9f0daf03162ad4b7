//go:build e2e && linux

package life

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// oldBytes is a lower bound on the size of the passports that the test creates at the start.
const oldBytes = oldPassports * 1000

// joinSlowly joins the replica over a link so slow that the voters run an erasure scrub during the snapshot transfer.
func (o *operator) joinSlowly() error {
	if err := o.awaitTruncatedLogs(); err != nil {
		return err
	}
	o.replicaLink.rate.Store(int64(oldBytes / o.copyTime.Seconds()))
	defer o.replicaLink.rate.Store(0)

	began := time.Now()
	replica := o.Replica()
	joined := make(chan error, 1)
	go func() { joined <- o.join(replica) }() // o.join blocks until the snapshot has arrived
	defer o.sender.Store(nil)
	if err := o.disturbCopy(); err != nil {
		return err
	}
	if err := <-joined; err != nil {
		return err
	}

	installed := func() bool { return copiesOf(replica) > 0 }
	if err := o.await(testkit.ConditionAsErrorFunc("the replica logs that it has installed a copy", installed)); err != nil {
		return err
	}
	if err := o.awaitReady(replica); err != nil {
		return err
	}

	o.logf("the replica has joined in %.0f s", time.Since(began).Seconds())
	o.joined.Store(true)
	return nil
}

// disturbCopy stalls the link after a quarter of the snapshot transfer, and changes the leader halfway through.
func (o *operator) disturbCopy() error {
	sender, _, err := o.awaitLeader()
	if err != nil {
		return err
	}
	o.sender.Store(sender)

	if err := o.awaitCarried(oldBytes / 4); err != nil {
		return err
	}
	o.logf("the copy is under way; the line stands still for %v", o.stall)
	resume := o.replicaLink.stall()
	timeutil.Sleep(o.ctx, o.stall)
	resume()

	if err := o.awaitCarried(oldBytes / 2); err != nil {
		return err
	}
	resume = o.replicaLink.stall() // keep the transfer unfinished until the leader has changed
	defer resume()

	sent, err := o.metric(sender, "dcann_raft_states_sent_total")
	if err != nil {
		return err
	}
	if int(sent) > o.allowedInAll() { // the metric also counts snapshots sent to voters that were down too long
		return fmt.Errorf("%s has begun %.0f copies of its state: expected 1 for the join", sender.Name, sent)
	}
	o.logf("%s hands the leadership over, in the middle of its copy", sender.Name)
	return o.transferLeadership(newRandom("join"))
}

// awaitCarried waits until the link to the replica has carried more than the given number of bytes.
func (o *operator) awaitCarried(bytes int64) error {
	return o.await(testkit.ConditionAsErrorFunc("the copy goes on", func() bool { return o.replicaLink.carried.Load() > bytes }))
}

// awaitTruncatedLogs waits until erasure scrubs have removed the old passports from each voter's Raft log, so that a joining node
// needs a snapshot.
func (o *operator) awaitTruncatedLogs() error {
	for _, n := range o.VoterNodes() {
		err := poll(o.ctx, o.eraseWithin, func() error {
			index, err := scrubbedIndex(n)
			if err == nil && index < o.filledIndex {
				return fmt.Errorf("%s has scrubbed its Raft log up to entry %d: expected at least %d", n.Name, index, o.filledIndex)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// scrubbedIndex returns the index up to which erasure scrubs have removed a node's Raft entries. The metric for the Raft log's
// size cannot show the removal, because after a restart the node estimates that metric from the file size.
func scrubbedIndex(n *fleet.Node) (uint64, error) {
	file, err := os.Open(filepath.Join(n.DataDir(), "raft", "scrubbed"))
	if err != nil {
		return 0, err
	}
	defer file.Close()

	var index uint64
	err = binary.Read(file, binary.BigEndian, &index)
	return index, err
}

// The method join starts a node, makes it a member, and waits until it serves lookups.
func (o *operator) join(n *fleet.Node) error {
	if err := n.Start(); err != nil {
		return err
	}

	args := []string{n.Name + "=" + n.Address}
	if n.Replica {
		args = append(args, "--replica")
	}
	return o.await(func() error {
		leader, _, err := o.awaitLeader()
		if err == nil {
			_, err = o.RunClusterCommand(o.ctx, leader, "join", args...)
		}
		return err
	})
}
