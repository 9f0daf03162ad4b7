package clerkpage

// This file detects when the status in the registry contradicts the clerks' decisions, for example because an outdated decision
// file was submitted.

import (
	"cmp"
	"slices"

	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/decline"
)

// ContradictedDecision returns the clerks' last decision on an application if the registry's status contradicts it. Otherwise it
// returns nil.
func (r *row) ContradictedDecision() *note { return cmp.Or(r.unapproved(), r.overruled()) }

// The method unapproved detects an application that is accredited in the registry, although the clerks' last decision on it was
// not an approval. It returns that decision, or nil. It reads the notes newest first. An approval covers the whole record, so
// notes that are older than an approval do not matter.
func (r *row) unapproved() *note {
	accredited := func(use string) bool { return slices.Contains(r.Accredited, use) }
	for i, n := range r.Notes {
		switch {
		case i > 0 && n.Head == r.Notes[i-1].Head && n.Accreditation == r.Notes[i-1].Accreditation: // superseded by a newer note
		case n.Accreditation.Since > r.Accreditation.Since: // the note is newer than the registry's list
		case n.Verdict == accreditation.Approved || r.Accreditation.Status != registry.OrgActive:
			return nil
		case n.Accreditation.Status == registry.OrgActive:
			if slices.ContainsFunc(n.Uses, accredited) {
				return &n
			}
		case accreditation.IsApplicant(n.Accreditation) || n.matchesIdentityOf(&r.Entry): // ignores a change that was later reverted
			return &n
		}
	}
	return nil
}

// The method overruled detects that an outdated file was submitted: the registry shows an earlier decline or approval, and not
// the clerks' last decision. It returns the last decision in that case, and otherwise nil. Two approvals count as different
// decisions if they set different epochs, that is, if they disagree on whether the owner has changed.
func (r *row) overruled() *note {
	if len(r.Notes) == 0 {
		return nil
	}
	last := &r.Notes[0]
	if last.Accreditation == r.Accreditation || last.Accreditation.Since > r.Accreditation.Since || r.hasInForce(*last) {
		return nil
	}

	for _, n := range r.Notes[1:] {
		if n.Head == last.Head && n.Accreditation == last.Accreditation && !n.Saved.IsZero() && r.hasInForce(n) {
			return last
		}
	}
	return nil
}

// hasInForce reports whether the organisation's current status is the one that the note's decision sets.
func (r *row) hasInForce(n note) bool {
	if n.Verdict == accreditation.Declined {
		return n.Head == r.Head && r.isDeclined()
	}
	return n.Verdict == accreditation.Approved && r.Accreditation.Status == registry.OrgActive && r.Accreditation.Epoch == n.Epoch
}

func (r *row) isDeclined() bool {
	return decline.IsDecline(r.Accreditation.Status, r.Accreditation.Reason)
}

// setNotes attaches notes to the row. If the registry shows a decline that contradicts the clerks' last decision, setNotes puts
// the application back into the queue. The application leaves the queue when two conditions hold: the clerks have also declined
// it, and no downloaded file has a different decision on it.
func (r *row) setNotes(all []note) {
	r.Notes = all
	if r.Waits != "" || !r.isDeclined() || len(all) == 0 {
		return
	}

	isUndecided := all[0].appliesTo(&r.Entry) && all[0].Verdict != accreditation.Declined
	if r.overruled() != nil || isUndecided || r.isInFile() {
		r.Waits = accreditation.QueuedAsNew
		r.reopened = true
	}
}

// isInFile reports whether a downloaded file has a decision on the current application. If so, the status may change at any time.
func (r *row) isInFile() bool {
	return slices.ContainsFunc(r.Notes, func(n note) bool { return !n.Saved.IsZero() && n.appliesTo(&r.Entry) })
}
