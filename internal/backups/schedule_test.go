package backups

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// runDaily runs a schedule with --every 24h for the given duration, in virtual time. It returns each backup's start time,
// relative to the start of the run. The schedule calls backUp whenever a backup is due, and passes it a function that saves a
// backup file.
func runDaily(t *testing.T, dir string, span time.Duration, backUp func(store func() error) error) (began []time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), span)
	defer cancel()
	output := Output{Env: quiet, Dir: dir, Schedule: Schedule{Every: day}}
	store := func() error {
		_, err := output.Save(ctx, sourceOf([]byte("data"), Good, nil))
		return err
	}

	start := time.Now()
	check(t, output.RunSchedule(ctx, func() error {
		began = append(began, time.Since(start))
		return backUp(store)
	}, nil))
	return began
}

func TestScheduleResumesFromLastBackupAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		succeed := func(store func() error) error { return store() }

		// The first run lasts 30 hours, so it stops six hours after its second backup. The next is due 18 hours later.
		if got, want := runDaily(t, dir, 30*time.Hour, succeed), []time.Duration{0, day}; !slices.Equal(got, want) {
			t.Errorf("in an empty directory, backups began after %v, want %v", got, want)
		}
		if got, want := runDaily(t, dir, day, succeed), []time.Duration{18 * time.Hour}; !slices.Equal(got, want) {
			t.Errorf("six hours after the last backup, backups began after %v, want %v", got, want)
		}
	})
}

func TestScheduledBackupIsRetriedOnlyIfNothingWasStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The pause between retries doubles: 5, 10 and 20 seconds.
		got := runDaily(t, t.TempDir(), time.Minute, func(func() error) error { return errors.New("the server is down") })
		if want := []time.Duration{0, 5 * time.Second, 15 * time.Second, 35 * time.Second}; !slices.Equal(got, want) {
			t.Errorf("with a server that is down, backups began after %v, want %v", got, want)
		}

		// A backup that was stored despite an error is not repeated.
		got = runDaily(t, t.TempDir(), time.Hour, func(store func() error) error {
			return errors.Join(store(), errors.New("a file is damaged"))
		})
		if len(got) != 1 {
			t.Errorf("with a damaged file, backups began after %v, want only one", got)
		}
	})
}

func TestIncrementalJobRunsDuringLongBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		output := Output{Env: quiet, Dir: t.TempDir(), Schedule: Schedule{Every: day, IncrementalEvery: time.Minute}}

		endlessBackup := func() error {
			<-ctx.Done()
			return ctx.Err()
		}
		runs := 0
		incremental := func() error {
			runs++
			return nil
		}
		check(t, output.RunSchedule(ctx, endlessBackup, incremental))

		if runs != 60 {
			t.Errorf("the incremental job ran %d times in an hour, want 60", runs)
		}
	})
}
