package gate

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/grantfeed"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/maintenance"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/replay"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/tasks"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// This file opens and closes a Gate. assemble.go builds its components.
//
// A gate keeps its state in a store, which several gates of one provider may share. Each gate also has its own journal file. The
// gate appends revocations and deletions to the journal, and replays them if the store loses commits.
//
// A gate's identity comes from the provider's record in the registry. The identity consists of the gate's URL (the issuer) and
// the ID of the gate's key.

// ErrDataMissing means that the store, the journal, the files directory, the bucket or the upstream is missing data that the gate
// once had. See Config.AcceptLoss.
var ErrDataMissing = rollback.ErrDataMissing

// Gate is the HTTP handler of a vault. It is safe for concurrent use.
type Gate struct {
	config Config
	now    func() time.Time
	store  rows.Store

	journal     *journal.File // owned by Gate.guard
	guard       *rollback.Guard
	ownership   *ownership.DeletionGuard
	parties     *lookups.Resolver
	provider    *lookups.Provider
	secrets     *tokens.Secrets
	tokens      *tokens.Service
	access      *grants.AccessChecker
	receipts    *grants.Receipts
	grants      *grants.Service
	trash       *trash.Bin
	backend     files.Backend
	moves       *folders.MoveService
	files       *files.Service
	damages     *damage.Tracker
	upstream    files.UpstreamFolders
	orphans     *files.OrphanFinder
	customers   *CustomerManager
	meter       *accounts.UsageMeter
	folders     *folders.Service
	feed        *grantfeed.Feed
	maintenance *maintenance.Sweeper
	reacceptor  *folders.AcceptanceRenewer
	handler     http.Handler
	health      storeHealth

	consent   consent               // the data losses that the operator accepted for this start
	suspended atomic.Pointer[error] // see SuspendGrants

	stop    context.CancelFunc
	stopped sync.WaitGroup
}

// New returns a gate, and starts its background work. It does not wait for a registry: the gate responds with 503 until it has
// verified the provider's record for the first time. The caller must call Close.
//
// The error is ErrDataMissing if the stores are missing data that the gate once had.
func New(ctx context.Context, c Config) (*Gate, error) {
	if err := c.complete(); err != nil {
		return nil, err
	}

	g := &Gate{config: c, now: c.Resolver.Now, store: rows.NewStore(c.Rows)}
	g.store.SetLogger(c.Log)
	lastIdentity, err := g.openStore(ctx)
	if err != nil {
		return nil, err
	}

	g.store.CountQueue = tasks.NewQueue()
	if !c.NoNotices {
		g.store.NoticeQueue = tasks.NewQueue()
	}
	g.assemble()
	// Reuse the identity from the last run, so that the gate can serve before the registry responds.
	if lastIdentity.Issuer != "" && lastIdentity.Key == c.Key.Public().Multikey() {
		g.provider.SetIdentityFromLastRun(lastIdentity)
	}

	// Upgrade the store if it has the old format, in which the secret for access tokens never expires. A failure, such as a full
	// disk, must not keep the gate from serving. Continuing is safe, because the gate never accepts such a secret, and retries
	// the upgrade in the background.
	if err := g.secrets.RevokeAfterKeyTheft(ctx); err != nil {
		c.Log.Warn("the store's format is not raised yet, so the gate tries again in the background", "error", err)
	}

	ctx, g.stop = context.WithCancel(context.WithoutCancel(ctx))
	g.startBackground(ctx)
	return g, nil
}

// openStore opens the journal, runs the startup checks of the stores, and replays the entries that the store lacks. It
// returns the gate's last stored identity.
func (g *Gate) openStore(ctx context.Context) (rows.Identity, error) {
	c := g.config
	var err error
	if g.consent, err = readConsent(ctx, g.store, c); err != nil {
		return rows.Identity{}, err
	}
	if err := g.checkLoss(ctx, lostJournal); err != nil { // this check must run before a new journal is created
		return rows.Identity{}, err
	}
	j, err := journal.Open(c.Revocations, c.Log)
	if err != nil {
		return rows.Identity{}, err
	}

	// A marker file beside the journal identifies the store that the gate used last. A different store is accepted only if it has
	// all of the previous store's data.
	marker, err := rollback.ReadOrInferMarker(j)
	if err != nil {
		c.Log.Warn("the gate's marker file (*.seen) beside the revocation journal cannot be read: "+
			"the gate may not notice a wrong or older store", "error", err)
	}
	if err := g.checkLoss(ctx, lostStore(marker)); err != nil {
		return rows.Identity{}, errors.Join(err, j.Close())
	}

	storeRow, last, err := claimStore(ctx, g.store, c, j.ID())
	if err == nil {
		options := rollback.Options{Replay: g.replayJournal, Now: g.now, Log: c.Log, ReadOnly: c.ReadOnly}
		g.guard, err = rollback.NewGuard(ctx, g.store, options, j, storeRow, marker)
	}
	if err != nil {
		return last, errors.Join(err, j.Close())
	}

	// From here on, all use of the store goes through the guard, which writes the journal and detects lost commits.
	g.store.Rows = g.guard
	g.journal = j

	// Start even if the journal replay fails, for example on a full store. The gate serves no company until the replay has
	// succeeded.
	if _, err := g.guard.Check(ctx); err != nil {
		c.Log.Error("the gate is not ready", "error", err)
	}

	// Check the files after the replay, which drops the rows of files that were removed permanently.
	if err := g.checkFilesAndUseConsent(ctx); err != nil {
		return last, errors.Join(err, g.guard.Stop())
	}
	return last, nil
}

// replayJournal is the guard's rollback.ReplayFunc.
func (g *Gate) replayJournal(ctx context.Context, s rows.Store, lines io.Reader, stored map[string]bool) (int, error) {
	r := replay.New(s, g.now, g.config.TempDir)
	r.AlreadyStored = stored
	err := r.Run(ctx, lines)
	return r.AppliedEndings + r.AppliedOthers, err // the number of changes
}

// Close stops the background work. Call it after the last request has finished.
func (g *Gate) Close() error {
	g.stop()
	g.stopped.Wait()

	ctx, cancel := context.WithTimeout(context.Background(), rollback.MaxWaitForRollbackCheck)
	defer cancel()
	if err := g.meter.Save(ctx); err != nil {
		g.config.Log.Error("the traffic counts for the last minute could not be stored", "error", err)
	}

	g.parties.Close()
	return g.guard.Stop()
}

// ServeHTTP implements http.Handler. Route all requests for the issuer's host to the gate, with Host and path unchanged.
// ServeHTTP extends the connection's deadlines during a file transfer.
func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request) { g.handler.ServeHTTP(w, r) }

// IssuerURL returns the gate's base URL, or "" until the provider's record has been verified.
func (g *Gate) IssuerURL() string {
	if self := g.provider.Identity(); self != nil {
		return self.Issuer
	}
	return ""
}

// RegistryLogLag returns the lag of the gate's resolver for each country in Config.Resolver.Follow. See resolver.Resolver.FollowLag.
func (g *Gate) RegistryLogLag() map[registry.Country]time.Duration { return g.parties.RegistryLogLag() }

// ResolverStats returns the per-country statistics of the gate's resolver.
func (g *Gate) ResolverStats() map[registry.Country]resolver.CountryStats { return g.parties.Stats() }

// KeyReloadWarnings returns a warning if the gate cannot yet switch to the key from Config.ReloadKey.
func (g *Gate) KeyReloadWarnings() []string { return g.provider.KeyReloadWarnings() }

// RotationKeysChangedRecently reports whether the provider's rotation keys have changed in the last 72 hours, which may indicate
// a stolen key.
func (g *Gate) RotationKeysChangedRecently() bool { return g.provider.RotationKeysChangedRecently() }
