package state

import (
	"errors"
	"strings"

	"github.com/dcann/dcann/registry"
)

// signed completes the row of a signed object. parse reads an object that a client sent. replay reads one
// that was accepted, and may omit checks that do not depend on the state. judge makes all other checks.
func signedCommand[T registry.Signed](spec commandSpec, parse, replay func([]byte) (T, error),
	validate func(inputs, T) (outcome, error)) commandSpec {
	spec.parse = func(raw []byte) (registry.Signed, error) {
		o, err := parse(raw)
		if err != nil {
			return nil, err // not o: it is an interface with a nil pointer, which is not nil
		}
		return o, nil
	}
	spec.validate = func(in inputs, o registry.Signed) (outcome, error) { return validate(in, o.(T)) }
	spec.apply = func(a *applier, c *Command) (Result, error) {
		if a.pending.policy == nil && c.Type != PolicyCommand {
			return Result{}, noPolicy()
		}
		o, parsed := c.object.(T)
		var err error
		if !parsed {
			o, err = replay(c.Bytes)
		}
		if err == nil {
			err = checkPinned(o, c)
		}
		if err != nil {
			return Result{}, c.unreadable(err)
		}
		in := a.inputs()
		in.issuer, err = loadIssuer(in, o)
		if err != nil {
			return Result{}, err
		}
		out, err := validate(in, o)
		return a.applyOutcome(out, err)
	}
	return spec
}

// grounds is what an object is judged by. The leader's check and Apply judge by the same code, over two
// readers.
type inputs struct {
	reader
	checkTimes
	home     registry.Home
	policy   *registry.Policy // in force; nil before the first one
	counters countersRow

	// issuer is the record that lists the key which signed the object. It is nil if the header names the key
	// itself, or if the record is not known here.
	issuer *record

	// proposing is true in the leader's check, and false in Apply. Some rules are for proposers only, such as
	// those for names. A proposer also verifies the signature with a key of issuer, and pins that record. So
	// Apply need not verify it again.
	proposing bool
	zone      Zone   // only when proposing
	epoch     uint64 // of the log; only when proposing
}

func (a *applier) inputs() inputs {
	return inputs{home: a.home, reader: a.w, checkTimes: a.times(), policy: a.pending.policy, counters: a.counters}
}

func (in inputs) env(inForce *registry.Record) registry.Env {
	return registry.Env{Home: in.home, Now: in.now, Clock: in.clock, Policy: in.policy, InForce: inForce,
		CountUndone: in.counters.Level < grantsLevel}
}

// resident returns a record, or nil if there is none. The error's kind is Misdirected if it does not live
// here.
func (in inputs) loadResident(id registry.ID) (*record, error) {
	rec, err := loadRecord(in, id)
	if err != nil {
		return nil, err
	}
	return rec, rec.checkHome(in.home, id, in.policy.Country)
}

// verdict says what becomes of an object that is not refused: it was accepted before, with the result known,
// or apply writes what it changes.
type outcome struct {
	known *Result
	apply func(*applier) (Result, error)

	replacement *Command // if set, this is proposed instead of the object
}

func (a *applier) applyOutcome(out outcome, refusal error) (Result, error) {
	if refusal != nil || out.known != nil {
		return resultOf(out.known), refusal
	}
	return out.apply(a)
}

// Parse reads an object that a command of type t carries, as a client sent it. It checks size and form.
// Store.Check reports a bad signature. The error's kind is TooLarge or Invalid.
func Parse(t CommandType, raw []byte) (registry.Signed, error) {
	spec := specOf(t)
	if spec == nil || spec.parse == nil {
		return nil, registry.Errorf(registry.Invalid, "%s: this type of signed message is unknown to this release", t)
	}
	return spec.parse(raw)
}

// issuerOf returns the record that lists the key of o. A statement names it in the header: kid is <DID>#<key
// id>. The result is empty if kid is the key itself.
func issuerOf(o registry.Signed) registry.ID {
	did, _, listed := strings.Cut(o.Message().Header().Kid, "#")
	if !listed {
		return ""
	}
	return registry.ID(did)
}

func loadIssuer(r reader, o registry.Signed) (*record, error) {
	id := issuerOf(o)
	if id == "" {
		return nil, nil
	}
	return loadRecord(r, id)
}

// checkPinned checks that the proposer of a statement has pinned the record that lists the signing key.
func checkPinned(o registry.Signed, c *Command) error {
	if id := issuerOf(o); id != "" && (len(c.Pins) != 1 || c.Pins[0].ID != id) {
		return errors.New("internal error: the Raft command does not say which version of the signer's record was used to " +
			"check the signature")
	}
	return nil
}
