package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file implements a node's life cycle. Listeners, keys and the directory lock last as long as the Node. Everything else is
// in a session: the node's open state database, Raft cluster and API server. The node replaces its session after it has installed
// a snapshot, so at times it has none.

// raftDir is the directory of the Raft log under Config.Data. fsm.Dir manages the states beside it.
const raftDir = "raft"

// Node is one running node of a registry. Call Open, Run and Close, in this order.
type Node struct {
	config    Config
	version   string
	log       *slog.Logger
	public    *httpservice.Service    // holds the data directory's lock, and the public listener
	mesh      *peer.Mesh              // connections to the other nodes; nil in a single-node registry
	logSigner *logsigner.Signer       // signs the transparency log; nil without a checkpoint key
	witnesses *proof.Trust            // the witnesses from Config.Witnesses; nil if that is not set
	transport http.RoundTripper       // for requests to the witnesses in Config.Witnesses
	zone      *rootZone               // the signed list of all registries; nil if the node follows none
	self      selfCheck               // whether clients would accept this registry's proofs
	current   atomic.Pointer[session] // nil between sessions
	waiting   atomic.Pointer[error]   // what the startup is waiting for, while there is no session

	// ca holds the TLS configuration for outgoing connections. It is reloaded when the file in Config.CA changes.
	ca *pemfile.WatchedFile[*tls.Config]

	sessionEnded atomic.Pointer[time.Time] // when the last session ended; nil if none has
	installed    atomic.Uint64             // the number of snapshots installed; each one started a new session

	badSignatures atomic.Uint64 // committed commands whose signature did not verify

	foundingRequests atomic.Int32 // number of "dcann cluster found" calls in progress
	markerMissing    atomic.Bool  // the founding marker file could not be written
	hasOldData       atomic.Bool  // true until the data that a reset has set aside is deleted

	manualFounding bool // wait for "dcann cluster found"; see Config.RequiresManualBootstrap and Parts.CheckFounding

	lastBackup  *lastbackup.Timestamp
	lastChanges *lastbackup.Timestamp
	backupFiles *lastbackup.Manifest
	runs        *lastbackup.UptimeHistory

	descriptors   descriptors               // the process's limit of open files
	admin         net.Listener              // the admin socket; nil if disabled
	adminToken    string                    // bearer token for the admin socket; empty for a unix socket
	ready, broken chan struct{}             // see Ready and Broken
	drain         httpservice.ShutdownDrain // begins when Run is asked to stop
	stopping      chan struct{}             // closed when Run stops accepting requests
	reload        chan struct{}             // buffers one Reload request for the maintenance loop
	closeOnce     sync.Once
	closeErr      error
}

// Open locks the data directory, opens its content and binds the listeners. Requests are served only during Run.
// ctx applies only to the Open call. The caller must close the node, even after Run.
//
// If the node is in a cluster, or Config.RequiresManualBootstrap is true, the state and the Raft log are opened later, by Run.
// Opening them may involve a wait, and only Run can serve health probes in the meantime.
//
// The error's kind is Invalid for a wrong configuration. It is Unavailable if another process uses the directory or an address,
// if the disk is nearly full, or if a certificate does not match its key.
func Open(ctx context.Context, config Config, softwareVersion string, log *slog.Logger) (*Node, error) {
	config, err := config.complete()
	if err != nil {
		return nil, err
	}

	n := &Node{
		config: config, version: softwareVersion, log: log,
		ready: make(chan struct{}), broken: make(chan struct{}), stopping: make(chan struct{}),
		reload: make(chan struct{}, 1),
	}
	if n.public, err = httpservice.NewWithDirLock(config.listener(), log); err != nil {
		return nil, err
	}
	log.Info("starting", "version", softwareVersion)

	n.lastBackup = lastbackup.Open(config.Data)
	n.lastChanges = lastbackup.OpenChangeFileTimestamp(config.Data)
	n.lookForOldData()
	n.backupFiles = lastbackup.OpenManifest(config.Data)
	n.runs = lastbackup.OpenUptimeHistory(config.Data)
	if err := n.open(ctx); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// The method complete validates c, and returns c with all defaults applied.
func (c Config) complete() (Config, error) {
	if err := c.Validate(); err != nil {
		return c, err
	}

	data, err := filepath.Abs(c.Data)
	if err != nil {
		return c, err
	}
	c.Data = data
	c = c.withDefaults()
	// Validate again, because the default path of the admin socket may be too long.
	return c, c.Validate()
}

// open opens the parts of n. After an error, Close closes the parts that are open.
func (n *Node) open(ctx context.Context) (err error) {
	data := n.config.Data
	n.descriptors = descriptors(n.public.Descriptors)
	if err := checkSpace(data, min(startFree, n.config.MinFree)); err != nil {
		return err
	}

	// A first start needs the first policy, the registry's signed settings. Check that file before the state and the Raft
	// log are created.
	hasData, err := checkData(data)
	if err != nil {
		return err
	}
	if !hasData && (n.isFounder() || n.config.Policy != "") {
		if _, err := firstPolicy(n.config); err != nil {
			return err
		}
	}

	if err := n.openSigners(ctx); err != nil {
		return err
	}

	// A marker file shows that this registry has run before. A single node without data must refuse to start, because it would
	// bootstrap the registry a second time. A node of a cluster waits for the other members instead.
	if markers := n.existingMarkerFiles(); len(markers) > 0 && !hasData && !n.config.clustered() {
		return invalid("%s holds no data, but this registry was founded before: %s", data, markerAdvice(markers))
	}

	n.manualFounding = n.config.RequiresManualBootstrap() || n.foundingIsRefused(ctx, hasData)

	if err := n.listen(); err != nil {
		return err
	}

	if n.config.clustered() {
		n.mesh, err = openMesh(n)
		return err
	}
	if n.manualFounding {
		// Leave openSession to Run. openSession may wait for "dcann cluster found", and only Run serves that request.
		return nil
	}
	return n.openSession(ctx)
}

// listen binds the public listener and the admin socket.
func (n *Node) listen() (err error) {
	if err := n.public.Listen(min(n.descriptors.public(), int(n.config.memoryBudgets().connections))); err != nil {
		return err
	}

	n.admin, err = httpservice.ListenAdmin(n.config.Admin)
	if err != nil {
		return err
	}
	if n.admin != nil && n.admin.Addr().Network() != "unix" {
		n.adminToken, err = newAdminToken(n.config.Data)
	}
	return err
}

// isFounder reports whether this node may propose the first policy. A node that joins later finds a policy
// already applied.
func (n *Node) isFounder() bool {
	isSelf := func(p peerrpc.Peer) bool { return p.Name == n.config.Name }
	return !n.config.clustered() || slices.ContainsFunc(n.config.Nodes, isSelf)
}

// URL returns the URL of the public listener, without a trailing slash.
func (n *Node) URL() string { return n.public.URL() }

// AdminAddress returns the address of the admin socket: "unix:<path>", host:port, or "off" if there is none.
func (n *Node) AdminAddress() string {
	if n.admin == nil {
		return AdminSocketDisabled
	}
	if addr := n.admin.Addr(); addr.Network() == "unix" {
		return "unix:" + addr.String()
	}
	return n.admin.Addr().String()
}

// Addresses returns the content of the node's ready file.
func (n *Node) Addresses() server.Addresses {
	return server.Addresses{HTTP: n.URL(), Admin: n.AdminAddress(), Country: n.Country()}
}

// Ready returns a channel that is closed once the node serves requests and has a policy. If Run fails before that, the channel
// stays open.
func (n *Node) Ready() <-chan struct{} { return n.ready }

// Broken returns a channel that is closed when the state, the Raft log or the cluster fails permanently. Run then returns, and
// the caller must call Close. Run and Close may block forever if the disk hangs, so server.Run ends the process after a timeout.
func (n *Node) Broken() <-chan struct{} { return n.broken }

// CheckLiveness is the liveness check for a watchdog. It returns nil once all essential loops of the node have responded (see
// cluster.Cluster.CheckAlive), and waits for them until ctx is done.
//
// Without a session, the node counts as alive while it waits for other nodes, and for up to reopenTime while it reopens its data.
// While the node opens its data for the first time, CheckLiveness returns an error that says so.
func (n *Node) CheckLiveness(ctx context.Context) error {
	if s := n.current.Load(); s != nil {
		return s.cluster.CheckAlive(ctx)
	}
	if n.waiting.Load() != nil || n.reopening() {
		return nil
	}
	return n.whyNoSession()
}

// The method reopening reports whether a session ended less than reopenTime ago.
func (n *Node) reopening() bool {
	ended := n.sessionEnded.Load()
	return ended != nil && time.Since(*ended) < reopenTime
}

// reopenTime is how long a running node may take to reopen its data, for example after it has installed a snapshot. After that
// time CheckLiveness fails, because a restart may help.
const reopenTime = 10 * time.Minute

// Close closes everything that Open opened, in an order that loses no data: Raft, the state, the directory.
// Run must have returned. Further calls return the same error.
func (n *Node) Close() error {
	n.closeOnce.Do(func() {
		var errs []error
		if n.admin != nil {
			_ = n.admin.Close() // Run may already have closed the admin socket
		}
		if s := n.current.Swap(nil); s != nil {
			errs = append(errs, s.close())
		}
		if n.mesh != nil {
			errs = append(errs, n.mesh.Close())
		}

		n.runs.Close()
		errs = append(errs, n.public.Close())
		n.closeErr = errors.Join(errs...)
	})
	return n.closeErr
}

// Run serves requests until the parent context is done. It then makes /readyz fail, and keeps serving for Config.ShutdownDelay.
// After that it accepts no new requests, waits up to Config.ShutdownGrace for in-flight requests, and returns nil. It returns an
// error if the node fails; the process must then exit, and may be restarted. Run may be called only once.
func (n *Node) Run(parent context.Context) error {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(parent))
	defer cancel(nil)
	var work sync.WaitGroup
	start := func(what string, f func() error) {
		work.Go(func() {
			if err := f(); err != nil {
				cancel(fmt.Errorf("%s: %w", what, err))
			}
		})
	}

	public := n.drain.Handler(n.markPlannedOutages(n.publicHandler()))
	start("http listener", func() error { return n.public.Serve(ctx, public) })
	if n.admin != nil {
		start("admin listener", func() error {
			return httpservice.ServeUntilCancelled(ctx, n.adminServer(), n.admin, n.config.ShutdownGrace, n.log)
		})
	}

	start("registry", func() error { return n.runSessions(ctx) })
	if z := n.zone; z != nil {
		defer z.Close()
		work.Go(func() { z.Run(ctx, cmp.Or(n.config.ZoneRefresh, defaultZoneRefresh), z.report) })
		work.Go(func() { n.probeFromOutside(ctx) })
	}
	start("housekeeping", func() error {
		n.maintain(ctx)
		return nil
	})
	work.Go(func() { n.updateCounts(ctx) })

	select {
	case <-parent.Done():
		n.runDrain(ctx)
	case <-ctx.Done():
	}
	failure := context.Cause(ctx) // nil unless a component of the node has failed
	cancel(nil)

	n.log.Info("stopping")
	close(n.stopping)
	if s := n.current.Load(); s != nil {
		s.api.Close()
	}
	// After this wait, no handler uses the session, so it can be closed.
	work.Wait()
	return failure
}

// Country returns the country of the current policy. If no policy is loaded, it returns the configured country.
func (n *Node) Country() registry.Country {
	if s := n.current.Load(); s != nil && s.store.Policy() != nil {
		return s.store.Policy().Country
	}
	return n.config.Country
}
