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

// A Scenario is a Site that several goroutines use at once. The first failure stops all of them. Any of these goroutines may run
// commands, use NewServer, and call T.Fatal.
type Scenario struct {
	*Site
	Ctx  context.Context // cancelled at the first failure, which becomes the context's cause
	Work sync.WaitGroup  // the scenario's goroutines

	fail context.CancelCauseFunc
}

// RunScenario creates a site with NewWithDefaultSettings, turns on EnableLogFiles, and calls scenario(). It waits for the
// goroutines in Scenario.Work, and then fails t with the first failure, if any.
func RunScenario(t testing.TB, dcannPath string, scenario func(*Scenario)) {
	t.Helper()
	d := &Scenario{Site: NewWithDefaultSettings(t, dcannPath)}
	d.EnableLogFiles()
	d.T = scenarioT{t, d}
	d.Ctx, d.fail = context.WithCancelCause(t.Context())
	defer d.fail(nil)

	d.Work.Go(func() { scenario(d) })
	d.Work.Wait()
	if err := context.Cause(d.Ctx); err != nil {
		t.Fatal(err)
	}
}

// Must fails the scenario if err is not nil. If the scenario has failed, here or in another goroutine, Must exits the calling
// goroutine.
func (d *Scenario) Must(err error) {
	if err != nil || d.Ctx.Err() != nil {
		d.fail(err)
		runtime.Goexit()
	}
}

// Sleep pauses, and exits the calling goroutine if the scenario fails meanwhile.
func (d *Scenario) Sleep(pause time.Duration) {
	timeutil.Sleep(d.Ctx, pause)
	d.Must(nil)
}

// RunInParallel calls do(i) for each i from 0 to count-1, each in its own goroutine, and waits for all calls.
func (d *Scenario) RunInParallel(count int, do func(i int)) {
	var calls sync.WaitGroup
	for i := range count {
		calls.Go(func() { do(i) })
	}
	calls.Wait()
	d.Must(nil)
}

// scenarioT redirects Fatal to the Scenario, because only the test's own goroutine may call the real Fatal.
type scenarioT struct {
	testing.TB
	scenario *Scenario
}

func (t scenarioT) Context() context.Context          { return t.scenario.Ctx }
func (t scenarioT) Fatal(args ...any)                 { t.scenario.Must(errors.New(fmt.Sprint(args...))) }
func (t scenarioT) Fatalf(format string, args ...any) { t.Fatal(fmt.Sprintf(format, args...)) }
