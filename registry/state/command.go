package state

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
)

// commandSpec is what the state knows of one type of command. The rows are in the table commands (level.go).
type commandSpec struct {
	command CommandType
	name    string // of what the command carries, for errors
	level   uint32 // first level that allows it; below that, Apply stops the node
	apply   func(*applier, *Command) (Result, error)

	// The rest is for signed objects only.

	typ      string // the type of their JWS
	parse    func([]byte) (registry.Signed, error)
	validate func(inputs, registry.Signed) (outcome, error)

	// space is the key space of statements. A key is space ‖ ref ‖ … ‖ count 8, and ref is the record that
	// the statement is about. Erasing the record removes its statements from the space, with their salts and
	// their names. entries are the types of their journal entries.
	space   byte
	entries []registry.EntryType
}

// specOf returns the row of a type of command, or nil if this release does not know it.
func specOf(t CommandType) *commandSpec {
	i := slices.IndexFunc(commands, func(r commandSpec) bool { return r.command == t })
	if i < 0 {
		return nil
	}
	return &commands[i]
}

// CommandOf returns the type of the command that carries objects whose JWS has this type. It returns 0 if no
// command does.
func CommandOf(typ string) CommandType {
	i := slices.IndexFunc(commands, func(r commandSpec) bool { return r.typ == typ && typ != "" })
	if i < 0 {
		return 0
	}
	return commands[i].command
}

// CommandFor returns the type under which Parse reads the Bytes of o.
func CommandFor(o registry.Signed) CommandType {
	if o, ok := o.(*bundledStatement); ok {
		return o.command
	}
	return CommandOf(o.Message().Header().Typ)
}

// level applies a command that raises the level.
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
	if before < 2 { // the first incarnation shares its whole past: there was no other history before
		if _, err := a.beginIncarnation(a.counters.NextPosition, a.w.applied.Index); err != nil {
			return Result{}, err
		}
	}
	if before < namesLevel && level >= namesLevel {
		if err := a.refoldFrom(ref{}); err != nil {
			return Result{}, err
		}
	}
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

// tick applies a command without content. The entry itself makes Apply do the work that is due.
func (a *applier) applyTick(c *Command) (Result, error) {
	if len(c.Bytes) > 0 {
		return Result{}, c.unreadable(fmt.Errorf("the Raft command is malformed: it has %d bytes of content: expected none",
			len(c.Bytes)))
	}
	return Result{}, nil
}

func levelBytes(level uint32) []byte { return binary.BigEndian.AppendUint32(nil, level) }
