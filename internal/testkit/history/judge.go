package history

import (
	"fmt"
	"io"
	"time"

	"github.com/anishathalye/porcupine"
)

// Verdict is what Judge found out about one subject.
type Verdict struct {
	Violations []Violation
	// Undecided is true if the time was over before all linearizations were tried. The subject then counts as
	// not checked.
	Undecided bool
}

// Judge checks one subject, whose calls have all ended. patience limits the search for a linearization; 0
// means no limit.
func Judge(s *Subject, patience time.Duration) Verdict {
	var v Verdict
	ops := s.operations()
	switch porcupine.CheckOperationsTimeout(model, ops, patience) {
	case porcupine.Unknown:
		v.Undecided = true
	case porcupine.Illegal:
		kind := classify(ops, patience)
		v.Violations = append(v.Violations, Violation{kind, s.ID, fmt.Sprintf("%d calls have no linearization", len(ops))})
	}
	v.Violations = append(v.Violations, freshness(s)...)
	return v
}

// classify names the violation. It looks which kind of calls must be left out, so that the others have a
// linearization.
func classify(ops []porcupine.Operation, patience time.Duration) Fault {
	explains := func(drop func(in, out) bool) bool {
		return porcupine.CheckOperationsTimeout(model, without(ops, drop), patience) == porcupine.Ok
	}
	switch {
	case explains(func(i in, o out) bool { return i.action == Submit && o.outcome == Refused }):
		return FalseRefusal
	case explains(func(i in, _ out) bool { return i.action == Read }):
		return StaleRead
	}
	return NotLinearizable
}

// Draw writes an HTML page that shows the calls of a subject on a time line, and the longest linearizations
// of a part of them.
func Draw(s *Subject, patience time.Duration, w io.Writer) error {
	_, info := porcupine.CheckOperationsVerbose(model, s.operations(), patience)
	return porcupine.Visualize(model, info, w)
}
