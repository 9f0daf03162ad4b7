package api

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

func jwksPath(id registry.ID) string { return wire.RecordPath(id) + wire.SuffixJWKS }

// wantKeys parses a JWK Set with an independent library. It checks that the set has exactly the given keys of owner.
func wantKeys(t *testing.T, a answer, owner registry.ID, keys ...registry.Key) {
	t.Helper()
	var set jose.JSONWebKeySet
	decode(t, a.want(t, http.StatusOK).body, &set)

	var got, want []string
	for _, k := range set.Keys {
		got = append(got, k.KeyID+" "+rogue.Must(jws.NewPublicKey(k.Key)).String())
		if _, p256 := k.Key.(*ecdsa.PublicKey); p256 != (k.Algorithm == "ES256") {
			t.Errorf("the %T %s has the alg %q, want ES256 for P-256 alone", k.Key, k.KeyID, k.Algorithm)
		}
	}

	for _, k := range keys {
		want = append(want, string(owner)+"#"+k.ID+" "+string(k.Key))
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s has the keys %q, want %q", a.Request.URL, got, want)
	}
}

// A passport's JWK Set lists its grant keys, and an organisation's lists its signing keys. Retired keys are omitted, and a
// deactivated record's set is empty. A node and a resolver must return the same keys.
func TestJWKSetContainsOnlyActiveSigningKeys(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		expect := func(p *party, keys ...registry.Key) {
			t.Helper()
			for range 3 { // the last response comes from the cache
				wantKeys(t, b.home.get(jwksPath(p.id)), p.id, keys...)
			}
			wantKeys(t, b.askResolver(t, jwksPath(p.id)+"?consistency=linearizable"), p.id, keys...)
		}

		// The function "retire" retires the key at index, and backdates the retirement by the given number of seconds.
		retire := func(p *party, index int, ago int64) {
			p.update(func(r *registry.Record) { r.Keys[index].Retired = new(time.Now().Unix() - ago) })
		}

		// A new passport has a grant key and an auth key, in this order.
		alice, _ := b.home.passport()
		first := alice.record.Keys[0]
		p256 := newKey("both", registry.UseGrant, registry.UseAuth)
		p256.Key = rogue.Must(jws.NewPublicKey(rogue.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)).Public())).Multikey()
		alice.update(func(r *registry.Record) { r.Keys = append(r.Keys, p256) })
		expect(alice, first, p256)

		retire(alice, 0, 0)
		expect(alice, p256)
		alice.update(func(r *registry.Record) { r.Keys = r.Keys[:2] })
		expect(alice) // only a retired key and an auth key are left

		// A new provider has a single key, sign-1.
		vault := b.home.provider("https://a.example/")
		next := newKey("sign-2", registry.UseSign)
		vault.update(func(r *registry.Record) { r.Keys = append(r.Keys, next) })
		expect(vault, vault.record.Keys...)

		retire(vault, 0, 60) // a backdated retirement declares the key stolen
		expect(vault, next)
		vault.deactivate()
		expect(vault)

		bob, _ := b.home.passport()
		expect(bob, bob.record.Keys[0])
		bob.deactivate()
		expect(bob)
	})
}

// A request for the JWK Set gets the same status, header names and Cache-Control as a request for the record, even on errors.
func TestJWKSetAndRecordHaveSameHeadersAndErrors(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _ := b.home.passport()
		absent := registry.OpIDOf([32]byte{1})
		for server, get := range map[string]func(string) answer{
			"node":     func(path string) answer { return b.home.get(path) },
			"resolver": func(path string) answer { return b.askResolver(t, path) },
		} {
			for _, c := range []struct {
				id    registry.ID
				query string
			}{
				{alice.id, ""}, {alice.id, "?consistency=stale"}, {alice.id, "?unknown=1"}, {"nobody", ""},
				{registry.ID(strings.ReplaceAll(string(alice.id), ":", "%3A")), ""},
				{registry.NewID(country, absent), ""}, {registry.NewID("xd", absent), ""},
			} {
				record := get(wire.RecordPath(c.id) + c.query)
				set := get(jwksPath(c.id) + c.query)
				if set.StatusCode != record.StatusCode {
					t.Errorf("%s, %v: got status %d, want %d as for the record", server, c, set.StatusCode, record.StatusCode)
				}

				for name := range record.Header {
					if set.Header.Get(name) == "" {
						t.Errorf("%s, %v: the header %s is missing", server, c, name)
					}
				}

				if got, want := set.Header.Get("Cache-Control"), record.Header.Get("Cache-Control"); got != want {
					t.Errorf("%s, %v: Cache-Control is %q, want %q", server, c, got, want)
				}
			}
		}

		etag := b.home.get(jwksPath(alice.id)).Header.Get("Etag")
		b.home.get(jwksPath(alice.id), "If-None-Match", etag).want(t, http.StatusNotModified)
	})
}
