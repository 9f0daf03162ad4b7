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
	leastRest = 5 * time.Second // between two refreshes that a registry has caused
	maxMissed = 1000            // keys for which the zone was refreshed, and that are remembered
)

// missedKeys limits the refreshes for keys that a resolver has missed in the zone.
type missedKeys struct {
	turn      chan struct{} // holds a value while one caller refreshes for all; guards what follows
	tried     time.Time
	refreshed map[[sha256.Size]byte]bool
}

// isNewest implements resolver.Zone.IsNewest. It asks the node first: an honest one has the zone that admits its keys,
// even while the sources lag.
func (f *Follower) isNewest(ctx context.Context, node, key string, have registry.ZoneVersion) bool {
	m := &f.missed
	name := sha256.Sum256([]byte(key))
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return false
	}
	same := func() bool { return f.Zone().Version == have }
	if !same() || m.refreshed[name] {
		return same()
	}
	if f.config.Now().Sub(m.tried).Abs() < leastRest {
		return false
	}
	defer func() { m.tried = f.config.Now() }()
	_ = f.RefreshFrom(ctx, SourceAt(strings.TrimSuffix(node, "/")+wire.PathZone, f.Transport())) // a liar has none
	if !same() || !isGood(f.Refresh(ctx)) || !same() {
		return false
	}
	if m.refreshed == nil || len(m.refreshed) >= maxMissed {
		m.refreshed = map[[sha256.Size]byte]bool{}
	}
	m.refreshed[name] = true
	return true
}
