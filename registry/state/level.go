package state

import (
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
)

// The levels of a state (DESIGN 8). A level fixes every rule that decides what Apply writes, and everything
// that a command may contain. A release that changes a rule keeps the old rule for states of lower levels. So
// nodes of both releases write the same rows until an operator raises the level (dcann cluster upgrade). A
// new registry begins at the newest level that all its nodes know. DESIGN.md beside this file says how to add
// a member, a rule or a table.
const (
	firstLevel = 1
	MaxLevel   = 7 // the newest level that this release knows

	// LogLevel brings the log: policies are entries of the journal, and seals too. Checkpoints are published.
	LogLevel = 4

	// zoneLevel brings entries for the versions of the root zone.
	zoneLevel = 5

	// federationLevel brings statements of foreign providers, moves, and the first policy of another operator.
	federationLevel = 6

	// grantsLevel brings the bounds of uses, and localhost in test countries. Undone operations leave the quotas, and
	// the acceptances of retired keys travel.
	grantsLevel = 7
)

// CommandType says what a command does.
type CommandType uint8

// The types of commands. The table commands says what the state does with each.
const (
	OperationCommand  CommandType = 1 // Bytes: the SD-JWT
	StatusCommand     CommandType = 2 // Bytes: the compact JWS
	AcceptanceCommand CommandType = 3 // Bytes: the compact JWS
	PolicyCommand     CommandType = 4 // Bytes: the compact JWS
	LevelCommand      CommandType = 5 // Bytes: the level, 4 bytes big-endian
	TickCommand       CommandType = 6 // Bytes: none; makes an entry, so that due work is done

	IncarnationCommand CommandType = 7  // Bytes: position 8 and Raft index 8 where histories part
	SealCommand        CommandType = 8  // Bytes: none; seals all journal entries before it
	CheckpointCommand  CommandType = 9  // Bytes: the note verifier key, a line feed, the signed checkpoint
	ZoneCommand        CommandType = 10 // Bytes: the text of a registry.ZoneVersion

	// Clients send the first three as proof.Attach makes them.
	ForeignAcceptanceCommand CommandType = 11 // Bytes: a foreignAcceptance
	ArrivalCommand           CommandType = 12 // Bytes: an arrivalPage
	DepartureCommand         CommandType = 13 // Bytes: a departure
	SuccessionCommand        CommandType = 14 // Bytes: the compact JWS of a policy
)

// String returns the name of what the command carries.
func (t CommandType) String() string {
	if spec := specOf(t); spec != nil {
		return spec.name
	}
	return fmt.Sprintf("command of type %d", uint8(t))
}

// commands is the table of everything that can be written, one row for each type of command. DESIGN.md says
// what else a new type of statement needs.
var commands = []commandSpec{
	signedCommand(commandSpec{command: OperationCommand, name: "operation", level: 1, typ: registry.TypOperation},
		registry.ParseOperation, registry.ReplayOperation, validateOperation),
	signedCommand(commandSpec{command: StatusCommand, name: "status", level: 1, typ: registry.TypStatus,
		space: spaceStatus, entries: []registry.EntryType{registry.EntryActive, registry.EntrySuspended, registry.EntryRevoked}},
		registry.ParseStatus, registry.ReplayStatus, validateStatus),
	signedCommand(commandSpec{command: AcceptanceCommand, name: "acceptance", level: 1, typ: registry.TypAcceptance,
		space: spaceAcceptance, entries: []registry.EntryType{registry.EntryAccepted, registry.EntryWithdrawn}},
		registry.ParseAcceptance, registry.ParseAcceptance, validateAcceptance),
	signedCommand(commandSpec{command: PolicyCommand, name: "policy", level: 1, typ: registry.TypPolicy},
		registry.ParseSignedPolicy, registry.ParseSignedPolicy, validatePolicy),
	{command: LevelCommand, name: "level", level: 1, apply: (*applier).applyLevel},
	{command: TickCommand, name: "tick", level: 1, apply: (*applier).applyTick},
	{command: IncarnationCommand, name: "incarnation", level: 2, apply: (*applier).applyIncarnation},
	{command: SealCommand, name: "seal", level: LogLevel, apply: (*applier).applySeal},
	{command: CheckpointCommand, name: "checkpoint", level: LogLevel, apply: (*applier).applyCheckpoint},
	{command: ZoneCommand, name: "zone version", level: zoneLevel, apply: (*applier).applyZone},
	bundleCommand(commandSpec{command: ForeignAcceptanceCommand, name: "acceptance from abroad", level: federationLevel},
		registry.ParseAcceptance, checkForeignAcceptance, (*applier).applyForeignAcceptance),
	bundleCommand(commandSpec{command: ArrivalCommand, name: "arrival", level: federationLevel},
		registry.ParseArrival, checkArrival, (*applier).applyArrivalPage),
	bundleCommand(commandSpec{command: DepartureCommand, name: "proof of arrival", level: federationLevel},
		registry.ParseArrival, checkDeparture, (*applier).applyDeparture),
	{command: SuccessionCommand, name: "policy of another operator", level: federationLevel, apply: (*applier).applySuccession},
}

// addition is something that signed objects may contain only from a certain level on. A release that does not
// know that level cannot read the object, and stops when it is committed.
type addition struct {
	level uint32
	name  string // as errors name it: "record.motto"

	// in reports whether object, a registry.Signed, contains the addition.
	in func(object any) bool
}

// additions lists everything added after level 1.
var additions = []addition{
	{federationLevel, "a transfer", func(o any) bool {
		op, ok := o.(*registry.Operation)
		return ok && op.Act == registry.Transfer
	}},
	{grantsLevel, "record.uses[].max", inRecord(func(r *registry.Record) bool {
		return slices.ContainsFunc(r.Uses, func(u registry.Purpose) bool { return u.Max != nil })
	})},
	{grantsLevel, "localhost:PORT in record.domain or record.endpoints", inRecord((*registry.Record).OnLocalhost)},
}

// inRecord returns the function in of an addition to the record that an operation carries.
func inRecord(has func(*registry.Record) bool) func(any) bool {
	return func(o any) bool {
		op, ok := o.(*registry.Operation)
		return ok && op.Record != nil && has(op.Record)
	}
}

// allow refuses an object with an addition of a higher level than the state's. Only proposers call it. Apply
// does not: a committed object was allowed, and a node that cannot read it stops. The error's kind is
// Invalid, the same as from a release that does not know the addition.
func checkAdditions(all []addition, object any, level uint32) error {
	for _, a := range all {
		if a.level > level && a.in(object) {
			return levelTooLow(a.name, a.level, level)
		}
	}
	return nil
}

// levelTooLow returns the refusal of something that belongs to a higher level than the state's. Its kind is
// Invalid, the same as from a release that does not know the thing.
func levelTooLow(what string, needed, level uint32) error {
	return registry.Errorf(registry.Invalid,
		"%s: not available yet, as this registry is at level %d and the feature needs level %d: "+
			"its operator can raise the level once all nodes are upgraded (dcann cluster upgrade)", what, level, needed)
}
