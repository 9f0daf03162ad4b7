package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// Cluster is this node's part in the Raft cluster of its country. All methods are safe for concurrent
// use. It does not own the state: close the Cluster first, then the Store.
type Cluster struct {
	*core
	entrance   *entrance
	leadership *leadership
	fitness    *fitness
	stepDown   *stepDown
	writes     *writes
	reads      *reads
	follower   *follower
	membership *membership
	clocks     *clocks
	upkeep     *upkeep
	sealer     *sealer
	comparison *comparison
	reports    *reports
	standing   *standing
	twins      *twins
	search     *search

	closeOnce sync.Once
	closeErr  error
}

// AppliedIndex is the Raft index up to which the state shows all entries. Dcann-Index carries it (DESIGN 9).
func (c *Cluster) AppliedIndex() uint64 { return c.machine.Applied() }

// Fail closes Done for a reason that the caller found. It does not wait.
func (c *Cluster) Fail(why error) { c.fail(why) }

// Submit writes a signed object to the registry, waits until it is applied, and returns the result. An object
// that is already known returns its first result. The Result's Err is nil whenever the error is nil. A node
// that does not lead sends the original bytes to the leader, which never forwards them (DESIGN 2).
//
// A refusal that depends on state is never false. It comes from Apply, or from a node that was confirmed to
// lead and to have applied all that was acknowledged before the call.
//
// The error has a registry kind. Unavailable means that the write is not confirmed: its outcome may be
// unknown. It is safe to try again, here or at another node; Error.RetryAfter says when.
func (c *Cluster) Submit(ctx context.Context, o registry.Signed) (state.Result, error) {
	return c.writes.Submit(ctx, o)
}

// SubmitLevel raises the level of the state, so that newer commands may be proposed (DESIGN 8). It works like
// Submit. The error's kind is Conflict when some member's release does not know the level, or when a member
// has not been heard from lately.
func (c *Cluster) SubmitLevel(ctx context.Context, level uint32) (state.Result, error) {
	return c.writes.SubmitLevel(ctx, level)
}

// ReadIndex returns nil when the state shows everything that any node acknowledged before the call. It works
// on every node: a follower asks the leader. The error's kind is Unavailable.
func (c *Cluster) ReadIndex(ctx context.Context) error { return c.reads.ReadIndex(ctx) }

// WaitIndex returns nil when the state shows the entry at index. With it, a client can read on any node what
// it wrote on another. The error's kind is Unavailable.
func (c *Cluster) WaitIndex(ctx context.Context, index uint64) error {
	return c.reads.WaitIndex(ctx, index)
}

// Bounded returns nil if the state shows everything that was acknowledged at least MaxContactAge ago, and
// else an error of kind Unavailable. Once the only voter has led, it answers bounded reads even when it
// cannot write. So a full disk stops no reads.
func (c *Cluster) Bounded() error { return c.follower.Bounded() }

// Staleness is the age of what this node shows: everything that was acknowledged longer ago is certain to be
// in it. known is false until the node has led or has heard from a leader. The call takes about a hundred
// nanoseconds.
func (c *Cluster) Staleness() (age time.Duration, known bool) { return c.follower.Staleness() }

// WaitReady returns nil as soon as Bounded does. It returns an error when ctx ends, the node closes or the
// node fails.
func (c *Cluster) WaitReady(ctx context.Context) error { return c.follower.WaitReady(ctx) }

// Join makes a node a member, or gives a member another address. It may be called on any node.
//
// A new voter first catches up without a vote, because once it has a vote, it counts for the majority (DESIGN
// 9). Join returns when the node votes. If ctx ends while the node catches up, the error's kind is
// Unavailable, and the node gets its vote later all the same. A replica never votes: Join returns as soon as
// it is a member.
func (c *Cluster) Join(ctx context.Context, p calls.Peer, replica bool) error {
	return c.membership.Join(ctx, p, replica)
}

// Remove takes a node out of the cluster. It may be called on any node. The error's kind is Conflict when
// less than a majority of the remaining voters is alive. A leader that is to be removed hands over first.
func (c *Cluster) Remove(ctx context.Context, name string) error {
	return c.membership.Remove(ctx, name)
}

// TransferLeadership hands leadership to the voter whose name is in to. If to is empty, it takes the
// fittest. The error's kind is Unavailable if that voter is silent, behind, or less fit than the leader.
func (c *Cluster) TransferLeadership(ctx context.Context, to string) error {
	return c.membership.TransferLeadership(ctx, to)
}

// Check compares the states of all members at one index (DESIGN 8). Equal hashes mean that the members have
// written the same bytes since the registry began. With full, every member also reads its Raft log and all
// rows of a checkpoint of its state, and compares the rows with the hash. That takes minutes on a large
// state, but reads and writes go on. Any node can be asked. The error's kind is Unavailable.
func (c *Cluster) Check(ctx context.Context, full bool) (wire.CheckReport, error) {
	return c.comparison.Check(ctx, full)
}

// Scrub removes erased data from this node's files. It cuts the Raft log past the last erasure, writes the
// log's file anew, since Bolt keeps old bytes in free pages, and compacts the state. If nothing was erased
// since the last Scrub, it does nothing.
//
// Writes go on while the new file is written, except for its last part. A crash does no harm, but some files
// may still hold erased data. The next Scrub then does all steps again.
//
// When the erasure is the last entry of the log, only a leader can cut it. On another node Scrub then returns
// an error; the next Scrub succeeds once another entry follows.
func (c *Cluster) Scrub(ctx context.Context) error { return c.upkeep.Scrub(ctx) }

// Space returns an error of kind Unavailable while less than Config.MinFree is free on the disk. Writes are
// refused then.
func (c *Cluster) Space() error { return c.writes.Space() }

// Alive returns nil when Raft's main loop, the loop that applies entries, and the disk of the Raft log have
// answered. A loop that is busy need not answer: it is enough that it makes progress, or waits for space. If
// ctx is done first, Alive returns the error of ctx.
//
// So a node is alive without a majority, with a disk that is full or refuses writes, with a wrong clock, as a
// replica, and while it receives a state or applies many entries. A restart would not help it.
func (c *Cluster) Alive(ctx context.Context) error { return c.upkeep.Alive(ctx) }

// Clock returns the time on this node, and why it may be wrong.
func (c *Cluster) Clock() wire.ClockReport { return c.clocks.Clock() }

// TimeAhead is how far registry time is ahead of this node's clock. Up to MaxClockOffset, by which clocks may
// differ, it is 0. Above 0, this clock is wrong, or an entry was written by a wrong clock.
func (c *Cluster) TimeAhead() time.Duration { return c.clocks.TimeAhead() }

// Knows reports whether the named node belongs to this registry, as far as this node can tell. Only such
// nodes may connect to it.
func (c *Cluster) Knows(name string) bool { return c.others.Knows(name) }

// ConfirmClock takes an operator's word that the clock of this node's machine is right. That holds after a
// restart too. It returns the report from before the call, with the doubt that has now ended. If the clock
// disagrees with a majority's, this node still writes nothing.
func (c *Cluster) ConfirmClock() (wire.ClockReport, error) {
	r := c.Clock()
	c.clocks.own.Confirm()
	c.leadership.compareClocksNow()
	return r, c.clocks.own.Save()
}
