package federation_test

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// In these tests, a registry already uses a new key, but the resolver's copy of the zone does not list that key yet.

// publishCountryChange publishes a change to the zone entry of the registry's country. It does not refresh the follower.
func (fx *fixture) publishCountryChange(edit func(*federation.Country)) {
	fx.Helper()
	p := fx.propose()
	c := *p.Countries.Find(rogue.DefaultCountry)
	edit(&c)
	p.SetCountry(c, fx.period(""))
	fx.must(fx.publish(p, "anna", "ben"))
}

// rotateLog gives the registry a new checkpoint key, and publishes that key in the zone.
func (fx *fixture) rotateLog() {
	fx.registry.LogKey = testkit.Key()
	fx.publishCountryChange(func(c *federation.Country) { c.Logs = append(c.Logs, federation.Log{Key: fx.registry.VerifierKey()}) })
}

// wantAnswer fails the test unless a lookup succeeded and its Stale flag has the expected value.
func (fx *fixture) wantAnswer(want bool, r *resolver.Result, err error) {
	fx.Helper()
	if err != nil || r.Proof.Stale != want {
		fx.Fatalf("got %+v, %v, want an answer with stale %t", r, err, want)
	}
}

func TestUnknownCheckpointKeyTriggersZoneRefresh(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	resolve := fx.newResolveFunc(fx.follower)

	// resolveAfter advances the clock, resolves a passport, and expects the result's Stale flag to have the given value.
	resolveAfter := func(later time.Duration, stale bool) {
		t.Helper()
		r, err := resolve(later)
		fx.wantAnswer(stale, r, err)
	}

	resolveAfter(0, false)

	// The resolver sees an unknown checkpoint key, refreshes the zone and finds the key there.
	fx.rotateLog()
	resolveAfter(time.Minute, false)

	// While the zone's host is down, the resolver serves its cached result, marked as stale.
	fx.rotateLog()
	away := string(fx.dir) + ".away"
	fx.must(os.Rename(string(fx.dir), away))
	resolveAfter(time.Minute, true)
	fx.must(os.Rename(away, string(fx.dir)))
	resolveAfter(time.Second, true) // refreshes are rate-limited
	resolveAfter(5*time.Second, false)

	// A key that the zone has never listed is rejected.
	fx.registry.LogKey = testkit.Key()
	for _, later := range []time.Duration{time.Minute, 0} { // the second lookup triggers no refresh
		fx.wantError(errorOf(resolve(later)), resolver.Unverifiable, "a key of the trust file")
	}
}

func TestSuccessfulZoneRefreshIsNotRateLimited(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	r := fx.newResolver(fx.follower)
	defer r.Close()

	for range 2 {
		fx.now = fx.now.Add(time.Second)
		fx.registry.Skew += time.Second
		fx.rotateLog()
		fx.node.SetHandler(fx.registry.SealAndSnapshot())
		result, err := r.Find(t.Context(), string(fx.registry.Alice), resolver.Query{Fresh: true})
		fx.wantAnswer(false, result, err)
	}
}

func TestAlteredCheckpointIsUnverifiableDuringZoneOutage(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.must(os.RemoveAll(string(fx.dir)))
	view := fx.registry.SealAndSnapshot()

	// Overwrite the end of the checkpoint's signature.
	view.Note = view.Text() + view.Note[len(view.Text()):len(view.Note)-8] + "AAAAAA=\n"
	fx.node.SetHandler(view)

	r := fx.newResolver(fx.follower)
	defer r.Close()
	fx.wantError(errorOf(r.Resolve(t.Context(), string(fx.registry.Alice))), resolver.Unverifiable, "not for this text")
}

// The registry's policy is signed by an accreditation key that only a newer version of the zone lists.
func TestUnknownAccreditationKeyTriggersZoneRefresh(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	publishKeys := func(keys []jws.Multikey) {
		fx.publishCountryChange(func(c *federation.Country) { c.Accreditation = keys })
	}

	publishKeys(newCountry(rogue.DefaultCountry).Accreditation)
	fx.must(fx.follower.Refresh(t.Context()))
	publishKeys(fx.registry.AccreditationKeys())

	resolve := fx.newResolveFunc(fx.follower)
	fx.must(errorOf(resolve(0)))
}

func TestResolverFetchesZoneFromNodeWhenHostLags(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)

	// Only the node serves the zone with the new key. The zone's configured source still has the old version.
	restore := fx.backup()
	later := t.TempDir()
	fx.rotateLog()
	fx.must(os.CopyFS(later, os.DirFS(string(fx.dir))))
	restore()
	view := fx.registry.SealAndSnapshot()
	files := http.StripPrefix(wire.PathZone, http.FileServer(http.Dir(later)))

	fx.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, wire.PathZone) {
			files.ServeHTTP(out, r)
			return
		}
		view.ServeHTTP(out, r)
	})

	r := fx.newResolver(fx.follower)
	defer r.Close()
	fx.must(errorOf(r.Resolve(t.Context(), string(fx.registry.Alice))))
}

func TestLookupRefreshesZoneIfRegistryHasNewerVersion(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	resolve := fx.newResolveFunc(fx.follower)

	fx.setStatus(federation.Leaving)
	fx.registry.AppendZoneVersion(fx.published().Version)
	r, err := resolve(0)
	fx.wantAnswer(false, r, err)
}

// The only witness rotates its key. The resolver's outdated zone lacks the new key, so the registry's checkpoints seem to have no
// quorum.
func TestLookupRefreshesZoneAfterWitnessKeyRotation(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	page := rogue.NewNode()
	defer page.Close()
	page.RejectAllRequests(registry.NotFound)

	other := newCountry("xa")
	replaceKey := func() {
		cosigner := rogue.Must(witness.NewCosigner("xa.example/witness", testkit.Key()))
		other.Cosigner = federation.Cosigner{Key: cosigner.Key(), URL: page.URL}
		p := fx.propose()
		p.SetCountry(other, fx.period(""))
		p.Countries.Quorum.Witnesses = 1
		fx.must(fx.publish(p, "anna", "ben"))

		view := fx.registry.SealAndSnapshot()
		view.Note += rogue.Must(cosigner.Cosign(view.Note, view.Time))
		fx.node.SetHandler(view)
	}
	replaceKey()
	fx.must(fx.follower.Refresh(t.Context()))
	r := fx.newResolver(fx.follower)
	defer r.Close()
	fx.must(errorOf(r.Resolve(t.Context(), string(fx.registry.Vault))))

	replaceKey()
	result, err := r.Resolve(t.Context(), string(fx.registry.Alice))
	fx.wantAnswer(false, result, err)
	if fx.follower.Zone().Version != fx.published().Version {
		t.Error("the lookup has not refreshed the zone")
	}
}

func TestLookupRefreshesZoneAfterRegistryRestore(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	r := fx.newResolver(fx.follower)
	defer r.Close()

	restored := fx.registry.Fork()
	restored.Origin += "/2"
	restored.TimelineNumber = 2
	fx.publishCountryChange(func(c *federation.Country) { c.Logs = []federation.Log{{Key: restored.VerifierKey()}} })
	fx.node.SetHandler(restored.SealAndSnapshot())

	result, err := r.Resolve(t.Context(), string(restored.Alice))
	fx.wantAnswer(false, result, err)
	if result.Proof.Origin != restored.Origin {
		t.Errorf("the proof is from the log %s, want %s", result.Proof.Origin, restored.Origin)
	}
}
