// Package event defines the cluster events that a node writes to its server log. Each has a constant message and a level, so that
// an operator can filter on them. docs/guides/monitoring.md lists the events that need attention.
package event

import (
	"context"
	"errors"
	"log/slog"
)

// Kind is an event's message in the server log. Operators' filters match it, so it must not be reworded.
type Kind string

// Membership events.
const (
	ChangeRequested      Kind = "membership change requested"
	MemberJoined         Kind = "member joined"
	MemberMoved          Kind = "member moved"
	MemberRemoved        Kind = "member removed"
	DeadMemberRemoved    Kind = "dead member removed"
	MemberLostData       Kind = "member lost its data"
	NodeRemoved          Kind = "node removed"
	NodeRemovedWhileAway Kind = "node removed while away"
	OutdatedData         Kind = "outdated data"
	BackupListingFailed  Kind = "backups cannot be listed"
	ForeignRegistryData  Kind = "data of another registry"
)

// ErrNodeRemoved is the cause in the errors with which a node rejects requests after its removal from the cluster.
var ErrNodeRemoved = errors.New("the node was removed")

// Events about the network between the nodes.
const (
	MemberUnreachable    Kind = "member unreachable"
	MemberReachable      Kind = "member reachable"
	CertificateExpired   Kind = "certificate expired"
	PeerPortProblem      Kind = "peer port problem"
	SenderRefused        Kind = "sender refused"
	RemovedSenderRefused Kind = "removed sender refused"
	RegistrySplit        Kind = "registry split"
	SnapshotNotSent      Kind = "snapshot not sent"
	SnapshotStalled      Kind = "snapshot stalled"
)

// Health and clock events.
const (
	NodeUnableToLead         Kind = "node unable to lead"
	NodeImpaired             Kind = "node impaired"
	NodeRecovered            Kind = "node recovered"
	NewLeader                Kind = "new leader"
	SteppingDown             Kind = "leader stepping down"
	LeadershipTransferFailed Kind = "leadership transfer failed"
	ClockSuspect             Kind = "clock suspect"
	ClockTrusted             Kind = "clock trusted"
	RegistryTimeAhead        Kind = "registry time ahead"
	RegistryTimeCaughtUp     Kind = "registry time caught up"
)

// Storage events.
const (
	StateMismatch    Kind = "state mismatch"
	ScrubFailed      Kind = "scrub failed"
	ScrubRecovered   Kind = "scrub recovered"
	SnapshotExpired  Kind = "snapshot expired"
	CompactionFailed Kind = "raft log compaction failed"
)

// Transparency log events.
const (
	NewLog              Kind = "new log"
	PublishingFailed    Kind = "publishing failed"
	PublishingRecovered Kind = "publishing recovered"
	NoWitnessQuorum     Kind = "no witness quorum"
	WitnessFailed       Kind = "witness failed"
	WitnessRecovered    Kind = "witness recovered"
)

// The map "levels" holds the log levels of the events that are not routine. ERROR needs attention now, and WARN soon. All other
// events are INFO.
var levels = map[Kind]slog.Level{
	StateMismatch:      slog.LevelError,
	RegistrySplit:      slog.LevelError,
	ScrubFailed:        slog.LevelError,
	NodeUnableToLead:   slog.LevelError,
	ClockSuspect:       slog.LevelError,
	PublishingFailed:   slog.LevelError,
	NoWitnessQuorum:    slog.LevelError,
	CertificateExpired: slog.LevelError,

	DeadMemberRemoved:        slog.LevelWarn,
	MemberLostData:           slog.LevelWarn,
	NodeRemovedWhileAway:     slog.LevelWarn,
	OutdatedData:             slog.LevelWarn,
	BackupListingFailed:      slog.LevelWarn,
	ForeignRegistryData:      slog.LevelWarn,
	MemberUnreachable:        slog.LevelWarn,
	PeerPortProblem:          slog.LevelWarn,
	SenderRefused:            slog.LevelWarn,
	SnapshotNotSent:          slog.LevelWarn,
	SnapshotStalled:          slog.LevelWarn,
	NodeImpaired:             slog.LevelWarn,
	SteppingDown:             slog.LevelWarn,
	LeadershipTransferFailed: slog.LevelWarn,
	RegistryTimeAhead:        slog.LevelWarn,
	SnapshotExpired:          slog.LevelWarn,
	CompactionFailed:         slog.LevelWarn,
	NewLog:                   slog.LevelWarn,
	WitnessFailed:            slog.LevelWarn,
}

// Reporter reports an event. Its second argument is a sentence that tells the operator what happened and what to do. The fields
// are key-value pairs, as in package slog. Any goroutine may call a Reporter.
type Reporter func(kind Kind, message string, fields ...any)

// NewReporter returns a Reporter that writes to log.
func NewReporter(log *slog.Logger) Reporter {
	log = log.With("component", "cluster")
	return func(kind Kind, what string, fields ...any) {
		log.With(fields...).Log(context.Background(), levels[kind], string(kind), "what", what)
	}
}
