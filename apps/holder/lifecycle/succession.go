package lifecycle

import (
	"slices"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// SuccessorExpiry returns the expiry time of a successor that starts at nowUnix. If lifeSeconds is 0, the successor keeps the old
// grant's expiry time, and ok is false if that time has passed. All times are in seconds.
func SuccessorExpiry(oldGrant *grant.Content, nowUnix, lifeSeconds int64) (expiry int64, ok bool) {
	if lifeSeconds > 0 {
		return nowUnix + lifeSeconds, true
	}
	return min(nowUnix+oldGrant.Exp-oldGrant.Iat, oldGrant.Exp), oldGrant.Exp > nowUnix
}

// Successor is a grant that declares that it replaces another.
type Successor struct {
	Name    grant.Name
	Content *grant.Content
	Status  string // as returned by EvaluateGrantStatus
}

// ReplacementStep is the next action in replacing a grant.
type ReplacementStep string

// The steps of replacing a grant. The successor is deposited first, so that the company always has a grant. If several devices
// race, the old grant's gate decides. The winner is the successor named in the gate's first ending receipt.
const (
	Deposit ReplacementStep = "deposit" // sign the successor, and deposit it
	Replace ReplacementStep = "replace" // mark the old grant as replaced by the successor that NextReplacementStep returns
	Done    ReplacementStep = "done"    // the successor that NextReplacementStep returns is in force
	// Stop means that another device made a conflicting change. Revoke the old grant, unless it has already ended.
	Stop ReplacementStep = "stop"
)

// NextReplacementStep returns the next step in replacing a grant with a successor whose content is wantedGrant. endingReceipt is
// the old grant's ending receipt, or nil. The "successors" argument lists the successors that an interrupted attempt or another
// device has already issued. After Done or Stop, revoke the grants that SuccessorsToRevoke returns.
func NextReplacementStep(endingReceipt *grant.ReceiptContent, wantedGrant *grant.Content,
	successors []Successor) (ReplacementStep, grant.Name) {
	if endingReceipt != nil {
		if slices.ContainsFunc(successors, func(s Successor) bool { return s.Name == endingReceipt.Successor && s.is(wantedGrant) }) {
			return Done, endingReceipt.Successor
		}
		return Stop, ""
	}

	if slices.ContainsFunc(successors, func(s Successor) bool { return s.Status == string(grant.Revoked) }) {
		return Stop, ""
	}
	for _, s := range successors {
		if s.is(wantedGrant) && (s.Status == vault.Live || s.Status == string(grant.Replaced)) {
			return Replace, s.Name
		}
	}
	return Deposit, ""
}

// The "is" method reports whether successor s is equivalent to the wanted grant. A successor from an earlier attempt matches if
// it has the same expiry or the same lifetime.
func (s Successor) is(want *grant.Content) bool {
	c := s.Content
	sameAccess := c.Aud == want.Aud && slices.Equal(c.Paths, want.Paths) && slices.Equal(c.Links, want.Links)
	sameLife := c.Exp == want.Exp || c.Exp-c.Iat == want.Exp-want.Iat
	return sameAccess && sameLife
}

// SuccessorsToRevoke returns all successors except the one named in the old grant's ending receipt. The returned grants still
// allow access, so the caller must revoke them, along with any grants that replace them. The result is nil if the old grant has
// not ended.
func SuccessorsToRevoke(endingReceipt *grant.ReceiptContent, successors []Successor) (names []grant.Name) {
	for _, s := range successors {
		mayLiveOn := !IsFinalStatus(s.Status) || s.Status == string(grant.Replaced)
		if endingReceipt != nil && s.Name != endingReceipt.Successor && mayLiveOn {
			names = append(names, s.Name)
		}
	}
	return names
}
