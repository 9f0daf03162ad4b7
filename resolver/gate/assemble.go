package gate

import (
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/storage"
)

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
