package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves the admin API, which the operator's commands call. Most routes need the current session. A session is the
// node's open state database, Raft cluster and API server. The node replaces its session after installing a snapshot, so at times
// there is no session.

// adminServer returns the HTTP server of the admin API. adminAccess guards it. Any node can serve a call that
// concerns the whole registry. Bodies are JSON unless noted.
//
//	POST /scrub             removes erased data from the files at once, or names the snapshots that still hold it
//	POST /policy            applies the next policy, the registry's signed settings and keys (compact JWS); an
//	                        accreditation key of the current policy must have signed it, and the root zone
//	                        (the signed list of all registries) must list the new policy's keys
//	POST /level             raises the cluster version (a number); all nodes must run a release that
//	                        supports it
//	GET  /cluster           wire.Overview: the leader's view of all nodes
//	POST /cluster/found     bootstraps the registry, if the nodes are waiting for that (Config.RequiresManualBootstrap)
//	POST /cluster/join      wire.Join: adds a member; unless it is a replica, it becomes a voter once it
//	                        has caught up
//	POST /cluster/remove    wire.Remove: removes a member
//	POST /cluster/transfer  wire.Transfer: transfers the leadership to another node
//	POST /cluster/check     wire.Check -> wire.CheckReport: compares the states of all nodes
//	GET  /cluster/clock     wire.ClockReport: the time on this node, and the entries with a later time
//	POST /cluster/clock     like GET, and confirms that this node's clock is right, which clears a clock warning
//	POST /cluster/overrule  wire.Overrule: resumes signing the transparency log, although a witness (an
//	                        outside server that cosigns this log) has objected to it
//	GET  /backup            the state as an archive (node/archive), which ends in its checksum; with
//	                        stale=true even if the node cannot confirm that it has all acknowledged writes
//	POST /backup/done       reports that a backup is verified and stored, which updates the last-backup metric
//	POST /backup/compare    compares this node with each backup given as file=NAME: see lastbackup.RollbackCheckPath
//	GET  /backup/files      the names and sizes of the backups and change files of this node, as text
//	POST /backup/files      adds name=NAME and size=BYTES to that list
//	GET  /changes           a change file (node/archive): see Cluster.WriteChangeFile for after=INDEX and term=TERM
//	POST /changes/done      like /backup/done, for a change file
//	GET  /histories         wire.HistoryCheck: verifies this node's records for two seconds; after=NEXT continues
//	GET  /limits            wire.LimitReport: the client addresses that this node is rate-limiting
//	GET  /metrics           the same as on the public listener
//	GET  /debug/pprof/      profiles (net/http/pprof)
func (n *Node) adminServer() *http.Server {
	mux := http.NewServeMux()
	n.adminWrites(mux)
	n.adminCluster(mux)
	n.adminChanges(mux)
	mux.Handle("GET "+wire.PathBackup, n.adminStream(n.backup))
	mux.Handle("POST "+wire.PathBackup+lastbackup.ReportSuccessPath, reportHandler(n.lastBackup))
	mux.Handle("GET "+wire.PathHistories, n.adminCall(verifyHistories))
	mux.Handle("GET "+wire.PathLimits, n.adminCall(func(s *session, _ *http.Request) (any, error) { return s.api.LimitReport(), nil }))
	mux.Handle("GET /metrics", n.adminHandler(func(s *session) http.Handler {
		return promhttp.HandlerFor(s.metrics, promhttp.HandlerOpts{})
	}))

	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)

	server := &http.Server{
		Handler: httpservice.NoStoreByDefault(n.adminAccess(mux)), MaxHeaderBytes: wire.MaxHeaderBytes, ReadHeaderTimeout: 10 * time.Second,
		ErrorLog: slog.NewLogLogger(n.log.Handler(), slog.LevelDebug),
	}
	httpservice.LogAdminRequests(server, n.log)
	return server
}

// adminWrites mounts the routes that change the registry's data or its transparency log.
func (n *Node) adminWrites(mux *http.ServeMux) {
	mux.Handle("POST "+wire.PathScrub, n.adminCall(func(s *session, r *http.Request) (any, error) {
		return nil, s.cluster.ScrubErasedData(r.Context())
	}))

	mux.Handle("POST "+wire.PathPolicy, n.adminCall(func(s *session, r *http.Request) (any, error) {
		raw, err := io.ReadAll(io.LimitReader(r.Body, registry.MaxStatement+1))
		if err != nil {
			return nil, invalid("policy: %v", err)
		}

		p, err := registry.ParseSignedPolicy(jws.Normalize(raw))
		if err != nil {
			return nil, err
		}
		httpservice.AddLogAttrs(r, "policy_version", p.Policy.Version)

		if err := n.checkNextPolicy(r.Context(), s, &p.Policy); err != nil {
			return nil, err
		}

		_, err = s.cluster.Submit(r.Context(), p)
		return nil, err
	}))

	mux.Handle("POST "+wire.PathOverrule, adminJSON(n, func(_ context.Context, s *session, q wire.Overrule) (any, error) {
		return nil, s.cluster.OverruleObjection(q.Witness)
	}))

	mux.Handle("POST "+wire.PathClusterVersion, n.adminCall(func(s *session, r *http.Request) (any, error) {
		text, err := io.ReadAll(io.LimitReader(r.Body, maxClusterVersionBody))
		if err != nil {
			return nil, invalid("cannot read the cluster version: %v", err)
		}

		clusterVersion, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 32)
		if err != nil {
			return nil, invalid("the cluster version is invalid: %v: expected a number", err)
		}

		httpservice.AddLogAttrs(r, "state_level", clusterVersion)
		_, err = s.cluster.SubmitClusterVersion(r.Context(), uint32(clusterVersion))
		return nil, err
	}))
}

// adminCluster mounts the routes for membership, leadership, consistency checks and the clock.
func (n *Node) adminCluster(mux *http.ServeMux) {
	mux.Handle("GET "+wire.PathCluster, n.adminCall(func(s *session, r *http.Request) (any, error) {
		return n.overview(r.Context(), s)
	}))

	mux.Handle("POST "+wire.PathFound, adminrpc.JSONHandler(func(r *http.Request) (any, error) {
		err := n.found(r.Context())
		if errors.Is(err, registry.Unavailable) {
			httpservice.MarkRequestStillWaiting(r)
		}
		return nil, err
	}))

	mux.Handle("POST "+wire.PathJoin, adminJSON(n, func(ctx context.Context, s *session, q wire.Join) (any, error) {
		return nil, s.cluster.AddMember(ctx, peerrpc.Peer{Name: q.Name, Address: q.Address}, q.Replica)
	}))
	mux.Handle("POST "+wire.PathRemove, adminJSON(n, func(ctx context.Context, s *session, q wire.Remove) (any, error) {
		return nil, s.cluster.RemoveMember(ctx, q.Name)
	}))
	mux.Handle("POST "+wire.PathTransfer, adminJSON(n, func(ctx context.Context, s *session, q wire.Transfer) (any, error) {
		return nil, s.cluster.TransferLeadership(ctx, q.To)
	}))
	mux.Handle("POST "+wire.PathCheck, adminJSON(n, func(ctx context.Context, s *session, q wire.Check) (any, error) {
		return s.cluster.CompareStates(ctx, q.Full)
	}))

	mux.Handle("GET "+wire.PathClock, n.adminCall(func(s *session, _ *http.Request) (any, error) {
		return s.clockReport(s.cluster.ClockReport())
	}))
	mux.Handle("POST "+wire.PathClock, n.adminCall(func(s *session, _ *http.Request) (any, error) {
		beforeConfirming, err := s.cluster.ConfirmClock()
		if err != nil {
			return nil, err
		}
		return s.clockReport(beforeConfirming)
	}))
}

// The method overview gathers everything that "dcann cluster status" shows.
func (n *Node) overview(ctx context.Context, s *session) (wire.Overview, error) {
	// Query the witnesses concurrently, so that their timeout does not add to the other timeouts.
	loss := make(chan *wire.RestoreLoss, 1)
	go func() { loss <- n.restoreLoss(ctx, s.store) }()

	o, err := s.cluster.Overview(ctx)
	n.addLogStatus(&o, s)
	o.Country = string(n.Country())
	if p := s.store.Policy(); p != nil {
		o.PolicyVersion = p.Version
		o.AccreditationKeys = p.Accreditation
		o.ServiceKeys = p.Service
	}

	profiles := s.cluster.FetchNodeProfiles(ctx, o)
	addProfiles(&o, profiles)
	addBackups(&o, profiles, time.Now())
	o.Survival = n.faultTolerance(ctx, s, o) // needs the certificates that addProfiles has added to o
	o.LastRestore = <-loss
	return o, err
}

// maxAdminBody is the maximum size of an admin request's JSON body, in bytes.
const maxAdminBody = 64 << 10

// adminJSON is like adminCall, for a request with a JSON body. It writes the decoded arguments to the server log, so the request
// type Q must hold no secret.
func adminJSON[Q any](n *Node, do func(context.Context, *session, Q) (any, error)) http.Handler {
	return n.adminCall(func(s *session, r *http.Request) (any, error) {
		body, err := io.ReadAll(io.LimitReader(r.Body, maxAdminBody))
		if err != nil {
			return nil, invalid("the request: %v", err)
		}

		var q Q
		if err := jws.DecodeJSON(body, &q); err != nil {
			return nil, err
		}

		arguments, _ := wire.Encode(q) // cannot fail: q was decoded from JSON
		httpservice.AddLogAttrs(r, "arguments", fmt.Sprintf("%.500s", arguments))
		return do(r.Context(), s, q)
	})
}

// The method backup streams an archive of the state.
func (n *Node) backup(s *session, w http.ResponseWriter, r *http.Request) error {
	began := time.Now()
	given := cmp.Or(r.URL.Query().Get("stale"), "false")
	stale, err := strconv.ParseBool(given)
	if err != nil {
		return invalid("the parameter 'stale' is %.20q: expected true or false", given)
	}

	snapshot, err := s.cluster.Backup(r.Context(), stale)
	if err != nil {
		return err
	}

	timeline, err := s.cluster.BackupTimeline()
	if err != nil {
		n.log.Warn("the backup will displace no older one", "error", err)
	}
	timeline.SetHeader(w.Header())

	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.FormatInt(snapshot.Size(), 10))
	sent, err := snapshot.WriteTo(w)
	err = errors.Join(err, snapshot.Close())
	if err != nil {
		n.log.Error("backup failed", "sent_bytes", sent, "error", err)
		return err
	}

	h := snapshot.Header()
	// A stale backup, which the client requests with stale=true, is complete only up to h.AsOf. Other backups have no AsOf.
	if h.AsOf != nil {
		n.log.Warn("backup done, but it may lack writes that other nodes acknowledged",
			"index", h.Index, "bytes", sent, "as_of", *h.AsOf)
		return nil
	}
	n.log.Info("backup done", "index", h.Index, "bytes", sent, "took", time.Since(began))
	return nil
}

// backupStallLimit is how long a client may stall while it downloads a backup. The limit is needed because the backup's snapshot
// keeps erased data on disk, and occupies space, until the download ends.
const backupStallLimit = 10 * time.Minute

// maxClusterVersionBody is the maximum size of the body of POST /level, in bytes.
const maxClusterVersionBody = 16

// sessionEndGrace is how long a client may take to finish its request once the session has ended. The next session cannot start
// until all requests have finished. Without this limit, a stalled client would block the node.
const sessionEndGrace = 2 * time.Second

// adminHandler serves each request with the handler that handlerFor returns for the current session. When the session ends, the
// request's context is cancelled, and its connection gets a deadline.
func (n *Node) adminHandler(handlerFor func(*session) http.Handler) http.Handler {
	withSession := func(s *session) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()

			stop := context.AfterFunc(s.ended, func() {
				cancel()
				deadline := time.Now().Add(sessionEndGrace)
				control := http.NewResponseController(w)
				_ = control.SetReadDeadline(deadline)
				_ = control.SetWriteDeadline(deadline)
			})
			defer stop()

			handlerFor(s).ServeHTTP(w, r.WithContext(ctx))
		})
	}
	withoutSession := adminrpc.JSONHandler(func(*http.Request) (any, error) { return nil, n.whyNoSession() })
	return n.inSession(withSession, withoutSession.ServeHTTP)
}

// adminCall is like adminrpc.JSONHandler, but also passes the current session to the callback.
func (n *Node) adminCall(do func(*session, *http.Request) (any, error)) http.Handler {
	return n.adminHandler(func(s *session) http.Handler {
		return adminrpc.JSONHandler(func(r *http.Request) (any, error) { return do(s, r) })
	})
}

// adminStream is like adminrpc.StreamHandler, but also passes the current session to the callback.
func (n *Node) adminStream(do func(*session, http.ResponseWriter, *http.Request) error) http.Handler {
	return n.adminHandler(func(s *session) http.Handler {
		return adminrpc.StreamHandler(backupStallLimit, func(w http.ResponseWriter, r *http.Request) error { return do(s, w, r) })
	})
}
