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

// A checkpoint is the signed state of a registry's log. If a new checkpoint contradicts an earlier one, the resolver stores both
// as evidence, and distrusts the log. The fixture's Fork method copies the registry, and SealAndSnapshot signs a checkpoint.
func TestForkEvidenceIsStoredAndSurvivesRestart(t *testing.T) {
	for name, c := range map[string]struct {
		grow  int         // entries added to the forked branch; the honest branch gets 300
		epoch uint64      // timeline number of the forked branch
		claim audit.Claim // what the evidence must prove
	}{
		"two checkpoints of one size":    {grow: 300, epoch: 1, claim: audit.Fork},
		"a longer branch":                {grow: 700, epoch: 1, claim: audit.Fork},
		"a checkpoint that shrinks":      {grow: 5, epoch: 1, claim: audit.Shrink},
		"a restart under the old origin": {grow: 700, epoch: 2, claim: audit.Restart},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(f *fixture) {
				other := f.Fork()
				f.AppendFillerLeaves(300)
				f.publish()
				f.mustResolve(f.Vault)
				f.restart()

				// The node switches to the forked branch.
				other.TimelineNumber = c.epoch
				other.Skew = time.Second
				other.AppendFillerLeaves(c.grow)
				f.node.SetHandler(other.SealAndSnapshot())
				e := f.wantError(f.Alice, Unverifiable, "the log "+f.Origin)

				// An auditor can check the stored evidence.
				evidence := rogue.Must(f.options.Cache.Get(Evidence, EvidenceKey(f.Origin, c.claim)))
				misbehaviour, err := audit.Check(bytes.NewReader(evidence), rogue.Must(proof.ParseTrust([]byte(f.trustFile))))
				if err != nil || misbehaviour.Evidence.Claim != c.claim || !reflect.DeepEqual(misbehaviour, e.Lie) {
					f.Fatalf("the evidence proves %+v, %v, want %+v", misbehaviour, err, e.Lie)
				}

				// The log stays distrusted, even after the node returns to the honest branch and the resolver restarts.
				f.publish()
				f.restart()
				f.wantError(f.Vault, Unverifiable, misbehaviour.Detail)
			})
		})
	}
}

// Tiles are the unsigned hashes that connect two checkpoints. Wrong tiles fail the lookup, but are not evidence against the log.
func TestWrongTilesAreNotTreatedAsFork(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.mustResolve(f.Vault)
		other := rogue.New()
		other.AppendFillerLeaves(10)
		v := f.SealAndSnapshot()
		wrong := other.SealAndSnapshot()
		f.node.SetHandler(routeIf(isTileRequest, wrong, v))
		f.wantError(f.Alice, Unverifiable, "do not fit")
		f.node.SetHandler(v)
		f.wantEndpoint(endpoint)
	})
}

// The provider withdraws its acceptance of Alice's strand. The registry then tries to bring the acceptance back.
func TestProvedWithdrawalCannotBeRolledBack(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		backup, again := f.Fork(), f.Fork()
		f.SetStrandAccepted(false)
		withdrawn := f.Fork()
		f.publish()
		f.wantEndpoint(string(registry.Withdrawn))
		f.advance(DefaultRefresh)
		f.restart()

		// The registry serves an older map, then a rewritten history, and then logs the old acceptance again.
		f.CopyMapFrom(backup)
		f.publish()
		f.wantError(f.Alice, Unverifiable, "hides a change")
		again.SetStrandAccepted(true) // as many entries as before
		f.CopyMapFrom(again)
		f.publish()
		f.wantError(f.Alice, Unverifiable, "rewritten")

		f.CopyMapFrom(withdrawn)
		f.ReplayFirstAcceptance()
		f.publish()
		f.wantError(f.Alice, Unverifiable, "logged an outdated statement again")

		// The registry restores a backup and starts a new log. Even once that log is trusted, the strand stays withheld.
		backup.Origin = f.Origin + "/2"
		backup.TimelineNumber = 2
		f.node.SetHandler(backup.SealAndSnapshot())
		f.wantError(f.Vault, Unreachable, "new trust file")
		f.trustFile += "log " + backup.VerifierKey() + "\n"
		f.restart()
		if p := f.mustResolve(f.Vault).Proof; p.Restarted != f.Origin || p.Origin != backup.Origin {
			f.Errorf("after the restore: got proof %+v, want origin %s, restarted from %s", p, backup.Origin, f.Origin)
		}
		f.wantEndpoint(string(registry.CountryUnverifiable))

		// The old log is no longer accepted.
		f.advance(DefaultRefresh)
		f.publish()
		f.wantFreshError(f.Vault, Stale, "which has ended")
	})
}

// A new signing key does not make the resolver forget the log's earlier checkpoints.
func TestForkIsDetectedAcrossLogKeyRotation(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		other := f.Fork()
		f.AppendFillerLeaves(1)
		f.publish()
		f.mustResolve(f.Alice)
		other.LogKey = testkit.Key()
		other.AppendFillerLeaves(5)
		f.node.SetHandler(other.SealAndSnapshot())
		f.trustFile = "log " + other.VerifierKey() + "\nquorum none"
		f.restart()
		f.wantError(f.Alice, Unverifiable, "has forked")
	})
}

func TestLaggingNodeIsNotAccusedOfCheating(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		older := f.SealAndSnapshot()
		f.UpdateAlice()
		newer := f.publish()
		f.mustResolve(f.Alice)

		// The node serves older bundles. Once catchesUp is set, it serves a current bundle for linearizable reads.
		var catchesUp atomic.Bool
		getsCurrent := func(r *http.Request) bool {
			insists := r.FormValue(wire.ParamConsistency) != ""
			return isTileRequest(r) || (catchesUp.Load() && insists)
		}

		f.node.SetHandler(routeIf(getsCurrent, newer, older))
		f.advance(DefaultRefresh)
		f.mustResolve(f.Vault)
		f.wantFreshError(f.Alice, Stale, "older than one that was proved")
		catchesUp.Store(true)
		f.mustResolve(f.Alice)
	})
}

// A new resolver has no earlier checkpoint, so it compares its first one with those that independent witnesses have
// seen.
func TestFirstCheckpointIsComparedWithWitnesses(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil) // no shared cache, so a restart forgets all checkpoints
	_, one := f.addWitness("one")
	_, two := f.addWitness("two")

	// The first witness is down. If the second witness returns another log's checkpoint, that checkpoint is no evidence against
	// this log. If the second witness claims to have no checkpoint, the check does not pass.
	one.RejectAllRequests(registry.Unavailable)
	two.SetHandler(respondWith(wire.TypeCheckpoint, rogue.New().SealAndSnapshot().Note))
	f.wantError(f.Alice, Unreachable, "no witness has one")
	two.RejectAllRequests(registry.NotFound)
	f.wantError(f.Alice, Unreachable, "no witness has one")

	// One consistent checkpoint is enough, and only the first lookup needs it.
	public := f.Fork()
	one.SetHandler(respondWith(wire.TypeCheckpoint, f.SealAndSnapshot().Note))
	f.AppendFillerLeaves(5)
	f.publish()
	f.mustResolve(f.Alice)
	one.RejectAllRequests(registry.Unavailable)
	f.publish()
	f.mustResolve(f.Vault)

	// The witness has seen a different branch from the one that the node serves.
	public.SetStrandAccepted(false)
	one.SetHandler(respondWith(wire.TypeCheckpoint, public.SealAndSnapshot().Note))
	f.restart()
	if e := f.wantError(f.Alice, Unverifiable, "has forked"); e.Lie == nil {
		t.Error("fork against the witness's checkpoint: got no evidence, want some")
	}

	public.AppendFillerLeaves(100)
	one.SetHandler(respondWith(wire.TypeCheckpoint, public.SealAndSnapshot().Note))
	f.restart()
	f.wantError(f.Alice, Unverifiable, "witness one has a checkpoint")
}

// Either of two witnesses is a quorum. Neither serves checkpoints: they respond with 404 until the test shuts them down.
func TestFirstLookupFailsIfNoWitnessIsReachable(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	one, page := f.addWitness("one")
	_, down := f.addWitness("two")
	f.trustFile = strings.Replace(f.trustFile, "quorum none", "group either any one two\nquorum either", 1)
	f.restart()
	v := f.SealAndSnapshot()
	v.Note += rogue.Must(one.Cosign(v.Note, v.Time))
	f.node.SetHandler(v)
	down.Close()
	f.wantEndpoint(endpoint)

	page.Close()
	f.restart()
	f.wantError(f.Alice, Unreachable, "no witness has one")
}

// Two resolvers share a cache while an honest registry changes. The only error allowed is Stale.
func TestConcurrentLookupsNeverReturnOlderVersion(t *testing.T) {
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
						f.Errorf("Resolve = %+v, %v; want seq %d or later, or the error Stale", r, err, before)
					}

					select {
					case tried <- struct{}{}:
					default:
					}
				}
			})
		}

		for i := range 6 {
			f.UpdateAlice()
			f.SetVaultEndpoint(fmt.Sprintf("https://v%d.example/", i))
			f.publish()
			<-tried
		}

		done.Store(true)
		work.Wait()
		f.wantEndpoint("https://v5.example/s/8f3c/")
	})
}
