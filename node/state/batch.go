package state

import (
	"bytes"
	"fmt"

	"github.com/dcann/dcann/registry"
)

// This file defines the content of a Raft entry, a Batch of commands, and its encoding.
//
// A command usually carries one signed object from a client. Applying it appends an entry to the registry's log.

// Limits of one Raft entry.
const (
	MaxCommands   = 1024
	MaxBatchBytes = 512 << 10 // limits the sum of Command.SizeBytes over all commands of a batch
	MaxPins       = 8         // the maximum number of preconditions in one command
	maxEncoded    = MaxBatchBytes + 64*MaxCommands
)

// batchVersion is the first byte of an encoded batch.
const batchVersion = 1

// HeadPrecondition is a precondition of a command. It names a record on which the leader's check relied, and holds the record's
// head (its newest operation) at the time of that check. If the head has changed when the command is applied, the command is
// rejected with Result.PinChanged, and the leader must check the command again.
type HeadPrecondition struct {
	_    struct{} `cbor:",toarray"`
	ID   registry.ID
	Head registry.OpID
}

// Command is one write of a batch. Proposal.Command returns it.
type Command struct {
	_     struct{} `cbor:",toarray"`
	Type  CommandType
	Bytes []byte
	Pins  []HeadPrecondition

	object   registry.Signed // the object parsed from Bytes; set only if this node has validated the command
	received *receivedObject // set by ApplyBatch for a signed object that another node has proposed
}

// SizeBytes returns the number of bytes that count towards MaxBatchBytes.
func (c *Command) SizeBytes() int {
	n := len(c.Bytes)
	for _, p := range c.Pins {
		n += len(p.ID) + len(p.Head)
	}
	return n
}

// Batch is the content of one Raft entry: the leader's time, a random seed, and 1 to MaxCommands commands, which total at most
// MaxBatchBytes. From Seed, all nodes derive the same salts for their log entries.
type Batch struct {
	Time     registry.Millis
	Seed     [32]byte
	Commands []Command
}

// batchBody is the encoded form of a Batch.
type batchBody struct {
	_        struct{} `cbor:",toarray"`
	Time     registry.Millis
	Seed     []byte
	Commands []Command
}

// Result is the result of one command.
type Result struct {
	// Err is nil, or the reason why the command was rejected. It wraps a registry.Kind.
	Err error

	// Index is the Raft index of the command's entry. If ValidateAndBuildProposal found a duplicate, Index is the applied index
	// at the time of that check. Reads on a node that has applied Index reflect the result.
	Index uint64

	// Duplicate means that the object was already stored. ID, Op, Seq and Position then describe the original.
	Duplicate bool

	// PinChanged means that a HeadPrecondition failed, so nothing was applied. MorePages means that the command stored one page
	// of an arriving passport's history, and that other pages remain.
	//
	// In both cases Err is set, and the leader must check the request and propose it again.
	PinChanged bool
	MorePages  bool

	// BadSignature means that the command's signature does not verify. Below cluster version 8, the command is applied regardless.
	BadSignature bool

	ID       registry.ID   // the record concerned; empty if there is none
	Op       registry.OpID // name of the signed object; empty if nothing was signed
	Seq      uint64        // LogEntry.Seq, the policy version, the cluster version, or a timeline number
	Position uint64        // position in the log; 0 for a policy and for a command without a log entry

	// TimelineNumber identifies the timeline to which Index and Position belong. It changes when the cluster is restored from a
	// backup. It is 0 at cluster version 1.
	TimelineNumber uint64
}

// Entry is a committed Raft entry. Data is an encoded Batch or, if Configuration is set, an encoded Raft
// configuration. The store keeps the newest configuration beside the applied index.
type Entry struct {
	Index, Term   uint64
	Configuration bool
	Data          []byte
}

// Encode returns one version byte followed by the batch in deterministic CBOR. It fails if the batch exceeds a limit,
// which is a bug in the caller.
func (b *Batch) Encode() ([]byte, error) {
	if err := b.check(); err != nil {
		return nil, fmt.Errorf("encode batch: %w", err)
	}

	// Estimate the encoded size, with some room for CBOR's framing.
	size := 64
	for i := range b.Commands {
		size += b.Commands[i].SizeBytes() + 16
	}

	data := bytes.NewBuffer(append(make([]byte, 0, size), batchVersion))
	if err := modes.enc.MarshalToBuffer(batchBody{Time: b.Time, Seed: b.Seed[:], Commands: b.Commands}, data); err != nil {
		return nil, fmt.Errorf("encode batch: %w", err)
	}
	return data.Bytes(), nil
}

// UnknownVersionError reports data that only a newer release understands. The node must stop, because skipping the
// data would fork the state.
type UnknownVersionError struct {
	What      string
	Got, Want uint64
}

func (e *UnknownVersionError) Error() string {
	return fmt.Sprintf("%s %d is not known to this release, which knows up to %d: upgrade this node", e.What, e.Got, e.Want)
}

// UnreadableCommandError reports a committed command that this release cannot parse. The node must stop, because other nodes may
// have applied the command, and rejecting it here would fork the state.
type UnreadableCommandError struct {
	What CommandType
	// Why is the parser's error message. It is kept as text, because callers would mistake a wrapped error for an ordinary
	// rejection of the command.
	Why    string
	Intact bool // the object's signature is valid, so it was not damaged
}

func (e *UnreadableCommandError) Error() string {
	if e.Intact {
		return fmt.Sprintf("the registry has accepted a validly signed object (%s) that this release cannot read: %s; "+
			"if the other nodes run a newer release, upgrade this node to their release", e.What, e.Why)
	}
	return fmt.Sprintf("the Raft entry is damaged, and its object (%s) cannot be read: %s; if a majority still runs, reset this node "+
		"and let it rejoin; otherwise run dcann cluster recover on a node that has not stopped, or restore a backup", e.What, e.Why)
}

func (c *Command) unreadable(why error) error {
	intact := c.received != nil && c.received.signature == nil
	return &UnreadableCommandError{What: c.Type, Why: why.Error(), Intact: intact}
}

// DecodeBatch decodes the output of Batch.Encode. It checks sizes before it allocates memory for them. The error either wraps an
// *UnknownVersionError or says how the entry is damaged. In both cases the node must stop.
func DecodeBatch(data []byte) (*Batch, error) {
	switch {
	case len(data) == 0:
		return nil, fmt.Errorf("decode batch: the Raft entry is damaged: it is empty")
	case data[0] != batchVersion:
		return nil, fmt.Errorf("decode batch: %w", &UnknownVersionError{"entry version", uint64(data[0]), batchVersion})
	case len(data) > maxEncoded:
		return nil, fmt.Errorf("decode batch: the Raft entry is damaged: it has %d bytes: expected at most %d", len(data), maxEncoded)
	}

	var body batchBody
	if err := modes.dec.Unmarshal(data[1:], &body); err != nil {
		return nil, fmt.Errorf("decode batch: the Raft entry is damaged: %w", err)
	}
	if len(body.Seed) != 32 {
		return nil, fmt.Errorf("decode batch: the Raft entry is damaged: the seed has %d bytes: expected 32", len(body.Seed))
	}

	b := &Batch{Time: body.Time, Seed: [32]byte(body.Seed), Commands: body.Commands}
	if err := b.check(); err != nil {
		return nil, fmt.Errorf("decode batch: %w", err)
	}
	return b, nil
}

// maxTime is the latest time of a batch, in the year 10889. It keeps sums of times and windows far from
// overflow.
const maxTime registry.Millis = 1 << 48

// The method check enforces the limits of a batch.
func (b *Batch) check() error {
	if n := len(b.Commands); n < 1 || n > MaxCommands {
		return fmt.Errorf("the batch has %d commands: expected 1 to %d", n, MaxCommands)
	}
	if b.Time < 0 || b.Time > maxTime {
		return fmt.Errorf("the batch of Raft commands has the invalid time %d: expected milliseconds since 1970, up to %d",
			b.Time, maxTime)
	}

	size := 0
	for i := range b.Commands {
		c := &b.Commands[i]
		if len(c.Pins) > MaxPins {
			return fmt.Errorf("command %d has %d pins (record versions that it depends on): expected at most %d",
				i, len(c.Pins), MaxPins)
		}
		size += c.SizeBytes()
	}
	if size > MaxBatchBytes {
		return fmt.Errorf("the batch's commands have %d bytes: expected at most %d", size, MaxBatchBytes)
	}
	return nil
}
