package walletdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// This file decides which notices a holder gets after a periodic check of the record, and when to send reminders.

// The values of HolderNotice.Event.
const (
	EventChanged   = "changed"   // the record was changed without this wallet
	EventUnchecked = "unchecked" // the record cannot be checked, so a theft would go unnoticed
	EventTest      = "test"
)

// HolderNotice is a message to the holder about a check of the record.
type HolderNotice struct {
	Event     string
	Subject   string
	Lines     []string
	UndoUntil time.Time // the earliest deadline for undoing a change; zero if nothing can be undone

	about []string // the deduplication key: operation IDs, or the kind of a failure
}

// NewChangeNotice describes the changes that were made without this wallet, and how long they can be undone. inventory is nil
// after an erasure. The function "advice" returns the notice's last lines, which tell the holder what to do about the changes.
func NewChangeNotice(id registry.ID, news wallet.News, inventory *StrandInventory, now time.Time,
	advice func(ops []string) []string) HolderNotice {
	n := HolderNotice{Event: EventChanged, Subject: "Your data passport was changed"}
	if news.Erasure {
		n.Subject = "Your data passport was erased"
		n.about = []string{"erasure"}
		n.Lines = []string{string(id) + " was erased. That cannot be undone."}
		return n
	}

	if inventory.History.Lineage().Kind == registry.Organisation {
		n.Subject = "The record of your organisation was changed"
	}
	n.Lines = []string{string(id) + " has changes that you have not confirmed here."}
	for _, o := range news.Operations {
		lines, until := ExplainOperation(inventory, o, now)
		n.about = append(n.about, string(o.Operation.Name))
		n.Lines = append(n.Lines, "", stamp(o.Time.Time())+", signed by "+string(o.Operation.Signer)+":")
		n.Lines = append(n.Lines, lines...)
		if n.UndoUntil.IsZero() && !until.IsZero() {
			n.UndoUntil = until
			n.Subject += ": " + formatTimeLeft(until.Sub(now)) + " left to undo it"
		}
	}

	n.Lines = append(n.Lines, "")
	n.Lines = append(n.Lines, advice(n.about)...)
	return n
}

// formatTimeLeft formats a remaining time. It rounds down, so that it never overstates the time left.
func formatTimeLeft(d time.Duration) string {
	switch {
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	case d >= 2*time.Minute:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	}
	return fmt.Sprintf("%d seconds", d/time.Second)
}

// remindAfter is the interval at which a notice is repeated. It is less than a day, so that a daily timer sends a
// reminder every day.
const remindAfter = 20 * time.Hour

// RecordMonitor decides when to notify a holder about the checks of a record. It stores its state in the wallet directory.
type RecordMonitor struct {
	Dir    wallet.Dir
	Record registry.ID
	Now    time.Time
	Grace  time.Duration // how long checks may fail with temporary errors before the holder is notified
	Notify func(HolderNotice) error
}

// checkState is the content of a RecordMonitor's state file.
type checkState struct {
	V            int       `json:"v"`
	FailingSince time.Time `json:"failingSince,omitzero"`
	Told         []string  `json:"told,omitempty"`
	ToldAt       time.Time `json:"toldAt,omitzero"`
}

// SaveSuccessfulCheck records a check that found no changes.
func (m RecordMonitor) SaveSuccessfulCheck() error {
	return m.update(func(s *checkState, _ bool) error { *s = checkState{}; return nil })
}

// ReportChanges sends a notice of changes, unless the same changes were reported recently.
func (m RecordMonitor) ReportChanges(n HolderNotice) error {
	return m.update(func(s *checkState, _ bool) error {
		s.FailingSince = time.Time{}
		return m.notify(s, n)
	})
}

// ReportFailedCheck sends a notice that a check has failed. If the registry is only unavailable, the notice is delayed until checks
// have failed for Grace.
func (m RecordMonitor) ReportFailedCheck(cause error) error {
	return m.update(func(s *checkState, remembers bool) error {
		if s.FailingSince.IsZero() || s.FailingSince.After(m.Now) {
			s.FailingSince = m.Now
		}

		kind := registry.KindOf(cause)
		if slices.Contains([]registry.Kind{registry.Stale, registry.Quota, registry.Internal}, kind) {
			kind = registry.Unavailable
		}
		if kind == registry.Unavailable && remembers && m.Now.Sub(s.FailingSince) < m.Grace {
			return nil
		}

		lines := []string{fmt.Sprintf("The check of %s has been failing since %s:", m.Record, stamp(s.FailingSince)), "  " + cause.Error(),
			"Until it works again, you are not told of a theft. Look at your passport in your wallet."}
		return m.notify(s, HolderNotice{Event: EventUnchecked, Subject: "Your data passport cannot be checked",
			about: []string{string(kind)}, Lines: append(lines, errtag.Hints(cause)...)})
	})
}

// notify sends a notice, unless the same notice was sent recently. The notice is recorded only if m.Notify succeeds, so that the
// next check retries a failed notice.
func (m RecordMonitor) notify(s *checkState, n HolderNotice) error {
	untold := slices.ContainsFunc(n.about, func(about string) bool { return !slices.Contains(s.Told, about) })
	if age := m.Now.Sub(s.ToldAt); !untold && age >= 0 && age < remindAfter {
		return nil
	}
	if err := m.Notify(n); err != nil {
		return err
	}
	s.Told = n.about
	s.ToldAt = m.Now
	return nil
}

// The method update loads the state, passes it to the function "change", and saves the result. A file error must not suppress
// notices, so that function is called even if the state cannot be loaded. The function then gets an empty state, and its
// "remembers" argument is false.
func (m RecordMonitor) update(change func(s *checkState, remembers bool) error) error {
	path := FilePath(m.Dir, "checks", string(m.Record.Create())+".json")
	s := checkState{V: FileFormatVersion}
	err := ReadJSON(path, &s)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = WriteJSON(path, s)
	}
	if err != nil {
		return errors.Join(change(new(checkState), false), err)
	}
	err = change(&s, true)
	s.V = FileFormatVersion
	writeErr := WriteJSON(path, s)
	return cmp.Or(err, writeErr)
}

// ExplainOperation describes, in indented lines, what an operation has changed and how long it can be undone. undoDeadline
// is zero if the operation cannot be undone.
func ExplainOperation(inv *StrandInventory, operation registry.Accepted, now time.Time) (lines []string, undoDeadline time.Time) {
	for _, text := range inv.EffectsOf(operation.Operation.Seq).Descriptions() {
		lines = append(lines, "  "+text)
	}
	window := inv.History.Window()
	able := inv.History.Lineage().Undoable(registry.MillisOf(now), window)
	if !slices.ContainsFunc(able, func(s registry.EffectiveOperation) bool { return s.Op == operation.Operation.Name }) {
		const final = "  This cannot be undone: the time is over, or the strongest key has signed it or a later change."
		return append(lines, final), undoDeadline
	}
	undoDeadline = operation.Time.Add(window).Time()
	timeLeft := formatTimeLeft(undoDeadline.Sub(now))
	return append(lines, fmt.Sprintf("  You have %s to undo this, until %s.", timeLeft, stamp(undoDeadline))), undoDeadline
}
