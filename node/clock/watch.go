package clock

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/registry"
)

// This file detects a wrong wall clock. The leader's clock dates each entry of the registry's log. These timestamps, called
// registry time, never go backwards. If one entry were dated far ahead, all later entries would be misdated too.

// MaxOffset is the largest tolerated error of a clock.
const MaxOffset = 5 * time.Second

// maxGap is how far the clock may be ahead of the registry's last entry after a reboot. If the gap is longer, the node needs
// evidence that its clock is correct before it writes.
const maxGap = 30 * 24 * time.Hour

// noteEvery is how often RecordAgreementWithMajority records that the clock is correct. Monitor measures steps (jumps of the wall
// clock) from the latest recorded reading. If that reading were never renewed, NTP's small corrections could add up to more than
// MaxOffset over weeks, and raise a warning.
const noteEvery = time.Minute

// watchFile is the name of the file that holds the savedState.
const watchFile = "clock.json"

// Monitor checks this machine's wall clock without contacting another node. A node with a suspect clock writes nothing, because
// the timestamps of log entries come from that clock. The clock is suspect in three cases:
//   - It was stepped by more than MaxOffset since it was last known to be correct. Monitor detects that by comparing the wall
//     clock with the uptime, which cannot be set.
//   - It is more than MaxOffset behind the registry's last entry.
//   - It may have jumped far ahead during a reboot: it is more than maxGap past both the last entry and the last reading that was
//     known to be correct. Only a leader checks this case. After a reboot, the check applies until the clock is first found
//     correct.
//
// While the clock is suspect, Monitor keeps a warning that says why (a "doubt" in the API). The warning is cleared once the clock
// is corrected or an operator confirms the time. Safe for concurrent use.
type Monitor struct {
	node   string
	clocks Clocks
	last   func() registry.Millis // registry time of the last entry

	// AutoConfirm is called by CheckClock when a warning begins. If AutoConfirm returns true, the Monitor drops the warning and
	// trusts the clock, as after ConfirmClock. AutoConfirm always returns true on a development node, and false on a production
	// node. It must be set before CheckClock is called.
	AutoConfirm func(warning string) bool

	// Event receives a message for the operator when a warning begins or ends, except for a warning that AutoConfirm drops. Event
	// must be set before CheckClock is called.
	Event event.Reporter

	mu      sync.Mutex
	boot    string
	state   savedState
	unsaved bool
	warning warningKind // result of the last CheckClock

	saving sync.Mutex // held while the file is written
	path   string
}

// savedState is the part of a Monitor's state that is stored on disk, and so survives a restart.
type savedState struct {
	Boot string `json:"boot"` // boot ID when the clock was last known to be correct
	// Offset is the wall clock minus the uptime, measured when the clock was last known to be correct. It is nil if unknown.
	Offset *time.Duration  `json:"offset,omitempty"`
	Right  registry.Millis `json:"right"` // what the wall clock showed when it was last known to be correct

	// Behind is how far the clock was behind the last entry when ConfirmClock was called. The Monitor tolerates that lag.
	Behind time.Duration `json:"behind,omitempty"`
}

// warningKind is the reason why a clock is suspect.
type warningKind int

const (
	noWarning       warningKind = iota
	clockStepped                // the clock was stepped
	clockBehind                 // the clock is behind the last entry
	clockUnverified             // after a reboot, the clock shows a gap of more than maxGap
)

// NewMonitor returns a Monitor for a node's clocks, with the state that an earlier Monitor saved in dir. lastEntryTime
// returns the registry time of the last entry.
func NewMonitor(dir, nodeName string, clocks Clocks, lastEntryTime func() registry.Millis) (*Monitor, error) {
	path := filepath.Join(dir, watchFile)
	w := &Monitor{node: nodeName, clocks: clocks, last: lastEntryTime, boot: clocks.Boot(), path: path}

	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return w, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read this node's clock state: %w", err)
	}
	if err := json.Unmarshal(text, &w.state); err != nil {
		return nil, fmt.Errorf("cannot read this node's clock state: %s is damaged: %w: remove the file", path, err)
	}

	if w.boot == "" || w.state.Boot != w.boot {
		w.state.Offset = nil // the machine has rebooted, so the uptime has restarted
	}
	return w, nil
}

// CheckClock returns an error of kind Unavailable, with the reason, if the clock is suspect. isLeader is true if this node is the
// leader, and so would write the next entry.
func (w *Monitor) CheckClock(isLeader bool) error {
	now, warning, why, previous := w.update(isLeader)
	switch {
	case warning == previous: // nothing new to report
	case warning == noWarning:
		what := fmt.Sprintf("the clock of node %s is not doubted any more: it says %s", w.node, formatTime(now))
		w.Event(event.ClockTrusted, what, "member", w.node)
	case w.AutoConfirm(why):
		w.ConfirmClock()
		return nil
	default:
		w.Event(event.ClockSuspect, why, "member", w.node)
	}

	if warning == noWarning {
		return nil
	}
	return &registry.Error{Kind: registry.Unavailable, Detail: why, RetryAfter: retryAfter, Cause: cause.ClockSuspect}
}

// The method update checks the clock and stores the result. It also returns the result of the previous check.
func (w *Monitor) update(leads bool) (now time.Time, warning warningKind, why string, previous warningKind) {
	w.mu.Lock()
	defer w.mu.Unlock()

	// A process pause between reading the two clocks looks like a step, so check again before raising a warning.
	for range 2 {
		var offset time.Duration
		now, offset = w.read()
		warning, why = w.evaluate(now, offset, leads)
		if warning == noWarning {
			break
		}
	}

	previous = w.warning
	w.warning = warning
	return now, warning, why, previous
}

// retryAfter is how long a caller is told to wait while the clock is suspect.
const retryAfter = 10 * time.Second

// read returns the wall clock, and its offset from the uptime. The offset changes when the wall clock is stepped.
func (w *Monitor) read() (now time.Time, offset time.Duration) {
	now = w.clocks.Now().Round(0) // Round(0) strips the monotonic reading, which would hide a clock step
	return now, time.Duration(now.UnixNano()) - w.clocks.SinceBoot()
}

// Values for the parameter "leads" of Monitor.evaluate. asLeader is stricter, because it adds the check against maxGap.
const (
	asLeader   = true
	asFollower = false
)

// evaluate returns the first reason to suspect the clock, and a message for it. The caller holds mu.
func (w *Monitor) evaluate(now time.Time, offset time.Duration, leads bool) (warningKind, string) {
	saved := &w.state
	last := w.last()
	lastEntry := last.Time()

	if saved.Offset != nil {
		if step := offset - *saved.Offset; step.Abs() > MaxOffset {
			return clockStepped, w.message("says %s: it was set %s, by %s, while the machine ran",
				formatTime(now), direction(step), step.Abs().Round(time.Second))
		}
	}

	if behind := lastEntry.Sub(now); behind > saved.Behind+MaxOffset {
		return clockBehind, w.message("says %s, which is %s before the registry's last entry",
			formatTime(now), behind.Round(time.Second))
	}

	// Without a saved offset, as after a reboot, a step cannot be measured. The only sign of a forward jump is then a long gap
	// since the last entry or the last correct reading, whichever is later. If the registry has no entry yet, the variable "last"
	// is 0.
	lastTrusted := lastEntry
	if right := saved.Right.Time(); right.After(lastTrusted) {
		lastTrusted = right
	}
	gap := now.Sub(lastTrusted)
	unverifiedGap := saved.Offset == nil && last > 0 && gap > maxGap
	matters := leads || w.warning == clockUnverified // once raised, the warning stays even if leadership is lost
	if unverifiedGap && matters {
		return clockUnverified, w.message("says %s: that is %d days after the registry's last entry, "+
			"and after this clock was last known to be right", formatTime(now), gap/(24*time.Hour))
	}
	return noWarning, ""
}

// The method message returns the text of a warning: what is wrong with the clock, and what the operator can do.
func (w *Monitor) message(format string, args ...any) string {
	return fmt.Sprintf("the clock of node %s ", w.node) + fmt.Sprintf(format, args...) +
		"; the node writes nothing until the clock is set right or, if it is right, until an operator types there: " +
		"dcann cluster confirm-clock --config FILE"
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func direction(step time.Duration) string {
	if step < 0 {
		return "back"
	}
	return "forward"
}

// RecordAgreementWithMajority records that the clock agrees with a majority of the nodes, or that there are no other nodes. It does
// not clear a warning.
func (w *Monitor) RecordAgreementWithMajority() {
	w.mu.Lock()
	defer w.mu.Unlock()

	now, offset := w.read()
	saved := &w.state
	if saved.Offset != nil && (now.Sub(saved.Right.Time())).Abs() < noteEvery {
		return
	}
	if kind, _ := w.evaluate(now, offset, asLeader); kind != noWarning {
		return
	}
	w.recordCorrect(now, offset)
}

// RecordAgreementWithLeader records that the clock agrees with a leader whose own clock is not suspect. It clears a warning about
// a step or a long gap.
func (w *Monitor) RecordAgreementWithLeader() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, offset := w.read()
	if kind, _ := w.evaluate(now, offset, asLeader); kind == clockStepped || kind == clockUnverified {
		w.recordCorrect(now, offset)
	}
}

// RecordDisagreementWithLeader records that this node's clock is far from the leader's. If the clock has not been stepped, it
// must have drifted, as on a virtual machine that was paused. NTP or an operator will then step the clock to the correct time.
// That correction must not raise a warning, so this method forgets the saved offset against which steps are measured.
func (w *Monitor) RecordDisagreementWithLeader() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, offset := w.read()
	if kind, _ := w.evaluate(now, offset, asFollower); kind != clockStepped && w.state.Offset != nil {
		w.state.Offset = nil
		w.unsaved = true
	}
}

// recordCorrect records that the clock is correct at this moment. The caller holds mu.
func (w *Monitor) recordCorrect(now time.Time, offset time.Duration) {
	saved := &w.state
	saved.Boot = w.boot
	saved.Offset = &offset
	saved.Right = registry.MillisOf(now)
	if behind := w.last().Time().Sub(now); behind <= 0 {
		saved.Behind = 0 // the clock has caught up with the last entry
	}
	w.unsaved = true
}

// ConfirmClock declares the clock correct and clears any warning. Call Save to keep the confirmation across a restart.
func (w *Monitor) ConfirmClock() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, offset := w.read()
	w.state.Behind = max(0, w.last().Time().Sub(now))
	w.recordCorrect(now, offset)
	w.warning = noWarning
}

// Save writes the state to its file if it has changed.
func (w *Monitor) Save() error {
	w.saving.Lock()
	defer w.saving.Unlock()

	w.mu.Lock()
	state := w.state
	unsaved := w.unsaved
	w.unsaved = false
	w.mu.Unlock()
	if !unsaved {
		return nil
	}

	text, err := json.Marshal(state)
	if err == nil {
		err = vfsutil.ReplaceFile(w.path, text, 0o600)
	}
	if err != nil {
		w.mu.Lock()
		w.unsaved = true
		w.mu.Unlock()
		return fmt.Errorf("cannot save this node's clock state: %w", err)
	}
	return nil
}
