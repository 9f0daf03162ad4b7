//go:build e2e

package clitest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
)

// cutOffZone is a root zone in which the country xb can be made unreachable.
type cutOffZone struct {
	*federation.Follower
	down atomic.Bool
}

func (z *cutOffZone) Registry(ctx context.Context, country registry.Country) (resolver.Registry, error) {
	r, err := z.Follower.Registry(ctx, country)
	if country == "xb" {
		r.Transport = z
	}
	return r, err
}

func (z *cutOffZone) RoundTrip(r *http.Request) (*http.Response, error) {
	if z.down.Load() {
		return nil, errors.New("the country is cut off")
	}
	return z.Transport().RoundTrip(r)
}

// follower returns a new federation.Follower that has already loaded the root zone.
func (w *twoCountries) follower() *federation.Follower {
	root, err := os.ReadFile(w.zone + "/1.root.json")
	w.check(err)
	f, err := federation.NewFollower(federation.Config{Root: root, Dir: federation.Dir(w.t.TempDir()), Sources: []string{w.zone}})
	w.check(err)
	w.t.Cleanup(f.Close)
	w.check(f.Refresh(w.t.Context()))
	return f
}

// withPublicStrand creates a passport at the given registry, and returns its ID. The passport has a public strand that points to
// the provider.
func (f *twoCountries) withPublicStrand(registryURL string) string {
	p := newPerson(f.t, registryURL)
	p.env = []string{"DCANN_ZONE=" + f.zone, "DCANN_ZONE_ROOT=" + f.zone + "/1.root.json"}
	id := p.mustRun("wallet", "init", "--sheet", p.file("sheet"))
	p.mustRun("vault", "add", "purchases", "--class", purchases, "--provider", f.provider.id)
	p.mustRun("strand", "edit", "purchases", "--visibility", "public")
	return id
}

// Declaring a signing key stolen voids the provider's acceptances of strands. Once the gate has a new key, it must accept the
// strands again automatically. That includes a strand in a country that is unreachable at first.
func TestGateReacceptsStrandsAfterSigningKeyIsStolen(t *testing.T) {
	t.Parallel()
	f := newTwoCountries(t)
	v := f.provider
	zone := &cutOffZone{Follower: f.follower()}

	// Restart the gate with a root zone in which xb can be cut off.
	f.check(v.gate.Load().Close())
	v.config.Trust = zone
	f.start(v)

	lookups := resolver.New(f.follower(), resolver.Options{Refresh: -1})
	defer lookups.Close()

	// A strand resolves to one endpoint while the provider's acceptance is valid, and to none otherwise.
	awaitEndpoints := func(id string, want int) {
		t.Helper()
		testkit.RetryUntilOK(t, func() error {
			found, err := lookups.Resolve(t.Context(), id)
			if err == nil && (len(found.Strands) != 1 || len(found.Strands[0].Endpoint) != want) {
				return fmt.Errorf("%s has the strands %+v: want %d endpoints", id, found.Strands, want)
			}
			return err
		})
	}

	warnings := func() string {
		checks := v.gate.Load().ReadinessChecks(t.Context())
		all, err := checks.Warnings(), checks.Err()
		f.check(err)
		return strings.Join(all, "\n")
	}

	atHome := f.withPublicStrand(f.address)
	abroad := f.withPublicStrand(f.xb)
	awaitEndpoints(atHome, 1)
	awaitEndpoints(abroad, 1)
	f.check(v.gate.Load().Close())

	// A minute after a strand is disclosed, a background job accepts the strand if necessary. Advance the clock and run those
	// jobs first. Otherwise they could accept the strands later, and hide a failure to react to the stolen key.
	v.config.Resolver.Now = func() time.Time { return time.Now().Add(time.Minute) }
	f.start(v)
	f.check(v.gate.Load().RunMaintenance(t.Context()))
	f.check(v.gate.Load().Close())
	v.config.Resolver.Now = nil

	// The provider declares its key stolen, so both strands lose their endpoint.
	next := f.orgAdmin.file("next")
	f.orgAdmin.mustRun("key", "new", "--out", next)
	f.orgAdmin.mustRun("org", "update", "--yes", "--key", f.orgAdmin.file("Vault"), "--stolen", "sign-1", "--sign-key", next, v.id)
	awaitEndpoints(atHome, 0)
	awaitEndpoints(abroad, 0)

	// The gate gets the new key while xb is still cut off, so it can accept only the strand in its own country.
	key, err := wallet.ReadKey(next)
	f.check(err)
	v.config.Key = key
	zone.down.Store(true)
	f.start(v)
	if got := warnings(); !strings.Contains(got, "reported as stolen") {
		t.Errorf("the warnings at the start are %q: want one about the stolen key", got)
	}

	awaitEndpoints(atHome, 1)
	testkit.Eventually(t, "the gate warns of the strand abroad", func() bool {
		return strings.Contains(warnings(), "could not be accepted")
	})

	// Once xb is reachable, the gate accepts the strand abroad too.
	zone.down.Store(false)
	testkit.RetryUntilOKWithin(t, time.Minute+testkit.WaitTimeout, testkit.ConditionAsErrorFunc("the gate stops warning", func() bool {
		return warnings() == ""
	}))
	awaitEndpoints(abroad, 1)
}
