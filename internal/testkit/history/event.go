package history

import (
	"fmt"
	"math"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// RequestKind is the kind of request that a client made.
type RequestKind uint8

// The kinds of request.
const (
	Submit RequestKind = iota // submit an operation
	Read                      // read the record
)

// RequestOutcome says how a call ended.
type RequestOutcome uint8

// The outcomes. A call that is known to have reached no node is not recorded.
const (
	OK      RequestOutcome = iota
	Refused                // rejected by a rule; RequestEvent.Refusal says which
	Unknown                // no response, or an inconclusive one: a write may still take effect
)

func (o RequestOutcome) String() string { return [...]string{"ok", "refused", "unknown"}[o] }

// UnknownReturnTime is the RequestEvent.Return of a call whose outcome is unknown.
const UnknownReturnTime = time.Duration(math.MaxInt64)

// Special values of RequestEvent.Staleness. NoStaleness means that the header is missing, which is a violation if the read
// returned a record. UnknownStaleness means that the node does not know its staleness, which is a violation for a bounded read.
const (
	NoStaleness      time.Duration = -1
	UnknownStaleness time.Duration = math.MaxInt64 / 2
)

// RequestEvent is one client request about one passport, with its response. Call and Return are times since the run began, on one
// monotonic clock.
type RequestEvent struct {
	Client       int
	Node         string
	Call, Return time.Duration
	// Skew is how far the wall clock of the clients' machine has been stepped forward since the run began.
	Skew time.Duration

	Action RequestKind
	Op     registry.OpID // the submitted operation
	Prev   registry.OpID // the operation on which Op builds; empty for a create
	Level  wire.Consistency
	// MinIndex is the index that the read waited for; 0 for none.
	MinIndex uint64

	Outcome RequestOutcome
	Refusal registry.Kind // set if the outcome is Refused
	// Head and Seq are the values that a read returned. For a Conflict, Head is the head that the node reported.
	Head registry.OpID
	Seq  uint64
	// Position is the log position of the submitted operation, or of the head that was read.
	Position uint64
	// Index is the response's Dcann-Index. Any node that has reached this index includes the submitted operation in its reads.
	Index     uint64
	Staleness time.Duration // the header Dcann-Staleness
}

// The method shows reports whether the event is a read that observed the passport's state. That state may be "not found".
func (e *RequestEvent) shows() bool {
	return e.Action == Read && (e.Outcome == OK || e.Outcome == Refused && e.Refusal == registry.NotFound)
}

// The method reaches reports whether the event observed a state that includes the operation with the given sequence number.
func (e *RequestEvent) reaches(seq uint64) bool { return e.Outcome == OK && e.Seq >= seq }

// PassportHistory is a passport and all calls about it, in any order.
type PassportHistory struct {
	ID     registry.ID
	Events []RequestEvent
}

// AckedOperations returns the passport's operations that some node acknowledged, each with its first acknowledgement.
func (s *PassportHistory) AckedOperations() map[registry.OpID]RequestEvent {
	acked := map[registry.OpID]RequestEvent{}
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

// Violation is an observed breach of a guarantee that a registry must always keep.
type Violation struct {
	Kind   ViolationKind
	ID     registry.ID // empty if the violation does not concern a single passport
	Detail string
}

// ViolationKind classifies a violation. The summary counts violations by kind.
type ViolationKind string

// The kinds of violation.
const (
	NotLinearizable  ViolationKind = "not linearizable"   // the writes contradict each other
	StaleRead        ViolationKind = "stale linearizable" // the history is linearizable only without its reads
	FalseRefusal     ViolationKind = "false refusal"      // the history is linearizable only without its rejections
	OwnWriteGone     ViolationKind = "own write vanished" // a read misses a write that min_index covers
	StalerThanStated ViolationKind = "staler than stated" // a read is staler than its Dcann-Staleness header says
	TooStale         ViolationKind = "bounded over 5 s"   // a bounded read is too stale, or a read omits its staleness
	PositionConflict ViolationKind = "two stories"        // responses disagree on log positions
	AckedWriteLost   ViolationKind = "acknowledged, lost" // at the end, a node lacks an acknowledged operation
	StatesDiffer     ViolationKind = "states differ"      // at the end, the nodes hold different states
	InvalidResponse  ViolationKind = "broken answer"      // status 500, or another response that no node may give
	NoRecovery       ViolationKind = "no recovery"        // the cluster is not healthy after all faults were repaired
	Crashed          ViolationKind = "crash of a node"    // a panic, a fatal error or a data race
	UnreadableLog    ViolationKind = "unreadable log"     // a server log line that a JSON pipeline would reject
	ForeignData      ViolationKind = "foreign data taken" // a node ran on the data of another node
	DuplicateNode    ViolationKind = "two of one name"    // a clone runs beside its original, or replaces it
	WrongClock       ViolationKind = "wrong clock"        // a node is ready although its clock is wrong
	WrongLog         ViolationKind = "wrong log"          // checkpoints disagree, or an acknowledged operation cannot be proved
	WrongTime        ViolationKind = "wrong time"         // an operation's registry timestamp differs from its submission time
)

// String formats the event as one line: the time, the client, the node, the request and the response.
func (e RequestEvent) String() string {
	what := fmt.Sprintf("%s read, min_index %d", e.Level, e.MinIndex)
	if e.Action == Submit {
		what = fmt.Sprintf("submit %s on %s", short(e.Op), short(e.Prev))
	}
	ends := "never"
	if e.Return != UnknownReturnTime {
		ends = e.Return.Round(time.Microsecond).String()
	}
	return fmt.Sprintf("%v to %s, client %d at %s: %s: %s %s head %s seq %d position %d index %d staleness %v",
		e.Call.Round(time.Microsecond), ends, e.Client, e.Node, what, e.Outcome, e.Refusal, short(e.Head), e.Seq, e.Position, e.Index, e.Staleness)
}

// short returns the last 8 characters of an operation ID, which are enough to distinguish one passport's operations.
func short(op registry.OpID) string {
	if len(op) < 8 {
		return "-"
	}
	return string(op[len(op)-8:])
}
