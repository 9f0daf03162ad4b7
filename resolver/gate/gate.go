package gate

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// This file builds a Gate from its components, and starts and stops its background work.
//
// A gate keeps its state in a store, which several gates of one provider may share. Each gate also appends revocations and
// deletions to a file of its own, the journal, and replays them if the store loses commits. The gate's identity (its URL,
// called the issuer, and the id of its key) comes from the provider's record in the registry.

// Gate is the HTTP handler of a vault. It is safe for concurrent use.
type Gate struct {
	config Config
	now    func() time.Time
	store  store

	guard       *rollbackGuard
	ownership   *ownership
	format      *storeFormat
	parties     *partyResolver
	provider    *provider
	secrets     *tokenSecrets
	files       *fileSet
	damages     *damageTracker
	upstream    upstreamFolders
	orphans     *orphanSet
	customers   *Customers
	meter       *meter
	places      *placeSet
	news        *newsFeed
	maintenance *maintenance
	reacceptor  *reacceptor
	router      *router
	health      storeHealth

	stop    context.CancelFunc
	stopped sync.WaitGroup
}

// New returns a gate, and starts its background work. It does not wait for a registry: until the provider's record is proved
// for the first time, the gate answers 503. The caller must call Close.
//
// The error is ErrWrongStore if the stores lack the data that the gate had.
func New(ctx context.Context, c Config) (*Gate, error) {
	if err := c.complete(); err != nil {
		return nil, err
	}

	g := &Gate{config: c, now: c.Resolver.Now, store: newStore(c.Rows)}
	g.store.cache.log = c.Log
	lastIdentity, err := g.openStore(ctx)
	if err != nil {
		return nil, err
	}

	g.store.countQueue = newTaskQueue()
	if !c.NoNotices {
		g.store.noticeQueue = newTaskQueue()
	}
	g.assemble()
	// With the identity from its last run, the gate can serve before the registry answers.
	if lastIdentity.Issuer != "" && lastIdentity.Key == c.Key.Public().Multikey() {
		g.provider.self.Store(newProvedIdentity(lastIdentity, time.Time{}))
	}

	ctx, g.stop = context.WithCancel(context.WithoutCancel(ctx))
	g.startBackground(ctx)
	return g, nil
}

// openStore opens the journal, runs the startup checks of the stores, and replays the entries that the store lacks. It
// returns the gate's last stored identity.
func (g *Gate) openStore(ctx context.Context) (identity, error) {
	c := g.config
	j, err := openJournal(c.Revocations, c.Log)
	if err != nil {
		return identity{}, err
	}

	// The marker file says which store the gate used last. claimStore refuses another store that lacks data.
	marker, err := j.marker()
	if err != nil {
		c.Log.Warn("the gate's marker file (*.seen) beside the revocation journal cannot be read: "+
			"the gate may not notice a wrong or older store", "error", err)
	}

	storeRow, last, err := claimStore(ctx, g.store, c, j.id, marker)
	if err == nil {
		g.guard, err = newGuard(ctx, g.store, c, j, storeRow, marker)
	}
	if err != nil {
		return last, errors.Join(err, j.close())
	}

	// From here on, all use of the store goes through the guard, which writes the journal and detects lost commits.
	g.store.Rows = g.guard
	g.guard.replay = func(ctx context.Context, s store, lines io.Reader, stored map[string]bool) (int, error) {
		r := newReplay(s, g.now, c.TempDir)
		r.stored = stored
		err := r.run(ctx, lines)
		return r.endings + r.others, err // the number of changes
	}

	// The gate starts even if this fails, as on a full store. It serves no company until the replay has succeeded.
	if _, err := g.guard.check(ctx); err != nil {
		c.Log.Error("the gate is not ready", "error", err)
	}

	// Check the files after the replay, which drops the rows of files that were removed permanently.
	if err := checkFiles(ctx, g.store, c); err != nil {
		return last, errors.Join(err, g.guard.close())
	}
	return last, nil
}

// assemble builds the parts from the bottom up. Each part gets only parts that were built before it.
func (g *Gate) assemble() {
	c := g.config
	s := g.store
	now := g.now
	g.parties = newParties(s, c)
	g.provider = &provider{store: s, parties: g.parties, now: now, log: c.Log, id: c.Provider, key: c.Key, keyID: c.KeyID}
	receipts := &receiptLog{store: s, provider: g.provider, now: now, guard: g.guard}
	access := &accessChecker{store: s, guard: g.guard, parties: g.parties, provider: g.provider, receipts: receipts, now: now,
		outage: c.Outage, readOnly: readOnly(c.ReadOnly)}
	g.news = &newsFeed{store: s, guard: g.guard, access: access, now: now, log: c.Log}
	_, exclusive := c.Rows.(storage.Exclusive)
	g.secrets = &tokenSecrets{store: s, guard: g.guard, provider: g.provider, now: now, exclusive: exclusive}
	tokens := &tokens{store: s, parties: g.parties, access: access, now: now, secrets: g.secrets, guard: g.guard}
	g.format = &storeFormat{store: s, exclusive: exclusive}
	grants := &grantSet{format: g.format, store: s, guard: g.guard, parties: g.parties, provider: g.provider, receipts: receipts,
		now: now, log: c.Log, limits: c.Limits}

	g.ownership = &ownership{store: s, stamps: g.guard.stamps, blobs: c.Blobs, provider: c.Provider, readOnly: c.ReadOnly,
		takesOver: !c.AcceptLoss.IsZero()}
	trash := &trash{store: s, now: now, byInvitation: c.Invitations}
	uploads := &uploads{limits: c.Limits, hasRoom: c.HasRoom}
	g.damages = &damageTracker{store: s, blobs: c.Blobs, now: now, log: c.Log}
	g.upstream = upstreamFolders{c.Upstream, s, now}
	g.health.upstream = g.upstream
	g.orphans = &orphanSet{store: s, blobs: c.Blobs, upstream: g.upstream, provider: c.Provider}
	var backend fileBackend = &blobBackend{store: s, blobs: c.Blobs, damages: g.damages, trash: trash, now: now, limits: c.Limits,
		provider: c.Provider}
	if c.Upstream != nil {
		backend = upstreamBackend{g.upstream}
	}
	g.files = &fileSet{store: s, backend: backend, access: access, now: now, limits: c.Limits}

	invitations := &invitationSet{store: s, now: now, required: c.Invitations}
	g.meter = &meter{store: s, now: now, unsaved: map[registry.ID]traffic{}}
	cleanup := &eraseCleanup{store: s, orphans: g.orphans, ownership: g.ownership, now: now, log: c.Log}
	cleanup.wiper, _ = c.Rows.(storage.Wiper)
	g.customers = &Customers{store: s, invitations: invitations, meter: g.meter, parties: g.parties, provider: g.provider,
		grants: grants, trash: trash, backend: backend, orphans: g.orphans, now: now, readOnly: readOnly(c.ReadOnly),
		cleanup: cleanup}
	acceptor := &acceptor{provider: g.provider, trust: c.Trust, transport: c.Resolver.Transport, now: now, log: c.Log}
	moves := &moveSet{store: s, limits: c.Limits, now: now, upstream: c.Upstream != nil}
	g.places = &placeSet{store: s, parties: g.parties, provider: g.provider, grants: grants, trash: trash, backend: backend,
		acceptor: acceptor, invitations: invitations, moves: moves, now: now, limits: c.Limits}
	g.maintenance = &maintenance{store: s, blobs: c.Blobs, journal: g.guard.journal, provider: g.provider,
		grants: grants, trash: trash, ownership: g.ownership,
		places: g.places, customers: g.customers, meter: g.meter, cleanup: cleanup,
		retention: &retention{store: s, now: now, keep: c.KeepGrants}, now: now}
	g.customers.runJobs = g.maintenance.runJobs
	g.reacceptor = &reacceptor{store: s, parties: g.parties, provider: g.provider, acceptor: acceptor, ownership: g.ownership}

	issuers := newIssuerSet(g.provider)
	g.router = &router{
		provider: g.provider,
		issuers:  issuers,
		handlers: &handlers{provider: g.provider, issuers: issuers, tokens: tokens, receipts: receipts, grants: grants, trash: trash,
			news: g.news, places: g.places, now: now, features: g.features(), format: g.format, config: &g.config},
		data:     &dataHandlers{access: access, tokens: tokens, uploads: uploads, backend: backend, files: g.files, moves: moves},
		meter:    g.meter,
		readOnly: readOnly(c.ReadOnly),
		clients:  limit.Clients{Proxies: c.TrustedProxies, LoopbackToo: c.LimitLoopback},
		requests: rates(c.Limits.RequestsPerSecond, requestBurstSeconds),
		now:      now,
		log:      c.Log,
		onAnswer: c.OnAnswer,
	}
}

// features returns what the gate always lists in its metadata.
func (g *Gate) features() (all []vault.Feature) {
	if g.config.Revocations != "" {
		all = append(all, vault.FeatureJournal)
	}
	all = append(all, vault.FeatureMark, vault.FeatureMoves, vault.FeatureNews)
	if !g.config.NoNotices {
		all = append(all, vault.FeatureNotices)
	}
	if g.config.Upstream == nil {
		all = append(all, vault.FeatureDigests, vault.FeatureTimes, vault.FeatureDeleted)
	}
	return all
}

// Close ends the background work. Call it after the last request has ended.
func (g *Gate) Close() error {
	g.stop()
	g.stopped.Wait()

	ctx, cancel := context.WithTimeout(context.Background(), checkLockTimeout)
	defer cancel()
	if err := g.meter.save(ctx); err != nil {
		g.config.Log.Error("the traffic counts for the last minute could not be stored", "error", err)
	}

	g.parties.close()
	return g.guard.close()
}

// ServeHTTP implements http.Handler. Give it all requests to the issuer's host, with Host and path unchanged. It
// renews the deadlines of the connection during a file transfer.
func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request) { g.router.serve(w, r) }

// Issuer returns the URL below which the gate answers, or "" until the provider's record was proved.
func (g *Gate) Issuer() string {
	if self := g.provider.identity(); self != nil {
		return self.Issuer
	}
	return ""
}

// FollowLag is resolver.Resolver.FollowLag, for the countries in Config.Resolver.Follow.
func (g *Gate) FollowLag() map[registry.Country]time.Duration { return g.parties.resolver.FollowLag() }

// Ready returns an error if the gate cannot answer any request, or cannot store a revocation. Otherwise it returns a warning
// for each thing that the gate cannot do now. With warnings holders can still revoke, so the gate should stay in service.
// The texts are for the operator: they can name internal addresses.
func (g *Gate) Ready(ctx context.Context) (warnings []string, _ error) {
	warnings, err := g.guard.check(ctx)
	if err != nil {
		return nil, err
	}

	p, err := g.provider.record(ctx)
	if g.provider.identity() == nil {
		return nil, g.provider.parties.withCause(g.provider.id, err)
	}
	if err == nil && p.withMaxAge(maxProofAge, g.now()).Unproved != nil {
		err = p.withMaxAge(maxProofAge, g.now()).Unproved
	}
	if err != nil {
		warnings = append(warnings, g.provider.parties.withCause(g.provider.id, err).Error())
	}

	warnings = append(warnings, g.damages.warnings()...)
	warnings = append(warnings, g.health.check(ctx, g.config, g.now())...)
	warnings = append(warnings, g.ownership.warnings(ctx)...)
	warnings = append(warnings, g.secrets.warnings(ctx)...)
	warnings = append(warnings, g.reacceptor.warnings(ctx, p)...)
	warnings = append(warnings, backlogWarnings(ctx, g.store, g.config.ScrubEvery, g.now())...)
	if g.config.Upstream != nil {
		warnings = append(warnings, g.config.Upstream.Warnings()...)
	}
	if g.config.ReadOnly {
		warnings = append(warnings, "the gate is read-only: holders can only read and revoke")
	}
	if !g.config.HasRoom() {
		warnings = append(warnings, "the disk is nearly full: uploads are refused")
	}
	return warnings, nil
}
