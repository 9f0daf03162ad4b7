package follow

// Facts are what a Table knows about some subjects. Positions count a log's leaves from 0.
type Facts struct {
	From, To int64 // each leaf from position From to To-1 has been read

	// These are the sizes of the log just after two of those leaves, or 0 if there is no such leaf.
	LastChange  int64 // the last leaf of any of the subjects
	LastBarrier int64 // the last leaf that may affect every answer, such as a policy
}

// Verdict says what has happened to the subjects of an answer since it was proved.
type Verdict int

// The verdicts. Only Unchanged lets an answer live longer.
const (
	Unknown   Verdict = iota // the leaves cannot tell
	Unread                   // the leaves before Facts.From could tell
	Unchanged                // up to the size Facts.To
	Changed
)

// Decide judges an answer that was proved at this size of the same log.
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
