package gate_test

import (
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// A second gate knows the passport and the company only from the shared store. It queries a lagging registry node, which has
// neither record yet. The gate must not conclude that the records were deleted.
func TestRecordMissingAtLaggingNodeIsNotTreatedAsDeleted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		catchesUp bool
		want      grant.Reason
	}{
		// The empty reason means that the read succeeds.
		"the node catches up":   {catchesUp: true, want: ""},
		"the node stays behind": {catchesUp: false, want: grant.CountryUnreachable},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				w := gatetest.NewForSynctest(t)

				// The lagging node is frozen at the registry's current state, in which Alice and the shop are not yet registered.
				lagging := w.LaggingNodeFault(c.catchesUp)
				s := sceneIn(w, nil)
				g := s.giveGrant(nil)

				for _, id := range []registry.ID{s.alice.ID, s.shop.ID} {
					// Only lookups of this record go to the lagging node. The new gate starts with an empty cache.
					w.SetLookupFault(id, lagging)
					s.vault.Config.Resolver.Cache = resolver.NewMemory(10)
					sibling := s.vault.StartAnotherGate()
					s.vault.SetHandler(sibling)
					s.wantReason(c.want, s.read(s.shopSession(g)))

					err := sibling.EachFolder(t.Context(), gate.FolderFilter{Gone: true}, func(p gate.FolderInfo) error {
						t.Errorf("the active passport %s is listed as gone, want no such place", p.Passport)
						return nil
					})
					if id == s.alice.ID {
						s.wantReason(c.want, err)
					} else {
						s.noError(err) // EachFolder looks up holders, but not companies
					}

					// Once an up-to-date node responds, the grant works again.
					w.SetLookupFault(id, nil)
					s.noError(s.read(s.shopSession(g)))
				}
			})
		})
	}
}

// After a company is sold, a wallet signs a grant for the company's new epoch. The gate still has the company's old record in its
// cache.
func TestGrantForNewEpochIsAcceptedDespiteCachedRecord(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		old := s.giveGrant(nil)
		s.vault.Config.Resolver.Cache = resolver.NewMemory(10)
		sibling := s.vault.StartAnotherGate()
		s.vault.SetHandler(sibling)
		s.noError(s.read(s.shopSession(old)))
		s.vault.SetHandler(s.vault.Gate)

		lagging := s.LaggingNodeFault(true)
		s.shop.PublishAccreditation(registry.OrgActive, 2)
		content := s.draft()
		content.Grantee.Epoch = 2
		g := must(content.Sign(s.alice.Grant))

		s.World.SetLookupFault(s.shop.ID, gatetest.RespondUnavailable)
		s.wantReason(grant.CountryUnreachable, errOf(s.holder().Deposit(t.Context(), g)))

		s.World.SetLookupFault(s.shop.ID, lagging)
		s.AdvanceClock(5 * time.Second)
		s.noError(errOf(s.holder().Deposit(t.Context(), g)))

		s.vault.SetHandler(sibling)
		s.noError(s.read(s.shopSession(g)))
		s.wantReason(grant.EpochChanged, s.read(s.shopSession(old)))
	})
}
