package state

import (
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
)

// The cluster version determines exactly what ApplyBatch writes, and what a command may contain.
//
// A release that changes a rule keeps the old rule for lower versions. During a rolling upgrade, old and new nodes therefore
// write the same rows, until an operator raises the cluster version with "dcann cluster upgrade". A new registry starts at the
// highest version that all its nodes support. DESIGN.md in this directory explains how to add a cluster version.
const (
	firstClusterVersion = 1
	MaxClusterVersion   = 8 // the newest cluster version that this release knows

	// VersionWithLog is the cluster version that adds the Merkle tree over the log, and publishes the tree's signed roots
	// (checkpoints). It also adds log entries for policies and for seals. A seal records the root of the Merkle map.
	VersionWithLog = 4

	// versionWithZone adds log entries for the versions of the root zone, the signed list of all registries.
	versionWithZone = 5

	// versionWithFederation adds acceptances by foreign providers, moves between countries, and replacing a registry's operator.
	versionWithFederation = 6

	// versionWithGrants adds two things to an organisation's record: a bound (max) on each declared use of data, and localhost
	// addresses in test countries. It also changes two rules. Undone operations do not count against quotas. When a passport
	// arrives from abroad, its providers' statements are imported even if their signing keys have been retired.
	versionWithGrants = 7

	// versionWithSignatures makes every node reject a committed command whose signature does not verify.
	versionWithSignatures = 8
)

// CommandType says what a command does.
type CommandType uint8

// The command types. The "commands" table defines how each is handled.
const (
	OperationCommand      CommandType = 1 // Bytes: the SD-JWT
	StatusCommand         CommandType = 2 // Bytes: the compact JWS
	AcceptanceCommand     CommandType = 3 // Bytes: the compact JWS
	PolicyCommand         CommandType = 4 // Bytes: the compact JWS
	ClusterVersionCommand CommandType = 5 // Bytes: the cluster version, 4 bytes big-endian
	TickCommand           CommandType = 6 // triggers the scheduled work that is due (Bytes is empty)

	// TimelineCommand begins a timeline. Its Bytes are the log position and the Raft index at which the new timeline branches
	// off, 8 bytes each.
	TimelineCommand   CommandType = 7
	SealCommand       CommandType = 8  // adds all earlier log entries to the Merkle trees (Bytes is empty)
	CheckpointCommand CommandType = 9  // Bytes: the note verifier key, a line feed, the signed checkpoint
	ZoneCommand       CommandType = 10 // Bytes: the text of a registry.ZoneVersion

	// For the next three commands, the client sends a statement together with Merkle proofs from another country. proof.Attach
	// joins the statement and the proofs.
	ForeignAcceptanceCommand CommandType = 11 // Bytes: a foreignAcceptance
	ArrivalCommand           CommandType = 12 // Bytes: an arrivalPage
	DepartureCommand         CommandType = 13 // Bytes: a departure
	SuccessionCommand        CommandType = 14 // Bytes: the compact JWS of a policy
)

// String returns a name for the command's content, for use in messages.
func (t CommandType) String() string {
	if spec := specOf(t); spec != nil {
		return spec.name
	}
	return fmt.Sprintf("command of type %d", uint8(t))
}

// The commands table has the spec of each type of command. DESIGN.md lists what else a new type of statement needs.
var commands = []commandSpec{
	signedCommand(commandSpec{command: OperationCommand, name: "operation", clusterVersion: 1, typ: registry.TypOperation},
		registry.ParseOperation, registry.ReplayOperation, validateOperation),
	signedCommand(commandSpec{command: StatusCommand, name: "status", clusterVersion: 1, typ: registry.TypStatus,
		space: spaceStatus, entries: []registry.EntryType{registry.EntryActive, registry.EntrySuspended, registry.EntryRevoked}},
		registry.ParseStatus, registry.ReplayStatus, validateStatus),
	signedCommand(commandSpec{command: AcceptanceCommand, name: "acceptance", clusterVersion: 1, typ: registry.TypAcceptance,
		space: spaceAcceptance, entries: []registry.EntryType{registry.EntryAccepted, registry.EntryWithdrawn}},
		registry.ParseAcceptance, registry.ParseAcceptance, validateAcceptance),
	signedCommand(commandSpec{command: PolicyCommand, name: "policy", clusterVersion: 1, typ: registry.TypPolicy},
		registry.ParseSignedPolicy, registry.ParseSignedPolicy, validatePolicy),
	{command: ClusterVersionCommand, name: "level", clusterVersion: 1, apply: (*applier).applyClusterVersion},
	{command: TickCommand, name: "tick", clusterVersion: 1, apply: (*applier).applyTick},
	{command: TimelineCommand, name: "incarnation", clusterVersion: 2, apply: (*applier).applyTimeline},
	{command: SealCommand, name: "seal", clusterVersion: VersionWithLog, apply: (*applier).applySeal},
	{command: CheckpointCommand, name: "checkpoint", clusterVersion: VersionWithLog, apply: (*applier).applyCheckpoint},
	{command: ZoneCommand, name: "zone version", clusterVersion: versionWithZone, apply: (*applier).applyZone},
	bundleCommand(commandSpec{command: ForeignAcceptanceCommand, name: "acceptance from abroad",
		clusterVersion: versionWithFederation},
		registry.ParseAcceptance, checkForeignAcceptance, (*applier).applyForeignAcceptance),
	bundleCommand(commandSpec{command: ArrivalCommand, name: "arrival", clusterVersion: versionWithFederation},
		registry.ParseArrival, checkArrival, (*applier).applyArrivalPage),
	bundleCommand(commandSpec{command: DepartureCommand, name: "proof of arrival", clusterVersion: versionWithFederation},
		registry.ParseArrival, checkDeparture, (*applier).applyDeparture),
	{command: SuccessionCommand, name: "policy of another operator", clusterVersion: versionWithFederation,
		apply: (*applier).applySuccession, replay: asSigned(registry.ParseSignedPolicy)},
}

// An addition is a field or value that signed objects may contain only from a certain cluster version on. A node with an older
// release cannot parse such an object, and would stop if the object were committed.
type addition struct {
	clusterVersion uint32
	name           string // for error messages, such as "record.uses[].max"

	// This function reports whether a signed object (a registry.Signed) contains the addition.
	in func(object any) bool
}

// The additions table lists the fields and values that were added after cluster version 1.
var additions = []addition{
	{versionWithFederation, "a transfer", func(o any) bool {
		op, ok := o.(*registry.Operation)
		return ok && op.Act == registry.Transfer
	}},
	{versionWithGrants, "record.uses[].max", inRecord(func(r *registry.Record) bool {
		return slices.ContainsFunc(r.Uses, func(u registry.Purpose) bool { return u.Max != nil })
	})},
	{versionWithGrants, "localhost:PORT in record.domain or record.endpoints", inRecord((*registry.Record).OnLocalhost)},
}

// inRecord turns a predicate on records into a predicate on signed objects, for addition.in. The result tests the record that an
// operation contains.
func inRecord(has func(*registry.Record) bool) func(any) bool {
	return func(o any) bool {
		op, ok := o.(*registry.Operation)
		return ok && op.Record != nil && has(op.Record)
	}
}

// checkAdditions rejects an object that contains an addition from a cluster version above the given one. The error's kind is
// Invalid.
//
// Only the leader calls checkAdditions. ApplyBatch does not need the check, because a committed object has already passed it. If
// a node still cannot parse the object, the node stops.
func checkAdditions(all []addition, object any, clusterVersion uint32) error {
	for _, a := range all {
		if a.clusterVersion > clusterVersion && a.in(object) {
			return clusterVersionTooLow(a.name, a.clusterVersion, clusterVersion)
		}
	}
	return nil
}

// clusterVersionTooLow returns the error for a feature that needs a higher cluster version than the state has. The error's kind
// is Invalid, because a release without the feature would return that kind too.
func clusterVersionTooLow(what string, needed, clusterVersion uint32) error {
	return registry.Errorf(registry.Invalid,
		"%s: not available yet, as this registry is at cluster version %d and the feature needs version %d: "+
			"its operator can raise the cluster version once all nodes are upgraded (dcann cluster upgrade)", what, clusterVersion, needed)
}
