package federation

import (
	"context"
	"crypto/sha256"
	"time"

	"github.com/dcann/dcann/registry"
)

const (
	minRefreshInterval = 5 * time.Second // between two refreshes that a registry has caused
	maxMissingKeys     = 1000            // keys for which the zone was refreshed, and that are remembered
)

// missedKeys limits the refreshes for keys that a resolver has missed in the zone.
type missingKeys struct {
	sem       chan struct{} // holds a value while one caller refreshes for all; guards what follows
	lastTry   time.Time
	refreshed map[[sha256.Size]byte]bool
}

// isNewest implements resolver.Zone.IsNewest. It asks the node first: an honest one has the zone that admits its keys,
// even while the sources lag.
func (f *Follower) isNewest(ctx context.Context, node, key string, have registry.ZoneVersion) bool {
	m := &f.missingKeys
	name := sha256.Sum256([]byte(key))
	select {
	case m.sem <- struct{}{}:
		defer func() { <-m.sem }()
	case <-ctx.Done():
		return false
	}

	unchanged := func() bool { return f.Zone().Version == have }
	if !unchanged() || m.refreshed[name] {
		return unchanged()
	}
	if f.config.Now().Sub(m.lastTry).Abs() < minRefreshInterval {
		return false
	}
	defer func() { m.lastTry = f.config.Now() }()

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
	m.refreshed[name] = true
	return true
}
