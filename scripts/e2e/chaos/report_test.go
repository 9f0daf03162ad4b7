//go:build e2e && linux

package chaos

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/scripts/e2e/chaos/load"
	"github.com/dcann/dcann/scripts/e2e/chaos/nemesis"
)

func (t *trial) report() error {
	violations, subjects, undecided := t.checker.found()
	counts := t.load.Stats()
	acknowledged := t.checker.acknowledged()
	done := t.nemesis.InjectedFaultCounts()

	w := tabwriter.NewWriter(t.out, 0, 0, 2, ' ', 0)
	row := func(what string, format string, args ...any) {
		fmt.Fprintf(w, "%s\t%s\n", what, fmt.Sprintf(format, args...))
	}
	row("seed", "%d", *seed)
	row("duration", "%v", t.lasted.Round(time.Second))

	faults := 0
	for _, kind := range t.wanted() {
		row("fault: "+string(kind), "%d", done[kind])
		faults += done[kind]
	}
	if t.scenes == nil {
		row("faults", "%d", faults)
	}
	for _, n := range t.fleet.Nodes() {
		for how, times := range n.UnexpectedExitCounts() {
			row("ended by itself: "+n.Name, "%d, %s", times, how)
		}
	}

	row("changes of leader", "at least %d", t.watched.seen())
	for _, what := range load.CallKinds() {
		row("calls: "+what, "%s", outcomes(counts.Calls[what]))
	}
	row("calls: nobody there", "%d", counts.NotSent)
	row("longest time without a write", "%v, until %v", counts.LongestGap.Round(time.Millisecond), counts.GapAt.Round(time.Second))
	row("operations acknowledged", "%d", acknowledged)
	row("passports checked", "%d", subjects-undecided)
	row("passports NOT checked", "%d", undecided)

	kinds := map[history.ViolationKind]int{}
	for _, v := range violations {
		kinds[v.Kind]++
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		row("VIOLATION: "+string(kind), "%d", kinds[kind])
	}
	row("violations", "%d", len(violations))
	if err := w.Flush(); err != nil {
		return err
	}

	for _, v := range violations[:min(len(violations), 5)] {
		fmt.Fprintf(t.out, "%s: %s %s\n", v.Kind, v.ID, v.Detail)
	}
	return nil
}

// The method judge fails the test if the run found a violation, or did too little work to be conclusive.
func (t *trial) judge() {
	t.site.T.Helper()
	violations, subjects, undecided := t.checker.found()
	t.site.Must(t.verdict(len(violations), t.checker.acknowledged(), subjects, undecided, t.nemesis.InjectedFaultCounts()))
}

// wanted returns the kinds of faults that this run must inject.
func (t *trial) wanted() []nemesis.Kind {
	if t.kinds != nil {
		return t.kinds
	}
	return nemesis.SupportedFaultKinds(t.fleet)
}

// verdict returns an error if the run found a violation, or did too little work to be conclusive.
func (t *trial) verdict(violations, acknowledged, subjects, undecided int, done map[nemesis.Kind]int) error {
	var errs []error
	if violations > 0 {
		errs = append(errs, fmt.Errorf("%d violations", violations))
	}
	// With the -sick flag, the duration is 0, so no writes are required here. Each scenario checks for a successful write
	// instead.
	if minWrites := int(5 * t.duration.Seconds()); acknowledged < minWrites {
		errs = append(errs, fmt.Errorf("too little to tell: %d operations were acknowledged, expected at least %d",
			acknowledged, minWrites))
	}
	for _, kind := range t.wanted() {
		if done[kind] < t.minFaults {
			errs = append(errs, fmt.Errorf("too little to tell: %d faults of kind %q, expected at least %d", done[kind], kind, t.minFaults))
		}
	}
	if undecided*100 > subjects {
		errs = append(errs, fmt.Errorf("%d of %d passports are not checked, for lack of time", undecided, subjects))
	}
	return errors.Join(errs...)
}

func outcomes(by map[string]int) string {
	text := ""
	for _, how := range slices.Sorted(maps.Keys(by)) {
		text += fmt.Sprintf("%d %s  ", by[how], how)
	}
	return text
}

// maxSavedHistories limits the number of histories that checker.keep writes to files.
const maxSavedHistories = 10

// The method keep saves the violations in files in dir, along with the histories of the affected passports.
func (c *checker) keep(dir string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.violations) == 0 {
		return nil
	}

	list, err := os.Create(filepath.Join(dir, "violations.txt"))
	if err != nil {
		return err
	}
	defer list.Close()
	for _, v := range c.violations {
		fmt.Fprintf(list, "%s: %s %s\n", v.Kind, v.ID, v.Detail)
	}

	n := 0
	for _, s := range c.subjects {
		if !c.hasViolation[s] || n == maxSavedHistories {
			continue
		}
		n++
		if err := keepHistory(dir, n, s); err != nil {
			return err
		}
	}
	return nil
}

func keepHistory(dir string, n int, s *history.PassportHistory) error {
	page, err := os.Create(filepath.Join(dir, fmt.Sprintf("history-%d.html", n)))
	if err != nil {
		return err
	}
	defer page.Close()
	list, err := os.Create(filepath.Join(dir, fmt.Sprintf("history-%d.txt", n)))
	if err != nil {
		return err
	}
	defer list.Close()

	slices.SortFunc(s.Events, func(a, b history.RequestEvent) int { return int(a.Call - b.Call) })
	fmt.Fprintln(list, s.ID)
	for _, e := range s.Events {
		fmt.Fprintln(list, e)
	}
	return history.WriteHTMLPlot(s, checkTimeout, page)
}
