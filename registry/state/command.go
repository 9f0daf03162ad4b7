package state

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
)

// commandSpec describes how the state machine handles one type of command. The table commands (level.go) has one
// spec for each type.
type commandSpec struct {
	command CommandType
	name    string // what the command carries, for error messages
	level   uint32 // the lowest level that allows the command; at a lower level, applying it stops the node
	apply   func(*applier, *Command) (Result, error)

	// The remaining fields are set only for commands that carry a signed object.

	typ      string // the typ header of the object's JWS
	parse    func([]byte) (registry.Signed, error)
	validate func(inputs, registry.Signed) (outcome, error)

	// space is the key space that stores statements of this type. A key is space ‖ ref ‖ … ‖ count (8 bytes), where
	// ref is the record that the statement is about. Erasing the record removes these rows, the salts of their
	// journal entries, and their rows in spaceStatement.
	space byte

	// entries are the types of the journal entries of these statements.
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

// CommandOf returns the type of command that carries signed objects with this typ header, or 0 if there is none.
func CommandOf(typ string) CommandType {
	i := slices.IndexFunc(commands, func(r commandSpec) bool { return r.typ == typ && typ != "" })
	if i < 0 {
		return 0
	}
	return commands[i].command
}

// CommandFor returns the type of command that carries o. Parse needs it to parse o.Bytes().
func CommandFor(o registry.Signed) CommandType {
	if o, ok := o.(*bundledStatement); ok {
		return o.command
	}
	return CommandOf(o.Message().Header().Typ)
}

// applyLevel raises the level (the cluster version), and runs the migration of each level that it passes.
func (a *applier) applyLevel(c *Command) (Result, error) {
	if len(c.Bytes) != 4 {
		return Result{}, c.unreadable(fmt.Errorf("the Raft command to raise the feature level is malformed: it has %d bytes: "+
			"expected 4", len(c.Bytes)))
	}
	level := binary.BigEndian.Uint32(c.Bytes)
	switch {
	case level > MaxLevel:
		return Result{}, &UnknownVersionError{"level", uint64(level), MaxLevel}
	case level <= a.counters.Level:
		return Result{Known: true, Seq: uint64(a.counters.Level)}, nil
	}

	before := a.counters.Level
	a.counters.Level = level

	// Level 2 begins the first incarnation. No other history exists, so it diverges from nothing.
	if before < 2 {
		if _, err := a.beginIncarnation(a.counters.NextPosition, a.w.applied.Index); err != nil {
			return Result{}, err
		}
	}

	// The index of names is rewritten in the background.
	if before < namesLevel && level >= namesLevel {
		if err := a.refoldFrom(ref{}); err != nil {
			return Result{}, err
		}
	}

	// The log needs an entry for the policy in force.
	if before < LogLevel && level >= LogLevel && a.pending.policy != nil {
		message, err := policyMessage(a.w, a.counters.Policy)
		if err != nil {
			return Result{}, err
		}
		if err := a.appendPolicyEntry(a.counters.Policy, message); err != nil {
			return Result{}, err
		}
	}
	return Result{Seq: uint64(level)}, nil
}

// applyTick does nothing. The command exists because every Raft entry runs the scheduled work that is due.
func (a *applier) applyTick(c *Command) (Result, error) {
	if len(c.Bytes) > 0 {
		return Result{}, c.unreadable(fmt.Errorf("the Raft command is malformed: it has %d bytes of content: expected none",
			len(c.Bytes)))
	}
	return Result{}, nil
}

// levelBytes encodes the content of a LevelCommand.
func levelBytes(level uint32) []byte { return binary.BigEndian.AppendUint32(nil, level) }
