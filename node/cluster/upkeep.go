package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// upkeep looks after the files of a running node: it flushes the state, cuts the log, removes erased data,
// and ends a node whose files are damaged.
type upkeep struct {
	*core
	leadership *leadership
	writes     *writes
	clocks     *clocks

	compacting ctxMutex // held while TrailingLogs is changed and the log is cut
}

// maintain does the node's maintenance, once a second: it ends a node with damaged or missing files, makes
// the state durable, keeps the log short, and proposes what falls due.
func (u *upkeep) maintain() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	flushed := time.Now()
	for {
		select {
		case <-tick.C:
		case <-u.quit:
			return
		case <-u.done:
			return
		}
		u.endIfDamaged()
		if err := u.checkFilesExist(); err != nil {
			u.fail(err)
		}
		if u.flushDue(flushed) {
			// A failed flush is tried again at the next tick. Until then a crash only has more to replay.
			if u.machine.Flush() == nil {
				flushed = time.Now()
			}
		}
		if held := u.data.Log.Bytes(); held > u.cfg.TrailingBytes && (!u.machine.Snapshots().KeepLog() || held > keptAtMost*u.cfg.TrailingBytes) {
			u.trim()
		}
		_ = u.clocks.own.Save() // tried again at the next tick
		if t := u.leadership.leading(); t != nil && u.data.State.DueTick(max(u.clocks.now(), u.data.State.LastTime())) && u.writes.checkWritable(t) == nil {
			ctx, cancel := context.WithTimeout(context.Background(), u.cfg.ProposeTimeout)
			u.writes.propose(ctx, t, state.TickProposal())
			cancel()
		}
	}
}

// checkFilesExist returns an error if the log's file or the state's directory is gone, for example because a
// disk was unmounted. Whatever the node still writes there is lost when it ends. The error's kind is Invalid,
// because a restart does not help: it would find nothing and might begin another registry.
func (u *upkeep) checkFilesExist() error {
	path := u.data.Log.Path()
	_, err := os.Stat(path)
	if err == nil && u.data.StateDir != nil {
		path = u.data.StateDir.Path()
		_, err = u.data.StateDir.FS().Stat(path)
	}
	if !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return registry.Errorf(registry.Invalid,
		"%s is gone, although node %s was using it: was a disk unmounted, "+
			"or a directory removed? Put the data back before you start the node again; if they are lost, %s",
		path, u.cfg.Name, boltlog.Wipe)
}

// While a state is being sent, the log may hold keptAtMost times as much as Config.TrailingBytes says.
const keptAtMost = 8

func (u *upkeep) flushDue(last time.Time) bool {
	pending := u.machine.Unflushed()
	return pending >= u.cfg.FlushBytes || pending > 0 && time.Since(last) >= u.cfg.FlushInterval
}

// Every append writes the list of the free pages in the log's file, 2 KiB for each MiB. These bounds keep the
// list short.
const (
	trimAtMost = 16 << 20  // how far below its bound the log is cut
	freeAtMost = 128 << 20 // with more free bytes, the file is written anew
)

// trim cuts the log below its bound, so that the next cut is not due at once. If it fails, the next tick tries
// again.
func (u *upkeep) trim() {
	if !u.compacting.tryLock() { // a copy of the file takes long, and maintain has other work
		return
	}
	defer u.compacting.unlock()
	_ = u.cutLog(u.data.Log.Trailing(u.cfg.TrailingBytes - min(u.cfg.TrailingBytes/4, trimAtMost)))
}

// watchLogSize shrinks the log's file when it is mostly free: after the log has held much more than its bound,
// under this release or an earlier one.
func (u *upkeep) watchLogSize() {
	var failed time.Time
	u.repeat(5*time.Second, func() {
		if time.Since(failed) < 10*time.Minute {
			return
		}
		if err := u.shrinkLog(); err != nil {
			failed = time.Now()
			u.cfg.OnChange(fmt.Sprintf("the file of the Raft log stays large, which slows writes: %v", err))
		}
	})
}

// shrinkLog writes a file that is mostly free anew, if the copy leaves the disk its reserve.
func (u *upkeep) shrinkLog() error {
	log := u.data.Log
	if log.FreeBytes() <= freeAtMost || u.writes.space.measure() <= u.cfg.MinFree+uint64(log.Bytes()) {
		return nil
	}
	u.compacting.wait()
	defer u.compacting.unlock()
	return log.Rewrite()
}

// cutLog makes Raft take a snapshot, which flushes the state, and then delete old entries. trailing is how
// many of the last entries stay, at least 1. The caller holds compacting.
func (u *upkeep) cutLog(trailing uint64) error {
	rc := u.raft.ReloadableConfig()
	rc.TrailingLogs = max(trailing, 1)
	if err := u.raft.ReloadConfig(rc); err != nil {
		return err
	}
	f := u.raft.Snapshot()
	return u.await(context.Background(), f)
}

// watchLogStall ends this node when a log write hangs and other nodes could lead. Raft would go on sending
// heartbeats, and no other node would stand for election (DESIGN 9). The only voter stays, since nobody can
// lead in its place; Ready reports the hang.
func (u *upkeep) watchLogStall() {
	watch := stallWatch{limit: u.cfg.LogStall}
	u.repeat(watch.every(), func() {
		if d := u.data.Log.Stalled(); watch.hangs(time.Now(), d) && !begin.SoleVoter(u.members(), u.cfg.Name) {
			u.fail(calls.Unavailable("a write to the Raft log has taken %s so far: expected less than %s",
				d.Round(time.Millisecond), u.cfg.LogStall))
		}
	})
}

// stallWatch tells a write that hangs from a write during which the whole process stood still.
type stallWatch struct {
	limit time.Duration
	seen  stopwatch // for how long the write has been seen to be slow
}

// every is how often hangs must be called.
func (w *stallWatch) every() time.Duration { return max(w.limit/4, 10*time.Millisecond) }

// hangs takes how long the write under way has taken so far; 0 if there is none.
func (w *stallWatch) hangs(now time.Time, taken time.Duration) bool {
	if taken < w.every() {
		w.seen = stopwatch{}
		return false
	}
	return w.seen.lap(now, w.every()) > w.every() && taken > w.limit
}

// cutPast cuts the log so that it begins after index. When it returns nil, the state holds everything up to
// index durably. The caller holds compacting.
func (u *upkeep) cutPast(index uint64) error {
	if err := u.cutLog(max(u.raft.LastIndex(), index+1) - index); err != nil {
		return fmt.Errorf("cannot truncate the Raft log after entry %d: %w", index, err)
	}
	first, err := u.data.Log.FirstIndex()
	if err == nil && first <= index {
		err = fmt.Errorf("old entries were not removed: the Raft log still begins at entry %d, but should begin after entry %d",
			first, index)
	}
	return err
}

// Alive is Cluster.Alive.
func (u *upkeep) Alive(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answer := make(chan struct{})
	go func() {
		defer close(answer)
		_ = u.await(ctx, u.raft.VerifyLeader()) // any answer will do, also that this node does not lead
		u.touchDisk()
	}()
	tick := time.NewTicker(aliveEvery)
	defer tick.Stop()
	before := u.machine.Progress()
	for answer != nil || u.machine.Applying() {
		select {
		case <-answer:
			answer = nil
		case <-tick.C:
			if u.machine.Progress() != before || u.data.State.DiskError() != nil {
				return nil
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// aliveEvery is how often Alive checks whether a busy loop has made progress.
const aliveEvery = 100 * time.Millisecond

// touchDisk writes to the disk of the Raft log. It returns when the disk has taken or refused the write.
func (u *upkeep) touchDisk() {
	if done, err := u.acquireState(); err == nil {
		defer done()
		_ = u.cfg.Disk.Probe(u.cfg.Dir)
	}
}
