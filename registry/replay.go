package registry

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// Replay is the history of one record. It judges signed objects one after the other by the rules in registry/DESIGN.md.
// With it, a wallet verifies what a registry says before it signs the next operation, and predicts the
// answer. Verifiers replay bundles in it, and tests compare the replicated state with it.
//
// A Replay is not safe for concurrent use.
type Replay struct {
	home          Home
	policy        *Policy
	past          bool
	lineage       *Lineage // nil before the create
	operations    []Accepted
	known         map[OpID]Outcome               // operations, statuses and acceptances, by name
	keys          map[jws.Multikey]jws.PublicKey // parsed before
	disclosures   map[Digest]Disclosure
	accreditation Accreditation
	acceptances   map[Digest]*AcceptanceState
	keyring       *atomic.Pointer[Keyring] // of an organisation, made at the first use; each operation begins another
	latestIat     int64

	compacted      uint64 // how many operations Compact has shrunk
	compactedBytes int    // their size
}

// Accepted is an accepted operation. Undone means that a recover took it off the stack.
type Accepted struct {
	Operation *Operation // with the disclosures that it was sent with, held or not
	Time      Millis     // registry time
	Undone    bool
}

// Outcome is the result of submitting an operation or statement. If it was accepted before, this is the first
// result.
type Outcome struct {
	ID    ID
	Name  OpID
	Seq   uint64 // of an operation; 0 for a statement
	Time  Millis // registry time of its acceptance
	Known bool   // accepted before; nothing changed now
}

// NewReplay returns an empty history that judges as a registry under p does now. It keeps p and does not copy
// it.
func NewReplay(p *Policy) *Replay {
	return &Replay{
		policy: p, known: make(map[OpID]Outcome), acceptances: make(map[Digest]*AcceptanceState), keys: make(map[jws.Multikey]jws.PublicKey),
	}
}

// ReplayPast returns an empty history for what a registry of this country has already accepted. p is the
// policy in force now, and its limits may have been others then. So the history does not judge quotas and
// clock skew, and does not compare the ids of strands with held disclosures.
func ReplayPast(country Country, p Policy) *Replay {
	p.Country = country
	r := NewReplay(nil)
	r.past = true
	r.SetPolicy(&p)
	return r
}

// SetPolicy puts p in force for everything that comes later.
func (r *Replay) SetPolicy(p *Policy) {
	if r.past {
		unlimited := *p
		unlimited.PerHour = math.MaxInt
		unlimited.PerDay = math.MaxInt
		unlimited.Deactivations = math.MaxInt
		unlimited.MaxClockSkew = math.MaxInt64
		p = &unlimited
	}
	r.policy = p
}

// Clone returns an independent copy of r.
func (r *Replay) Clone() *Replay {
	c := *r
	c.operations = slices.Clone(r.operations)
	c.known = maps.Clone(r.known)
	c.disclosures = maps.Clone(r.disclosures)
	c.acceptances = maps.Clone(r.acceptances)
	c.keys = maps.Clone(r.keys)
	return &c
}

// Parse is ParseOperation for the next operation of the history. It is faster: r remembers the keys of
// earlier operations, and does not check them again.
func (r *Replay) Parse(raw []byte) (*Operation, error) {
	return parseOperation(raw, func(k jws.Multikey) (jws.PublicKey, error) {
		if key, ok := r.keys[k]; ok {
			return key, nil
		}
		key, err := parseMultikey(k)
		if err == nil {
			r.keys[k] = key
		}
		return key, err
	})
}

// Apply judges op in the order given in registry/FORMAT.md and appends it. now is the registry time of the entry, which must
// never fall from call to call. After an error nothing has changed. The error's kind is one that
// Lineage.Check lists.
func (r *Replay) Apply(op *Operation, now Millis) (Outcome, error) {
	if err := r.home.After(r.lineage).Check(op.ID, r.policy.Country); err != nil {
		return Outcome{}, err
	}
	if first, ok := r.known[op.Name]; ok {
		first.Known = true
		return first, nil
	}

	v, held, err := r.check(op, now)
	if err != nil {
		return Outcome{}, err
	}

	r.disclosures = held
	o := r.append(v)
	r.disclosures = r.heldAt(now)
	return o, nil
}

// Window returns how long an operation can be undone.
func (r *Replay) Window() time.Duration { return r.policy.Window() }

// Check judges op as the next operation and changes nothing. Unlike Apply, it refuses an operation that was
// accepted before.
func (r *Replay) Check(op *Operation, now Millis) error {
	_, _, err := r.check(op, now)
	return err
}

func (r *Replay) check(op *Operation, now Millis) (v Verified, held map[Digest]Disclosure, err error) {
	if r.lineage != nil && op.ID != r.lineage.ID {
		return v, nil, invalid("operation %s belongs to the record %s: expected an operation on %s", op.Name, op.ID, r.lineage.ID)
	}
	held = r.heldAt(now)
	v, err = r.lineage.Check(op, Env{ // a past history can arrive in a registry of any version, so it has the oldest counts
		Home: r.home,
		Now:  now, Policy: r.policy, InForce: r.InForce(), RecordAt: r.RecordAt, CountUndone: r.past,
		Held: func(d Digest) (Disclosure, bool) { found, ok := held[d]; return found, ok && !r.past },
	})
	return v, held, err
}

// append adds a checked operation.
func (r *Replay) append(v Verified) Outcome {
	op := v.Operation()
	next := v.Next()
	r.lineage = &next
	o := Outcome{ID: op.ID, Name: op.Name, Seq: op.Seq, Time: next.Updated}

	if op.Act == Erase { // only a tombstone and the name of the erase stay
		*r = Replay{home: r.home, policy: r.policy, past: r.past, lineage: &next, known: map[OpID]Outcome{op.Name: o},
			keys: r.keys}
		return o
	}

	for _, u := range v.Undone() {
		r.operations[u.Seq].Undone = true
	}
	r.operations = append(r.operations, Accepted{Operation: op, Time: next.Updated})
	r.known[op.Name] = o
	r.latestIat = max(r.latestIat, op.Iat)
	if next.Kind == Organisation {
		r.keyring = new(atomic.Pointer[Keyring])
	}
	for _, d := range op.Disclosures {
		r.disclosures[d.Digest] = d
	}
	return o
}

// heldAt returns the disclosures that are still needed at now: by the record in force, or by a record that a
// recover could bring back.
func (r *Replay) heldAt(now Millis) map[Digest]Disclosure {
	held := make(map[Digest]Disclosure)
	refers := func(seq uint64) {
		if record, err := r.RecordAt(seq); err == nil && record != nil {
			for _, d := range record.Strands {
				if found, ok := r.disclosures[d]; ok {
					held[d] = found
				}
			}
		}
	}

	if r.lineage == nil || len(r.disclosures) == 0 {
		return held
	}

	refers(r.lineage.RecordSeq)
	for _, s := range r.lineage.Undoable(now, r.policy.Window()) {
		refers(s.Base)
	}
	return held
}

// RecordAt returns the record that the operation with this seq carried, or nil if it carried none. The create
// has seq 0, and seqs have no gaps. The error's kind is NotFound.
func (r *Replay) RecordAt(seq uint64) (*Record, error) {
	if seq >= uint64(len(r.operations)) {
		return nil, Errorf(NotFound, "there is no operation %d in the record's history", seq)
	}
	return r.operations[seq].Operation.Record, nil
}

// Lineage returns what the rules know of the record, or nil before its create. It must not be modified, and
// describes the record until the next Apply.
func (r *Replay) Lineage() *Lineage { return r.lineage }

// InForce returns the record in force, or nil if there is none yet or it was erased. It must not be modified.
func (r *Replay) InForce() *Record {
	if r.lineage == nil {
		return nil
	}
	record, err := r.RecordAt(r.lineage.RecordSeq)
	if err != nil {
		return nil
	}
	return record
}

// Operations returns all accepted operations in order, undone ones too. The one at index i has seq i. The
// list is empty if the record was erased.
func (r *Replay) Operations() []Accepted { return slices.Clone(r.operations) }

// Operation returns the accepted operation with this seq, which must exist. Unlike Operations, it copies no list.
func (r *Replay) Operation(seq uint64) Accepted { return r.operations[seq] }

// LatestIat returns the latest signing time of all operations. That need not be the head's, since the signers' clocks may differ.
func (r *Replay) LatestIat() int64 { return r.latestIat }

// Held returns the disclosures that a registry keeps after the last operation, by ascending digest. They
// belong to the record in force, or to a record that a recover could bring back.
func (r *Replay) Held() []Disclosure {
	return slices.SortedFunc(maps.Values(r.disclosures), func(a, b Disclosure) int { return cmp.Compare(a.Digest, b.Digest) })
}
