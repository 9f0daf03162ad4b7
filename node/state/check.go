package state

import (
	"fmt"

	"github.com/dcann/dcann/registry"
)

// This file has the checks that the leader runs before it proposes a command to Raft.
//
// Some checks depend on the cluster version. An operator raises it once all nodes are upgraded.

// Proposal is a command that has passed its checks. Only this package can construct one, so an unchecked command
// cannot be proposed.
type Proposal struct{ command Command }

// Command returns the command to put into a Batch. The caller must not modify it.
func (p Proposal) Command() Command { return p.command }

// The method times returns the times against which the leader validates an object, given the leader's current clock reading.
func (cur *visibleState) times(clock registry.Millis) checkTimes {
	return checkTimes{now: max(clock, cur.counters.LastTime+1), clock: clock}
}

// withIndex adds the applied index and the timeline number to the result of a duplicate. It does nothing if err is set or the
// result is nil.
//
// The index must be at least as new as the rows in which the duplicate was found. The state in cur may be older than those rows,
// so the index is read from the database. The timeline number can come from cur, because a leader begins a new timeline before it
// accepts any write.
func (cur *visibleState) withIndex(r reader, known *Result, err error) (*Result, error) {
	if err != nil || known == nil {
		return nil, err
	}

	var row appliedRow
	if _, err := r.view(keyApplied, func(v []byte) error { return decodeRow(v, &row) }); err != nil {
		return nil, fmt.Errorf("cannot read the applied index: %w", err)
	}

	known.Index = row.Index
	known.TimelineNumber = cur.timelines.Current().Number
	return known, nil
}

// ValidateAndBuildProposal validates an object on the leader, before the object is proposed. The argument "now" is the leader's
// clock. The method returns exactly one of three things: a proposal, a duplicate's original result, or an error.
//
// The result reflects what this node has applied. Before reporting a rejection to a client, confirm that the node is up to date.
//
// The error's kind is Unavailable while there is no policy, Invalid for an object that needs a higher cluster version, and
// Internal if the store fails. Any other error comes from the method that checks the object's type: Lineage.Check,
// Accreditation.Check, AcceptanceState.Check or SignedPolicy.Check. These methods list their kinds of error. An acceptance can
// also fail with Quota.
func (s *Store) ValidateAndBuildProposal(signed registry.Signed, now registry.Millis) (Proposal, *Result, error) {
	if a, ok := signed.(*Approval); ok {
		return s.checkApproval(a, now)
	}

	cur := s.visible.Load()
	spec := specOf(CommandTypeOf(signed))
	switch {
	case spec == nil:
		return Proposal{}, nil, registry.Errorf(registry.Invalid,
			"header.typ %.40q: no registry accepts this type of signed message",
			signed.Message().Header().Typ)
	case cur.policy == nil && spec.command != PolicyCommand:
		return Proposal{}, nil, noPolicy()
	case spec.clusterVersion > cur.counters.ClusterVersion:
		return Proposal{}, nil, clusterVersionTooLow(spec.name, spec.clusterVersion, cur.counters.ClusterVersion)
	}
	if err := checkAdditions(additions, signed, cur.counters.ClusterVersion); err != nil {
		return Proposal{}, nil, err
	}

	in := inputs{checkTimes: cur.times(now), policy: cur.policy, counters: cur.counters, proposing: true,
		zone: s.rootZone, timelineNumber: cur.timelines.Current().Number, keyring: s.Keyring, proved: &s.proved}
	if op, ok := signed.(*registry.Operation); ok && op.Act == registry.Create {
		// The record usually does not exist, which Bloom filters can show without a disk read.
		r := &bloomReader{db: s.db}
		defer r.close()
		in.reader = r
	} else {
		snap := s.snapshot()
		defer snap.close()
		in.reader = committed{snap.Snapshot}
	}

	var err error
	in.issuer, err = loadIssuer(in, signed)
	if err != nil {
		return Proposal{}, nil, err
	}

	out, err := spec.validate(in, signed)
	known, err := cur.withIndex(in, out.known, err)
	if err != nil || known != nil {
		return Proposal{}, known, err
	}

	// Validation may substitute another command, such as one that carries only the verified facts of a large proof.
	if out.replacement != nil {
		return Proposal{*out.replacement}, nil, nil
	}

	c := Command{Type: spec.command, Bytes: signed.Bytes(), object: signed}
	// The signature was verified with a key from the issuer's record. Pin the record's newest operation, so that the
	// command is rejected if the record changes before the command is applied.
	if in.issuer != nil {
		c.Pins = []HeadPrecondition{{ID: in.issuer.id, Head: in.issuer.lineage.Head}}
	}
	return Proposal{c}, nil, nil
}

// ClusterVersionProposal returns a proposal to raise the cluster version. Propose it only when every member supports that
// version, because a node without that support would stop. The error's kind is Invalid if this release does not support the
// version, and Conflict if the version is not higher than the current one.
func (s *Store) ClusterVersionProposal(clusterVersion uint32) (Proposal, error) {
	switch now := s.ClusterVersion(); {
	case clusterVersion > MaxClusterVersion:
		return Proposal{}, registry.Errorf(registry.Invalid, "cannot upgrade to cluster version %d: "+
			"this release supports cluster versions up to %d", clusterVersion, MaxClusterVersion)
	case clusterVersion <= now:
		return Proposal{}, registry.Errorf(registry.Conflict, "cannot upgrade to cluster version %d: it is %d already",
			clusterVersion, now)
	}
	return Proposal{Command{Type: ClusterVersionCommand, Bytes: clusterVersionBytes(clusterVersion)}}, nil
}

// TickProposal returns an empty proposal. Its Raft entry triggers the scheduled work that is due (Store.IsTickDue).
func TickProposal() Proposal { return Proposal{Command{Type: TickCommand}} }
