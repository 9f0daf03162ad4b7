package gate

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// Gate is the handler of a vault. It is safe for concurrent use.
type Gate struct {
	config      Config
	now         func() time.Time
	store       store
	contents    contents
	parties     *parties
	revocations *revocations
	self        atomic.Pointer[identity] // nil until the provider's record was proved once
	secret      []byte                   // of tokens; the same at all gates of the provider
	restored    int64                    // assertions from before this time may have been used

	clients           limit.Clients
	requests, lookups *limit.Rates
	uploads           uploads

	stop    context.CancelFunc
	stopped sync.WaitGroup
}

// format is the version of the rows, of backups and of the file of revocations.
const format = 1

// New returns a gate, and begins its background work. It asks no registry: until the provider's record is
// proved for the first time, the gate answers 503. Call Close.
func New(ctx context.Context, c Config) (*Gate, error) {
	if err := c.complete(); err != nil {
		return nil, err
	}
	g := &Gate{config: c, now: c.Resolver.Now, store: newStore(c.Rows),
		clients:  limit.Clients{Proxies: c.TrustedProxies, LoopbackToo: c.LimitLoopback},
		requests: rates(c.Limits.RequestsPerSecond, 2), lookups: rates(c.Limits.LookupsPerSecond, 20)}
	if g.contents = (stored{g}); c.Upstream != nil {
		g.contents = proxied{c.Upstream, g.store}
	}
	if err := g.store.update(ctx, keyGate, g.open); err != nil {
		return nil, err
	}
	var err error
	if g.revocations, err = openRevocations(c.Revocations); err != nil {
		return nil, err
	}
	if err := g.noteRevocationFile(ctx); err != nil {
		return nil, errors.Join(err, g.revocations.close())
	}
	g.parties = newParties(resolver.New(c.Trust, c.Resolver), g.store, c)
	ctx, g.stop = context.WithCancel(context.WithoutCancel(ctx))
	g.stopped.Go(func() { g.every(ctx, time.Minute, g.Sweep) })
	g.stopped.Go(func() { g.every(ctx, 5*time.Second, func(ctx context.Context) error { g.provider(ctx); return nil }) })
	return g, nil
}

// rates allows perSecond in the long run, and those of so many seconds at once.
func rates(perSecond, seconds float64) *limit.Rates {
	if perSecond < 0 {
		return nil
	}
	return limit.NewRates(perSecond, max(perSecond*seconds, 1))
}

// open checks whose rows these are, or begins them.
func (g *Gate) open(t *rows) error {
	own := gateRow{Format: format, Provider: g.config.Provider}
	t.get(keyGate, &own)
	if err := own.check("the gate's store", g.config.Provider); err != nil {
		return err
	}
	if own.Restoring {
		return errors.New("the restore into the gate's store did not finish: restore again")
	}
	if own.Secret == nil {
		own.Secret = []byte(rand.Text() + rand.Text())
		t.put(keyGate, own)
	}
	g.secret, g.restored = own.Secret, own.Restored
	var last identity
	if t.get(keyIdentity, &last) && last.Key == g.config.Key.Public().Multikey() {
		g.self.Store(&last)
	}
	return nil
}

func (r gateRow) check(what string, provider registry.ID) error {
	switch {
	case r.Format > format:
		return fmt.Errorf("%s has version %d, and this release reads up to %d: it is from a newer release", what, r.Format, format)
	case provider != "" && r.Provider != provider:
		return fmt.Errorf("%s belongs to the provider %s: expected %s", what, r.Provider, provider)
	}
	return nil
}

// every does work now, and again after each pause.
func (g *Gate) every(ctx context.Context, pause time.Duration, work func(context.Context) error) {
	for {
		if err := work(ctx); err != nil && ctx.Err() == nil {
			g.config.Log.Error("background work of the gate failed", "error", err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// Close ends the background work. Call it after the last request has ended.
func (g *Gate) Close() error {
	g.stop()
	g.stopped.Wait()
	g.parties.close()
	return g.revocations.close()
}

// Issuer returns the URL below which the gate answers, or "" until the provider's record was proved.
func (g *Gate) Issuer() string {
	if self := g.self.Load(); self != nil {
		return self.Issuer
	}
	return ""
}

// Ready returns an error if the gate can answer nothing. Otherwise it returns a warning for each thing that
// the gate cannot do now. Holders can still revoke then, so the gate should stay in service.
func (g *Gate) Ready(ctx context.Context) (warnings []string, _ error) {
	if err := g.store.view(ctx, func(t *rows) error { t.get(keyGate, new(gateRow)); return nil }); err != nil {
		return nil, err
	}
	p, err := g.provider(ctx)
	if g.self.Load() == nil {
		return nil, err
	}
	if err == nil && p.aged(fresh, g.now()).Unproved != nil {
		err = p.aged(fresh, g.now()).Unproved
	}
	if err != nil {
		warnings = append(warnings, err.Error())
	}
	if !g.config.HasRoom() {
		warnings = append(warnings, "the disk is nearly full: uploads are refused")
	}
	if g.revocations.failing.Load() {
		warnings = append(warnings, "the file of revocations cannot be written: a restore now would miss some")
	}
	return warnings, nil
}

// randomName returns 26 random characters of a-z and 2-7.
func randomName() string { return strings.ToLower(rand.Text()) }
