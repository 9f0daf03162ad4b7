package proof

import (
	"crypto/sha256"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Subject is the verified state of one subject in the log, such as a record or the policy. It is immutable and safe for
// concurrent use.
type Subject struct {
	Key     merkle.Key
	Opening merkle.Opening // zero if the log has no entry for the subject

	origin      string             // the log's origin
	last        registry.Millis    // time of the last entry
	history     *registry.Replay   // records only
	orgStatus   registry.OrgStatus // organisations only: the status in the latest status leaf
	orgStatuses uint64             // number of status leaves
	statusAt    uint64             // see LastStatusAt
	statuses    []Status           // organisations only
	lastLeaves  uint64             // how many leaves the last entry has
	policies    policies           // the policy subject only
	chains      []merkle.Hash      // the hash chain after each replayed leaf, except the last leaf

	country  registry.Country                    // the country whose log proved Opening; empty for a Subject from Remembered
	left     map[registry.Country]merkle.Opening // see Left
	closedIn map[registry.Country]uint64         // see ClosedIn
	arrivals int

	// If the field "history" is nil, the field "older" is the most recent Subject for the same key that has a history.
	older *Subject
}

// Status is a registry operator's accreditation decision about an organisation.
type Status struct {
	Status registry.OrgStatus
	Reason string
	Time   registry.Millis // registry time
	After  uint64          // seq of the organisation's last operation before this status
}

// Remembered rebuilds a Subject for a client that stored only the verified opening. logOrigin names the log that proved the
// opening. Pass "" if the registry has since begun a new log. lastComplete is nil, or the client's newest Subject that has the
// same key and log, and includes a history. lastComplete can be older than the opening.
func Remembered(k merkle.Key, verified merkle.Opening, logOrigin string, lastComplete *Subject) *Subject {
	if lastComplete != nil && (lastComplete.Opening == verified || lastComplete.Opening.Count > verified.Count) {
		return lastComplete
	}
	return &Subject{Key: k, Opening: verified, origin: logOrigin, older: lastComplete.full()}
}

// From returns the number of leaves that the client has already replayed. The client sends this number as the "from" parameter of
// its next request. s can be nil.
func (s *Subject) From() (replayedLeaves uint64) {
	s = s.full()
	if s == nil {
		return 0
	}
	for _, o := range s.left {
		replayedLeaves += o.Count
	}
	return replayedLeaves + s.Opening.Count
}

// BeforeLast is like From, but excludes the last entry. If the client sends the result as "from", the bundle has at least one
// entry, and therefore also proves the current policy. Call History.SkipTo on that bundle before verifying it. s can be nil.
func (s *Subject) BeforeLast() uint64 {
	s = s.full()
	if s == nil {
		return 0
	}
	return s.From() - s.lastLeaves
}

// Compact returns a passport's Subject with a history that uses less memory: see registry.Replay.Compact. The result can be used
// to verify later bundles, except those with Bundle.Version set.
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

// Size estimates the subject's memory use in bytes.
func (s *Subject) Size() int {
	const subjectBytes, policyBytes, statusBytes = 2 << 10, 4 << 10, 1 << 10
	size := subjectBytes + len(s.policies)*policyBytes + len(s.statuses)*statusBytes
	if s.history != nil {
		size += s.history.Size()
	}
	return size
}

// The method full returns s if s has a history. Otherwise it returns the latest earlier Subject that has a history, or nil.
func (s *Subject) full() *Subject {
	if s == nil || s.history != nil || s.policies != nil {
		return s
	}
	return s.older
}

// Status returns a record's status, or "" if the record never existed. The result is meaningless for other kinds of subject.
func (s *Subject) Status() registry.Status {
	switch s.Opening.Status.RecordPart() {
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

// OrgStatus returns an organisation's status, or "" for a passport. The result is meaningless for other kinds of subject.
func (s *Subject) OrgStatus() registry.OrgStatus {
	switch s.Opening.Status.AccreditationPart() {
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

// History returns a record's history. The caller must clone the history before modifying it. The result is nil if the record is
// erased or absent, or if only the record's opening was verified.
func (s *Subject) History() *registry.Replay { return s.history }

// Extends reports whether the subject's log entries provably begin with the entries that an earlier opening commits to. If s has
// no history, the result is true only if the earlier opening is empty or equals s.Opening.
func (s *Subject) Extends(earlier merkle.Opening) bool {
	return earlier.Count == 0 || earlier == s.Opening || slices.Contains(s.chains, earlier.Chain)
}

// LastStatusAt returns how many leaves an organisation had just after its latest status was logged. It returns 0 if s has no
// status or no history.
func (s *Subject) LastStatusAt() uint64 { return s.statusAt }

// Statuses returns the statuses of an organisation, oldest first. It is empty without a history.
func (s *Subject) Statuses() []Status { return slices.Clone(s.statuses) }

// Policy returns the current policy, or nil if s is not the policy subject.
func (s *Subject) Policy() *registry.Policy {
	if len(s.policies) == 0 {
		return nil
	}
	return s.policies[len(s.policies)-1].Policy
}

// add extends the subject's opening with the leaf for e.
func (s *Subject) add(t merkle.LeafType, seq uint64, e *Entry, salt Bytes32) error {
	leaf, err := leafOf(t, s.Key, seq, e, salt)
	if err != nil {
		return err
	}

	if s.Opening.Count > 0 {
		s.chains = append(s.chains, s.Opening.Chain)
	}
	s.Opening = s.Opening.AfterLeaf(leaf)
	return nil
}

// endsIn reports whether e is the subject's last entry, given the hash chain of the preceding entries.
func (s *Subject) endsIn(t merkle.LeafType, e *Entry, chain Bytes32) bool {
	before := merkle.Opening{Count: s.Opening.Count - 1, Chain: merkle.Hash(chain)}
	leaf, err := leafOf(t, s.Key, before.Count, e, e.Salt)
	return err == nil && before.AfterLeaf(leaf) == s.Opening
}

func leafOf(t merkle.LeafType, k merkle.Key, seq uint64, e *Entry, salt Bytes32) (merkle.Leaf, error) {
	return merkle.NewLeaf(t, k, seq, int64(e.Time), sha256.Sum256(append(salt[:], e.JWS...)))
}

var actTypes = map[registry.Act]merkle.LeafType{
	registry.Create: merkle.TypeCreate, registry.Update: merkle.TypeUpdate, registry.Recover: merkle.TypeRecover,
	registry.Deactivate: merkle.TypeDeactivate, registry.Erase: merkle.TypeErase, registry.Transfer: merkle.TypeTransfer,
}

var orgStatusTypes = map[registry.OrgStatus]merkle.LeafType{
	registry.OrgActive: merkle.TypeActive, registry.OrgSuspended: merkle.TypeSuspended,
	registry.OrgRevoked: merkle.TypeRevoked, registry.OrgPending: merkle.TypePending,
}
