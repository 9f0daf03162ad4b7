package proof

import (
	"crypto/sha256"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Subject is what was proved of one subject of the log. It is immutable and safe for concurrent use.
type Subject struct {
	Key     merkle.Key
	Opening merkle.Opening // zero if no entry of the log is about the subject

	origin      string             // of the log
	last        registry.Millis    // time of the last entry
	history     *registry.Replay   // of a record
	orgStatus   registry.OrgStatus // of an organisation, by its last leaf of that kind
	orgStatuses uint64             // how many such leaves it has
	statusAt    uint64             // see LastStatusAt
	statuses    []Status           // of an organisation
	lastLeaves  uint64             // how many leaves the last entry has
	policies    policies           // of the policy
	chains      []merkle.Hash      // after each replayed leaf but the last

	country  registry.Country                    // whose log Opening is of; empty if the Subject was only remembered
	left     map[registry.Country]merkle.Opening // see Left
	closedIn map[registry.Country]uint64         // see ClosedIn
	arrivals int

	older *Subject // the last one with a history, if this one has none
}

// Status is a statement of the registry's operator about an organisation.
type Status struct {
	Status registry.OrgStatus
	Reason string
	Time   registry.Millis // registry time
	After  uint64          // seq of the last operation before it
}

// Remembered returns a Subject for a verifier that has kept only the opening of what it proved. origin is
// that of the log that proved it, or empty if that log has ended. held is what the verifier still has in full
// of the same subject in the same log; it can be older, or nil.
func Remembered(k merkle.Key, o merkle.Opening, origin string, held *Subject) *Subject {
	if held != nil && (held.Opening == o || held.Opening.Count > o.Count) {
		return held
	}
	return &Subject{Key: k, Opening: o, origin: origin, older: held.full()}
}

// From returns how many entries the asker already has: the parameter from of the next request. s can be nil.
func (s *Subject) From() (n uint64) {
	s = s.full()
	if s == nil {
		return 0
	}
	for _, o := range s.left {
		n += o.Count
	}
	return n + s.Opening.Count
}

// BeforeLast is From without the last entry. A bundle from there on has at least one entry, and so it proves the policy in force.
// Call History.SkipTo on it before you verify it. s can be nil.
func (s *Subject) BeforeLast() uint64 {
	s = s.full()
	if s == nil {
		return 0
	}
	return s.From() - s.lastLeaves
}

// Compact returns the subject of a passport with a history that takes less memory: see registry.Replay.Compact. Later bundles can
// continue it, but must not name a version.
func (s *Subject) Compact() *Subject {
	if s.history == nil {
		return s
	}
	history := s.history.Compact()
	if history == s.history {
		return s
	}

	c := *s
	c.history = history
	return &c
}

// Size estimates how many bytes of memory the subject takes.
func (s *Subject) Size() int {
	const subjectBytes, policyBytes, statusBytes = 2 << 10, 4 << 10, 1 << 10
	size := subjectBytes + len(s.policies)*policyBytes + len(s.statuses)*statusBytes
	if s.history != nil {
		size += s.history.Size()
	}
	return size
}

// full returns s if it has a history. Otherwise it returns what was last proved with one, or nil.
func (s *Subject) full() *Subject {
	if s == nil || s.history != nil || s.policies != nil {
		return s
	}
	return s.older
}

// Status returns the status of a record. It is empty if there never was such a record. For a subject that is
// not a record, the result has no meaning.
func (s *Subject) Status() registry.Status {
	switch s.Opening.Status.Record() {
	case merkle.Active:
		return registry.Active
	case merkle.Deactivated:
		return registry.Deactivated
	case merkle.Erased:
		return registry.Erased
	case merkle.Moved:
		return registry.Moved
	}
	return ""
}

// OrgStatus returns the status of an organisation. It is empty for a passport. For a subject that is not a
// record, the result has no meaning.
func (s *Subject) OrgStatus() registry.OrgStatus {
	switch s.Opening.Status.Organisation() {
	case merkle.OrgPending:
		return registry.OrgPending
	case merkle.OrgActive:
		return registry.OrgActive
	case merkle.OrgSuspended:
		return registry.OrgSuspended
	case merkle.OrgRevoked:
		return registry.OrgRevoked
	}
	return ""
}

// History returns the history of a record. It must not be modified: use its Clone. It is nil for an erased or
// absent record, and for one of which only the opening was proved.
func (s *Subject) History() *registry.Replay { return s.history }

// Extends reports whether the subject's entries are proved to begin with those of o. Without a history, that is so only for
// the same entries, or none.
func (s *Subject) Extends(o merkle.Opening) bool {
	return o.Count == 0 || o == s.Opening || slices.Contains(s.chains, o.Chain)
}

// LastStatusAt returns how many entries an organisation had after its last status. It is 0 without a status or a history.
func (s *Subject) LastStatusAt() uint64 { return s.statusAt }

// Statuses returns the statuses of an organisation, oldest first. It is empty without a history.
func (s *Subject) Statuses() []Status { return slices.Clone(s.statuses) }

// Policy returns the policy in force, or nil if the subject is no policy.
func (s *Subject) Policy() *registry.Policy {
	if len(s.policies) == 0 {
		return nil
	}
	return s.policies[len(s.policies)-1].Policy
}

// add appends the leaf of an entry.
func (s *Subject) add(t merkle.Type, seq uint64, e *Entry, salt Bytes32) error {
	leaf, err := leafOf(t, s.Key, seq, e, salt)
	if err != nil {
		return err
	}

	if s.Opening.Count > 0 {
		s.chains = append(s.chains, s.Opening.Chain)
	}
	s.Opening = s.Opening.Next(leaf)
	return nil
}

// endsIn reports whether e is the last entry of the subject. chain is that of the entries before.
func (s *Subject) endsIn(t merkle.Type, e *Entry, chain Bytes32) bool {
	before := merkle.Opening{Count: s.Opening.Count - 1, Chain: merkle.Hash(chain)}
	leaf, err := leafOf(t, s.Key, before.Count, e, e.Salt)
	return err == nil && before.Next(leaf) == s.Opening
}

func leafOf(t merkle.Type, k merkle.Key, seq uint64, e *Entry, salt Bytes32) (merkle.Leaf, error) {
	return merkle.NewLeaf(t, k, seq, int64(e.Time), sha256.Sum256(append(salt[:], e.JWS...)))
}

var actTypes = map[registry.Act]merkle.Type{
	registry.Create: merkle.TypeCreate, registry.Update: merkle.TypeUpdate, registry.Recover: merkle.TypeRecover,
	registry.Deactivate: merkle.TypeDeactivate, registry.Erase: merkle.TypeErase, registry.Transfer: merkle.TypeTransfer,
}

var orgStatusTypes = map[registry.OrgStatus]merkle.Type{
	registry.OrgActive: merkle.TypeActive, registry.OrgSuspended: merkle.TypeSuspended,
	registry.OrgRevoked: merkle.TypeRevoked, registry.OrgPending: merkle.TypePending,
}
