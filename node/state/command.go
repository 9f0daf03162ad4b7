package state

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
)

// This file looks up how each type of Raft command is handled, and applies the two commands that maintain the cluster:
// raising the cluster version, and the tick.

// commandSpec describes how the state machine handles one type of command. The "commands" table in version.go has one spec for
// each type.
type commandSpec struct {
	command CommandType
	name    string // what the command carries, for error messages
	// clusterVersion is the lowest cluster version that allows the command. At a lower version, the command stops the node.
	clusterVersion uint32
	apply          func(*applier, *Command) (Result, error)

	// The remaining fields are set only for commands that carry a signed object.

	typ   string // the typ header of the object's JWS
	parse func([]byte) (registry.Signed, error)
	// The replay function parses the object of a committed command. ApplyBatch verifies a command's signature only if replay is
	// set.
	replay   func([]byte) (registry.Signed, error)
	validate func(inputs, registry.Signed) (outcome, error)

	// The field space is the prefix byte of the database keys of this command's signed statements. Such a key consists of the
	// prefix, the ref of the record concerned, any further parts, and an 8-byte count. Erasing the record removes these rows, and
	// everything else that is stored about the statements.
	space byte

	// The field entries lists the log entry types that these statements append.
	entries []registry.EntryType
}

// specOf returns the spec of a type of command, or nil if this release does not know the type.
func specOf(t CommandType) *commandSpec {
	i := slices.IndexFunc(commands, func(r commandSpec) bool { return r.command == t })
	if i < 0 {
		return nil
	}
	return &commands[i]
}

// CommandTypeForJWSTyp returns the type of command that carries signed objects with this JWS typ header, or 0 if there is none.
func CommandTypeForJWSTyp(typ string) CommandType {
	i := slices.IndexFunc(commands, func(r commandSpec) bool { return r.typ == typ && typ != "" })
	if i < 0 {
		return 0
	}
	return commands[i].command
}

// CommandTypeOf returns the type of command that carries o. ParseSigned needs that type to parse o.Bytes().
func CommandTypeOf(o registry.Signed) CommandType {
	switch o := o.(type) {
	case *bundledStatement:
		return o.command
	case *Approval:
		return ApprovalCommandType
	}
	return CommandTypeForJWSTyp(o.Message().Header().Typ)
}

// applyClusterVersion raises the cluster version, and runs the migration of each version that it passes.
func (a *applier) applyClusterVersion(c *Command) (Result, error) {
	if len(c.Bytes) != 4 {
		return Result{}, c.unreadable(fmt.Errorf("the Raft command to raise the cluster version is malformed: it has %d bytes: "+
			"expected 4", len(c.Bytes)))
	}
	clusterVersion := binary.BigEndian.Uint32(c.Bytes)
	switch {
	case clusterVersion > MaxClusterVersion:
		return Result{}, &UnknownVersionError{"cluster version", uint64(clusterVersion), MaxClusterVersion}
	case clusterVersion <= a.counters.ClusterVersion:
		return Result{Duplicate: true, Seq: uint64(a.counters.ClusterVersion)}, nil
	}

	before := a.counters.ClusterVersion
	a.counters.ClusterVersion = clusterVersion

	// From cluster version 2 on, the log has timelines. Each restore from a backup begins a new one, at the point where the
	// histories diverge. The first timeline has no predecessor, so it begins with this command.
	if before < 2 {
		if _, err := a.beginTimeline(a.counters.NextPosition, a.w.applied.Index); err != nil {
			return Result{}, err
		}
	}

	// From versionWithNames on, searches for organisations ignore accents. Schedule a rewrite of the whole index of names;
	// the zero ref sorts before every organisation.
	if before < versionWithNames && clusterVersion >= versionWithNames {
		if err := a.refoldFrom(ref{}); err != nil {
			return Result{}, err
		}
	}

	// From VersionWithLog on, each policy has a log entry, so that clients can verify it. Add an entry for the current policy.
	if before < VersionWithLog && clusterVersion >= VersionWithLog && a.pending.policy != nil {
		message, err := policyMessage(a.w, a.counters.Policy)
		if err != nil {
			return Result{}, err
		}
		if err := a.appendPolicyEntry(a.counters.Policy, message); err != nil {
			return Result{}, err
		}
	}
	return Result{Seq: uint64(clusterVersion)}, nil
}

// applyTick does nothing. A tick only creates a Raft entry, and applying any entry runs the scheduled work that is due.
func (a *applier) applyTick(c *Command) (Result, error) {
	if len(c.Bytes) > 0 {
		return Result{}, c.unreadable(fmt.Errorf("the Raft command is malformed: it has %d bytes of content: expected none",
			len(c.Bytes)))
	}
	return Result{}, nil
}

// clusterVersionBytes encodes the content of a ClusterVersionCommand.
func clusterVersionBytes(clusterVersion uint32) []byte {
	return binary.BigEndian.AppendUint32(nil, clusterVersion)
}
