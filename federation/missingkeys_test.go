package federation_test

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// These tests cover a registry that already uses a key which the resolver's copy of the zone does not list yet.

// decide publishes a change to the zone entry of the registry's country. It does not refresh the follower.
func (w *world) decide(edit func(*federation.Country)) {
	w.Helper()
	p := w.propose()
	c := *p.Countries.Find(rogue.Country)
	edit(&c)
	p.SetCountry(c, w.period(""))
	w.must(w.publish(p, "anna", "ben"))
}

// rotateLog has the registry sign with a new key, which the board admits.
func (w *world) rotateLog() {
	w.registry.LogKey = testkit.Key()
	w.decide(func(c *federation.Country) { c.Logs = append(c.Logs, federation.Log{Key: w.registry.Key()}) })
}

// isStale fails the test unless a lookup succeeded and its stale flag equals want.
func (w *world) isStale(want bool, r *resolver.Result, err error) {
	w.Helper()
	if err != nil || r.Proof.Stale != want {
		w.Fatalf("got %+v, %v, want an answer with stale %t", r, err, want)
	}
}

func TestUnknownCheckpointKeyTriggersZoneRefresh(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	resolve := w.resolving(w.follower)
	after := func(later time.Duration, stale bool) { t.Helper(); r, err := resolve(later); w.isStale(stale, r, err) }
	after(0, false)

	// The resolver meets a new checkpoint key, refreshes the zone and finds the key there.
	w.rotateLog()
	after(time.Minute, false)

	// While the zone's host is down, the resolver serves its last answer as stale.
	w.rotateLog()
	away := string(w.dir) + ".away"
	w.must(os.Rename(string(w.dir), away))
	after(time.Minute, true)
	w.must(os.Rename(away, string(w.dir)))
	after(time.Second, true) // refreshes are rate-limited
	after(5*time.Second, false)

	// A key that the board has never admitted is refused.
	w.registry.LogKey = testkit.Key()
	for _, later := range []time.Duration{time.Minute, 0} { // the second time takes no refresh
		w.refuses(failure(resolve(later)), resolver.Unverifiable, "a key of the trust file")
	}
}

func TestAlteredCheckpointIsUnverifiableWhileZoneHostIsDown(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(os.RemoveAll(string(w.dir)))
	v := w.registry.Seal()

	// Overwrite the end of the checkpoint's signature.
	v.Note = v.Text() + v.Note[len(v.Text()):len(v.Note)-8] + "AAAAAA=\n"
	w.node.Show(v)

	r := resolver.New(w.follower, resolver.Options{Now: w.clock, Timeout: 2 * time.Minute})
	defer r.Close()
	w.refuses(failure(r.Resolve(t.Context(), string(w.registry.Alice))), resolver.Unverifiable, "not for this text")
}

// The registry has logged its policy before the version of the zone that admits it.
func TestUnknownAccreditationKeyTriggersZoneRefresh(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	admit := func(keys []jws.Multikey) { w.decide(func(c *federation.Country) { c.Accreditation = keys }) }
	admit(country(rogue.Country).Accreditation)
	w.must(w.follower.Refresh(t.Context()))
	admit(w.registry.Accreditation())
	w.must(failure(w.resolving(w.follower)(0)))
}

func TestResolverFetchesZoneFromNodeWhenHostLags(t *testing.T) {
	t.Parallel()
	w := newWorld(t)

	// Only the node serves the zone with the new key. The root host still has the old version.
	restore, later := w.backup(), t.TempDir()
	w.rotateLog()
	w.must(os.CopyFS(later, os.DirFS(string(w.dir))))
	restore()
	v, files := w.registry.Seal(), http.StripPrefix(wire.PathZone, http.FileServer(http.Dir(later)))
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, wire.PathZone) {
			files.ServeHTTP(out, r)
			return
		}
		v.ServeHTTP(out, r)
	})

	r := resolver.New(w.follower, resolver.Options{Now: w.clock, Timeout: 2 * time.Minute})
	defer r.Close()
	w.must(failure(r.Resolve(t.Context(), string(w.registry.Alice))))
}
