package maintenance

// This file paces the scrub passes over the state's tables. Package state performs each step, and stores the progress.

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
)

// maxStepBytes is the most extra disk space that one step of a pass needs temporarily.
const maxStepBytes = 512 << 20

// scrubDueTables begins a pass if one is due, and runs its steps until the pass is ahead of schedule.
func (s *Scrubber) scrubDueTables(ctx context.Context) error {
	if s.isClean() {
		return nil
	}
	stateBytes := s.State.Metrics().DiskBytes

	pass := s.State.ScrubStatus()
	if !pass.Running && ageAt(s.Now(), pass.Began.Time()) >= s.passPeriod(stateBytes) {
		if err := s.State.BeginScrub(ctx, registry.MillisOf(s.Now())); err != nil {
			return err
		}
	}

	for s.isStepDue(stateBytes) {
		if err := s.checkRoom(min(stateBytes, maxStepBytes)); err != nil {
			return err
		}

		began := time.Now()
		if err := s.State.RunNextScrubStep(ctx); err != nil {
			return err
		}

		// Pause between steps even if the pass is late, as after a clock jump, so that the pass does not monopolise the disk.
		if !s.Life.Sleep(min(time.Since(began), s.tick())) {
			return ctx.Err()
		}
	}
	return nil
}

func (s *Scrubber) isStepDue(stateBytes uint64) bool {
	pass := s.State.ScrubStatus()
	return pass.Running && ageAt(s.Now(), pass.Began.Time()) >= s.stepDelay(stateBytes, pass.Progress)
}

// scrubTablesThrough runs scrub steps without pausing, until the tables hold no data that was erased at or before index.
func (s *Scrubber) scrubTablesThrough(ctx context.Context, index uint64) error {
	if err := s.State.BeginScrub(ctx, registry.MillisOf(s.Now())); err != nil {
		return err
	}
	for s.State.ScrubStatus().ScrubbedIndex < index {
		if err := s.State.RunNextScrubStep(ctx); err != nil {
			return err
		}
	}
	return nil
}
