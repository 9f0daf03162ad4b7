package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/state"
)

// sealer seals the journal while this node leads (DESIGN 11). While the level is too low for seals, it brings
// the journal's log and map up to date, on every node, so that the level can be raised.
type sealer struct {
	*core
	leadership *leadership
	writes     *writes
	clocks     *clocks
	standing   *standing
	publisher  *publisher

	behind bool  // follow had something to do the last time
	tried  error // of the last TrySeal

	zone registry.ZoneVersion // the last that logZone is done with
}

// sealerPause is how long the sealer waits if it has nothing to do. A new leader begins to seal that much
// later. Store.SealDue in registry/state says how often the journal is sealed.
const sealerPause = time.Second

func (s *sealer) run() {
	defer s.publisher.cosigning.close()
	ctx, cancel := s.untilQuit()
	defer cancel()
	for {
		grown := s.data.State.Grown(false) // before the look at the journal
		pause, early := s.seal(ctx)
		if !early {
			grown = nil
		}
		timer := time.NewTimer(pause)
		select {
		case <-grown:
		case <-timer.C:
		case <-s.quit:
		case <-s.done:
		}
		timer.Stop()
		if ctx.Err() != nil || s.Err() != nil {
			return
		}
	}
}

// seal does what is due. It returns how long to wait for the next time, and whether more entries of the
// journal may make it due early.
func (s *sealer) seal(ctx context.Context) (pause time.Duration, early bool) {
	if _, ok := s.data.State.SealDue(); !ok {
		return s.follow(), s.data.State.NextPosition() == 0
	}
	t := s.leadership.leading()
	s.leadership.fitness.signer.probe(t != nil)
	if s.writes.checkWritable(t) != nil || s.data.State.Damage() != nil {
		return sealerPause, false
	}
	// One seal is under way at a time. If it cannot be published, the next one takes its place.
	published := s.publisher.publish(ctx, t)
	s.logZone(ctx, t)
	due, _ := s.data.State.SealDue()
	if wait := due.Sub(max(s.clocks.now(), s.data.State.LastTime()).Time()); wait > 0 {
		return min(wait, sealerPause), published
	}
	// The only voter goes on with a damaged file. It would end if it had to apply a seal that needs this
	// file, and could not start again.
	if s.standing.soleVoter.Load() {
		if !errors.Is(s.tried, merkle.Damaged) { // damage stays, and each try would read more entries
			s.tried = s.data.State.TrySeal()
		}
		if s.tried != nil {
			s.publisher.report(fmt.Errorf("%w: restore a backup", s.tried))
			return sealerPause, false
		}
	}
	bounded, cancel := context.WithTimeout(ctx, s.cfg.ProposeTimeout)
	defer cancel()
	if s.writes.propose(bounded, t, state.SealProposal()).err != nil {
		return sealerPause, false
	}
	return 0, true
}

// logZone logs the version of the root zone that this node follows, if that is new (DESIGN 14). After a
// failure, the next call tries again.
func (s *sealer) logZone(ctx context.Context, t *leaderTerm) {
	published := s.data.State.Log().Published()
	if s.cfg.Zone == nil || published == nil {
		return
	}
	zone, admitted := s.cfg.Zone(published.Key)
	if !admitted || zone == s.zone { // an entry for the zone of another network could never be taken back
		return
	}
	p, err := s.data.State.ZoneProposal(zone)
	if err == nil {
		err = s.writes.propose(ctx, t, p).err
	}
	if err == nil || errors.Is(err, registry.Conflict) {
		s.zone = zone
	}
}

// follow puts the next entries of the journal into the journal's log, unless the disk is full or damaged. It
// returns how long to wait for the next time.
func (s *sealer) follow() time.Duration {
	if s.writes.space.check() != nil || s.data.State.DiskError() != nil || s.data.State.Damage() != nil {
		return sealerPause
	}
	more, err := s.data.State.FollowLog()
	switch {
	case err != nil && s.data.State.Damage() == nil:
		s.fail(err)
	case err != nil: // maintain ends the node, unless it is the only voter
	case more:
		s.behind = true
		return 0
	case s.behind:
		_ = s.machine.Flush() // after a crash, the node would have to follow again
	}
	s.behind = false
	return sealerPause
}
