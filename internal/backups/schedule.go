package backups

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/internal/plumbing/sleep"
)

// The pause after a failed run doubles from the first of these to the second.
const (
	minBackoff = 5 * time.Second
	maxBackoff = time.Hour
)

// Schedule says how often Output.Run repeats its two jobs.
type Schedule struct {
	Every            time.Duration // 0: one full backup
	IncrementalEvery time.Duration // 0: no incremental job

	// These tell this server's backups from others at the destination, before the server has answered. They may be empty.
	SeriesPrefix, SeriesSuffix string

	stored bool // the present run has stored its backup, even if it fails
}

// Run calls backUp once. With --every, it repeats backUp until ctx ends, and beside it incremental, if that has an interval.
// A failed run then ends nothing: the exit of a container could take the server in its pod out of service.
func (o *Output) Run(ctx context.Context, backUp, incremental func() error) error {
	if o.Every == 0 {
		return backUp()
	}

	// Counting from the last backup keeps frequent restarts from displacing all older ones.
	first := max(0, o.lastRegular(ctx).Add(o.Every).Sub(o.Now()))
	o.Say("backing up to %s every %s; the next backup is due in %s", o.Dir, o.Every, first.Round(time.Second))

	var jobs sync.WaitGroup
	if o.IncrementalEvery > 0 {
		jobs.Go(func() { o.repeat(ctx, min(minBackoff, o.IncrementalEvery), o.IncrementalEvery, incremental) })
	}
	o.repeat(ctx, first, o.Every, func() error {
		o.stored = false
		err := backUp()
		if err != nil && o.stored { // as with a damaged file; retries would fill the disk
			o.Say("WARNING: %v", err)
			return nil
		}
		return err
	})

	jobs.Wait()
	return nil
}

// lastRegular returns the time of this server's newest backup in --dir that was not made out of turn, or the zero time.
func (o *Output) lastRegular(ctx context.Context) time.Time {
	destination, err := openStore(o.Env, o.Dir, 0)
	if err != nil {
		return time.Time{} // the first backup reports it
	}
	defer destination.close()

	files, _ := destination.list(ctx, o.SeriesPrefix, "") // likewise
	for _, b := range slices.Backward(parseBackups(files)) {
		own := strings.HasSuffix(b.Series, o.SeriesSuffix)
		if own && b.Condition != Extra && !lastbackup.InFuture(b.Time, o.Now()) {
			return b.Time
		}
	}
	return time.Time{}
}

// repeat calls run after the pause, and then at each interval, until ctx ends. It retries a failed run sooner.
func (o *Output) repeat(ctx context.Context, pause, interval time.Duration, run func() error) {
	backoff := minBackoff
	for sleep.For(ctx, pause) {
		began := time.Now()
		err := run()
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			pause = interval - time.Since(began)
			backoff = minBackoff
		default:
			pause = min(backoff, interval)
			backoff = min(2*backoff, maxBackoff)
			o.Say("WARNING: a run has failed, and the next is in %s: %v", pause, err)
		}
	}
}
