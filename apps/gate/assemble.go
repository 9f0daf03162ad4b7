package gate

import (
	"net/http"
	"slices"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/erase"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/grantfeed"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/maintenance"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/vault"
)

// assemble builds the gate's components in dependency order.
func (g *Gate) assemble() {
	g.assembleAccess()
	g.assembleFiles()
	g.assembleCustomers()
	g.assembleRouter()
}

// assembleAccess builds the components for authentication and authorization.
func (g *Gate) assembleAccess() {
	c := g.config
	s := g.store
	now := g.now
	_, exclusive := c.Rows.(storage.SingleProcessStore)

	g.parties = lookups.NewResolver(s, c.Trust, c.Resolver, c.Limits.LookupsPerSecond, c.Log)
	g.provider = &lookups.Provider{Store: s, Lookups: g.parties, Now: now, Log: c.Log, ID: c.Provider, Key: c.Key, KeyID: c.KeyID,
		ReloadKey: c.ReloadKey}

	g.receipts = &grants.Receipts{Store: s, Provider: g.provider, Now: now, Guard: g.guard}
	g.access = &grants.AccessChecker{Store: s, Guard: g.guard, Lookups: g.parties, Provider: g.provider, Receipts: g.receipts,
		Now: now, Outage: c.Outage, ReadOnly: rows.ReadOnlyMode(c.ReadOnly)}
	g.grants = &grants.Service{Exclusive: exclusive, Store: s, Guard: g.guard, Lookups: g.parties, Provider: g.provider,
		Receipts: g.receipts, Now: now, Log: c.Log, Limits: grants.Limits{Grants: c.Limits.Grants, Deposits: c.Limits.Deposits}}
	g.feed = &grantfeed.Feed{Store: s, Guard: g.guard, Access: g.access, Now: now, Log: c.Log}

	g.secrets = &tokens.Secrets{Store: s, Guard: g.guard, Provider: g.provider, Now: now}
	g.tokens = &tokens.Service{Store: s, Lookups: g.parties, Access: g.access, Now: now, Secrets: g.secrets, Guard: g.guard}
}

// assembleFiles builds the components that store, check and delete files.
func (g *Gate) assembleFiles() {
	c := g.config
	s := g.store
	now := g.now

	g.ownership = &ownership.DeletionGuard{Store: s, Guard: g.guard, Blobs: c.Blobs, Provider: c.Provider, ReadOnly: c.ReadOnly,
		TakesOver: slices.Contains(g.consent.parts, PartStore)}
	g.trash = &trash.Bin{Store: s, Now: now, Provider: g.provider, ByInvitation: c.Invitations}
	g.damages = &damage.Tracker{Store: s, Blobs: c.Blobs, Now: now, Log: c.Log}
	g.upstream = files.UpstreamFolders{Vault: c.Upstream, Store: s, Now: now, Tester: files.NewUpstreamTester(c.Log)}
	g.health.upstream = g.upstream
	g.orphans = &files.OrphanFinder{Store: s, Blobs: c.Blobs, Upstream: g.upstream, Provider: c.Provider}

	g.backend = &files.BlobBackend{Store: s, Blobs: c.Blobs, Damages: g.damages, Trash: g.trash, Now: now,
		Limits: c.Limits.quota(), Provider: c.Provider}
	if c.Upstream != nil {
		g.backend = files.UpstreamBackend{UpstreamFolders: g.upstream}
	}
	g.files = &files.Service{Store: s, Backend: g.backend, Access: g.access, Now: now,
		Limits: files.AppendLimits{Files: c.Limits.AppendFiles, Bytes: c.Limits.AppendBytes}}
}

// assembleCustomers builds the components that manage customers and their folders, and the maintenance jobs.
func (g *Gate) assembleCustomers() {
	c := g.config
	s := g.store
	now := g.now

	deleter := files.NewDeleter(g.ownership.CheckMayDelete, c.Blobs, c.Upstream, g.backend)

	invitations := &accounts.Invitations{Store: s, Now: now, Required: c.Invitations}
	acceptor := &folders.AcceptanceSubmitter{Provider: g.provider, Trust: c.Trust, Transport: c.Resolver.Transport, Now: now, Log: c.Log}
	g.reacceptor = &folders.AcceptanceRenewer{Store: s, Lookups: g.parties, Provider: g.provider, Acceptor: acceptor,
		Ownership: g.ownership}
	g.moves = &folders.MoveService{Store: s, Limits: c.Limits.quota(), MaxFileBytes: c.Limits.FileBytes, Now: now,
		Upstream: c.Upstream != nil, Folders: g.upstream}
	g.folders = &folders.Service{Store: s, Guard: g.guard, Lookups: g.parties, Provider: g.provider,
		Grants: g.grants, Trash: g.trash, Backend: g.backend, Deleter: deleter, Acceptor: acceptor, Invitations: invitations,
		Moves: g.moves, Now: now, Limits: c.Limits.quota()}

	cleanup := &erase.LeftoverDataCleaner{Store: s, Provider: c.Provider, Orphans: g.orphans, Deleter: deleter, Now: now, Log: c.Log}
	cleanup.Wiper, _ = c.Rows.(storage.DeletedValueWiper)
	eraser := &erase.Eraser{Store: s, Lookups: g.parties, Provider: g.provider, Grants: g.grants, Trash: g.trash,
		Deleter: deleter, Orphans: g.orphans, Upstream: g.upstream, Cleanup: cleanup, Now: now}

	g.meter = accounts.NewUsageMeter(s, now, g.provider.NowLowerBound)
	g.maintenance = &maintenance.Sweeper{Store: s, Deleter: deleter, Journal: g.journal, Provider: g.provider,
		Grants: g.grants, Trash: g.trash, Folders: g.folders, Eraser: eraser, Meter: g.meter, Cleanup: cleanup,
		Retention: &grants.OldGrantPruner{Store: s, Now: g.provider.NowLowerBound, Keep: c.KeepGrants}, Now: now}

	g.customers = &CustomerManager{store: s, invitations: invitations, folders: g.folders, meter: g.meter, parties: g.parties,
		trash: g.trash, orphans: g.orphans, upstream: g.upstream, eraser: eraser, maintenance: g.maintenance, now: now,
		readOnly: rows.ReadOnlyMode(c.ReadOnly)}
}

func (g *Gate) assembleRouter() {
	c := g.config
	issuers := lookups.NewIssuerSelector(g.provider)
	limiter := &uploads.Limiter{MaxFileBytes: c.Limits.FileBytes, HasRoom: c.HasRoom}

	routes := &router{
		provider: g.provider,
		issuers:  issuers,
		handlers: &handlers{provider: g.provider, issuers: issuers, tokens: g.tokens, receipts: g.receipts, grants: g.grants,
			trash: g.trash, feed: g.feed, folders: g.folders, moves: g.moves, now: g.now, features: g.features(),
			config: &g.config},
		data: &dataHandlers{store: g.store, access: g.access, tokens: g.tokens, uploads: limiter, backend: g.backend,
			files: g.files, moves: g.moves, upstream: c.Upstream != nil},
		meter:      g.meter,
		readOnly:   rows.ReadOnlyMode(c.ReadOnly),
		clients:    limit.ClientIdentifier{Proxies: c.TrustedProxies, LoopbackToo: c.LimitLoopback},
		requests:   lookups.NewRateLimiter(c.Limits.RequestsPerSecond, requestBurstSeconds),
		now:        g.now,
		log:        c.Log,
		onResponse: c.OnResponse,
	}
	g.handler = requestlog.Handler(http.HandlerFunc(routes.serve), c.Log)
}

// features returns the optional features that the gate advertises in its metadata.
func (g *Gate) features() []vault.Feature {
	all := []vault.Feature{vault.FeatureJournal, vault.FeatureMark, vault.FeatureMoves, vault.FeatureNews, vault.FeatureRewind,
		vault.FeatureShapes, vault.FeatureSubscribe}
	if !g.config.NoNotices {
		all = append(all, vault.FeatureNotices)
	}
	if g.config.Upstream == nil {
		all = append(all, vault.FeatureDigests, vault.FeatureTimes, vault.FeatureDeleted)
	} else {
		all = append(all, vault.FeatureByName)
	}
	return all
}
