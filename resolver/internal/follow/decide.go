package follow

// ChangeSummary summarises a LastChangeTable for a set of subjects, as input to ChangeStatusSince. Leaf positions start at 0.
type ChangeSummary struct {
	From, To int64 // the table has read all leaves in [From, To)

	// The two fields below hold a leaf's position plus one, or 0 if the range has no such leaf.
	LastChange  int64 // the last leaf that changes any of the subjects
	LastBarrier int64 // the last leaf that may affect every response, such as a policy change
}

// ChangeStatus reports whether a response's subjects have changed since the response was proved.
type ChangeStatus int

// The results of ChangeStatusSince. Only Unchanged extends a cached response's TTL.
const (
	Unknown            ChangeStatus = iota // the log cannot show whether the response is current
	NeedsEarlierLeaves                     // the leaves before ChangeSummary.From must be read first
	Unchanged                              // nothing has changed up to the log size ChangeSummary.To
	Changed
)

// ChangeStatusSince reports whether a cached response is still current. provedLogSize is the log's size when the response was
// proved.
func ChangeStatusSince(changes ChangeSummary, provedLogSize int64) ChangeStatus {
	switch {
	case changes.LastChange > provedLogSize:
		return Changed
	case changes.LastBarrier > provedLogSize, provedLogSize > changes.To:
		return Unknown
	case provedLogSize < changes.From:
		return NeedsEarlierLeaves
	}
	return Unchanged
}
