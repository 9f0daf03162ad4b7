package resolver

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
)

// Package node/state also tests log following, by comparing a following resolver with a new one over random histories of real
// registries.

// onePoll is long enough for the next poll to start and finish.
const onePoll = pollEvery + 4*roundTrip

// whileFollowing runs a test with a resolver that follows the registry's log. Alice's answer was cached ten minutes ago, so it
// would have expired if the log were not followed.
func whileFollowing(t *testing.T, test func(*distant)) {
	atDistance(t, func(d *distant) {
		d.options.Follow = []registry.Country{rogue.DefaultCountry}
		d.options.Now = func() time.Time { return time.Now().Add(time.Duration(d.ahead.Load())) }
		d.restart()
		d.wantEndpoint(endpoint)
		d.skip(10 * time.Minute)
		test(d)
	})
}

// The method skip advances the clocks without running the polls in between. It then publishes the log, and waits for one poll.
func (d *distant) skip(later time.Duration) rogue.Snapshot {
	d.advance(later)
	v := d.publish()
	time.Sleep(onePoll)
	return v
}

// fetchesAlice resolves Alice, and reports whether that caused a request for her record.
func (d *distant) fetchesAlice() bool {
	return d.measure(func() { d.mustResolve(d.Alice) }).count(string(d.Alice)) > 0
}

func (d *distant) wantProofOf(v rogue.Snapshot, stale bool) {
	d.Helper()
	if p := d.mustResolve(d.Alice).Proof; p.Size != v.Size || p.AsOf.Millis() != v.ProvenSeal().Seal.Time || p.Stale != stale {
		d.Errorf("got the proof %+v, want that of size %d, stale: %t", p, v.Size, stale)
	}
}

func TestCacheTTLIsExtendedWhileLogIsFollowed(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		d.AppendFillerLeaves(2 * tileWidth)
		v := d.skip(17 * time.Hour)
		if d.fetchesAlice() {
			d.Error("an unchanged answer was fetched again after 17 hours")
		}
		d.wantProofOf(v, false)

		d.skip(7*time.Hour - 11*time.Minute)
		if !d.fetchesAlice() {
			d.Error("an answer was not fetched again within a day")
		}
	})
}

func TestChangeInFollowedLogInvalidatesCachedAnswer(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		stamp := new(Stamp)
		rogue.Must(d.resolver.Find(d.Context(), string(d.Alice), Query{Stamp: stamp}))
		if !d.resolver.Current(stamp) {
			d.Error("the stamp of an extended answer is not current")
		}

		d.SetStrandAccepted(false)
		d.skip(0)
		if d.resolver.Current(stamp) {
			d.Error("the stamp is current after a withdrawal")
		}
		d.serve("node", nil)
		d.wantError(d.Alice, Unreachable, "")
	})
}

func TestErasureInFollowedLogDeletesCachedAnswer(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		d.DeactivateAlice()
		d.EraseAlice()
		d.skip(0)
		if d.resolver.store.forCountry(rogue.DefaultCountry, nil).rawAnswer(d.Alice) != nil {
			d.Error("the cache still has the erased passport")
		}
	})
}

func TestPassportIsNotRefetchedWhenProviderChanges(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		d.SetVaultEndpoint("https://new.example/")
		last := d.skip(0)
		got := d.measure(func() {
			d.wantEndpoint("https://new.example/s/8f3c/")
			d.wantEndpoint("https://new.example/s/8f3c/")
		})
		if got.count(string(d.Vault)) != 1 || got.count(string(d.Alice)) != 0 {
			d.Errorf("got the requests %q, want one for the provider, and none for its customer", got.requests)
		}

		// During an outage, the answer's age is measured from the last poll, not from its fetch.
		d.serve("node", nil)
		time.Sleep(2 * DefaultRefresh)
		d.wantEndpoint("https://new.example/s/8f3c/")
		d.wantProofOf(last, true)

		d.restart()
		d.wantEndpoint("https://new.example/s/8f3c/")
	})
}

func TestLookupRetriesIfNodeLagsBehindFollowedLog(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		before := d.skip(0)
		d.UpdateAlice()
		after := d.skip(0)

		lags := func(r *http.Request) bool { return asksFor(d.Alice)(r) && r.FormValue(wire.ParamConsistency) == "" }
		d.serve("node", routeIf(lags, before, after))
		if r := d.mustResolve(d.Alice); r.Seq != 1 {
			d.Errorf("got seq %d, although the log has shown the update", r.Seq)
		}
	})
}

// The last two leaves are a withdrawal and the seal. The node rejects requests for Alice, so lookups return her cached answer.
func TestTamperedLogDoesNotExtendCacheTTL(t *testing.T) {
	const entry = 2 + merkle.LeafSize
	const atType, atSubject = 3, 4
	alter := func(at int, mask byte) func([]byte) []byte {
		return func(tile []byte) []byte {
			tile[len(tile)-2*entry+at] ^= mask
			return tile
		}
	}

	for name, edit := range map[string]func([]byte) []byte{
		"all withheld":    func([]byte) []byte { return nil },
		"one left out":    func(tile []byte) []byte { return append(tile[:len(tile)-2*entry], tile[len(tile)-entry:]...) },
		"another subject": alter(atSubject, 1),
		"an unknown type": alter(atType, 0x80),
	} {
		t.Run(name, func(t *testing.T) {
			whileFollowing(t, func(d *distant) {
				verified := d.skip(0)
				d.SetStrandAccepted(false)
				v := d.SealAndSnapshot()
				d.serve("node", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					switch honest := httptest.NewRecorder(); {
					case asksFor(d.Alice)(r):
						rogue.WriteProblem(w, registry.Unavailable)
					case strings.Contains(r.URL.Path, "/entries/"):
						v.ServeHTTP(honest, r)
						respondWith(wire.TypeTile, string(edit(honest.Body.Bytes())))(w, r)
					default:
						v.ServeHTTP(w, r)
					}
				}))

				time.Sleep(10 * time.Second)
				d.wantProofOf(verified, true)
				if lag := d.resolver.FollowLag()[rogue.DefaultCountry]; lag < 10*time.Second {
					d.Errorf("got a lag of %s, want at least 10s", lag)
				}

				d.skip(0)
				d.wantEndpoint(string(registry.Withdrawn))
				if lag := d.resolver.FollowLag()[rogue.DefaultCountry]; lag > onePoll {
					d.Errorf("after the fault: got a lag of %s", lag)
				}
			})
		})
	}
}

func TestCheckpointWithoutQuorumDoesNotExtendCacheTTL(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		auditor := rogue.Must(witness.NewCosigner("auditor.example", testkit.Key()))
		d.trustFile = "witness auditor " + auditor.Key() + "\nlog " + d.VerifierKey() + "\nquorum auditor\n"
		cosigned := d.SealAndSnapshot()
		cosigned.Note += rogue.Must(auditor.Cosign(cosigned.Note, cosigned.Time))
		d.serve("node", cosigned)
		d.restart()
		d.wantEndpoint(endpoint)

		time.Sleep(DefaultRefresh)
		if d.fetchesAlice() {
			d.Error("with the quorum, the answer was fetched again")
		}
		d.skip(0)
		d.wantProofOf(cosigned, true)
	})
}

func TestFollowerBackfillsLogAfterRestart(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		others := d.lookups(2)
		d.publish()
		d.measure(others...)

		d.resolver.Close()
		d.UpdateAlice()
		d.AppendFillerLeaves(3 * tileWidth)
		d.skip(time.Hour)
		d.restart()
		time.Sleep(onePoll)

		if d.measure(others[0]).took == 0 {
			d.Error("an answer was extended over leaves that nobody has read")
		}
		time.Sleep(onePoll)
		if took := d.measure(others[1]).took; took > 0 {
			d.Errorf("after the older leaves were read, an unchanged answer took %s", took)
		}
		if d.mustResolve(d.Alice).Seq != 1 {
			d.Error("a change during the stop was missed")
		}
	})
}

func TestFollowerCatchesUpInSteps(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		d.mustResolve(d.Vault)
		d.AppendFillerLeaves(largestStep)
		d.UpdateAlice()
		d.advance(time.Hour)
		v := d.publish()

		for d.resolver.FollowLag()[rogue.DefaultCountry] > onePoll {
			if d.resolver.answers.hasUnexpired(rogue.DefaultCountry, d.Vault) {
				d.Fatal("an answer was extended before all leaves were read")
			}
			time.Sleep(roundTrip / 7)
		}
		if took := d.measure(func() { d.mustResolve(d.Vault) }).took; took > 0 || !d.fetchesAlice() {
			d.Errorf("the unchanged provider took %s; want only Alice to be fetched", took)
		}
		d.wantProofOf(v, false)
	})
}

func TestReportedLagGrowsWhileNodeServesOldCheckpoint(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		frozen := d.skip(0)
		d.serve("node", routeIf(asksFor(d.Vault), withConsistencyProof(d.SealAndSnapshot()), frozen))
		d.mustResolve(d.Vault)

		time.Sleep(10 * time.Second)
		if lag := d.resolver.FollowLag()[rogue.DefaultCountry]; lag < 10*time.Second {
			d.Errorf("got a lag of %s, although a later checkpoint has been known for 10s", lag)
		}
	})
}

// switchable is a Trust that a test replaces while a resolver runs.
type switchable struct{ atomic.Pointer[inZone] }

func (s *switchable) Registry(ctx context.Context, country registry.Country) (Registry, error) {
	return s.Load().Registry(ctx, country)
}

func TestTTLIsNotExtendedAfterRootZoneChanges(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		pinned := d.resolver.trust
		trust := new(switchable)
		trust.Store(&inZone{pinned, &Zone{}})
		d.resolver.Close()
		d.resolver = New(trust, d.options)
		defer d.resolver.Close()
		last := d.skip(time.Hour)

		d.serve("node", nil)
		next := registry.RoleVersion{Version: 1}
		trust.Store(&inZone{pinned, &Zone{Version: registry.ZoneVersion{Root: next, Targets: next}}})
		d.wantProofOf(last, true)
	})
}
