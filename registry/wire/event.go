package wire

import (
	"encoding/hex"
	"fmt"

	"github.com/dcann/dcann/registry"
)

// Event is one entry of a registry's log, as returned by GET /v1/events. An event identifies a passport only by its subject key,
// so a reader must know the identifier to follow the passport. An event about an organisation or a policy includes the whole
// signed object.
//
// Positions increase, but can have gaps. Each gap is a seal. Seals are log entries too, but are sent only on request
// (ParamSeals).
//
// In NDJSON, each event is one line, and an empty line is a heartbeat. In server-sent events, the "id" field holds Cursor, the
// event name is Type, and a comment line is a heartbeat.
type Event struct {
	Position uint64 `json:"position"`
	Cursor   Cursor `json:"cursor,omitzero"` // the value of ParamAfter that resumes after this event
	Type     string `json:"type"`            // the name of a registry.EntryType
	Time     Time   `json:"time"`

	// For all types except seals.
	Subject Subject `json:"subject,omitzero"`
	// Seq is an operation's sequence number. For a status, policy or root zone version, it is the number of earlier log entries
	// of that type for the same subject.
	Seq *uint64 `json:"seq,omitzero"`

	// Only for organisations and policies. A policy has no ID.
	ID        registry.ID   `json:"id,omitzero"`
	Op        registry.OpID `json:"op,omitzero"`        // the signed object's ID
	Operation string        `json:"operation,omitzero"` // the SD-JWT of an operation
	Statement string        `json:"statement,omitzero"` // the JWS of a status or policy

	// Only for a version of the root zone that the registry follows.
	Zone registry.ZoneVersion `json:"zone,omitzero"`

	// Only for seals.
	Root  string `json:"root,omitzero"`  // the map's root after all earlier entries, as 64 hexadecimal digits
	Epoch uint64 `json:"epoch,omitzero"` // the log's timeline number
}

// Subject is a subject key as 64 hexadecimal digits.
type Subject registry.SubjectKey

// String returns the hexadecimal form.
func (s Subject) String() string { return hex.EncodeToString(s[:]) }

// MarshalText implements encoding.TextMarshaler.
func (s Subject) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, s[:]), nil }

// UnmarshalText accepts 64 hexadecimal digits.
func (s *Subject) UnmarshalText(text []byte) error {
	if len(text) != 2*len(s) {
		return fmt.Errorf("the event's subject has %d characters: expected %d hexadecimal digits", len(text), 2*len(s))
	}
	_, err := hex.Decode(s[:], text)
	return err
}
