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

// Replay is the in-memory history of one record. It validates and applies signed objects in order, by the rules in
// registry/DESIGN.md. A wallet uses it to verify a registry's history before signing the next operation, and to predict the
// registry's response. Verifiers use it to replay bundles, and tests compare the replicated state with it.
//
// A Replay is not safe for concurrent use.
type Replay struct {
	home          Home
	policy        *Policy
	past          bool
	lineage       *Lineage // nil before the create operation
	operations    []Accepted
	known         map[OpID]Outcome               // operations, statuses and acceptances, by name
	keys          map[jws.Multikey]jws.PublicKey // cache of parsed keys
	disclosures   map[Digest]Disclosure
	accreditation Accreditation
	acceptances   map[Digest]*AcceptanceState
	// An organisation's keyring, which is built on first use and discarded after each operation. Passports have none.
	keyring   *atomic.Pointer[Keyring]
	latestIat int64

	compacted      uint64 // how many operations Compact has shrunk
	compactedBytes int    // the estimated memory of those operations
}

// Accepted is an operation in a record's history. Undone reports whether a later recover operation has undone it.
type Accepted struct {
	Operation *Operation // includes all the disclosures that were sent with the operation, even expired ones
	Time      Millis     // registry time
	Undone    bool
}

// Outcome is the result of submitting an operation or statement. For a duplicate, it is the original result with Known set.
type Outcome struct {
	ID    ID
	Name  OpID
	Seq   uint64 // the operation's seq; 0 for a statement
	Time  Millis // registry time at which the object was accepted
	Known bool   // the object is a duplicate, and changed nothing
}

// NewReplay returns an empty history that applies the same rules as a registry with this policy. It retains the policy without
// copying it.
func NewReplay(policy *Policy) *Replay {
	return &Replay{
		policy: policy, known: make(map[OpID]Outcome), acceptances: make(map[Digest]*AcceptanceState),
		keys: make(map[jws.Multikey]jws.PublicKey),
	}
}

// ReplayPast returns an empty history for replaying objects that the country's registry has already accepted. The limits of
// currentPolicy may differ from those under which the objects were accepted. The history therefore does not enforce quotas
// or clock skew, and does not compare strand IDs with stored disclosures.
func ReplayPast(country Country, currentPolicy Policy) *Replay {
	currentPolicy.Country = country
	r := NewReplay(nil)
	r.past = true
	r.SetPolicy(&currentPolicy)
	return r
}

// SetPolicy sets the policy for all objects that are applied later.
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

// Parse is like ParseOperation, but faster for successive operations of one history, because r caches the public keys that it has
// validated.
func (r *Replay) Parse(signedOp []byte) (*Operation, error) {
	return parseOperation(signedOp, func(k jws.Multikey) (jws.PublicKey, error) {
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

// Apply validates op in the order given in registry/FORMAT.md, and appends it. now is the registry time of op's log entry, and
// must not decrease between calls. On error, r is unchanged, and the error has one of the kinds that Lineage.Check lists.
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

// Window returns the recovery window: how long an operation can be undone.
func (r *Replay) Window() time.Duration { return r.policy.Window() }

// Check validates the next operation, without applying it. Unlike Apply, it rejects an operation that was already accepted.
func (r *Replay) Check(nextOp *Operation, now Millis) error {
	_, _, err := r.check(nextOp, now)
	return err
}

func (r *Replay) check(op *Operation, now Millis) (v Verified, held map[Digest]Disclosure, err error) {
	if r.lineage != nil && op.ID != r.lineage.ID {
		return v, nil, invalid("operation %s belongs to the record %s: expected an operation on %s", op.Name, op.ID, r.lineage.ID)
	}
	held = r.heldAt(now)
	// A replay of past operations uses the oldest quota rule, under which undone operations still count. The reason is that the
	// destination of a move stores the replayed lineage, and that registry may be at any cluster version.
	v, err = r.lineage.Check(op, Env{
		Home: r.home,
		Now:  now, Policy: r.policy, InForce: r.InForce(), RecordAt: r.RecordAt, CountUndone: r.past,
		Held: func(d Digest) (Disclosure, bool) { found, ok := held[d]; return found, ok && !r.past },
	})
	return v, held, err
}

func (r *Replay) append(v Verified) Outcome {
	op := v.Operation()
	next := v.Next()
	r.lineage = &next
	o := Outcome{ID: op.ID, Name: op.Name, Seq: op.Seq, Time: next.Updated}

	if op.Act == Erase { // keep only a tombstone and the erase operation's outcome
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

// heldAt returns the disclosures that must still be retained at time now: those of the current record, and of any record that a
// recovery could restore.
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

// RecordAt returns the record in the operation with this seq, or nil if that operation has none. The create operation has seq 0,
// and the numbering has no gaps. The error's kind is NotFound.
func (r *Replay) RecordAt(operationSeq uint64) (*Record, error) {
	if operationSeq >= uint64(len(r.operations)) {
		return nil, Errorf(NotFound, "there is no operation %d in the record's history", operationSeq)
	}
	return r.operations[operationSeq].Operation.Record, nil
}

// Lineage returns the record's lineage, or nil before the create operation. The result must not be modified, and is outdated
// after the next Apply.
func (r *Replay) Lineage() *Lineage { return r.lineage }

// InForce returns the current record, or nil before the create operation and after an erasure. The result must not be modified.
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

// Operation returns the accepted operation with this seq, which must exist. Unlike Operations, it does not copy the list.
func (r *Replay) Operation(seq uint64) Accepted { return r.operations[seq] }

// LatestIat returns the latest signing time of all operations. It can be later than the head's signing time, since the signers'
// clocks may differ.
func (r *Replay) LatestIat() int64 { return r.latestIat }

// Held returns the disclosures that a registry retains after the last operation, sorted by digest: those of the current record,
// and of any record that a recovery could restore.
func (r *Replay) Held() []Disclosure {
	return slices.SortedFunc(maps.Values(r.disclosures), func(a, b Disclosure) int { return cmp.Compare(a.Digest, b.Digest) })
}
