package federation

import (
	"context"
	"crypto/sha256"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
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
	same := func() bool { return f.Zone().Version == have }
	if !same() || m.refreshed[name] {
		return same()
	}
	if f.config.Now().Sub(m.lastTry).Abs() < minRefreshInterval {
		return false
	}
	defer func() { m.lastTry = f.config.Now() }()
	_ = f.RefreshFrom(ctx, SourceAt(strings.TrimSuffix(node, "/")+wire.PathZone, f.Transport())) // a liar has none
	if !same() || !isGood(f.Refresh(ctx)) || !same() {
		return false
	}
	if m.refreshed == nil || len(m.refreshed) >= maxMissingKeys {
		m.refreshed = map[[sha256.Size]byte]bool{}
	}
	m.refreshed[name] = true
	return true
}
