package history

import (
	"fmt"

	"github.com/dcann/dcann/registry"
)

// LogPositionChecker records which operation the responses reported at each log position. The zero value is ready to use. It is
// not safe for concurrent use.
type LogPositionChecker struct {
	at map[uint64]registry.OpID
	of map[registry.OpID]uint64
}

// RecordAndCheckPositions records the positions that a passport's events report. It returns a violation for each position that
// contradicts an earlier one.
func (l *LogPositionChecker) RecordAndCheckPositions(history *PassportHistory) []Violation {
	if l.at == nil {
		l.at = map[uint64]registry.OpID{}
		l.of = map[registry.OpID]uint64{}
	}

	var found []Violation
	for i := range history.Events {
		e := &history.Events[i]
		if e.Outcome != OK {
			continue
		}
		op := e.Op
		if e.Action == Read {
			op = e.Head
		}
		if v, ok := l.enter(op, e.Position); !ok {
			found = append(found, Violation{PositionConflict, history.ID, v})
		}
	}
	return found
}

func (l *LogPositionChecker) enter(op registry.OpID, position uint64) (string, bool) {
	was, known := l.of[op]
	other, taken := l.at[position]
	switch {
	case known && was != position:
		return fmt.Sprintf("operation %s is at position %d and at %d", op, was, position), false
	case taken && other != op:
		return fmt.Sprintf("position %d holds %s and %s", position, other, op), false
	}
	l.of[op] = position
	l.at[position] = op
	return "", true
}
