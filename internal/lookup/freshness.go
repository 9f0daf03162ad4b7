package lookup

import (
	"net/url"

	"github.com/dcann/dcann/registry/wire"
)

// RequiredFreshness is how fresh the client requires a read to be. RecordSource.ReadBarrier enforces it. Consistency is one of:
//
//   - stale: whatever this node has.
//   - bounded (the default): data that is at most wire.MaxStaleness behind the leader.
//   - linearizable: every write that was acknowledged before the read.
//
// MinIndex is a Raft index that this node must have applied. A client sends it to read its own writes.
type RequiredFreshness struct {
	Consistency wire.Consistency
	MinIndex    wire.Cursor
}

// extractFreshness reads the parameters "consistency" and "min_index", and deletes them from q. The error's kind is Invalid.
func extractFreshness(q url.Values) (RequiredFreshness, error) {
	f := RequiredFreshness{Consistency: wire.Bounded}
	if q.Has(wire.ParamConsistency) {
		f.Consistency = wire.Consistency(q.Get(wire.ParamConsistency))
		known := f.Consistency == wire.Bounded || f.Consistency == wire.Linearizable || f.Consistency == wire.Stale
		if !known || len(q[wire.ParamConsistency]) != 1 {
			return f, InvalidRequestf("invalid query parameter consistency %.20q: expected bounded, linearizable or stale", f.Consistency)
		}
	}

	if q.Has(wire.ParamMinIndex) {
		text := q.Get(wire.ParamMinIndex)
		var err error
		if f.MinIndex, err = wire.ParseCursor(text); err != nil || text == wire.CursorStart {
			return f, InvalidRequestf("min_index %.60q: expected an index from the Dcann-Index header, "+
				"<timeline>.<number> or a number alone", text)
		}
	}

	delete(q, wire.ParamConsistency)
	delete(q, wire.ParamMinIndex)
	return f, nil
}
