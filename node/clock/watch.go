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

	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/registry"
)

// MaxOffset is how far a clock may be from the right time (DESIGN 6, rule 5).
const MaxOffset = 5 * time.Second

// maxGap is how long after the registry's last entry a node may write the next one without proof that its
// clock is right (DESIGN 6, rule 5).
const maxGap = 30 * 24 * time.Hour

// notedEvery is how often a node notes that its clock is right. Between two notes, several small steps of the
// clock add up.
const notedEvery = time.Minute

// watchFile is the name of the file that holds a memory.
const watchFile = "clock.json"

// Watch judges the wall clock of this machine without asking another node. It doubts the clock (DESIGN 6,
// rule 5)
//   - if the clock was set by more than MaxOffset since it was last known to be right. The time since
//     boot, which nobody can set, shows that;
//   - if the clock is behind the registry's last entry by more than MaxOffset;
//   - if this node is to write, the machine has booted since the clock was last known to be right, and both
//     that moment and the last entry are more than maxGap ago.
//
// A doubt ends when its cause does, for example when the clock is set right, or when an operator confirms the
// clock. Safe for concurrent use.
type Watch struct {
	node   string
	clocks Clocks
	last   func() registry.Millis // registry time of the last entry

	// Right is called with each new doubt. It returns true if the clock is right in spite of it. Changed is
	// called when a doubt stays, and when it ends. Both are set before Check is called.
	Right   func(doubt string) bool
	Changed func(what string)

	mu      sync.Mutex
	boot    string
	memory  memory
	unsaved bool
	doubt   doubtKind // result of the last Check

	saving sync.Mutex // held while the file is written
	path   string
}

// memory is what a node knows of its clock. It is kept over a restart.
type memory struct {
	Boot   string          `json:"boot"`             // boot ID when the clock was last known to be correct
	Offset *time.Duration  `json:"offset,omitempty"` // wall clock minus uptime at that moment; nil if unknown
	Right  registry.Millis `json:"right"`            // that moment, by the wall clock

	// Behind is how far the clock was behind the last entry when it was confirmed. The clock may stay that
	// far behind.
	Behind time.Duration `json:"behind,omitempty"`
}

// doubtKind is why a clock is doubted.
type doubtKind int

const (
	noDoubt       doubtKind = iota
	clockSet                // the clock was stepped
	clockBehind             // the clock is behind the last entry
	clockUnproved           // after a reboot, the clock shows a gap of more than maxGap
)

// NewWatch begins to judge the clocks of a node, with what it noted in dir before. last is the registry time
// of the last entry.
func NewWatch(dir, node string, clocks Clocks, last func() registry.Millis) (*Watch, error) {
	path := filepath.Join(dir, watchFile)
	w := &Watch{node: node, clocks: clocks, last: last, boot: clocks.Boot(), path: path}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return w, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &w.memory)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read this node's clock state: %s: %w: remove the file if it is damaged", path, err)
	}
	if w.boot == "" || w.memory.Boot != w.boot {
		w.memory.Offset = nil // the machine has rebooted, so the uptime has restarted
	}
	return w, nil
}

// Check judges the clock now. The error says why the clock is doubted; its kind is Unavailable. leads says
// that this node leads, so that it is to write the next entry.
func (w *Watch) Check(leads bool) error {
	now, doubt, why, before := w.judged(leads)
	switch {
	case doubt == before:
	case doubt == noDoubt:
		w.Changed(fmt.Sprintf("the clock of node %s is not doubted any more: it says %s", w.node, formatTime(now)))
	case w.Right(why):
		w.Confirm()
		return nil
	default:
		w.Changed(why)
	}
	if doubt == noDoubt {
		return nil
	}
	return &registry.Error{Kind: registry.Unavailable, Detail: why, RetryAfter: retryAfter}
}

// judged judges the clock now. before is the doubt at the last look.
func (w *Watch) judged(leads bool) (now time.Time, doubt doubtKind, why string, before doubtKind) {
	w.mu.Lock()
	defer w.mu.Unlock()

	// A pause of the process between reading the two clocks looks like a step. So a warning is checked a second time.
	for range 2 {
		var offset time.Duration
		now, offset = w.read()
		doubt, why = w.judge(now, offset, leads)
		if doubt == noDoubt {
			break
		}
	}

	before = w.doubt
	w.doubt = doubt
	return now, doubt, why, before
}

// retryAfter is how long a caller is told to wait while the clock is doubted.
const retryAfter = 10 * time.Second

func (w *Watch) read() (now time.Time, offset time.Duration) {
	now = w.clocks.Now().Round(0)
	return now, time.Duration(now.UnixNano()) - w.clocks.SinceBoot()
}

// judge returns the first reason to doubt the clock, and a text that says so. The caller holds mu.
func (w *Watch) judge(now time.Time, offset time.Duration, leads bool) (doubtKind, string) {
	m := &w.memory
	last := w.last()
	entry := last.Time()
	if m.Offset != nil {
		if by := offset - *m.Offset; by.Abs() > MaxOffset {
			return clockSet, w.why("says %s: it was set %s, by %s, while the machine ran",
				formatTime(now), direction(by), by.Abs().Round(time.Second))
		}
	}
	if behind := entry.Sub(now); behind > m.Behind+MaxOffset {
		return clockBehind, w.why("says %s, which is %s before the registry's last entry",
			formatTime(now), behind.Round(time.Second))
	}
	known := entry
	if right := m.Right.Time(); right.After(known) {
		known = right
	}
	gap := now.Sub(known)
	unverifiedGap := m.Offset == nil && last > 0 && gap > maxGap
	matters := leads || w.doubt == clockUnproved // once raised, the warning outlasts the leadership
	if unverifiedGap && matters {
		return clockUnproved, w.why("says %s: that is %d days after the registry's last entry, "+
			"and after this clock was last known to be right", formatTime(now), gap/(24*time.Hour))
	}
	return noDoubt, ""
}

// why makes the text of a doubt: what is wrong with the clock, and what the operator can do.
func (w *Watch) why(format string, args ...any) string {
	return fmt.Sprintf("the clock of node %s ", w.node) + fmt.Sprintf(format, args...) +
		"; the node writes nothing until the clock is set right or, if it is right, until an operator types there: " +
		"dcann cluster confirm-clock --config FILE"
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func direction(by time.Duration) string {
	if by < 0 {
		return "back"
	}
	return "forward"
}

// NoteRight notes that the clock agrees with a majority's, or that there are no other nodes. If the clock is
// doubted, it stays so.
func (w *Watch) NoteRight() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, offset := w.read()
	m := &w.memory
	if m.Offset != nil && (now.Sub(m.Right.Time())).Abs() < notedEvery {
		return
	}
	if kind, _ := w.judge(now, offset, true); kind != noDoubt {
		return
	}
	w.note(now, offset)
}

// NoteAgreesWithLeader notes that the clock agrees with a leader's, which is not doubted. This ends the doubt
// that the clock was set, and the doubt for want of proof.
func (w *Watch) NoteAgreesWithLeader() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, offset := w.read()
	if kind, _ := w.judge(now, offset, true); kind == clockSet || kind == clockUnproved {
		w.note(now, offset)
	}
}

// NoteDiffersFromLeader notes that the clock is far from a leader's. If nobody has set it since it was right,
// it went wrong by itself, as on a virtual machine that stood still. Setting it right must raise no doubt, so
// NoteDiffersFromLeader forgets the offset.
func (w *Watch) NoteDiffersFromLeader() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, offset := w.read()
	if kind, _ := w.judge(now, offset, false); kind != clockSet && w.memory.Offset != nil {
		w.memory.Offset = nil
		w.unsaved = true
	}
}

// note remembers that the clock is right now. The caller holds mu.
func (w *Watch) note(now time.Time, offset time.Duration) {
	m := &w.memory
	m.Boot = w.boot
	m.Offset = &offset
	m.Right = registry.MillisOf(now)
	if behind := w.last().Time().Sub(now); behind <= 0 {
		m.Behind = 0
	}
	w.unsaved = true
}

// Confirm takes the clock to be right, now and after a restart.
func (w *Watch) Confirm() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, offset := w.read()
	w.memory.Behind = max(0, w.last().Time().Sub(now))
	w.note(now, offset)
	w.doubt = noDoubt
}

// Save writes the memory to the file if it has changed.
func (w *Watch) Save() error {
	w.saving.Lock()
	defer w.saving.Unlock()
	w.mu.Lock()
	memory := w.memory
	unsaved := w.unsaved
	w.unsaved = false
	w.mu.Unlock()
	if !unsaved {
		return nil
	}
	text, err := json.Marshal(memory)
	if err == nil {
		err = files.Replace(w.path, text, 0o600)
	}
	if err != nil {
		w.mu.Lock()
		w.unsaved = true
		w.mu.Unlock()
		return fmt.Errorf("cannot save this node's clock state: %w", err)
	}
	return nil
}
