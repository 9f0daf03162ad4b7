package history

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The tests write a history as a list of calls. Each helper takes the client's number, the times of call and return in
// milliseconds, and the number of an operation: wrote(1, 0, 5, 2) is client 1 submitting operation 2 from 0 to 5 ms.

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func opID(n int) registry.OpID {
	if n == 0 {
		return ""
	}
	return registry.OpID(fmt.Sprintf("op%d", n))
}

// The "wrote" helper returns a submission of operation n, which builds on n-1 and was acknowledged with index 10n.
func wrote(client, call, ret, n int) RequestEvent {
	return RequestEvent{
		Client:   client,
		Node:     "n1",
		Call:     ms(call),
		Return:   ms(ret),
		Action:   Submit,
		Op:       opID(n),
		Prev:     opID(n - 1),
		Outcome:  OK,
		Seq:      uint64(n - 1),
		Position: uint64(n),
		Index:    uint64(10 * n),
	}
}

// The "lost" helper returns a submission of operation n that got no response, so its outcome is unknown.
func lost(client, call, n int) RequestEvent {
	e := wrote(client, call, 0, n)
	e.Return = UnknownReturnTime
	e.Outcome = Unknown
	e.Position = 0
	e.Index = 0
	return e
}

// The "refused" helper returns a rejected submission of operation n on top of prev. The head parameter is the newest operation,
// as the rejection reported it.
func refused(client, call, ret, n, prev int, kind registry.Kind, head int) RequestEvent {
	return RequestEvent{
		Client:  client,
		Node:    "n2",
		Call:    ms(call),
		Return:  ms(ret),
		Action:  Submit,
		Op:      opID(n),
		Prev:    opID(prev),
		Outcome: Refused,
		Refusal: kind,
		Head:    opID(head),
	}
}

// The "saw" helper returns a read that showed operation n, or "not found" if n is 0.
func saw(client, call, ret, n int, consistency wire.Consistency) RequestEvent {
	e := RequestEvent{
		Client: client, Node: "n3", Call: ms(call), Return: ms(ret), Action: Read, Level: consistency, Outcome: OK, Head: opID(n),
	}
	if n == 0 {
		e.Outcome = Refused
		e.Refusal = registry.NotFound
		return e
	}
	e.Seq = uint64(n - 1)
	e.Position = uint64(n)
	return e
}

// The "with" helper returns a changed copy of an event.
func with(e RequestEvent, change func(*RequestEvent)) RequestEvent {
	change(&e)
	return e
}

const (
	lin     = wire.Linearizable
	bounded = wire.Bounded
	stale   = wire.Stale
)

// CheckConsistency must find exactly the listed violations in one passport's history, and WriteHTMLPlot must be able to render
// that history.
func TestViolationsInHistoryAreClassified(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name   string
		events []RequestEvent
		want   []ViolationKind
	}{
		// Correct histories.
		{"one after the other", []RequestEvent{wrote(1, 0, 1, 1), saw(2, 2, 3, 1, lin), wrote(1, 4, 5, 2), saw(2, 6, 7, 2, lin)}, nil},
		{"a read beside a write shows either", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 9, 2), saw(2, 3, 4, 1, lin), saw(3, 5, 6, 2, lin)}, nil},
		{"a loser is told of the winner", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 5, 2), refused(2, 2, 6, 7, 1, registry.Conflict, 2)}, nil},
		{"the same operation again", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 3, 2), wrote(2, 4, 5, 1), saw(2, 6, 7, 2, lin)}, nil},
		{"unknown, and seen later", []RequestEvent{wrote(1, 0, 1, 1), lost(1, 2, 2), saw(2, 50, 51, 1, lin), saw(2, 90, 91, 2, lin)}, nil},
		{"unknown, and never", []RequestEvent{wrote(1, 0, 1, 1), lost(1, 2, 2), saw(2, 50, 51, 1, lin)}, nil},
		{"unknown, then confirmed by a second call", []RequestEvent{wrote(1, 0, 1, 1), lost(1, 2, 2), wrote(1, 9, 10, 2), saw(2, 11, 12, 2, lin)}, nil},
		{"unknown, overtaken by another", []RequestEvent{wrote(1, 0, 1, 1), refused(1, 20, 21, 9, 8, registry.Conflict, 2), lost(1, 2, 2), saw(2, 22, 23, 2, lin)}, nil},
		{"not there yet", []RequestEvent{saw(2, 0, 1, 0, lin), refused(2, 2, 3, 2, 1, registry.NotFound, 0), wrote(1, 4, 5, 1)}, nil},
		{"stale within what it says", []RequestEvent{wrote(1, 0, 1, 1), with(saw(2, 1500, 1501, 0, stale), func(e *RequestEvent) { e.Staleness = 2 * time.Second })}, nil},
		{"stale on a node that does not know", []RequestEvent{wrote(1, 0, 1, 1), with(saw(2, 1500, 1501, 0, stale), func(e *RequestEvent) { e.Staleness = UnknownStaleness })}, nil},

		// Violations of linearizability.
		{"a lost write", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 3, 2), refused(2, 4, 5, 7, 1, registry.Conflict, 1)}, []ViolationKind{FalseRefusal}},
		{"a lost write, seen by a read", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 3, 2), saw(2, 4, 5, 1, lin)}, []ViolationKind{StaleRead, StalerThanStated}},
		{"two winners", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 3, 2), with(wrote(2, 4, 5, 3), func(e *RequestEvent) { e.Prev = opID(1) })}, []ViolationKind{NotLinearizable}},
		{"a write that none submitted", []RequestEvent{wrote(1, 0, 1, 1), saw(2, 2, 3, 5, lin)}, []ViolationKind{StaleRead}},
		{"a linearizable read goes back", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 9, 2), saw(2, 3, 4, 2, lin), saw(3, 5, 6, 1, lin)}, []ViolationKind{StaleRead}},
		{"a linearizable read finds nothing", []RequestEvent{wrote(1, 0, 1, 1), saw(2, 3, 4, 0, lin)}, []ViolationKind{StaleRead, StalerThanStated}},
		{"refused though it was the head", []RequestEvent{wrote(1, 0, 1, 1), refused(1, 2, 3, 2, 1, registry.Conflict, 1)}, []ViolationKind{FalseRefusal}},
		{"not found though it was made", []RequestEvent{wrote(1, 0, 1, 1), refused(1, 2, 3, 2, 1, registry.NotFound, 0)}, []ViolationKind{FalseRefusal}},
		{"refused by what a read has shown to be past", []RequestEvent{wrote(1, 0, 1, 1), lost(1, 2, 2), saw(2, 5, 6, 2, lin), refused(2, 7, 8, 3, 2, registry.Conflict, 1)}, []ViolationKind{FalseRefusal}},
		{"forbidden", []RequestEvent{wrote(1, 0, 1, 1), refused(1, 2, 3, 2, 1, registry.Forbidden, 0)}, []ViolationKind{FalseRefusal}},
		{"gone", []RequestEvent{wrote(1, 0, 1, 1), refused(1, 2, 3, 2, 1, registry.Gone, 0)}, []ViolationKind{FalseRefusal}},
		{"a known operation refused", []RequestEvent{wrote(1, 0, 1, 1), wrote(1, 2, 3, 2), refused(2, 4, 5, 2, 1, registry.Conflict, 2)}, []ViolationKind{FalseRefusal}},
		{"a conflict with a head of the future", []RequestEvent{wrote(1, 0, 1, 1), refused(2, 2, 3, 7, 6, registry.Conflict, 2), wrote(1, 4, 5, 2)}, []ViolationKind{FalseRefusal}},

		// Violations of the weaker read levels.
		{"own write vanished", []RequestEvent{
			wrote(1, 0, 1, 1),
			wrote(1, 2, 3, 2),
			with(saw(1, 4, 5, 1, stale), func(e *RequestEvent) {
				e.MinIndex = 20
				e.Staleness = time.Minute
			}),
		}, []ViolationKind{OwnWriteGone}},
		{"own record vanished", []RequestEvent{
			wrote(1, 0, 1, 1),
			with(saw(1, 4, 5, 0, bounded), func(e *RequestEvent) {
				e.MinIndex = 10
				e.Staleness = time.Second
			}),
		}, []ViolationKind{OwnWriteGone}},
		{"staler than it says", []RequestEvent{
			wrote(1, 0, 1, 1),
			wrote(1, 2, 3, 2),
			with(saw(2, 2500, 2501, 1, bounded), func(e *RequestEvent) { e.Staleness = 2 * time.Second }),
		}, []ViolationKind{StalerThanStated}},
		{"bounded and too old", []RequestEvent{wrote(1, 0, 1, 1), with(saw(2, 2, 3, 1, bounded), func(e *RequestEvent) { e.Staleness = 6 * time.Second })}, []ViolationKind{TooStale}},
		{"bounded on a node that does not know", []RequestEvent{wrote(1, 0, 1, 1), with(saw(2, 2, 3, 1, bounded), func(e *RequestEvent) { e.Staleness = UnknownStaleness })}, []ViolationKind{TooStale}},
		{"not a word of staleness", []RequestEvent{wrote(1, 0, 1, 1), with(saw(2, 2, 3, 1, stale), func(e *RequestEvent) { e.Staleness = NoStaleness })}, []ViolationKind{TooStale}},
	}

	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			s := &PassportHistory{ID: "did:dcann:xa:b", Events: tc.events}
			v := CheckConsistency(s, time.Second)
			if v.Undecided {
				t.Fatal("Check is undecided, want a result")
			}

			var got []ViolationKind
			for _, violation := range v.Violations {
				got = append(got, violation.Kind)
			}

			if !slices.Equal(got, tc.want) {
				t.Errorf("got %v, want %v", v.Violations, tc.want)
			}
			var page bytes.Buffer
			if err := WriteHTMLPlot(s, time.Second, &page); err != nil || !bytes.Contains(page.Bytes(), []byte("<html")) {
				t.Errorf("WriteHTML: got %v, want an HTML page", err)
			}
		})
	}
}

// After a partition, the outcome of many writes is unknown. A search that tried all of them would not finish.
func TestCheckFinishesDespiteManyUnknownOutcomes(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name string
		last int // the operation that the final reads show
		want []ViolationKind
	}{
		{"one of them took effect", 102, nil},
		{"none did", 1, nil},
		{"one that was never sent", 200, []ViolationKind{StaleRead}},
	}

	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()

			// After operation 1, the competing operations 100 to 119 are each submitted three times, and never get a response.
			events := []RequestEvent{wrote(1, 0, 1, 1)}
			for i := range 60 {
				e := lost(1, 2+i, 100+i/3)
				e.Prev = opID(1)
				events = append(events, e)
			}

			read := saw(2, 900, 901, tc.last, lin)
			if tc.last > 1 {
				read.Seq = 1
			}

			v := CheckConsistency(&PassportHistory{Events: append(events, read, with(read, func(e *RequestEvent) {
				e.Call = ms(902)
				e.Return = ms(903)
			}))}, 5*time.Second)

			var got []ViolationKind
			for _, violation := range v.Violations {
				got = append(got, violation.Kind)
			}

			if v.Undecided || !slices.Equal(got, tc.want) {
				t.Errorf("got %+v, want %v", v, tc.want)
			}
		})
	}
}

// An operation has one position and a position has one operation, across all passports.
func TestLogPositionCheckerDetectsConflicts(t *testing.T) {
	t.Parallel()
	one := &PassportHistory{ID: "one", Events: []RequestEvent{wrote(1, 0, 1, 1), lost(1, 2, 2), saw(1, 3, 4, 1, stale), saw(2, 5, 6, 0, stale)}}
	tests := []struct {
		name  string
		other RequestEvent
		want  int // the number of violations
	}{
		{"another operation elsewhere", wrote(1, 2, 3, 3), 0},
		{"the same at the same place", wrote(2, 9, 10, 1), 0},
		{"the same elsewhere", with(wrote(2, 9, 10, 1), func(e *RequestEvent) { e.Position = 5 }), 1},
		{"another at the same place", with(saw(2, 9, 10, 4, stale), func(e *RequestEvent) { e.Position = 1 }), 1},
	}

	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			var l LogPositionChecker
			if found := l.RecordAndCheckPositions(one); len(found) > 0 {
				t.Fatalf("first passport: got the violations %v, want none", found)
			}
			if found := l.RecordAndCheckPositions(&PassportHistory{ID: "two", Events: []RequestEvent{tc.other}}); len(found) != tc.want {
				t.Errorf("got %v, want %d violations", found, tc.want)
			}
		})
	}
}

// An operation's registry time must lie between its first submission and its first acknowledgement. The registry's clock may be
// off by at most 5 s. Other calls for the same operation do not matter.
func TestRegistryTimeMustLieBetweenSubmitAndAck(t *testing.T) {
	t.Parallel()
	start := time.UnixMilli(1_800_000_000_000)

	// Operation 1 is first submitted at 10 s and first acknowledged at 13 s, so its time must lie between 5 s and 18 s.
	s := &PassportHistory{
		ID: "did:dcann:xa:b",
		Events: []RequestEvent{
			wrote(2, 19_000, 20_000, 1), lost(1, 10_000, 1), wrote(1, 12_000, 13_000, 1), lost(3, 1_000, 2),
		},
	}

	for i := range s.Events { // simulate a 500 ms forward step of the clients' wall clock
		s.Events[i].Call = s.Events[i].Call - ms(500)
		s.Events[i].Skew = ms(500)
		if s.Events[i].Return != UnknownReturnTime {
			s.Events[i].Return -= ms(500)
		}
	}

	for at, want := range map[int]bool{
		4_999:      false,
		5_000:      true,
		10_000:     true,
		13_000:     true,
		18_000:     true,
		18_001:     false,
		86_400_000: false,
	} {
		v, ok := s.CheckRegistryTime(opID(1), registry.MillisOf(start.Add(ms(at))), start)
		if ok != want || !ok && v.Kind != WrongTime {
			t.Errorf("registry time %v: got %v, %v, want %v", ms(at), ok, v, want)
		}
	}

	if _, ok := s.CheckRegistryTime(opID(2), 0, start); !ok {
		t.Error("CheckRegistryTime of an unacknowledged operation = false, want true")
	}
}
