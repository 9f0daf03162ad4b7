package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/node/api"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// A request that arrives between two sessions (see the session type) waits for the next one, which usually opens within tens of
// milliseconds. The request polls every openingPoll, for at most openingWait. After that it is refused, with retryOpening as
// Retry-After.
const (
	openingWait  = 2 * time.Second
	openingPoll  = 5 * time.Millisecond
	retryOpening = 2 * time.Second
)

// session holds the state, the cluster and the API server, which are opened and closed together. A node has one session at a
// time. After installing a snapshot from another node, the node closes its session and opens a new one on the new state, without
// restarting the process.
type session struct {
	store    *state.Store
	cluster  *cluster.Cluster
	api      *api.Server
	explored *resolver.Resolver // resolves records for the explorer, a web page for lookups
	metrics  *prometheus.Registry
	handlers httpservice.HandlerTracker // tracks the running handlers that use the fields above
	ended    context.Context            // done once the session begins to close
	end      context.CancelFunc
}

// openSession opens the data under Config.Data and makes the result the current session. In a cluster it blocks until this node
// has bootstrapped or joined the cluster, or until ctx is done.
func (n *Node) openSession(ctx context.Context) (err error) {
	n.waiting.Store(nil)
	s := &session{metrics: prometheus.NewRegistry()}
	s.ended, s.end = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()

	data := n.config.Data
	stateDir, err := fsm.OpenDir(vfs.Default, data)
	if err != nil {
		return fmt.Errorf("cannot open the state under %s: %w", data, err)
	}
	// Create the Raft log's directory first: checkData treats a state without that directory as having lost its Raft log.
	for _, dir := range []string{filepath.Join(data, raftDir), stateDir.ActiveStatePath()} {
		if err := restrictDir(dir); err != nil {
			return fmt.Errorf("cannot restrict access to the data directory: %w", err)
		}
	}

	budgets := n.config.memoryBudgets()
	s.store, err = stateDir.Open(state.Options{
		CacheBytes:     budgets.blockCache,
		MemTableBytes:  uint64(budgets.memTable),
		OpenFiles:      n.descriptors.state(),
		OnFatal:        n.onStateBroken,
		Zone:           n.zone.signers(),
		OnBadSignature: n.onBadSignature,
		OnBackgroundError: func(err error) {
			n.log.Error("files of the state cannot be read or written, trying again", "error", err)
		},
	})
	if err != nil {
		return err
	}
	if p := s.store.Policy(); p != nil {
		// Check only the country here. ensurePolicy checks the other settings once the node has caught up.
		if err := checkCountry(n.config, p); err != nil {
			return err
		}
	}
	n.checkMemory(s)

	s.cluster, err = cluster.Open(ctx, n.clusterConfig(s.store.Policy() == nil), s.store, stateDir, n.log)
	if err != nil {
		return fmt.Errorf("cannot open the Raft log under %s: %w", data, err)
	}

	n.registerMetrics(s)
	s.api, err = api.New(n.apiConfig(s), s.cluster, s.store, n.log)
	if err != nil {
		return err
	}
	n.serveExplorer(s)

	n.current.Store(s)
	return nil
}

// onBadSignature reports a committed write whose signature does not verify. The leader that proposed it is faulty or dishonest.
func (n *Node) onBadSignature(bad state.BadSignature) {
	n.badSignatures.Add(1)
	n.log.Error("bad signature in a committed entry", "index", bad.Index, "object", bad.What.String(), "rejected", bad.Rejected,
		"error", bad.Why)
}

// onStateBroken stops the cluster when the state can no longer be written. Pebble calls this method from inside the failed write,
// and that write never returns. Node.Close will therefore block, so the process must exit when the channel of Node.Broken is
// closed. No acknowledged write is lost, because the Raft log has them all.
func (n *Node) onStateBroken(err error) {
	s := n.current.Load()
	if s == nil { // the session is still opening, so there is no cluster to report the failure to
		panic(err)
	}
	s.cluster.Fail(fmt.Errorf("the files of the state database cannot be written any more: %w", err))
}

// clusterConfig extends Config.cluster with the fields that need the running node. The argument "empty" is true if the node has
// no state.
func (n *Node) clusterConfig(empty bool) cluster.Config {
	var links peerrpc.Network
	if n.mesh != nil {
		links = &mesh{peer: n.mesh, log: n.log}
	}
	c := n.config.cluster(links)
	c.Version = n.version
	c.LogSigner = n.logSigner
	c.Witnesses = n.witnessesOf
	c.Profile = n.profile
	c.ListBackups = n.config.ListBackups
	c.Runs = n.runs
	if n.mesh != nil {
		c.NetFault = n.mesh.Fault
	}
	if n.zone != nil {
		c.Zone = n.zone.followed
	}

	// A marker file shows that this registry has run before. A node that has a marker file but no data waits for another member,
	// instead of bootstrapping a second registry. Only such a node logs advice on what to do if no member is left. A restored
	// node may also wait for the other members, but it has data, and needs no advice.
	markers := n.existingMarkerFiles()
	c.Founded = len(markers) > 0
	log := n.log
	if c.Founded && empty {
		log = log.With("if_no_member_is_left", markerAdvice(markers))
	}
	if n.manualFounding {
		c.FoundingRequested = func() bool { return n.foundingRequests.Load() > 0 }
	}
	c.OnWait = func(what error) {
		n.waiting.Store(&what)
		log.Info("waiting to start", "for", errtext.TextWithPrivateDetails(what))
	}

	if n.config.Dev {
		c.ClockRight = func(doubt string) bool {
			n.log.Warn("assuming that the clock is right, since this is a test registry", "doubt", doubt)
			return true
		}
	}
	return c
}

func (n *Node) apiConfig(s *session) api.Config {
	budgets := n.config.memoryBudgets()
	return api.Config{
		Settings: n.config.APISettings, Version: n.version, CacheBytes: budgets.answerCache, MemoryBytes: budgets.requests,
		Metrics: s.metrics, Clock: n.config.Clock, ZoneFile: n.zone.file, Endpoints: n.zone.endpoints,
		ExpectWrite: s.cluster.AnnouncePendingWrite, RestorePending: s.cluster.IsNewTimelinePending, CheckProvable: s.cluster.CheckNotBehindBackups,
		Witnesses: func(country registry.Country) *proof.Trust {
			inZone, _ := n.zone.witnesses(country)
			return cmp.Or(n.witnesses, inZone) // prefer the operator's witnesses file to the root zone's list
		},
		NextCheckpointKey: func() string { return n.nextCheckpointKey(s.store.Log()) },

		Checks: func() readiness.CheckList { return n.probeChecks(s) },
		Role:   func() string { return n.role(s) },
		Voters: func() lookup.VoterStatus {
			total, lost := s.cluster.UnreachableVoters()
			return lookup.VoterStatus{Total: total, Lost: lost, Leaderless: s.cluster.IsLeaderless()}
		},
	}
}

func (n *Node) role(s *session) string {
	if n.config.Replica {
		return "replica"
	}
	return s.cluster.Role()
}

// The method close shuts down a session, which may be only partly open. Before the state is closed, running requests finish or
// fail with a shutdown error.
func (s *session) close() error {
	var errs []error
	s.end()
	if s.api != nil {
		s.api.Close()
	}
	if s.cluster != nil {
		errs = append(errs, s.cluster.Close())
	}

	s.handlers.Shutdown()
	if s.explored != nil {
		s.explored.Close()
	}
	if s.store != nil {
		errs = append(errs, s.store.Close())
	}
	return errors.Join(errs...)
}

// runSessions runs one session after another until ctx is done. It returns an error if the node cannot continue.
func (n *Node) runSessions(ctx context.Context) error {
	announce := sync.OnceFunc(n.announceReady)
	for {
		if n.current.Load() == nil {
			if err := n.openSession(ctx); err != nil {
				if ctx.Err() != nil {
					return nil
				}
				return err
			}
		}
		s := n.current.Load()

		switch err := n.ensurePolicy(ctx, s); {
		case err == nil:
			announce()
		case ctx.Err() != nil:
			return nil // the node was stopped before it was ready
		case s.cluster.Err() == nil: // endSession handles a cluster failure
			return err
		}

		select {
		case <-ctx.Done():
			return nil
		case <-s.cluster.Done():
		}
		if err := n.endSession(s); err != nil {
			return err
		}
	}
}

// announceReady writes the founding marker file, logs "ready", and closes the Ready channel. It must run only once.
func (n *Node) announceReady() {
	if err := n.foundingMarkers().Write(markerText); err != nil && n.isFounder() && !n.config.RequiresManualBootstrap() {
		n.markerMissing.Store(true)
		n.log.Warn(markerWarning, "error", err)
	}

	n.log.Info("ready", "http", n.URL(), "admin", n.AdminAddress(), "country", n.Country())
	close(n.ready)
}

// endSession handles a session whose cluster has stopped. If the node can continue with a new session, endSession closes s.
// Otherwise it marks the node as broken and returns the cause.
func (n *Node) endSession(s *session) error {
	switch err := s.cluster.Err(); {
	case errors.Is(err, fsm.ErrStateReplaced): // a snapshot was installed
		n.installed.Add(1)
		n.log.Info("this node has installed a copy of another node's state, and is opening it")
	case errors.Is(err, cluster.ErrRolledBack): // the node's data turned out to be an older copy
		n.log.Info("reopening this node's data, so that it can ask the leader to rejoin the cluster")
	default:
		close(n.broken)
		return fmt.Errorf("the node cannot continue: %w", err)
	}

	ended := time.Now()
	n.sessionEnded.Store(&ended)
	n.current.Store(nil)

	cut := time.AfterFunc(sessionEndGrace, n.public.Listener().CloseActiveConnections) // a stalled client must not block the node
	defer cut.Stop()
	return s.close()
}

// publicHandler serves public requests with the current session. Between sessions, it serves the liveness probe itself, and
// rejects other requests with the reason.
func (n *Node) publicHandler() http.Handler {
	return n.inSession(func(s *session) http.Handler { return s.api.Handler() }, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if r.URL.Path == wire.PathLive {
			_, _ = w.Write([]byte("ok\n"))
			return
		}

		switch r.URL.Path {
		case wire.PathReady, wire.PathMetrics:
			requestlog.SkipLogging(w) // monitors keep polling while the node waits to join
		default:
			requestlog.SetFailureReason(w, "not ready")
		}

		why := wire.ProblemOf(n.whyNoSession()).Err() // without the private details
		// All public responses have this header. Without it, a browser would hide the reason from the page.
		w.Header().Set("Access-Control-Allow-Origin", "*")

		if r.URL.Path == wire.PathReady && readiness.WantsJSON(r) {
			checks := readiness.CheckList{readiness.Fail.NewCheck("serving", why)}
			checks.Report(readiness.ServerInfo{Version: n.version}).Write(w, r, readiness.Public)
			return
		}

		// A browser's EventSource gives up on an error status, so it gets an empty stream with a retry time instead.
		if retryStream := api.EventSourceRetryBody(r, wire.ProblemOf(why)); retryStream != nil {
			w.Header().Set("Content-Type", wire.TypeEventStream)
			_, _ = w.Write(retryStream)
			return
		}
		n.writeProblem(w, r, why)
	})
}

// inSession returns a handler that serves each request with the handler that handlerFor builds for the current session. If there
// is no session, the request waits up to openingWait for one, and then goes to noSession. The request goes to noSession at once
// if the node is waiting for other nodes, because that wait can be long.
func (n *Node) inSession(handlerFor func(*session) http.Handler, noSession http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		serve := func() bool {
			s := n.current.Load()
			return s != nil && s.handlers.RunUnlessShutDown(func() { handlerFor(s).ServeHTTP(w, r) })
		}
		if serve() {
			return
		}

		// Health probes must not wait, so they keep the zero deadline, which has already passed.
		var deadline time.Time
		if r.URL.Path != wire.PathLive && r.URL.Path != wire.PathReady {
			deadline = time.Now().Add(openingWait)
		}

		for {
			if n.waiting.Load() != nil || time.Now().After(deadline) {
				noSession(w, r)
				return
			}
			select {
			case <-time.After(openingPoll):
			case <-n.stopping:
				deadline = time.Time{} // no session will come, so stop waiting
			case <-r.Context().Done():
				return
			}
			if serve() {
				return
			}
		}
	})
}

// whyNoSession returns an error that says why there is no session. Its kind is Unavailable.
func (n *Node) whyNoSession() error {
	why := errors.New("this node is opening its data")
	if waiting := n.waiting.Load(); waiting != nil {
		why = fmt.Errorf("this node waits for %w", *waiting)
	}
	if n.mesh != nil {
		if fault := n.mesh.Fault(); fault != nil {
			why = errtext.AddPrivateDetails(fault, errtext.TextWithPrivateDetails(why))
		}
	}

	refusal := &registry.Error{Kind: registry.Unavailable, Detail: why.Error(), RetryAfter: retryOpening, Cause: cause.NotAccepting}
	select {
	case <-n.stopping:
		refusal.Detail = "this node is stopping: ask another"
		refusal.Cause = cause.Stopping
	default:
	}
	return errtext.AddPrivateDetails(refusal, errtext.PrivateDetails(why)...)
}

// writeProblem writes err as a problem document, including its private details.
func (n *Node) writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	p := wire.ProblemOf(err)
	p.Detail = errtext.TextWithPrivateDetails(err)

	// Without a session, a DID request is not parsed, so it is unknown whether the client wants a resolution or a dereferencing.
	// Include the error result for each.
	whole := lookup.DIDProblem{Problem: p}
	if strings.HasPrefix(r.URL.Path, wire.PathIdentifiers) {
		whole.Resolution = lookup.NewFailedDIDResolution(p)
		whole.Dereferencing = lookup.NewFailedDIDDereferencing(p)
	}
	body, err := wire.Encode(whole)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}

	h := w.Header()
	h.Set("Content-Type", wire.TypeProblem)
	h.Set("Cache-Control", "no-store")
	if p.RetryAfter > 0 {
		h.Set("Retry-After", fmt.Sprint(p.RetryAfter))
	}
	w.WriteHeader(p.Status)
	_, _ = w.Write(body)
}
