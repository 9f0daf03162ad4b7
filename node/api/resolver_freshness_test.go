package api

import (
	"bytes"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// pausableSigner keeps a registry from publishing, as a slow witness does. The registry still accepts writes.
type pausableSigner struct {
	jws.Signer
	paused *atomic.Bool
}

func (s pausableSigner) Sign(message []byte) ([]byte, error) {
	if s.paused.Load() {
		return nil, errors.New("paused")
	}
	return s.Signer.Sign(message)
}

const linearizable = "?consistency=linearizable"

// lookUp queries the resolver at once. Unlike askResolver, it does not wait until all writes are published.
func (b *twoCountries) lookUp(path string, header ...string) answer {
	return rogue.Must(b.resolver.exchange(http.MethodGet, path, nil, headerOf(header)))
}

func removeKeys(r *registry.Record) { r.Keys = nil }

func expectText(t *testing.T, a answer, text string, want bool) {
	t.Helper()
	if a.StatusCode != http.StatusOK || bytes.Contains(a.body, []byte(text)) != want {
		t.Errorf("%s: got %d %s, want 200 and %q in it: %t", a.Request.URL, a.StatusCode, a.body, text, want)
	}
}

// Each write happens right after a checkpoint, so the lookup must wait one second for the next checkpoint.
func TestLinearizableLookupThroughResolverIsCurrent(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		vault := b.home.provider("https://a.example/")
		alice, strands := b.home.passport(vault)
		record := wire.RecordPath(alice.id)
		b.askResolver(t, record).want(t, http.StatusOK)

		vault.accept(alice, strands[0], true)
		expectText(t, b.lookUp(record+linearizable), "https://a.example/", true)

		vault.accredit(registry.OrgSuspended)
		expectText(t, b.lookUp(wire.PathIdentifiers+string(alice.id)+"?noCache=true"), "https://a.example/", false)

		alice.update(removeKeys)
		expectText(t, b.lookUp(record+"/jwks"+linearizable), "grant-1", false)

		bob, _ := b.home.passport()
		expectText(t, b.lookUp(wire.RecordPath(bob.id)+wire.SuffixBundle+linearizable), `"entries"`, true)

		// The resolver fetches most records of this batch from the registry in bulk requests.
		var holders []*party
		var ids []registry.ID
		for range 40 {
			holder, _ := b.home.passport()
			holders = append(holders, holder)
			ids = append(ids, holder.id)
		}
		expectText(t, b.askResolver(t, wire.PathResolve, ids...), "grant-1", true)
		for _, holder := range holders[20:] {
			holder.update(removeKeys)
		}
		batch := rogue.Must(b.resolver.exchange(http.MethodPost, wire.PathResolve+linearizable, rogue.Must(wire.Encode(ids)),
			http.Header{"Content-Type": lookup.ValueJSON}))
		if rows, keys := bytes.Count(batch.body, []byte(`"status":200`)), bytes.Count(batch.body, []byte("grant-1")); rows != 40 || keys != 20 {
			t.Errorf("the batch has %d records and %d grant keys, want 40 and 20", rows, keys)
		}

		// The passport moves abroad, while its provider stays in the home country.
		time.Sleep(time.Second)
		vault.accredit(registry.OrgActive)
		b.move(t, alice, strands[0])
		expectText(t, b.askResolver(t, record+linearizable), "https://a.example/", true)
		b.home.passport()
		b.askResolver(t, record)
		vault.update(func(r *registry.Record) { r.Endpoints[0].URL = "https://b.example/" })
		expectText(t, b.lookUp(record+linearizable), "https://b.example/", true)
	})
}

func TestUnchangedRecordResolvesWhileCheckpointIsDelayed(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const backoff = true
		b := startTwoCountries(t, noMissLimit, backoff)
		var changed []*party
		for range 150 { // more passports than the resolver fetches concurrently
			holder, _ := b.home.passport()
			changed = append(changed, holder)
		}
		unchanged, _, _ := b.home.passportWithProvider("https://a.example/")
		b.askResolver(t, wire.RecordPath(unchanged.id)).want(t, http.StatusOK)

		b.paused.Store(true)
		var waiting sync.WaitGroup
		for _, holder := range changed {
			holder.update(removeKeys)
			waiting.Go(func() {
				if a := b.lookUp(wire.RecordPath(holder.id) + linearizable); a.StatusCode != http.StatusServiceUnavailable {
					t.Errorf("got %d %s, want 503 while the change cannot be proved", a.StatusCode, a.body)
				}
			})
		}

		// The fetches above are waiting for a checkpoint, and will fail. The lookups below need no new checkpoint. They must not
		// queue behind those fetches, and must keep succeeding: the failures must not trip the resolver's circuit breaker.
		for _, holder := range changed[:15] {
			time.Sleep(time.Second)
			began := time.Now()
			expectText(t, b.lookUp(wire.RecordPath(holder.id)), "grant-1", true)
			expectText(t, b.lookUp(wire.RecordPath(unchanged.id)+linearizable), "https://a.example/", true)
			if took := time.Since(began); took > 100*time.Millisecond {
				t.Errorf("lookups that need no new checkpoint took %v", took)
			}
		}
		waiting.Wait()

		b.paused.Store(false)
		expectText(t, b.askResolver(t, wire.RecordPath(changed[0].id)+linearizable), "grant-1", false)
	})
}

func TestBundleDoesNotWaitForUnrelatedWrites(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		f := b.home
		alice, vault, public := f.passportWithProvider("https://a.example/")
		secretVault := f.provider("https://b.example/")
		private := rogue.Must(registry.NewDisclosure(registry.Strand{ID: "health", Provider: secretVault.id, Path: "s/h",
			Visibility: registry.Granted}))
		alice.update(func(r *registry.Record) {
			r.Strands = registry.PadStrands([]registry.Digest{public.Digest, private.Digest})
		}, private)

		path := wire.RecordPath(alice.id) + wire.SuffixBundle + "?sealed=true"
		disclosed := rogue.Must(wire.Encode(wire.Disclosures{Disclosures: []string{private.Text}}))
		status := map[bool]int{false: http.StatusOK, true: http.StatusServiceUnavailable}
		for _, c := range []struct {
			name                  string
			write                 func()
			waits, waitsDisclosed bool
		}{
			{"another passport", func() { f.passport() }, false, false},
			{"a private strand's acceptance", func() { secretVault.accept(alice, private, true) }, false, true},
			{"a private strand's provider", func() { secretVault.accredit(registry.OrgSuspended) }, false, true},
			{"a public strand's withdrawal", func() { vault.accept(alice, public, false) }, true, true},
			{"a public strand's provider", func() { vault.accredit(registry.OrgSuspended) }, true, true},
			{"the record", func() { alice.update(removeKeys) }, true, true},
			{"the policy", func() {
				f.installPolicy(func(p *registry.Policy) { p.Version = 2 })
			}, true, true},
		} {
			b.paused.Store(false)
			testkit.Eventually(t, "all is published", func() bool { return f.writes.awaitPublished(t.Context(), f.store.NextLogPosition()) })
			b.paused.Store(true)
			c.write()

			plain := f.get(path).StatusCode
			withDisclosure := f.post(path, wire.TypeJSON, disclosed).StatusCode
			if plain != status[c.waits] || withDisclosure != status[c.waitsDisclosed] {
				t.Errorf("after a write to %s: got %d, and %d with the disclosure, want %d and %d", c.name, plain, withDisclosure,
					status[c.waits], status[c.waitsDisclosed])
			}
		}
	})
}

func TestResolverServesStaleDataOnlyForLimitedTime(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, vault, d := b.home.passportWithProvider("https://a.example/")
		emigrant, strands := b.home.passport(vault)
		vault.accept(emigrant, strands[0], true)
		b.move(t, emigrant, strands[0])
		b.askResolver(t, wire.RecordPath(alice.id)).want(t, http.StatusOK)
		expectText(t, b.askResolver(t, wire.RecordPath(emigrant.id)), "https://a.example/", true)

		keys := wire.RecordPath(alice.id) + "/jwks"
		did := wire.PathIdentifiers + string(alice.id)
		b.failure.Store(resolver.Unreachable)
		time.Sleep(3 * time.Minute)
		b.lookUp(keys).want(t, http.StatusOK)
		b.lookUp(did, "Accept", wire.TypeDID).want(t, http.StatusOK)
		expectText(t, b.lookUp(did, "Accept", wire.TypeResolution), `"stale":true`, true)

		time.Sleep(3 * time.Minute)
		b.lookUp(keys).problem(t, registry.Unavailable)
		b.lookUp(did, "Accept", wire.TypeDID).want(t, http.StatusServiceUnavailable)
		b.lookUp(did+"%23grant-1", "Accept", wire.TypeDID).want(t, http.StatusServiceUnavailable)
		b.lookUp(did, "Accept", wire.TypeResolution).want(t, http.StatusServiceUnavailable)
		b.lookUp(did+"%23grant-1").want(t, http.StatusServiceUnavailable)
		expectText(t, b.lookUp(wire.RecordPath(alice.id)), `"stale":true`, true)
		b.lookUp(did+"?service="+d.Strand.ID+"&relativeRef=x").want(t, http.StatusSeeOther)

		// While the provider's country is down, the resolver still serves the keys of a passport that moved abroad. It omits only
		// the endpoint.
		set := b.lookUp(wire.RecordPath(emigrant.id) + "/jwks")
		expectText(t, set, "grant-1", true)
		if marks := set.Header.Get(wire.HeaderStale) + set.Header.Get(wire.HeaderIncomplete); marks != "" {
			t.Errorf("the key set needs no provider, but is marked as stale or incomplete: %v", set.Header)
		}
		expectText(t, b.lookUp(wire.PathIdentifiers+string(emigrant.id), "Accept", wire.TypeDID), "https://a.example/", false)

		// Like a record lookup, a resolution result keeps the stale endpoint, because the passport's keys are fresh.
		result := b.lookUp(wire.PathIdentifiers+string(emigrant.id), "Accept", wire.TypeResolution)
		expectText(t, result, "https://a.example/", true)
		expectText(t, result, `"stale":true`, true)
	})
}

func TestHistoricalLookupOmitsAccreditation(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		vault := b.home.organisation("Vault", "https://a.example/")
		vault.accredit(registry.OrgSuspended)
		time.Sleep(5 * time.Second)
		then := time.Now().UTC().Format(time.RFC3339)
		time.Sleep(5 * time.Second)
		vault.accredit(registry.OrgActive)

		did := wire.PathIdentifiers + string(vault.id)
		b.askResolver(t, did)
		for _, get := range []func(string, ...string) answer{b.home.get, b.lookUp} {
			expectText(t, get(did, "Accept", wire.TypeResolution), `"accreditation"`, true)
			expectText(t, get(did+"?versionTime="+then, "Accept", wire.TypeResolution), `"accreditation"`, false)
		}
	})
}
