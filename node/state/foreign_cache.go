package state

import (
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// provedProvider holds a foreign provider's data, as proved by a bundle. It is immutable.
type provedProvider struct {
	lineage    *registry.Lineage
	record     *registry.Record
	ring       registry.Keyring
	orgStatus  registry.OrgStatus
	checkpoint proof.Checkpoint
	trust      *proof.Trust // the trust settings with which the bundle was verified
}

// The method valid reports whether p's bundle would still verify: the trust settings are unchanged, and the checkpoint is not too
// old. p may be nil.
func (p *provedProvider) valid(trust *proof.Trust, now registry.Millis) bool {
	return p != nil && p.trust == trust && now.Time().Sub(p.checkpoint.Time) <= proof.MaxAge
}

// The method bytes returns an estimate of p's size in memory.
func (p *provedProvider) bytes() int {
	const perKey = 200
	return 2*registry.MaxPayload + len(p.checkpoint.Note) + perKey*len(p.ring)
}

// provedProvidersBytes limits the size of the provedProviders cache. It is enough for about 500 providers.
const provedProvidersBytes = 8 << 20

// provedProviders caches the newest proved record of each foreign provider, so that a provider need not attach a bundle to every
// statement. Only the leader fills the cache, which is not part of the state. The zero value is an empty cache. Safe for
// concurrent use.
type provedProviders struct {
	mu    sync.Mutex
	byID  map[registry.ID]*provedProvider
	bytes int
}

// get returns a provider whose proof is still valid, or nil.
func (c *provedProviders) get(id registry.ID, trust *proof.Trust, now registry.Millis) *provedProvider {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.byID[id]; p.valid(trust, now) {
		return p
	}
	return nil
}

// keepNewest caches p and returns it. If the cache already has a later proof from the same log, keepNewest returns that proof
// instead, so that an older bundle cannot reinstate an outdated key or status.
func (c *provedProviders) keepNewest(id registry.ID, now registry.Millis, p *provedProvider) *provedProvider {
	c.mu.Lock()
	defer c.mu.Unlock()
	cached := c.byID[id]
	if cached.valid(p.trust, now) && cached.checkpoint.Origin == p.checkpoint.Origin && cached.checkpoint.Size > p.checkpoint.Size {
		return cached
	}

	// Evict random entries to make room. An evicted provider must send its bundle again.
	c.remove(id)
	for other := range c.byID {
		if c.bytes+p.bytes() <= provedProvidersBytes {
			break
		}
		c.remove(other)
	}

	if c.byID == nil {
		c.byID = map[registry.ID]*provedProvider{}
	}
	c.byID[id] = p
	c.bytes += p.bytes()
	return p
}

func (c *provedProviders) remove(id registry.ID) {
	if p := c.byID[id]; p != nil {
		c.bytes -= p.bytes()
		delete(c.byID, id)
	}
}
