package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry/state"
)

// maxAppendEntries is how many entries Raft writes, sends or applies at once. An entry is a large batch
// already.
const maxAppendEntries = 64

// logCacheEntries is how many of the newest entries stay in memory for followers: at most 32 MiB.
const logCacheEntries = 64

// never is an interval that does not end: Raft takes no snapshots by itself. This package's maintenance asks
// for them.
const never = 24 * 365 * time.Hour

// MaxRPCsInFlight is how many Raft messages may be under way to one node. With two, which is pipelining, a
// sender can wait forever after one rejected message (DESIGN 9).
const MaxRPCsInFlight = 1

// StartRaft starts Raft on its stores. It keeps the newest entries in memory for followers. It is the default
// of Config.StartRaft.
func StartRaft(c *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, trans raft.Transport) (*raft.Raft, error) {
	cache, err := raft.NewLogCache(logCacheEntries, log)
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(c, machine, cache, stable, snaps, trans)
}

func raftConfig(cfg Config, log hclog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(cfg.Name)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = cfg.HeartbeatTimeout, cfg.HeartbeatTimeout, cfg.LeaseTimeout
	c.MaxAppendEntries = maxAppendEntries
	c.BatchApplyCh = true
	c.NoSnapshotRestoreOnStart = true
	c.SnapshotInterval = never
	c.SnapshotThreshold = 1 << 62
	c.NoLegacyTelemetry = true
	c.Logger = log
	c.ShutdownOnRemove = false // a removed node keeps running, to say that it was removed
	return c
}

// Open starts the node on the Raft log in cfg.Dir and the state st. It returns when Raft runs; WaitReady
// waits until the node can answer bounded reads.
//
// If there is no log yet and cfg.Net is nil, the node becomes the only voter of a new cluster. With cfg.Net,
// Open waits until the node can found a cluster together with cfg.Nodes, or is admitted to an existing one.
// It tells cfg.OnWait what it waits for. Open refuses a log and a state that do not belong together; the
// error says why, and what to do. ctx bounds the start only.
//
// stateDir says where st is stored. When another node's state was installed beside it, Done is closed and Err
// is fsm.ErrReplaced: close the Cluster and the Store, and open both again.
func Open(ctx context.Context, cfg Config, st *state.Store, stateDir *fsm.Dir, log *slog.Logger) (*Cluster, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.withDefaults()
	if err := files.MakeDir(vfs.Default, cfg.Dir); err != nil {
		return nil, err
	}
	if err := files.RemoveTemporary(cfg.Dir); err != nil {
		return nil, err
	}
	if err := begin.CheckFit(cfg.Dir, stateDir); err != nil {
		return nil, err
	}
	watch, err := watchClock(cfg, st)
	if err != nil {
		return nil, err
	}
	life := newLifetime()
	data, err := begin.OpenData(cfg.begin(), st, stateDir, life.fail)
	if err != nil {
		return nil, err
	}
	start, err := begin.Prepare(ctx, life.ctx, cfg.begin(), data)
	if err != nil {
		return nil, errors.Join(err, data.Log.Close())
	}
	c, err := run(life, cfg, start, watch, RaftLogger(log))
	if err != nil {
		return nil, errors.Join(err, start.Others.Close(), data.Log.Close())
	}
	return c, nil
}

// run starts Raft, and the loops that work beside it until the node closes.
func run(life *lifetime, cfg Config, start begin.Ready, watch *clock.Watch, log hclog.Logger) (*Cluster, error) {
	trans := loopbackTransport(cfg.Name)
	if !start.Others.Alone() {
		var err error
		if trans, err = networkTransport(start.Others.Links); err != nil {
			return nil, err
		}
	}
	n := &core{lifetime: life, cfg: cfg, data: start.Data, others: start.Others, started: make(chan struct{})}
	n.machine = fsm.New(n.data.State, n.data.StateDir, owner{n})
	c := newCluster(n, watch, trans, log)
	filter, err := filterMessages(n, trans.trans, c.entrance.participation, c.follower.candidacy, c.leadership.replication)
	if err != nil {
		return nil, err
	}
	if n.raft, err = cfg.StartRaft(raftConfig(cfg, log), n.machine, n.data.Log.Guard(owner{n}), n.data.Log.Stable(n.quit), n.machine.Snapshots(), filter); err != nil {
		return nil, fmt.Errorf("start Raft: %w", err)
	}
	close(c.started)
	c.others.Enter(c.members, c.answer)
	loops := []func(){
		c.entrance.disconnectFailed, filter.forward, c.leadership.lead, c.leadership.watchLeaderClock, c.writes.proposer.run, c.upkeep.maintain, c.upkeep.watchLogStall, c.follower.follow, c.sealer.run,
		c.upkeep.watchLogSize, c.fitness.watch, c.fitness.storage.probe,
		func() { c.reads.serveRounds(&c.reads.leaderReads, c.reads.readIndex) },
		func() { c.reads.serveRounds(&c.reads.followerReads, c.reads.askLeader) },
	}
	if !c.others.Alone() {
		loops = append(loops, c.leadership.watchTransfers, c.membership.runAutopilot, c.search.lookForLeader, c.search.greetUnheard, c.follower.saveReaches, c.comparison.compareStates)
		loops = append(loops, c.stepDown.run, c.fitness.witnesses.run, func() { c.fitness.contacts.probe(c.entrance.participation) })
	}
	for _, loop := range loops {
		c.loops.Go(loop)
	}
	if !start.TakesPart {
		c.loops.Go(c.entrance.verifyReach)
		return c, nil
	}
	c.entrance.participation.start()
	if begin.SoleVoter(c.members(), cfg.Name) {
		c.entrance.trans.standForElection(raft.ServerID(cfg.Name))
	}
	return c, nil
}

// newCluster connects the parts of a running node.
func newCluster(n *core, watch *clock.Watch, trans transport, log hclog.Logger) *Cluster {
	c := &Cluster{core: n}
	c.twins = &twins{core: n}
	c.standing = &standing{core: n, twins: c.twins}
	c.reports = &reports{core: n}
	c.clocks = newClocks(n, c.reports, c.standing, watch)
	c.fitness = newFitness(c.clocks, &replication{core: n, to: make(map[raft.ServerID]*flow)})
	c.leadership = &leadership{
		core: n, clocks: c.clocks, reports: c.reports, standing: c.standing, fitness: c.fitness,
		replication: c.fitness.replication, compareClocks: make(chan struct{}, 1),
	}
	c.stepDown = &stepDown{core: n, leadership: c.leadership}
	c.reads = newReads(c.leadership)
	c.follower = &follower{core: n, leadership: c.leadership, reads: c.reads, clocks: c.clocks, standing: c.standing, reports: c.reports, twins: c.twins}
	c.follower.fresh = c.fitness.fresh
	c.follower.candidacy = &candidacy{core: n, fitness: c.fitness}
	c.writes = newWrites(c.leadership, c.reads)
	c.membership = &membership{
		core: n, leadership: c.leadership, reads: c.reads, reports: c.reports, standing: c.standing, twins: c.twins,
		ownReport: c.follower.ownReport, overview: c.leadersOverview, changing: make(ctxMutex, 1), hclog: log,
	}
	c.upkeep = &upkeep{core: n, leadership: c.leadership, writes: c.writes, clocks: c.clocks, compacting: make(ctxMutex, 1)}
	c.sealer = &sealer{core: n, leadership: c.leadership, writes: c.writes, clocks: c.clocks, standing: c.standing}
	c.sealer.publisher = &publisher{core: n, leadership: c.leadership, reads: c.reads,
		cosigning: &cosigning{core: n, leadership: c.leadership, objections: newObjections(c.reads)}}
	c.comparison = &comparison{core: n, leadership: c.leadership, reads: c.reads, upkeep: c.upkeep, scanning: make(ctxMutex, 1)}
	c.entrance = &entrance{core: n, twins: c.twins, participation: newParticipation(), trans: trans}
	c.search = &search{core: n, reports: c.reports, standing: c.standing, twins: c.twins}
	return c
}

// Close ends the node. It accepts nothing new and gives what is under way a moment to finish. It flushes the
// state, so that the next start has nothing to replay, and closes the log. Afterwards no call uses the state,
// and the caller may close it. Further calls return the same error.
func (c *Cluster) Close() error {
	c.closeOnce.Do(func() {
		err := c.shutdown()
		c.stateInUse.Lock()
		c.stateClosed = true
		c.stateInUse.Unlock()
		_ = c.clocks.own.Save() // after an error the next start only knows less of the clock
		if c.Err() == nil {     // a state that failed or was replaced must not be flushed
			err = errors.Join(err, c.data.State.Flush())
		}
		c.closeErr = errors.Join(err, c.data.Log.Close())
	})
	return c.closeErr
}

// shutdown ends everything that uses the log or the state. A leader first hands leadership over. The others
// then need not wait for an election time-out, and writes stop for a shorter time.
func (c *Cluster) shutdown() error {
	c.writes.proposer.close()
	if c.raft.State() == raft.Leader && !c.others.Alone() && c.Err() == nil && !c.leadership.standing.soleVoter.Load() {
		_ = c.leadership.handOver(c.ctx, anyVoter)
	}
	close(c.quit)
	c.cancel()
	ended := c.raft.Shutdown()
	// Raft waits for transfers under way, which may be of a whole state. Closing the transport ends them.
	if trans, ok := c.entrance.trans.trans.(raft.WithClose); ok {
		_ = trans.Close()
	}
	err := errors.Join(ended.Error(), c.others.Close())
	c.loops.Wait()
	c.reads.confirmations.end()
	c.writes.proposer.outcomes.Wait()
	c.data.Log.Refuse(errors.New("the Raft log is closed"))
	return err
}
