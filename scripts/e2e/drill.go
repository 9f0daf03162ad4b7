package e2e

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// A Drill is a run of several goroutines, all of which the first error ends. Its steps call Must, and return no errors.
type Drill struct {
	Ctx  context.Context // its cause is the first error
	Work sync.WaitGroup  // the run's goroutines
	Dir  string          // has the logs and data of its processes

	fail context.CancelCauseFunc
}

// Play calls play, and waits for Work. The error is the first one that was given to Must, or the cause of ctx.
func (d *Drill) Play(ctx context.Context, play func()) error {
	d.Ctx, d.fail = context.WithCancelCause(ctx)
	defer d.fail(nil)

	d.Work.Go(play)
	d.Work.Wait()
	return context.Cause(d.Ctx)
}

// Must ends the run and the calling goroutine after an error, or if the run has ended.
func (d *Drill) Must(err error) {
	if err != nil || d.Ctx.Err() != nil {
		d.fail(err)
		runtime.Goexit()
	}
}

// Sleep lets time pass.
func (d *Drill) Sleep(pause time.Duration) {
	timeutil.Sleep(d.Ctx, pause)
	d.Must(nil)
}

// Parallel calls do for 0 to count-1, each in a goroutine of its own, and waits for all.
func (d *Drill) Parallel(count int, do func(i int)) {
	var calls sync.WaitGroup
	for i := range count {
		calls.Go(func() { do(i) })
	}
	calls.Wait()
	d.Must(nil)
}

// Path returns the path of a file in Dir.
func (d *Drill) Path(name string) string { return filepath.Join(d.Dir, name) }

// LastLines returns the end of NAME.log, or "" if there is no such file. In CI, the file is gone with the machine.
func (d *Drill) LastLines(name string) (text string) {
	log, _ := os.ReadFile(d.Path(name + ".log"))
	lines := slices.Collect(strings.Lines(string(log)))
	for _, line := range lines[max(0, len(lines)-3):] {
		text += name + ": " + line
	}
	return text
}
