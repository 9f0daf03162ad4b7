package wire

import (
	"encoding/hex"
	"fmt"

	"github.com/dcann/dcann/registry"
)

// Event is one entry of the journal as GET /v1/events tells it (DESIGN 8, 12). An event of a passport names
// it only by its subject key, so that only a reader who knows the identifier can follow the passport. An
// event of an organisation or a policy tells everything.
//
// Positions rise from one event to the next, but not always by one. The seals in between are entries of the
// journal, too, and are told only to readers who ask for them (ParamSeals).
//
// In NDJSON, an event is one line, and an empty line is a heartbeat. As a server-sent event, its id is the
// cursor and its event name the type; a comment is a heartbeat.
type Event struct {
	Position uint64 `json:"position"`
	Cursor   Cursor `json:"cursor,omitzero"` // the value of ParamAfter to go on after this event
	Type     string `json:"type"`            // the name of a registry.EntryType
	Time     Time   `json:"time"`

	// For all but seals.
	Subject Subject `json:"subject,omitzero"`
	Seq     *uint64 `json:"seq,omitzero"` // an operation's seq; for any other object, how many came before

	// Only for organisations and policies. A policy has no ID.
	ID        registry.ID   `json:"id,omitzero"`
	Op        registry.OpID `json:"op,omitzero"`        // name of the signed object
	Operation string        `json:"operation,omitzero"` // the SD-JWT of an operation
	Statement string        `json:"statement,omitzero"` // the JWS of a status or policy

	// Only for a version of the root zone that the registry follows (DESIGN 14).
	Zone registry.ZoneVersion `json:"zone,omitzero"`

	// Only for seals (DESIGN 11).
	Root  string `json:"root,omitzero"`  // of the map of all entries before, as 64 hexadecimal digits
	Epoch uint64 `json:"epoch,omitzero"` // of the log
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
