package federation

import (
	"context"
	"crypto/sha256"
	"time"

	"github.com/dcann/dcann/registry"
)

// The root zone is the signed list of all registries and their keys. This file handles a registry's node that answers with
// a signature by a key which the zone does not list. Either the node is lying, or this Follower's zone is out of date. The
// resolver finds out with isNewest, which refreshes the zone. These refreshes are rate-limited, because any node can
// trigger them.

const (
	minRefreshInterval = 5 * time.Second // between two futile refreshes that a registry has triggered
	maxMissingKeys     = 1000            // limit for the size of missingKeys.refreshed
)

// missingKeys is the rate limiter of isNewest.
type missingKeys struct {
	sem       chan struct{}              // a mutex whose wait can be cancelled; guards the other fields
	lastTry   time.Time                  // the end of the last refresh that found no newer zone
	refreshed map[[sha256.Size]byte]bool // hashes of the keys for which a refresh found no newer zone
}

// isNewest implements resolver.Zone.IsNewest. The node at the URL node has used a key that the zone of the given version
// does not list. isNewest returns true if a refresh has confirmed that there is no newer zone, so the key is really
// unknown. It returns false if there is a newer zone, or if it cannot tell yet.
func (f *Follower) isNewest(ctx context.Context, node, key string, version registry.ZoneVersion) bool {
	m := &f.missingKeys
	keyHash := sha256.Sum256([]byte(key))
	select {
	case m.sem <- struct{}{}:
		defer func() { <-m.sem }()
	case <-ctx.Done():
		return false
	}

	// No refresh is needed if a newer zone has arrived meanwhile, or if this key has caused a refresh before.
	unchanged := func() bool { return f.Zone().Version == version }
	if !unchanged() || m.refreshed[keyHash] {
		return unchanged()
	}
	if f.config.Now().Sub(m.lastTry).Abs() < minRefreshInterval { // Abs, because the clock may have been set back
		return false
	}

	// Only the board can make a refresh succeed, so a success does not count. The next decision may follow within seconds.
	defer func() {
		if unchanged() {
			m.lastTry = f.config.Now()
		}
	}()

	// Try the node first. An honest node has the zone that lists its key, even if the configured sources lag. A lying
	// node has no such zone, so its error is ignored.
	_ = f.RefreshFrom(ctx, f.sourceAtNode(node))
	if !unchanged() {
		return false
	}
	err := f.Refresh(ctx)
	if !isGood(err) || !unchanged() {
		return false
	}

	if m.refreshed == nil || len(m.refreshed) >= maxMissingKeys {
		m.refreshed = map[[sha256.Size]byte]bool{}
	}
	m.refreshed[keyHash] = true
	return true
}
