package history

import (
	"fmt"
	"math"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Action is what a client asked for.
type Action uint8

// The actions.
const (
	Submit Action = iota // submit an operation
	Read                 // read the record
)

// Outcome says how a call ended.
type Outcome uint8

// The outcomes. A call that certainly reached no node has no outcome and is not recorded.
const (
	OK      Outcome = iota
	Refused         // by a rule; Event.Refusal says which
	Unknown         // no answer, or one that leaves the outcome open: a write may still take effect
)

func (o Outcome) String() string { return [...]string{"ok", "refused", "unknown"}[o] }

// Open is the Return of a call whose outcome is unknown.
const Open = time.Duration(math.MaxInt64)

// Special values of Event.Staleness. NoStaleness: the answer states none, which is wrong for a read that
// shows a record. UnknownStaleness: the node says that it does not know, which is wrong for a bounded read.
const (
	NoStaleness      time.Duration = -1
	UnknownStaleness time.Duration = math.MaxInt64 / 2
)

// Event is one call of one client about one passport. Call and Return are times since the run began, on one
// monotonic clock.
type Event struct {
	Client       int
	Node         string
	Call, Return time.Duration
	// Skew is how far the wall clock of the clients' machine has been put forward since the run began.
	Skew time.Duration

	Action Action
	Op     registry.OpID // the submitted operation
	Prev   registry.OpID // the operation on which it builds; empty for a create
	Level  wire.Consistency
	// MinIndex is the index that the read waited for; 0 for none.
	MinIndex uint64

	Outcome Outcome
	Refusal registry.Kind // if Refused
	// Head and Seq are what a read showed. For a Conflict, Head is the head that the node reported.
	Head registry.OpID
	Seq  uint64
	// Position is the journal position of the submitted operation, or of the head that was read.
	Position uint64
	// Index is the Dcann-Index of the answer. Every node shows a submitted operation from this index on.
	Index     uint64
	Staleness time.Duration // the header Dcann-Staleness
}

// shows reports whether the event shows the state of the passport. "Not found" is a state, too.
func (e *Event) shows() bool {
	return e.Action == Read && (e.Outcome == OK || e.Outcome == Refused && e.Refusal == registry.NotFound)
}

// reaches reports whether the event shows a state that includes the operation with this seq.
func (e *Event) reaches(seq uint64) bool { return e.Outcome == OK && e.Seq >= seq }

// Subject is a passport and all calls about it, in any order.
type Subject struct {
	ID     registry.ID
	Events []Event
}

// Acked returns the operations of the subject that some node acknowledged, each with its first
// acknowledgement.
func (s *Subject) Acked() map[registry.OpID]Event {
	acked := map[registry.OpID]Event{}
	for _, e := range s.Events {
		if e.Action != Submit || e.Outcome != OK {
			continue
		}
		if first, ok := acked[e.Op]; !ok || e.Return < first.Return {
			acked[e.Op] = e
		}
	}
	return acked
}

// Violation is something that a registry must never do.
type Violation struct {
	Kind   Fault
	ID     registry.ID // empty if it does not concern a single passport
	Detail string
}

// Fault is a kind of violation. The summary counts violations by kind.
type Fault string

// The kinds of violation.
const (
	NotLinearizable Fault = "not linearizable"   // the writes contradict each other
	StaleRead       Fault = "stale linearizable" // only the linearizable reads contradict the rest
	FalseRefusal    Fault = "false refusal"      // only the refusals contradict the rest
	OwnWriteGone    Fault = "own write vanished" // a read misses a write that min_index covers
	Staler          Fault = "staler than stated" // a read misses something older than its Dcann-Staleness
	TooStale        Fault = "bounded over 5 s"   // or a read does not state its staleness
	TwoStories      Fault = "two stories"        // answers disagree on journal positions
	Lost            Fault = "acknowledged, lost" // at the end, a node lacks an acknowledged operation
	Differ          Fault = "states differ"      // at the end, the nodes hold different states
	Broken          Fault = "broken answer"      // status 500, or another answer that no node may give
	NoRecovery      Fault = "no recovery"        // not healthy after all faults were repaired
	Crashed         Fault = "crash of a node"    // a panic, a fatal error or a data race
	UnreadableLog   Fault = "unreadable log"     // a line that a pipeline for JSON logs would reject
	ForeignData     Fault = "foreign data taken" // a node ran on the data of another node
	TwoOfOneName    Fault = "two of one name"    // a clone runs on beside its original, or replaces it
	WrongClock      Fault = "wrong clock"        // a node is ready although its clock is wrong
	WrongLog        Fault = "wrong log"          // checkpoints disagree, or an acknowledged operation cannot be proved
	WrongTime       Fault = "wrong time"         // an operation's registry time is not when it was submitted
)

// String returns one line of a history: the time, the client, the node, the request and the answer.
func (e Event) String() string {
	what := fmt.Sprintf("%s read, min_index %d", e.Level, e.MinIndex)
	if e.Action == Submit {
		what = fmt.Sprintf("submit %s on %s", short(e.Op), short(e.Prev))
	}
	ends := "never"
	if e.Return != Open {
		ends = e.Return.Round(time.Microsecond).String()
	}
	return fmt.Sprintf("%v to %s, client %d at %s: %s: %s %s head %s seq %d position %d index %d staleness %v",
		e.Call.Round(time.Microsecond), ends, e.Client, e.Node, what, e.Outcome, e.Refusal, short(e.Head), e.Seq, e.Position, e.Index, e.Staleness)
}

// short returns the end of a name, which is enough to tell the operations of one passport apart.
func short(op registry.OpID) string {
	if len(op) < 8 {
		return "-"
	}
	return string(op[len(op)-8:])
}
