package state

import (
	"errors"
	"strings"

	"github.com/dcann/dcann/registry"
)

// This file has the steps that all signed objects go through: parse, load the signer's record, validate, apply. Validation runs
// twice with the same code: on the leader before the proposal (Store.ValidateAndBuildProposal), and on every node in ApplyBatch.

// signedCommand adds the parse, replay, validate and apply functions to the spec of a command that carries a signed object.
//
// The parse function is for an object from a client. The replay function parses a committed object, and may skip the checks that
// do not depend on the state. The validate function runs all other checks.
func signedCommand[T registry.Signed](spec commandSpec, parse, replay func([]byte) (T, error),
	validate func(inputs, T) (outcome, error)) commandSpec {
	spec.parse = asSigned(parse)
	spec.replay = asSigned(replay)
	spec.validate = func(in inputs, o registry.Signed) (outcome, error) { return validate(in, o.(T)) }

	spec.apply = func(a *applier, c *Command) (Result, error) {
		if a.pending.policy == nil && c.Type != PolicyCommand {
			return Result{}, noPolicy()
		}

		object, err := c.parsed(spec.replay)
		if err == nil {
			err = checkPinned(object, c)
		}
		if err != nil {
			return Result{}, c.unreadable(err)
		}

		in := a.inputs()
		in.issuer, err = loadIssuer(in, object)
		if err != nil {
			return Result{}, err
		}
		out, err := validate(in, object.(T))
		return a.applyOutcome(out, err)
	}
	return spec
}

// The method parsed returns the command's signed object. It calls the replay function only if neither
// Store.ValidateAndBuildProposal nor decodeEntries has already parsed the object.
func (c *Command) parsed(replay func([]byte) (registry.Signed, error)) (registry.Signed, error) {
	switch {
	case c.received != nil:
		return c.received.object, c.received.parseErr
	case c.object != nil:
		return c.object, nil
	}
	return replay(c.Bytes)
}

// asSigned adapts a typed parser to return registry.Signed.
func asSigned[T registry.Signed](parse func([]byte) (T, error)) func([]byte) (registry.Signed, error) {
	return func(raw []byte) (registry.Signed, error) {
		o, err := parse(raw)
		if err != nil {
			return nil, err // returning o would put a nil pointer into a non-nil interface
		}
		return o, nil
	}
}

// The type inputs holds everything that validation depends on. On the leader, its reader sees only committed rows. In ApplyBatch,
// the reader also sees the uncommitted writes.
type inputs struct {
	reader
	checkTimes
	policy   *registry.Policy // the policy in force, or nil if there is none yet
	counters countersRow

	// issuer is the record that contains the object's signing key. It is nil if the header contains the key itself,
	// or if the record is not stored here.
	issuer *record

	// The field proposing is true in Store.ValidateAndBuildProposal, and false in ApplyBatch. Some checks, such as those of names
	// and of the signature, run only when proposing. ApplyBatch checks signatures separately (signatures.go). It also rejects the
	// command if the issuer's record has changed since the proposal, which it detects by the head in Command.Pins.
	proposing      bool
	zone           TrustFunc // the keys of other countries' registries; set only when proposing
	timelineNumber uint64    // the current Timeline.Number; set only when proposing

	// The leader's caches of providers, local and foreign; set only when proposing.
	keyring func(registry.ID) (registry.Keyring, error)
	proved  *provedProviders
}

// The method inputs returns the inputs for validating the current command.
func (a *applier) inputs() inputs {
	return inputs{reader: a.w, checkTimes: a.times(), policy: a.pending.policy, counters: a.counters}
}

// env converts the inputs to the registry.Env that the validation rules need. inForce is the current version of the record.
func (in inputs) env(inForce *registry.Record) registry.Env {
	return registry.Env{Now: in.now, Clock: in.clock, Policy: in.policy, InForce: inForce,
		CountUndone: in.counters.ClusterVersion < versionWithGrants} // at older cluster versions, undone operations still use up quota
}

// loadResident returns a record, or nil if there is none. The error's kind is Misdirected if the record resides in
// another country.
func (in inputs) loadResident(id registry.ID) (*record, error) {
	rec, err := loadRecord(in, id)
	if err != nil {
		return nil, err
	}
	return rec, rec.checkHome(id, in.policy.Country)
}

// outcome is the result of a successful validation. One of its fields is set.
type outcome struct {
	known       *Result                        // the object is a duplicate, and this is its original result
	apply       func(*applier) (Result, error) // writes the object's changes
	replacement *Command                       // the leader proposes this command instead of the object
}

// applyOutcome applies a validated object, unless validation rejected it or found it to be a duplicate.
func (a *applier) applyOutcome(out outcome, refusal error) (Result, error) {
	if refusal != nil || out.known != nil {
		return resultOf(out.known), refusal
	}
	return out.apply(a)
}

// ParseSigned parses the object that a client sent for a command of type t. It checks size and form. A bad signature is
// reported later, by Store.ValidateAndBuildProposal. The error's kind is TooLarge or Invalid.
func ParseSigned(t CommandType, signedObject []byte) (registry.Signed, error) {
	if t == ApprovalCommandType {
		return parseApproval(signedObject)
	}

	spec := specOf(t)
	if spec == nil || spec.parse == nil {
		return nil, registry.Errorf(registry.Invalid, "%s: this type of signed message is unknown to this release", t)
	}
	return spec.parse(signedObject)
}

// issuerOf returns the identifier of the record that contains the signing key of o. The identifier comes from the header's kid,
// which has the form <DID>#<key id>. issuerOf returns "" if kid is the key itself.
func issuerOf(o registry.Signed) registry.ID {
	did, _, listed := strings.Cut(o.Message().Header().Kid, "#")
	if !listed {
		return ""
	}
	return registry.ID(did)
}

// loadIssuer loads the record that issuerOf names. It returns nil without an error if there is none.
func loadIssuer(r reader, o registry.Signed) (*record, error) {
	id := issuerOf(o)
	if id == "" {
		return nil, nil
	}
	return loadRecord(r, id)
}

// checkPinned checks that c.Pins names the record that contains the signing key of o.
func checkPinned(o registry.Signed, c *Command) error {
	if id := issuerOf(o); id != "" && (len(c.Pins) != 1 || c.Pins[0].ID != id) {
		return errors.New("internal error: the Raft command does not say which version of the signer's record was used to " +
			"check the signature")
	}
	return nil
}
