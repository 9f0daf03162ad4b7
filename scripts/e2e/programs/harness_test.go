//go:build e2e && linux

package programs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// fatalRecorder is a testing.TB that records a Fatal call instead of ending the test.
type fatalRecorder struct {
	testing.TB
	fatal string
}

func (r *fatalRecorder) Fatal(args ...any) { r.fatal = fmt.Sprint(args...) }

// If sitetest.RunScenario ignored a failure in one of its goroutines, the fault injection suites would always pass.
func TestScenarioFailsIfBackgroundCommandFails(t *testing.T) {
	testkit.SkipIfShort(t)
	recorder := &fatalRecorder{TB: t}
	sitetest.RunScenario(recorder, "/bin/false", func(d *sitetest.Scenario) {
		d.Work.Go(func() {
			d.WithCommandPrefix("env").Run("argument")
			t.Error("the goroutine has gone on after its command failed")
		})
		d.Sleep(time.Hour)
		t.Error("the drill has gone on after its failure")
	})

	if want := "env /bin/false argument: exit code 1"; !strings.Contains(recorder.fatal, want) {
		t.Errorf("the test fails with %q, want %q", recorder.fatal, want)
	}
}
