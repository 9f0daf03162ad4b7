package backups

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/internal/program"
)

// The pause after a failed run doubles from the first of these to the second.
const (
	minBackoff = 5 * time.Second
	maxBackoff = time.Hour
)

// schedule has the flags with which a backup command is its own timer.
type schedule struct {
	every            time.Duration
	incrementalEvery time.Duration
	incrementalFlag  string

	// These tell this server's backups from others at the destination, before the server has answered. They may be empty.
	SeriesPrefix, SeriesSuffix string

	stored bool // the present run has stored its backup, even if it fails
}

// AddIncrementalFlag gives a command the flag with the interval of its incremental job. See Run.
func (o *Output) AddIncrementalFlag(c program.Command, name, usage string) {
	o.incrementalFlag = name
	c.Flags().DurationVar(&o.incrementalEvery, name, 0, usage)
}

func (o *Output) checkSchedule(c program.Command) error {
	scheduled := c.Flags().Changed("every")
	incremental := c.Flags().Changed(o.incrementalFlag)

	switch {
	case scheduled && o.dir == "":
		return program.Usagef("--every works only with --dir: give it in place of --to")
	case scheduled && o.every < time.Second:
		return program.Usagef("--every is %s: expected at least 1s", o.every)
	case incremental && !scheduled:
		return program.Usagef("--%s works only with --every, such as --every 24h", o.incrementalFlag)
	case incremental && o.incrementalEvery < time.Second:
		return program.Usagef("--%s is %s: expected at least 1s", o.incrementalFlag, o.incrementalEvery)
	}
	return nil
}

// Run calls backUp once. With --every, it repeats backUp until ctx ends, and beside it incremental, if that has an interval.
// A failed run then ends nothing: the exit of a container could take the server in its pod out of service.
func (o *Output) Run(ctx context.Context, s *program.Session, backUp, incremental func() error) error {
	if o.every == 0 {
		return backUp()
	}

	// Counting from the last backup keeps frequent restarts from displacing all older ones.
	first := max(0, o.lastRegular(ctx, s).Add(o.every).Sub(s.Now()))
	s.Say("backing up to %s every %s; the next backup is due in %s", o.dir, o.every, first.Round(time.Second))

	var jobs sync.WaitGroup
	if o.incrementalEvery > 0 {
		jobs.Go(func() { repeat(ctx, s, min(minBackoff, o.incrementalEvery), o.incrementalEvery, incremental) })
	}
	repeat(ctx, s, first, o.every, func() error {
		o.stored = false
		err := backUp()
		if err != nil && o.stored { // as with a damaged file; retries would fill the disk
			s.Say("WARNING: %v", err)
			return nil
		}
		return err
	})

	jobs.Wait()
	return nil
}

// lastRegular returns the time of this server's newest backup in --dir that was not made out of turn, or the zero time.
func (o *Output) lastRegular(ctx context.Context, s *program.Session) time.Time {
	destination, err := openStore(s, o.settings, o.dir, 0)
	if err != nil {
		return time.Time{} // the first backup reports it
	}
	defer destination.close()

	files, _ := destination.list(ctx, o.SeriesPrefix, "") // likewise
	for _, b := range slices.Backward(parseBackups(files)) {
		own := strings.HasSuffix(b.Series, o.SeriesSuffix)
		if own && b.Condition != Extra && !lastbackup.InFuture(b.Time, s.Now()) {
			return b.Time
		}
	}
	return time.Time{}
}

// repeat calls run after the pause, and then at each interval, until ctx ends. It retries a failed run sooner.
func repeat(ctx context.Context, s *program.Session, pause, interval time.Duration, run func() error) {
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
			s.Say("WARNING: a run has failed, and the next is in %s: %v", pause, err)
		}
	}
}
