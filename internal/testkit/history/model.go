package history

import (
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// chain is a passport's state in the model: one byte per operation, oldest first. Each byte is the operation's number within the
// passport's history. The empty chain means that the passport does not exist.
type chain string

func (c chain) head() byte { return c[len(c)-1] }

// The types "in" and "out" are an event's request and response, in the form that the model uses.
type (
	in struct {
		action   RequestKind
		op, prev byte // each is an operation number, or the constant "none"
	}
	out struct {
		outcome RequestOutcome
		refusal registry.Kind
		head    byte
		seq     uint64
	}
)

// The constant "none" stands for no operation, and "alien" for an operation that no client submitted.
const (
	none  = 0
	alien = 255
)

// model is a sequential registry with one passport. Resubmitting a known operation returns its original result. An operation that
// builds on the head becomes the head. Everything else is rejected, and changes nothing.
var model = porcupine.Model{
	Init:  func() any { return chain("") },
	Equal: func(a, b any) bool { return a == b },
	Step: func(state, input, output any) (bool, any) {
		s := state.(chain)
		i := input.(in)
		o := output.(out)
		if i.action == Read {
			return read(s, o), s
		}
		return submit(s, i, o)
	},
	DescribeOperation: func(input, output any) string { return describe(input.(in), output.(out)) },
	DescribeState:     func(state any) string { return fmt.Sprintf("%v", []byte(state.(chain))) },
}

func read(s chain, o out) bool {
	if o.outcome == Refused {
		return o.refusal == registry.NotFound && s == ""
	}
	return s != "" && o.head == s.head() && o.seq == uint64(len(s)-1)
}

func submit(s chain, i in, o out) (bool, chain) {
	known := strings.IndexByte(string(s), i.op) >= 0
	fits := s == "" && i.prev == none || s != "" && i.prev == s.head()
	after := s
	if !known && fits {
		after = s + chain(i.op)
	}

	switch o.outcome {
	case Unknown:
		// Assume that the write took effect. If the write was in fact lost, the checker can place it after all other calls, where
		// none of them observes it.
		return true, after
	case OK:
		return known || fits, after
	}
	switch o.refusal {
	case registry.NotFound:
		return s == "" && i.prev != none, s
	case registry.Conflict:
		return s != "" && !known && !fits && o.head == s.head(), s
	}
	return false, s // the test clients are fully authorized, so any other rejection is wrong
}

func describe(i in, o out) string {
	what := "read"
	if i.action == Submit {
		what = fmt.Sprintf("submit %d on %d", i.op, i.prev)
	}
	switch {
	case o.outcome == Refused && o.refusal == registry.Conflict:
		return fmt.Sprintf("%s: conflict, head %d", what, o.head)
	case o.outcome == Refused:
		return fmt.Sprintf("%s: %s", what, o.refusal)
	case o.outcome == OK && i.action == Read:
		return fmt.Sprintf("read: %d (seq %d)", o.head, o.seq)
	}
	return what + ": " + o.outcome.String()
}

// The method operations converts events into porcupine operations. It includes only the events that the model checks: the
// linearizable reads, and all writes that can affect the result.
func (s *PassportHistory) operations() []porcupine.Operation {
	number := map[registry.OpID]byte{"": none}
	for _, e := range s.Events {
		if _, seen := number[e.Op]; !seen && e.Action == Submit {
			number[e.Op] = byte(len(number))
		}
	}
	numberOf := func(op registry.OpID) byte {
		if n, ok := number[op]; ok {
			return n
		}
		return alien
	}
	if len(number) > alien {
		panic("check: a subject has more operations than the model can number: rotate subjects sooner")
	}

	var ops []porcupine.Operation
	fresh := 0
	for _, e := range s.Events {
		fresh = max(fresh, e.Client+1)
	}
	open := s.open()
	for i, e := range s.Events {
		unjudgedRead := e.Action == Read && (e.Level != wire.Linearizable || !e.shows())
		needlessWrite := e.Action == Submit && e.Outcome == Unknown && !open[i]
		if unjudgedRead || needlessWrite {
			continue
		}

		client := e.Client
		if e.Outcome == Unknown { // use a new client ID, because the real client went on to make other calls
			client = fresh
			fresh++
		}
		ops = append(ops, porcupine.Operation{
			ClientId: client, Call: int64(e.Call), Return: int64(e.Return),
			Input:    in{e.Action, numberOf(e.Op), numberOf(e.Prev)},
			Output:   out{e.Outcome, e.Refusal, numberOf(e.Head), e.Seq},
			Metadata: e.Node,
		})
	}
	return ops
}

// The "open" method returns the indexes of the unknown-outcome writes that can affect the result. It omits writes that would only
// lengthen the search:
//   - If several calls sent the same operation, only the earliest call is kept. That call may take effect as late as any of the
//     others.
//   - An operation is omitted if neither it nor a successor appears in any read, conflict or acknowledgement. Such an operation
//     can only have taken effect after all other calls, so it cannot change their results.
func (s *PassportHistory) open() map[int]bool {
	prev := map[registry.OpID]registry.OpID{}
	for _, e := range s.Events {
		if e.Action == Submit {
			prev[e.Op] = e.Prev
		}
	}

	seen := map[registry.OpID]bool{}
	see := func(op registry.OpID) {
		for op != "" && !seen[op] {
			seen[op] = true
			op = prev[op]
		}
	}
	for _, e := range s.Events {
		see(e.Head)
		if e.Action == Submit && e.Outcome == OK {
			see(e.Op)
		}
	}

	earliest := map[registry.OpID]int{}
	for i, e := range s.Events {
		if e.Action != Submit || e.Outcome != Unknown || !seen[e.Op] {
			continue
		}
		if first, ok := earliest[e.Op]; !ok || e.Call < s.Events[first].Call {
			earliest[e.Op] = i
		}
	}

	open := map[int]bool{}
	for _, i := range earliest {
		open[i] = true
	}
	return open
}

// The "without" function returns the operations for which drop() is false.
func without(ops []porcupine.Operation, drop func(in, out) bool) []porcupine.Operation {
	return slices.DeleteFunc(slices.Clone(ops), func(o porcupine.Operation) bool {
		return drop(o.Input.(in), o.Output.(out))
	})
}
