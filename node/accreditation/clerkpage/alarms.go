package clerkpage

// This file finds the decisions in force that the clerks have not made, or have replaced.

import (
	"cmp"
	"slices"

	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/decline"
)

// Alarm returns the clerks' last decision on an application if another one is in force, or nil.
func (r *row) Alarm() *note { return cmp.Or(r.unapproved(), r.overruled()) }

// unapproved returns her last decision on an application that is in force although that decision is no approval, or nil.
// An approval confirms the whole record, so it settles all earlier applications.
func (r *row) unapproved() *note {
	accredited := func(use string) bool { return slices.Contains(r.Accredited, use) }
	for i, n := range r.Notes {
		switch {
		case i > 0 && n.Head == r.Notes[i-1].Head && n.Accreditation == r.Notes[i-1].Accreditation: // she has decided it again
		case n.Accreditation.Since > r.Accreditation.Since: // the note is newer than the registry's list
		case n.Verdict == accreditation.Approved || r.Accreditation.Status != registry.OrgActive:
			return nil
		case n.Accreditation.Status == registry.OrgActive:
			if slices.ContainsFunc(n.Uses, accredited) {
				return &n
			}
		case accreditation.IsApplicant(n.Accreditation) || n.aboutIdentityOf(&r.Entry): // otherwise it has reverted its change
			return &n
		}
	}
	return nil
}

// overruled returns the last decision if a file has put an earlier one in force: a decline, or an approval with the other
// answer about the owner.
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

// hasInForce reports whether the organisation has the status that a decision gives it.
func (r *row) hasInForce(n note) bool {
	if n.Verdict == accreditation.Declined {
		return n.Head == r.Head && r.isDeclined()
	}
	return n.Verdict == accreditation.Approved && r.Accreditation.Status == registry.OrgActive && r.Accreditation.Epoch == n.Epoch
}

func (r *row) isDeclined() bool { return decline.Is(r.Accreditation.Status, r.Accreditation.Reason) }

// setNotes gives the row its notes. An application that was declined against the clerks' last decision waits again, until they
// decline it and no file has another decision.
func (r *row) setNotes(all []note) {
	r.Notes = all
	if r.Waits != "" || !r.isDeclined() || len(all) == 0 {
		return
	}

	isUndecided := all[0].about(&r.Entry) && all[0].Verdict != accreditation.Declined
	if r.overruled() != nil || isUndecided || r.isInFile() {
		r.Waits = accreditation.WaitsNew
		r.reopened = true
	}
}

// isInFile reports whether a file has a decision on the application as it is now, so that its status may change at any time.
func (r *row) isInFile() bool {
	return slices.ContainsFunc(r.Notes, func(n note) bool { return !n.Saved.IsZero() && n.about(&r.Entry) })
}
