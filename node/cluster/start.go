package cluster

// This file starts and stops a node.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/transport"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
)

// MaxRPCsInFlight is how many Raft messages may be in flight to one node. A value of 2 would turn on pipelining. With pipelining,
// a sender can block forever after one rejected message.
const MaxRPCsInFlight = 1

const (
	// maxAppendBatches is how many batches of commands Raft writes, sends or applies at once. Only one message to a follower is
	// in flight at a time. This constant therefore limits the writes that a distant follower receives per round trip.
	maxAppendBatches = 64
	maxAppendEntries = maxAppendBatches * (1 + tailEntries)

	// logCacheEntries is how many of the latest entries stay in memory for followers: at most 32 MiB.
	logCacheEntries = 64

	// The constant "never" is Raft's snapshot interval. It disables automatic snapshots, because maintenance.RaftLogCompactor triggers
	// snapshots itself.
	never = 24 * 365 * time.Hour
)

// StartRaft is the default of Config.StartRaft. It starts Raft on the given stores, and caches the latest entries in memory for
// followers.
func StartRaft(
	c *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, trans raft.Transport,
) (*raft.Raft, error) {
	cache, err := raft.NewLogCache(logCacheEntries, log)
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(c, machine, cache, stable, snaps, trans)
}

func raftConfig(cfg Config, logger hclog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(cfg.Name)
	c.Logger = logger
	c.NoLegacyTelemetry = true
	c.ShutdownOnRemove = false // a removed node keeps running, so that it can report its removal

	c.HeartbeatTimeout = cfg.ElectionTimeout
	c.ElectionTimeout = cfg.ElectionTimeout
	c.LeaderLeaseTimeout = cfg.LeaseTimeout

	c.MaxAppendEntries = maxAppendEntries
	c.BatchApplyCh = true

	c.NoSnapshotRestoreOnStart = true // the state is on disk already
	c.SnapshotInterval = never
	c.SnapshotThreshold = 1 << 62 // so high that the threshold is never reached
	return c
}

// Open starts the node on the Raft log in cfg.Dir and the state store. It returns once Raft is running. CheckStalenessWithinLimit then
// reports when the node can serve bounded reads.
//
// If there is no Raft log yet and cfg.Net is nil, the node becomes the only voter of a new cluster. If cfg.Net is set, Open waits
// until the node can bootstrap a cluster together with cfg.Nodes, or is admitted to an existing cluster. Meanwhile Open calls
// cfg.OnWait with the reason for the wait. If the Raft log and the state do not belong together, Open returns an error that says
// why, and what to do. ctx bounds only the startup.
//
// stateDir is the directory of store. If a snapshot from another node is installed in stateDir, the Done channel is closed and Err
// returns fsm.ErrStateReplaced. The caller must then close the Cluster and the Store, and open both again.
func Open(ctx context.Context, cfg Config, store *state.Store, stateDir *fsm.Dir, log *slog.Logger) (*Cluster, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.withDefaults()
	cfg.event = newReporter(log, cfg.onEvent)

	if err := vfsutil.MakeDir(vfs.Default, cfg.Dir); err != nil {
		return nil, err
	}
	if err := vfsutil.RemoveTemporaryFiles(cfg.Dir); err != nil {
		return nil, err
	}
	if err := startup.CheckStateValid(cfg.Dir, stateDir); err != nil { // fails if an earlier run marked the state as invalid
		return nil, err
	}

	watch, err := clock.NewMonitor(cfg.Dir, cfg.Name, cfg.Clock, store.LastLogEntryTime)
	if err != nil {
		return nil, err
	}
	watch.AutoConfirm = cfg.ClockRight
	watch.Event = cfg.event

	life := lifecycle.New()
	data, err := startup.OpenNodeStorage(cfg.startupConfig(), store, stateDir, life.Fail)
	if err != nil {
		return nil, err
	}
	ready, err := startup.PrepareNode(ctx, life.Context(), cfg.startupConfig(), data)
	if err != nil {
		return nil, errors.Join(err, data.Log.Close())
	}

	c, err := startNode(&cfg, life, ready, watch, log)
	if err != nil {
		return nil, errors.Join(err, ready.Peers.Close(), data.Log.Close())
	}
	return c, nil
}

// newReporter returns a Reporter that logs each event, and passes its message to onEvent.
func newReporter(log *slog.Logger, onEvent func(what string)) event.Reporter {
	logEvent := event.NewReporter(log)
	return func(kind event.Kind, what string, fields ...any) {
		logEvent(kind, what, fields...)
		onEvent(what)
	}
}

// startNode starts Raft and the background loops.
func startNode(cfg *Config, life *lifecycle.Lifetime, ready startup.PreparedNode, watch *clock.Monitor, log *slog.Logger) (*Cluster, error) {
	c := newCluster(cfg, life, ready, watch)
	_, _, diverged, err := c.data.DivergencePoint()
	if err != nil {
		return nil, err
	}
	if diverged {
		c.signer.EndedTimeline = c.data.State.Timelines().Current().Number
	}

	logger := newRaftLogger(log, c.expectsFailure)
	filter, err := c.newFilter()
	if err != nil {
		return nil, err
	}
	c.transport, err = openTransport(cfg.Name, ready.Peers, filter.AcceptsSender)
	if err != nil {
		return nil, err
	}
	filter.Transport = c.transport.Transport

	logEnd, _ := c.data.LastIndexAndTerm()
	logStore := c.data.Log.AsGuardedLog(storageHooks{c})
	stableStore := c.data.Log.StableStore(life.Closing())
	instance, err := cfg.StartRaft(raftConfig(*cfg, logger), c.machine, logStore, stableStore, c.machine.SnapshotStore(), filter)
	if err != nil {
		return nil, fmt.Errorf("start Raft: %w", err)
	}
	c.raft.SetInstance(instance)
	c.startBackupCheck(logEnd, ready.MayParticipate)
	c.others.SetMemberSourceAndHandler(c.raft.Members, c.dispatch) // from here on, c.dispatch serves RPCs from other nodes

	c.startLocalLoops(filter)
	if !c.others.IsStandalone() {
		c.startPeerLoops(logger)
	}

	// Raft is running, but the transport filter keeps this node from voting and from receiving Raft messages until c.participate
	// is called. A node that restarts with data first asks its peers whether the data were rolled back (membership.StartupCheck).
	if ready.MayParticipate {
		c.participate()
		return c, nil
	}
	life.Go(func() {
		if passed := c.newStartupCheck().Run(); passed {
			c.participate()
		}
	})
	return c, nil
}

func openTransport(name string, others *startup.Peers, accepts func(from string) bool) (*transport.BaseTransport, error) {
	if others.IsStandalone() {
		return transport.NewLoopbackTransport(name), nil
	}
	return transport.NewNetworkTransport(others.Links, accepts)
}

// startLocalLoops starts the goroutines that every node runs.
func (c *Cluster) startLocalLoops(filter *transport.FilteringTransport) {
	c.life.Go(c.disconnectOnFailure)
	c.life.Go(filter.Run)
	c.life.Go(c.leadership.run)
	c.life.Go(c.leadership.watchClock)
	c.life.Go(c.writes.proposer.run)
	c.life.Go(c.newRoutine().Run)
	c.life.Go(c.watchdog.Run)
	c.life.Go(c.follower.run)
	c.life.Go(c.sealer.Run)
	c.life.Go(c.compactor.Run)
	c.life.Go(c.health.Run)
	c.life.Go(func() { c.health.Storage.Run(c.others.IsStandalone()) })
	c.life.Go(func() { c.reads.serveRounds(c.reads.leaderRounds, c.reads.confirmedCommitIndex) })
	c.life.Go(func() { c.reads.serveRounds(c.reads.followerRounds, c.reads.askLeader) })

	if c.cfg.ScrubEvery > 0 {
		c.life.Go(c.scrubber.ScrubSSTablesPeriodically)
		c.life.Go(c.scrubber.ScrubRaftLogPeriodically)
	}
}

// startPeerLoops starts the goroutines that only a node with a network runs.
func (c *Cluster) startPeerLoops(logger hclog.Logger) {
	discovery := c.newDiscovery()

	c.life.Go(func() { c.transferWatch.Run(c.leadership) })
	c.life.Go(c.newAutopilot(logger).Run)
	c.life.Go(discovery.RunLeaderDiscovery)
	c.life.Go(discovery.GreetUncontactedNodes)
	c.life.Go(c.follower.saveHighWaterMarks)
	c.life.Go(c.comparer.Run)
	c.life.Go(c.stepDown.Run)
	c.life.Go(c.logReachability)
	c.life.Go(c.witnessProbe.Run)
	c.life.Go(func() { c.health.Contacts.Run(c.participation) })
}

// participate lets this node take part in Raft. A sole voter starts its election at once.
func (c *Cluster) participate() {
	c.participation.Start()
	if startup.IsSoleVoter(c.raft.Members(), c.cfg.Name) {
		c.transport.StartElection(c.cfg.Name)
	}
}

// disconnectOnFailure takes the node off the network when the node fails. Raft cannot be shut down while its disk hangs. If the
// node stayed connected, Raft would keep sending heartbeats, and no other node would start an election.
func (c *Cluster) disconnectOnFailure() {
	select {
	case <-c.life.Failed():
	case <-c.life.Closing():
		return
	}

	if errors.Is(c.life.Err(), fsm.ErrStateReplaced) {
		return // stay connected, because Raft must still reply to the snapshot's sender
	}
	_ = c.transport.Close()
	_ = c.others.Close()
}

// Close stops the node. It rejects new requests, and briefly waits for those in progress. It flushes the state, so that the next
// start has nothing to replay, and closes the Raft log. Once Close returns, the Cluster does not use the state, so the caller may
// close the Store. Further calls return the same error.
func (c *Cluster) Close() error {
	c.closeOnce.Do(func() {
		err := c.shutdown()
		c.life.WaitForStateStoreUsers()
		_ = c.clocks.Watch.Save() // if saving fails, the next start uses older clock data

		// A state that has failed or was replaced must not be flushed.
		if c.life.Err() == nil {
			flushErr := c.data.State.Flush()
			err = errors.Join(err, flushErr)
		}
		logErr := c.data.Log.Close()
		c.closeErr = errors.Join(err, logErr)
	})
	return c.closeErr
}

// The method shutdown stops everything that uses the log or the state.
func (c *Cluster) shutdown() error {
	c.writes.proposer.close()

	// Hand leadership over, so that the others need not wait for an election timeout.
	hasOtherVoters := !c.others.IsStandalone() && !c.self.IsSoleVoter()
	if c.raft.IsLeader() && hasOtherVoters && c.life.Err() == nil {
		_ = c.handover.TransferToHealthiest(c.life.Context())
	}

	// Raft's shutdown waits for snapshot transfers, so close the transport before waiting for the shutdown.
	c.life.Close()
	raftStopped := c.raft.Shutdown()
	_ = c.transport.Close()
	raftErr := raftStopped.Error()
	networkErr := c.others.Close()

	c.life.WaitForGoroutines()
	c.reads.termQueries.close()
	c.writes.proposer.inFlight.Wait()
	c.data.Log.RejectFutureWrites(errors.New("the Raft log is closed"))
	return errors.Join(raftErr, networkErr)
}
