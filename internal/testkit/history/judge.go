package history

import (
	"fmt"
	"io"
	"time"

	"github.com/anishathalye/porcupine"
)

// Result is the outcome of CheckConsistency for one passport's history.
type Result struct {
	Violations []Violation
	// Undecided is true if the search for a linearization timed out. The history must then be treated as unchecked.
	Undecided bool
}

// CheckConsistency checks the linearizability and freshness of one passport's history. All calls in the history must have ended.
// The timeout limits the search for a linearization; 0 means no limit.
func CheckConsistency(history *PassportHistory, searchTimeout time.Duration) Result {
	var v Result
	ops := history.operations()
	switch porcupine.CheckOperationsTimeout(model, ops, searchTimeout) {
	case porcupine.Unknown:
		v.Undecided = true
	case porcupine.Illegal:
		kind := classify(ops, searchTimeout)
		v.Violations = append(v.Violations, Violation{kind, history.ID, fmt.Sprintf("%d calls have no linearization", len(ops))})
	}
	v.Violations = append(v.Violations, freshness(history)...)
	return v
}

// classify determines the kind of a linearizability violation. It removes one kind of call at a time, and checks whether the
// remaining calls are linearizable.
func classify(ops []porcupine.Operation, timeout time.Duration) ViolationKind {
	explains := func(drop func(in, out) bool) bool {
		return porcupine.CheckOperationsTimeout(model, without(ops, drop), timeout) == porcupine.Ok
	}
	switch {
	case explains(func(i in, o out) bool { return i.action == Submit && o.outcome == Refused }):
		return FalseRefusal
	case explains(func(i in, _ out) bool { return i.action == Read }):
		return StaleRead
	}
	return NotLinearizable
}

// WriteHTMLPlot writes an HTML page that plots a passport's calls over time, with their longest partial linearizations.
func WriteHTMLPlot(history *PassportHistory, searchTimeout time.Duration, w io.Writer) error {
	_, info := porcupine.CheckOperationsVerbose(model, history.operations(), searchTimeout)
	return porcupine.Visualize(model, info, w)
}
