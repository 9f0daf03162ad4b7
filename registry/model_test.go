package registry

import (
	"slices"
	"time"
)

// The type model is a simple reference implementation of the rules in registry/DESIGN.md. It keeps every operation of every
// record, and recomputes everything else from them on each call. It works on parsed operations, not on their bytes.
type model struct {
	country Country
	records map[ID]*modelRecord
}

type modelRecord struct {
	accepted []*modelOp
	stack    []*modelOp // the operations that were not undone, starting with the create operation
	erased   bool
	held     map[Digest]string // strand ID of each retained disclosure
}

type modelOp struct {
	Content
	name   OpID
	signer string // the signer's Multikey
	forged bool
	sent   map[Digest]string // strand ID of each disclosure sent with the operation
	time   Millis
	base   *modelOp // the operation that contains the previous record; nil for a create operation

	refunded   bool // the operation was undone, and no longer counts towards the quotas
	gaveRefund bool // the operation is a recovery that has refunded quota
}

const (
	noRank      = 99               // the rank of a key that is not a rotation key, and so is weaker than any rotation key
	modelWindow = 72 * 3600 * 1000 // ms
	modelKnown  = Kind("known")
)

// submit is the model's version of memRegistry.Submit. It returns "" if op is accepted, modelKnown if op is a duplicate, or the
// error's kind.
func (m *model) submit(op *modelOp, now Millis) Kind {
	if op.ID.Country() != m.country {
		return Misdirected
	}

	r := m.records[op.ID]
	if r != nil && slices.ContainsFunc(r.accepted, func(o *modelOp) bool { return o.name == op.name }) {
		return modelKnown
	}

	kind := m.validate(r, op, now)
	if kind != "" {
		return kind
	}
	if r == nil {
		r = &modelRecord{held: make(map[Digest]string)}
		m.records[op.ID] = r
	}

	op.time = now
	r.push(op)
	return ""
}

// validate checks a new operation in the order given in registry/FORMAT.md. It returns the error's kind, or "".
func (m *model) validate(r *modelRecord, op *modelOp, now Millis) Kind {
	switch {
	case r == nil && op.Act != Create:
		return NotFound
	case r != nil && r.erased:
		return Gone
	case r == nil:
		if !slices.Contains(rotation(op), op.signer) {
			return Forbidden
		}
	case r.top().Act == Deactivate && op.Act != Recover && op.Act != Erase:
		return Gone
	case op.Prev != r.last().name:
		return Conflict
	case op.Seq != r.last().Seq+1:
		return Invalid
	case !r.entitled(op, now):
		return Forbidden
	}

	if op.forged {
		return BadSignature
	}
	if r != nil && !r.consistent(op, now) || retiresInFuture(op, now) {
		return Invalid
	}

	// The time of signing (iat) may be at most 600 seconds from the clock.
	if off := op.Iat - int64(now)/1000; off > 600 || off < -600 {
		return Invalid
	}
	if r != nil && r.overQuota(op, now) {
		return Quota
	}
	return ""
}

// rotation returns the rotation keys in op's record, strongest first.
func rotation(op *modelOp) []string {
	var names []string
	for _, k := range op.Record.Rotation {
		names = append(names, string(k))
	}
	return names
}

// The function rank returns the signer's index among the rotation keys in op's record, or noRank.
func rank(op *modelOp, signer string) int {
	if i := slices.Index(rotation(op), signer); i >= 0 {
		return i
	}
	return noRank
}

// top returns the newest operation on the stack.
func (r *modelRecord) top() *modelOp  { return r.stack[len(r.stack)-1] }
func (r *modelRecord) last() *modelOp { return r.accepted[len(r.accepted)-1] }

// inForce returns the operation that contains the current record.
func (r *modelRecord) inForce() *modelOp {
	if r.top().Act == Deactivate {
		return r.stack[len(r.stack)-2]
	}
	return r.top()
}

// stackIndex returns the stack index of the operation with the given ID. It returns 0 for the create operation, and for an
// operation that is not on the stack.
func (r *modelRecord) stackIndex(undo OpID) int {
	return max(0, slices.IndexFunc(r.stack, func(o *modelOp) bool { return o.name == undo }))
}

// The method entitled reports whether op's signer is authorised to sign op at time now.
func (r *modelRecord) entitled(op *modelOp, now Millis) bool {
	switch op.Act {
	case Recover:
		at := r.stackIndex(op.Undo)
		return at > 0 && now-r.stack[at].time <= modelWindow && r.outranks(op.signer, at)
	case Erase:
		return r.accepted[0].Record.Kind == Passport && r.top().Act == Deactivate &&
			rank(r.inForce(), op.signer) < noRank && now-r.top().time > modelWindow
	}
	return rank(r.inForce(), op.signer) < noRank
}

// The method outranks reports whether signer may undo r.stack[at] and all later operations.
func (r *modelRecord) outranks(signer string, at int) bool {
	base := r.stack[at].base
	mine := rank(base, signer)
	for _, o := range r.stack[at:] {
		if rank(base, o.signer) <= mine {
			return false
		}
	}
	return mine < noRank
}

// The method consistent checks op's record against the previous record and the retained disclosures.
func (r *modelRecord) consistent(op *modelOp, now Millis) bool {
	if op.Record == nil {
		return true
	}

	before := r.inForce()
	if op.Act == Recover {
		before = r.stack[r.stackIndex(op.Undo)].base
	}
	if op.Record.Kind != before.Record.Kind {
		return false
	}

	// A retired key keeps its time of retirement.
	for _, k := range op.Record.Keys {
		for _, b := range before.Record.Keys {
			if b.Key == k.Key && b.Retired != nil && (k.Retired == nil || *k.Retired != *b.Retired) {
				return false
			}
		}
	}

	// The ids of keys and strands are unique.
	names := make(map[string]int)
	for _, k := range op.Record.Keys {
		names[k.ID]++
	}

	for _, d := range op.Record.Strands {
		if name, ok := op.sent[d]; ok {
			names[name]++
		} else if name, ok := r.held[d]; ok && r.refers(d, now) {
			names[name]++
		}
	}

	for _, n := range names {
		if n > 1 {
			return false
		}
	}
	return true
}

// retiresInFuture reports whether op retires a key at a time in the future.
func retiresInFuture(op *modelOp, now Millis) bool {
	if op.Record == nil {
		return false
	}
	return slices.ContainsFunc(op.Record.Keys, func(k Key) bool { return k.Retired != nil && *k.Retired > int64(now)/1000 })
}

// overQuota reports whether op exceeds 10 operations an hour, 30 a day, or 3 deactivations a day.
func (r *modelRecord) overQuota(op *modelOp, now Millis) bool {
	if op.Act == Recover || op.Act == Erase {
		return false
	}

	hour, day, stops := 0, 0, 0
	for _, o := range r.accepted {
		if o.Act == Deactivate && now-o.time < 24*3600*1000 {
			stops++
		}
		if o.Act == Recover || o.refunded {
			continue
		}
		if now-o.time < 3600*1000 {
			hour++
		}
		if now-o.time < 24*3600*1000 {
			day++
		}
	}
	return hour >= 10 || day >= 30 || op.Act == Deactivate && stops >= 3
}

// push applies an accepted operation.
func (r *modelRecord) push(op *modelOp) {
	r.dropUnreferenced(op.time)
	r.accepted = append(r.accepted, op)
	var undone *modelOp
	switch op.Act {
	case Erase:
		r.erased = true
		r.held = nil
		r.accepted = []*modelOp{op}
		return
	case Create:
	case Recover:
		at := r.stackIndex(op.Undo)
		undone, op.base = r.stack[at], r.stack[at].base
		r.stack = slices.Clone(r.stack[:at])
	default:
		op.base = r.inForce()
	}

	r.stack = append(r.stack, op)
	if undone != nil {
		r.refundQuota(op, undone)
	}

	for d, name := range op.sent {
		r.held[d] = name
	}
	r.dropUnreferenced(op.time)
}

// refundQuota exempts the undone operation and all later ones from the quotas. At most three recoveries a day get such a refund.
// The limit is six for a recovery that leaves no operation undoable.
func (r *modelRecord) refundQuota(by, undone *modelOp) {
	today := 0
	for _, o := range r.accepted {
		if o.gaveRefund && by.time-o.time < 24*3600*1000 {
			today++
		}
	}

	by.gaveRefund = today < 3 || today < 6 && r.finalAt(by.time) == 0
	for _, o := range r.accepted[1:] {
		if by.gaveRefund && o.time >= undone.time {
			o.refunded = true
		}
	}
}

// dropUnreferenced deletes the disclosures that no record refers to any more.
func (r *modelRecord) dropUnreferenced(now Millis) {
	for d := range r.held {
		if !r.refers(d, now) {
			delete(r.held, d)
		}
	}
}

// The method refers reports whether d is in the current record, or in a record that a recovery could restore.
func (r *modelRecord) refers(d Digest, now Millis) bool {
	if slices.Contains(r.inForce().Record.Strands, d) {
		return true
	}

	for at, o := range r.stack {
		if at > 0 && r.undoable(at, now) && slices.Contains(o.base.Record.Strands, d) {
			return true
		}
	}
	return false
}

// The method undoable reports whether any rotation key could still undo r.stack[at].
func (r *modelRecord) undoable(at int, now Millis) bool {
	return now-r.stack[at].time <= modelWindow &&
		slices.ContainsFunc(rotation(r.stack[at].base), func(k string) bool { return r.outranks(k, at) })
}

// finalAt returns the time after which no operation of the record can be undone any more. It returns 0 if none can be undone now.
// It ignores operations that were signed by the strongest key of their base record.
func (r *modelRecord) finalAt(now Millis) (final Millis) {
	if r.erased {
		return 0
	}

	for at, o := range r.stack {
		if at > 0 && rotation(o.base)[0] != o.signer && r.undoable(at, now) {
			final = max(final, o.time.Add(72*time.Hour))
		}
	}
	return final
}
