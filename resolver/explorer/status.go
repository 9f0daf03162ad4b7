package explorer

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/decline"
	"github.com/dcann/dcann/resolver"
)

// orgStatus is the status that the pages display for an organisation, or for an accreditation decision.
type orgStatus struct {
	Label, Tone string
	// Warning says why the organisation's details are unreliable. It is empty if the organisation is accredited.
	Warning string
	Reason  string // the reason that the operator published for this status
}

var (
	statusAccredited = orgStatus{Label: "Accredited", Tone: "good"}
	statusAwaiting   = orgStatus{Label: "Awaiting review", Tone: "warning",
		Warning: "The organisation entered these details itself, and the registry has not approved them. Anyone can apply under any name."}
	statusDeclined = orgStatus{Label: "Declined", Tone: "danger",
		Warning: "The registry declined this organisation's application."}
	statusSuspended = orgStatus{Label: "Suspended", Tone: "danger",
		Warning: "The registry has suspended this organisation's accreditation."}
	statusRevoked = orgStatus{Label: "Revoked", Tone: "danger",
		Warning: "The registry has permanently revoked this organisation's accreditation."}
	statusClosed = orgStatus{Label: "Closed", Tone: "warning",
		Warning: "This organisation has closed its record."}
)

// statusOf combines the status of an organisation's record with its accreditation. It returns nil for other records.
func statusOf(r *resolver.Result) *orgStatus {
	if r.Kind != registry.Organisation {
		return nil
	}

	o := r.Organisation
	switch {
	case o != nil && o.Status == registry.OrgRevoked: // show a revocation even if the record has since been closed
		return new(decided(o.Status, o.Reason))
	case r.Status != registry.Active:
		return new(statusClosed)
	case o == nil || o.Status == registry.OrgPending || decline.HasReapplied(o.Status, o.Reason, r.Seq):
		return new(statusAwaiting) // nobody has decided on this version of the record yet
	}
	return new(decided(o.Status, o.Reason))
}

// decided returns the display status for an operator's accreditation decision.
func decided(status registry.OrgStatus, reason string) orgStatus {
	s := statusAwaiting
	switch {
	case status == registry.OrgActive:
		s = statusAccredited
	case decline.IsDecline(status, reason):
		s = statusDeclined
	case status == registry.OrgSuspended:
		s = statusSuspended
	case status == registry.OrgRevoked:
		s = statusRevoked
	}

	s.Reason = decline.ExtractExplanation(status, reason)
	return s
}
