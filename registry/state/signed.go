package state

import (
	"cmp"
	"errors"
	"strings"

	"github.com/dcann/dcann/registry"
)

// signed completes the row of a signed object. parse reads an object that a client sent. replay reads one
// that was accepted, and may omit checks that do not depend on the state. judge makes all other checks.
func signed[T registry.Signed](row commandRow, parse, replay func([]byte) (T, error), judge func(grounds, T) (verdict, error)) commandRow {
	row.parse = func(raw []byte) (registry.Signed, error) {
		o, err := parse(raw)
		if err != nil {
			return nil, err // not o: it is an interface with a nil pointer, which is not nil
		}
		return o, nil
	}
	row.judge = func(g grounds, o registry.Signed) (verdict, error) { return judge(g, o.(T)) }
	row.apply = func(a *applier, c *Command) (Result, error) {
		if a.shown.policy == nil && c.Type != PolicyCommand {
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
		g := a.grounds()
		if g.issuer, err = loadIssuer(g, o); err != nil {
			return Result{}, err
		}
		return a.carryOut(judge(g, o))
	}
	return row
}

// grounds is what an object is judged by. The leader's check and Apply judge by the same code, over two
// readers.
type grounds struct {
	reader
	moment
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

func (a *applier) grounds() grounds {
	return grounds{home: a.home, reader: a.w, moment: a.at(), policy: a.shown.policy, counters: a.counters}
}

func (g grounds) env(inForce *registry.Record) registry.Env {
	return registry.Env{Home: g.home, Now: g.now, Clock: g.clock, Policy: g.policy, InForce: inForce,
		CountUndone: g.counters.Level < grantsLevel}
}

// resident returns a record, or nil if there is none. The error's kind is Misdirected if it does not live
// here.
func (g grounds) resident(id registry.ID) (*record, error) {
	rec, err := loadRecord(g, id)
	return rec, cmp.Or(err, rec.checkHome(g.home, id, g.policy.Country))
}

// verdict says what becomes of an object that is not refused: it was accepted before, with the result known,
// or apply writes what it changes.
type verdict struct {
	known *Result
	apply func(*applier) (Result, error)

	instead *Command // if set, this is proposed instead of the object
}

func (a *applier) carryOut(v verdict, refusal error) (Result, error) {
	if refusal != nil || v.known != nil {
		return resultOf(v.known), refusal
	}
	return v.apply(a)
}

// Parse reads an object that a command of type t carries, as a client sent it. It checks size and form.
// Store.Check reports a bad signature. The error's kind is TooLarge or Invalid.
func Parse(t CommandType, raw []byte) (registry.Signed, error) {
	row := rowOf(t)
	if row == nil || row.parse == nil {
		return nil, registry.Errorf(registry.Invalid, "%s: this type of signed message is unknown to this release", t)
	}
	return row.parse(raw)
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
