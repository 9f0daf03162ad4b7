package gate_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const year = 365 * 24 * time.Hour

// clockScene has a gate whose clock can differ from the registry's.
type clockScene struct {
	*scene
	offset atomic.Int64
}

func newClockScene(t *testing.T) *clockScene {
	s := new(clockScene)
	s.scene = newScene(t, func(c *gate.Config) {
		right := c.Resolver.Now
		c.Resolver.Now = func() time.Time { return right().Add(time.Duration(s.offset.Load())) }
		c.KeepGrants = 30 * 24 * time.Hour
	})
	return s
}

func (s *clockScene) trash() []vault.Deleted {
	s.Helper()
	return must(s.holder().Deleted(s.Context()))
}

func TestForwardClockJumpDeletesNoData(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		ctx := t.Context()
		s := newClockScene(t)
		live := s.giveGrant(nil)
		revoked := s.giveGrant(nil)
		must(s.holder().Revoke(ctx, revoked.Name))
		s.noError(s.put("b.txt", "first"))
		s.noError(s.put("b.txt", "second"))
		unused := must(s.holder().Place(ctx, "unused", ""))
		code, _ := s.invite(gate.Profile{})
		events := s.events(s.holder())
		reader := s.shopSession(live)
		must(reader.Token(ctx))

		// The clock jumps a year ahead. One gate runs through the jump, and another starts during it, with no cached proofs.
		s.offset.Store(int64(year))
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.noError(s.vault.StartAnotherGate().RunMaintenance(ctx))
		s.equal("a read fails during the jump", s.read(reader) != nil, true)

		s.offset.Store(0)
		s.ExpireCaches()
		s.equal("receipts", s.events(s.holder()), events)
		s.noError(s.read(s.shopSession(live)))
		s.equal("versions in the trash", len(s.trash()), 1)
		s.equal("path of the unused place", must(s.holder().Place(ctx, "unused", "")).Path, unused.Path)
		must(s.NewPassport().SessionAt(s.vault).Place(ctx, "new", code))

		// Once the registry confirms that a year has passed, the trash and the receipts expire.
		s.AdvanceClock(year)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.equal("versions in the trash after a real year", len(s.trash()), 0)
		s.equal("receipts after a real year", s.events(s.holder()), "")
	})
}

func TestSlowClockDoesNotShortenTrashRetention(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newClockScene(t)
		s.offset.Store(int64(-year))
		s.noError(s.vault.Gate.RemoveFolder(t.Context(), s.path))

		s.offset.Store(0)
		s.ExpireCaches()
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		s.equal("places in the trash", len(s.trash()), 1)
	})
}

// A background scan records each month's peak of stored bytes. A wrong clock must neither repeat that scan nor postpone it.
func TestWrongClockDoesNotChangeMonthlyUsage(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		const month = 31 * 24 * time.Hour
		s := newClockScene(t)
		sweepAt := func(offset time.Duration) {
			s.offset.Store(int64(offset))
			s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		}
		peakIn := func(at time.Time) int64 {
			months := must(s.vault.Gate.CustomerManager().Get(t.Context(), s.alice.ID)).Months
			i := slices.IndexFunc(months, func(u gate.Usage) bool { return u.Month == at.UTC().Format("2006-01") })
			s.equal("the month has a bill", i >= 0, true)
			return months[i].Peak
		}

		first := s.Now()
		sweepAt(0)
		s.AdvanceClock(month)
		s.noError(s.put("b.txt", "more"))
		sweepAt(0)
		sweepAt(-month)
		s.equal("peak of the closed month", peakIn(first), int64(len("hello")))

		sweepAt(year)
		s.offset.Store(0)
		s.AdvanceClock(month)
		sweepAt(0)
		s.equal("peak of a month without traffic", peakIn(s.Now()), int64(len("hellomore")))
	})
}

func TestExpiredGrantIsRejectedDuringRegistryOutage(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newClockScene(t)
		g := s.giveGrant(func(c *grant.Content) { c.Exp = c.Iat + 600 })
		s.noError(s.read(s.shopSession(g)))

		for _, id := range []registry.ID{s.vault.ID, s.shop.ID, s.alice.ID} {
			s.World.SetLookupFault(id, gatetest.RespondUnavailable)
		}
		s.AdvanceClock(11 * time.Minute)
		s.wantReason(grant.Expired, s.read(s.shopSession(g)))
	})
}

func TestMaintenanceFinishesEraseAfterClockIsSetBack(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		ctx := t.Context()
		s := newClockScene(t)
		g := s.giveGrant(nil)
		blobs := func() int { return len(s.blobNames()) }
		s.equal("blobs", blobs(), 1)

		s.offset.Store(int64(year))
		s.noError(s.vault.Gate.MarkErasing(ctx, s.alice.ID))
		s.offset.Store(0)
		s.AdvanceClock(11 * time.Minute)
		s.noError(s.vault.Gate.RunMaintenance(ctx))

		s.equal("blobs after the erase", blobs(), 0)
		s.wantReason(grant.Revoked, s.read(s.shopSession(g)))
	})
}

func TestEraseDeletesFilesWithoutFreshRegistryProof(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newClockScene(t)
		s.giveGrant(nil)

		s.offset.Store(int64(year))
		must(s.vault.StartAnotherGate().CustomerManager().BeginErase(t.Context(), s.alice.ID))
		s.equal("blobs after the erase", len(s.blobNames()), 0)
	})
}

func (s *clockScene) blobNames() (names []string) {
	s.Helper()
	s.noError(s.vault.Config.Blobs.ListFrom(s.Context(), "", func(name, _ string) error {
		names = append(names, name)
		return nil
	}))
	return names
}

func TestSuccessorSignedAfterGrantExpiryIsRejected(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		ctx := t.Context()
		s := newScene(t, nil)
		old := s.giveGrant(func(c *grant.Content) { c.Exp = c.Iat + 3600 })
		successor := func() *grant.Grant {
			c := old.Successor(s.Now())
			c.Exp = c.Iat + 24*3600
			return must(c.Sign(s.alice.Grant))
		}
		timely := successor()

		s.AdvanceClock(2 * time.Hour)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.wantReason(grant.Expired, errOf(s.holder().Deposit(ctx, successor())))

		must(s.holder().Deposit(ctx, timely))
		must(s.holder().Replace(ctx, old.Name, timely))
		s.wantReason(grant.Replaced, s.read(s.shopSession(old)))
		s.noError(s.read(s.shopSession(timely)))
	})
}
