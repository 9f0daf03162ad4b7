package gate

import (
	"context"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/grantfeed"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// startBackground starts the goroutines that run until ctx is cancelled. Close waits for them.
func (g *Gate) startBackground(ctx context.Context) {
	g.startMaintenance(ctx)
	g.stopped.Go(func() { g.ownership.RenewHeartbeats(ctx) })
	g.stopped.Go(func() { g.ownership.PruneOldHeartbeats(ctx) })
	g.startGrantFeed(ctx)
	if g.config.Upstream != nil {
		// Record that a few folders exist at the upstream, so that the gate notices if the upstream loses its disk.
		g.stopped.Go(func() { g.upstream.RecordSampleOfExistingFolders(ctx) })
		g.stopped.Go(func() { g.upstream.RunUpstreamTester(ctx) })
	}

	// Detect a store that has lost commits. The gate records its commits in a marker file beside the journal, and checks each
	// second that the store still has them.
	g.stopped.Go(func() { g.guard.KeepMarkerFileUpdated(ctx) })
	g.stopped.Go(func() {
		g.every(ctx, time.Second, func(ctx context.Context) error {
			_, _ = g.guard.Check(ctx) // Gate.ReadinessChecks reports failures
			return nil
		})
	})
	g.stopped.Go(func() {
		g.every(ctx, 5*time.Second, func(ctx context.Context) error {
			g.provider.RefreshRecord(ctx)
			_ = g.secrets.RevokeAfterKeyTheft(ctx) // Gate.ReadinessChecks reports a failing store
			return nil
		})
	})

	// Refresh the count of damaged files, and run the integrity check, which slowly reads and verifies all files.
	g.stopped.Go(func() { g.every(ctx, time.Minute, g.damages.RecountDamagedFiles) })
	g.stopped.Go(func() {
		if timeutil.Sleep(ctx, damage.IntegrityCheckDelay) {
			g.every(ctx, time.Minute, damage.NewBackgroundIntegrityCheck(g.damages, g.config.ScrubEvery, g.journal.ID()).ResumeOrStartIfDue)
		}
	})
}

// startMaintenance runs each kind of maintenance in its own goroutine, so that they do not block each other.
func (g *Gate) startMaintenance(ctx context.Context) {
	g.stopped.Go(func() { g.every(ctx, time.Minute, g.maintenance.RunDueJobs) })
	g.stopped.Go(func() { g.every(ctx, time.Minute, g.maintenance.DeleteExpiredSignInAssertions) })
	g.stopped.Go(func() { g.every(ctx, time.Minute, g.meter.Save) })
	g.startPasses(ctx, g.maintenance.BackgroundScans())
	g.startPasses(ctx, g.reacceptor.BackgroundScans())
}

func (g *Gate) startPasses(ctx context.Context, all []storewalk.Pass) {
	polling := make(chan struct{}, 1)
	for _, p := range all {
		runner := &storewalk.Runner{Pass: p, Store: g.store, Journal: g.journal.ID(), Now: g.now, Polling: polling}
		g.stopped.Go(func() { g.every(ctx, p.Poll, runner.StartOrResume) })
	}
}

// startGrantFeed starts the goroutines that count file changes for subscribed companies, and send notices to companies.
func (g *Gate) startGrantFeed(ctx context.Context) {
	g.stopped.Go(func() { g.store.CountQueue.RunTasks(ctx, g.feed.CountPendingFileChanges) })
	g.stopped.Go(func() { g.every(ctx, time.Minute, g.feed.CountAllPendingFileChanges) })

	if g.config.NoNotices {
		return
	}
	options := grantfeed.NotifierOptions{Provider: g.config.Provider, Transport: g.config.NoticeTransport, Now: g.now, Log: g.config.Log}
	n := grantfeed.NewNotifier(options, func(ctx context.Context, company registry.ID) grant.Party {
		return g.parties.LookUp(ctx, company).PartyIfFresh(g.config.Outage, g.now())
	})
	g.stopped.Go(func() {
		defer n.Close()
		g.store.NoticeQueue.RunTasks(ctx, n.DeliverNotice)
	})
}

// The "every" method calls the given function now, and again after each pause, until ctx is cancelled. It logs failures.
func (g *Gate) every(ctx context.Context, pause time.Duration, work func(context.Context) error) {
	for {
		if err := work(ctx); err != nil && ctx.Err() == nil {
			g.config.Log.Error("background work of the gate failed", "error", err)
		}
		if !timeutil.Sleep(ctx, pause) {
			return
		}
	}
}
