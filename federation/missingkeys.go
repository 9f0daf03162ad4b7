package federation

import (
	"context"
	"crypto/sha256"
	"time"

	"github.com/dcann/dcann/registry"
)

// The root zone is the signed list of all registries and their keys. This file handles the case that a registry node signs a
// response with a key which the zone does not list. Either the node is lying, or this Follower's zone is out of date. The
// resolver finds out by calling isNewest, which refreshes the zone. These refreshes are rate-limited, because any node can
// trigger them.

const (
	minRefreshInterval = 5 * time.Second // minimum pause after a refresh that found no newer zone
	maxMissingKeys     = 1000            // the maximum number of entries in missingKeys.refreshed
)

// missingKeys is the rate limiter of isNewest.
type missingKeys struct {
	sem       chan struct{}              // guards the other fields; unlike with a mutex, waiting can be cancelled
	lastTry   time.Time                  // the end of the last refresh that found no newer zone
	refreshed map[[sha256.Size]byte]bool // hashes of the keys for which a refresh found no newer zone
}

// isNewest implements resolver.Zone.IsNewest. It is called when a registry node signs with a key that is missing from the given
// version of the zone. The "node" argument is that node's base URL. The result is true if a refresh confirms that no newer zone
// exists, which means that the key is really unknown. The result is false if a newer zone exists, or if isNewest cannot tell yet.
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
	if f.config.Now().Sub(m.lastTry).Abs() < minRefreshInterval { // use Abs, because the clock may have been set back
		return false
	}

	// Rate-limit only refreshes that find no newer zone. A refresh that finds one is exempt, because the board may publish twice
	// within seconds. A node cannot abuse this exemption, since only the board can publish a zone.
	defer func() {
		if unchanged() {
			m.lastTry = f.config.Now()
		}
	}()

	// Try the node first: an honest node serves a zone that lists its key, even if the configured sources lag. Ignore any error
	// from the node, because the node may be lying.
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
