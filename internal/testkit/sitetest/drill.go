package sitetest

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// A Drill is a site for several goroutines, all of which the first failure ends. Any of them may run commands, use
// NewServer, and call T.Fatal.
type Drill struct {
	*Site
	Ctx  context.Context // its cause is the first failure
	Work sync.WaitGroup  // the drill's goroutines

	fail context.CancelCauseFunc
}

// Play calls play at a plain site that keeps its logs, and waits for Work. It then fails t with the first failure, if any.
func Play(t testing.TB, program string, play func(*Drill)) {
	t.Helper()
	d := &Drill{Site: NewPlain(t, program)}
	d.KeepLogs()
	d.T = drillT{t, d}
	d.Ctx, d.fail = context.WithCancelCause(t.Context())
	defer d.fail(nil)

	d.Work.Go(func() { play(d) })
	d.Work.Wait()
	if err := context.Cause(d.Ctx); err != nil {
		t.Fatal(err)
	}
}

// Must ends the drill and the calling goroutine after an error, or if the drill has ended.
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

// drillT sends a fatal error to the drill. Only the test's own goroutine may call the real Fatal.
type drillT struct {
	testing.TB
	drill *Drill
}

func (t drillT) Context() context.Context          { return t.drill.Ctx }
func (t drillT) Fatal(args ...any)                 { t.drill.Must(errors.New(fmt.Sprint(args...))) }
func (t drillT) Fatalf(format string, args ...any) { t.Fatal(fmt.Sprintf(format, args...)) }
