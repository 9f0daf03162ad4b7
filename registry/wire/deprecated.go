package wire

import "time"

// EventType is the type of [Event.Type].
//
// Deprecated: Use string.
type EventType = string

// Some values of [Event.Type].
//
// Deprecated: Use the names of the types in package registry, such as registry.EntryCreate.String().
const (
	EventCreate     EventType = "create"
	EventUpdate     EventType = "update"
	EventRecover    EventType = "recover"
	EventDeactivate EventType = "deactivate"
	EventErase      EventType = "erase"
	EventTransfer   EventType = "transfer"
	EventMoved      EventType = "moved"
	EventActive     EventType = "active"
	EventSuspended  EventType = "suspended"
	EventRevoked    EventType = "revoked"
	EventPending    EventType = "pending"
	EventAccepted   EventType = "accepted"
	EventWithdrawn  EventType = "withdrawn"
	EventSeal       EventType = "seal"
)

// MaxBatchTime is how long a client may take to send one batch of operations.
//
// Deprecated: Use [BodyTimeout], which holds for every body.
const MaxBatchTime = BodyTimeout

// ReadTimeout was how long the sender of a body may be silent.
//
// Deprecated: Use [BodySilence], which is the limit in force.
const ReadTimeout = 30 * time.Second

// MaxBatches was how many batches of operations a node takes in at a time.
//
// Deprecated: A node has no such total. [MaxBatchesPerAddress] is the limit of one client.
const MaxBatches = 4
