package follow

// Facts are what a Table knows about some subjects. Positions count a log's leaves from 0.
type Facts struct {
	From, To int64 // each leaf from position From to To-1 has been read

	// Each field below is the log size just after a leaf in that range, or 0 if there is no such leaf.
	LastChange  int64 // the last leaf that changes any of the subjects
	LastBarrier int64 // the last leaf that may affect every answer, such as a policy
}

// Verdict says whether an answer's subjects have changed since the answer was proved.
type Verdict int

// The results of Decide. Only Unchanged extends an answer's TTL.
const (
	Unknown   Verdict = iota // the log cannot show whether the answer is current
	Unread                   // the leaves before Facts.From must be read first
	Unchanged                // unchanged up to the log size Facts.To
	Changed
)

// Decide reports whether an answer is still current. provedAt is the size of the same log when the answer was proved.
func Decide(f Facts, provedAt int64) Verdict {
	switch {
	case f.LastChange > provedAt:
		return Changed
	case f.LastBarrier > provedAt, provedAt > f.To:
		return Unknown
	case provedAt < f.From:
		return Unread
	}
	return Unchanged
}
