package lifecycle

import (
	"slices"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Expiry returns the end of a successor that begins at now. With a life of 0, it ends when the old grant would have.
// ok is false if that time has come. All times are in seconds.
func Expiry(old *grant.Content, now, life int64) (exp int64, ok bool) {
	if life > 0 {
		return now + life, true
	}
	return min(now+old.Exp-old.Iat, old.Exp), old.Exp > now
}

// Successor is a grant that says it replaces another.
type Successor struct {
	Name    grant.Name
	Content *grant.Content
	Status  string // as Judge gives it
}

// Step is the next thing to do in a succession.
type Step string

// A succession deposits the successor first, so that the company is never without a grant. The old grant's gate then
// decides between devices: the first ending that it signs holds.
const (
	Deposit Step = "deposit" // sign the successor, and deposit it
	Replace Step = "replace" // end the old grant in favour of the named successor
	Done    Step = "done"    // the named successor holds
	Stop    Step = "stop"    // she has decided otherwise elsewhere: revoke the old grant, unless it has ended
)

// Next returns the next step towards the successor want. end is the receipt that has ended the old grant, or nil.
// successors are those that exist already, from an interrupted attempt or another device. After Done and Stop, revoke
// the Strays.
func Next(end *grant.ReceiptContent, want *grant.Content, successors []Successor) (Step, grant.Name) {
	if end != nil {
		if slices.ContainsFunc(successors, func(s Successor) bool { return s.Name == end.Successor && s.is(want) }) {
			return Done, end.Successor
		}
		return Stop, ""
	}

	if slices.ContainsFunc(successors, func(s Successor) bool { return s.Status == string(grant.Revoked) }) {
		return Stop, ""
	}
	for _, s := range successors {
		if s.is(want) && (s.Status == vault.Live || s.Status == string(grant.Replaced)) {
			return Replace, s.Name
		}
	}
	return Deposit, ""
}

// is reports whether s says what want says. An earlier attempt has the same end, or the same life.
func (s Successor) is(want *grant.Content) bool {
	c := s.Content
	sameAccess := c.Aud == want.Aud && slices.Equal(c.Paths, want.Paths) && slices.Equal(c.Links, want.Links)
	sameLife := c.Exp == want.Exp || c.Exp-c.Iat == want.Exp-want.Iat
	return sameAccess && sameLife
}

// Strays returns the successors that must be revoked, each with its own successors: the old grant has ended, and its
// ending does not name them. Otherwise a grant would outlive its revocation.
func Strays(end *grant.ReceiptContent, successors []Successor) (names []grant.Name) {
	for _, s := range successors {
		mayLiveOn := !Final(s.Status) || s.Status == string(grant.Replaced)
		if end != nil && s.Name != end.Successor && mayLiveOn {
			names = append(names, s.Name)
		}
	}
	return names
}
