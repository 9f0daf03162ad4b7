package resolver

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

func TestForkEvidenceIsStoredAndSurvivesRestart(t *testing.T) {
	for name, c := range map[string]struct {
		grow  int
		epoch uint64
		claim audit.Claim
	}{
		"two checkpoints of one size":    {300, 1, audit.Fork},
		"a longer branch":                {700, 1, audit.Fork},
		"a checkpoint that shrinks":      {5, 1, audit.Shrink},
		"a restart under the old origin": {700, 2, audit.Restart},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(f *fixture) {
				other := f.Fork()
				f.Grow(300)
				f.publish()
				f.mustResolve(f.Vault)
				f.restart()
				other.Epoch, other.Skew = c.epoch, time.Second
				other.Grow(c.grow)
				f.node.Show(other.Seal())
				e := f.wantError(f.Alice, Unverifiable, "the log "+f.Origin)
				evidence := rogue.Must(f.options.Cache.Get(Evidence, EvidenceKey(f.Origin, c.claim)))
				lie, err := audit.Check(bytes.NewReader(evidence), rogue.Must(proof.ParseTrust([]byte(f.trustFile))))
				if err != nil || lie.Evidence.Claim != c.claim || !reflect.DeepEqual(lie, e.Lie) {
					f.Fatalf("the evidence proves %+v, %v: expected %+v", lie, err, e.Lie)
				}
				f.publish()
				f.restart()
				f.wantError(f.Vault, Unverifiable, lie.Detail)
			})
		})
	}
}

func TestWrongTilesAreNotTreatedAsFork(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.mustResolve(f.Vault)
		other := rogue.New()
		other.Grow(10)
		v, wrong := f.Seal(), other.Seal()
		f.node.Answer(func(out http.ResponseWriter, r *http.Request) {
			map[bool]rogue.View{false: v, true: wrong}[strings.HasPrefix(r.URL.Path, wire.PathTiles)].ServeHTTP(out, r)
		})
		f.wantError(f.Alice, Unverifiable, "do not fit")
		f.node.Show(v)
		f.wantEndpoint(endpoint)
	})
}

func TestProvedWithdrawalCannotBeRolledBack(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		backup, again := f.Fork(), f.Fork()
		f.Accept(false)
		withdrawn := f.Fork()
		f.publish()
		f.wantEndpoint(string(registry.Withdrawn))
		f.advance(DefaultRefresh)
		f.restart()

		f.TakeMap(backup)
		f.publish()
		f.wantError(f.Alice, Unverifiable, "hides a change")
		again.Accept(true) // as many entries as before
		f.TakeMap(again)
		f.publish()
		f.wantError(f.Alice, Unverifiable, "rewritten")
		f.TakeMap(withdrawn)
		f.RepeatAcceptance()
		f.publish()
		f.wantError(f.Alice, Unverifiable, "logged an outdated statement again")

		backup.Origin, backup.Epoch = f.Origin+"/2", 2
		f.node.Show(backup.Seal())
		f.wantError(f.Vault, Unreachable, "new trust file")
		f.trustFile += "log " + backup.Key() + "\n"
		f.restart()
		if p := f.mustResolve(f.Vault).Proof; p.Restarted != f.Origin || p.Origin != backup.Origin {
			f.Errorf("after a restore: %+v", p)
		}
		f.wantEndpoint(string(registry.CountryUnverifiable))
		f.advance(DefaultRefresh)
		f.publish()
		f.wantFreshError(f.Vault, Stale, "which has ended")
	})
}

func TestForkIsDetectedAcrossLogKeyRotation(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		other := f.Fork()
		f.Grow(1)
		f.publish()
		f.mustResolve(f.Alice)
		other.LogKey = testkit.Key()
		other.Grow(5)
		f.node.Show(other.Seal())
		f.trustFile = "log " + other.Key() + "\nquorum none"
		f.restart()
		f.wantError(f.Alice, Unverifiable, "has forked")
	})
}

func TestLaggingNodeIsStaleNotUnverifiable(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		older := f.Seal()
		f.Update()
		newer := f.publish()
		f.mustResolve(f.Alice)
		var catchesUp atomic.Bool
		f.node.Answer(func(out http.ResponseWriter, r *http.Request) {
			current := strings.HasPrefix(r.URL.Path, wire.PathTiles) || catchesUp.Load() && r.FormValue(wire.ParamConsistency) != ""
			map[bool]rogue.View{false: older, true: newer}[current].ServeHTTP(out, r)
		})
		f.advance(DefaultRefresh)
		f.mustResolve(f.Vault)
		f.wantFreshError(f.Alice, Stale, "older than one that was proved")
		catchesUp.Store(true)
		f.mustResolve(f.Alice)
	})
}

func TestFirstCheckpointIsComparedWithWitnesses(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil) // so each restart is a newcomer
	_, one := f.addWitness("one")
	_, two := f.addWitness("two")
	one.Fail(registry.Unavailable)
	two.Show(respondWith(wire.TypeCheckpoint, rogue.New().Seal().Note)) // it cannot frame the log
	f.wantError(f.Alice, Unreachable, "no witness has one")
	two.Fail(registry.NotFound) // it is in league with the registry
	f.wantError(f.Alice, Unreachable, "no witness has one")

	public := f.Fork()
	one.Show(respondWith(wire.TypeCheckpoint, f.Seal().Note))
	f.Grow(5)
	f.publish()
	f.mustResolve(f.Alice)
	one.Fail(registry.Unavailable)
	f.publish()
	f.mustResolve(f.Vault) // only the first time

	public.Accept(false)
	one.Show(respondWith(wire.TypeCheckpoint, public.Seal().Note))
	f.restart()
	if e := f.wantError(f.Alice, Unverifiable, "has forked"); e.Lie == nil {
		t.Error("there is no evidence")
	}
	public.Grow(100)
	one.Show(respondWith(wire.TypeCheckpoint, public.Seal().Note))
	f.restart()
	f.wantError(f.Alice, Unverifiable, "witness one has a checkpoint")
}

func TestFirstLookupNeedsReachableWitnessQuorum(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	one, page := f.addWitness("one")
	_, down := f.addWitness("two")
	f.trustFile = strings.Replace(f.trustFile, "quorum none", "group either any one two\nquorum either", 1)
	f.restart()
	v := f.Seal()
	v.Note += rogue.Must(one.Cosign(v.Note, v.Time))
	f.node.Show(v)
	down.Close()
	f.wantEndpoint(endpoint)

	page.Close()
	f.restart()
	f.wantError(f.Alice, Unreachable, "no witness has one")
}

// Two resolvers share a cache while an honest registry changes. Neither accuses it, and no count falls.
func TestConcurrentLookupsNeverGoBackwards(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.options.Refresh = -1
		var work sync.WaitGroup
		var done atomic.Bool
		var proved atomic.Uint64
		tried := make(chan struct{}, 1)
		for i := range 4 {
			if i%2 == 0 {
				f.restart()
			}
			resolver := f.resolver
			work.Go(func() {
				for !done.Load() {
					before := proved.Load()
					if r, err := resolver.Resolve(f.Context(), string(f.Alice)); err == nil && r.Seq >= before {
						proved.Store(r.Seq)
					} else if !errors.Is(err, Stale) {
						f.Errorf("after seq %d: %+v, %v", before, r, err)
					}
					select {
					case tried <- struct{}{}:
					default:
					}
				}
			})
		}
		for i := range 6 {
			f.Update()
			f.MoveVault(fmt.Sprintf("https://v%d.example/", i))
			f.publish()
			<-tried
		}
		done.Store(true)
		work.Wait()
		f.wantEndpoint("https://v5.example/s/8f3c/")
	})
}
