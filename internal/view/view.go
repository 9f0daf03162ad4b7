// Package view defines the record representation that the HTTP API renders. A node builds a view from its database, and a
// resolver from a verified proof. Package lookup renders both in the same way.
package view

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Record is the view of a record at one of its versions. The caller may modify it, except Strand.Endpoints.
//
// An erased or moved record has only ID, Kind, Status, To, Head, Seq, Created, Updated, Position and Stamp. A deactivated record
// still has its last content, and the caller decides whether to show it.
type Record struct {
	ID     registry.ID
	Kind   registry.RecordKind
	Status registry.Status  // at this version
	To     registry.Country // the country to which a passport has moved, or will move once its transfer is final

	// These fields describe the record's current state, whichever version the view shows.
	Head             registry.OpID // the newest operation
	Seq              uint64        // sequence number of Head, starting at 0
	Created, Updated registry.Millis
	FinalAt          registry.Millis // until this time, a recovery can undo recent operations; 0 if none can be undone

	// Version is the operation that created the version shown. It equals Head, unless an older version was requested.
	Version    registry.OpID
	VersionSeq uint64
	// ByTime is true if the version was selected by timestamp. The accreditation may have been different at that time.
	ByTime      bool
	VersionTime registry.Millis
	NextVersion registry.OpID   // operation after Version; empty if Version is the head
	NextUpdate  registry.Millis // registry time of NextVersion
	Undone      bool            // a recovery has undone the operation in Version

	Rotation     []jws.Multikey
	Keys         []registry.Key
	RecordJSON   []byte        // the record's JSON, exactly as it was signed
	Strands      []Strand      // public strands only, except in the owner's own lookup
	Organisation *Organisation // nil for a passport

	// Earlier is set only when owners look up their own record. It holds the disclosures (see Strand) of recently removed strands
	// that a recovery could still bring back.
	Earlier []string

	AccreditedUses []registry.Purpose // the currently accredited uses of an active organisation

	Position uint64 // log position of the latest operation, status change, or acceptance of a public strand

	// Stamp lets a caller cache the view. It stays current until this record or the record of a provider in Strands changes.
	Stamp ChangeStamp

	// Proof is set only by a resolver, which builds its views from a registry's proofs and has no database. Such a view has no
	// Position or Stamp.
	Proof *Proof
}

// Proof holds the data that a resolver adds to a Record built from a verified proof.
type Proof struct {
	JSON  []byte // an encoded wire.Proof
	AsOf  registry.Millis
	Stale bool // the registry is unreachable, so this is an earlier, cached result
	// Current reports whether a cached copy of the view may still be used. It takes the place of Record.Stamp.
	Current func() bool

	// Incomplete is the reason why the view is incomplete, or empty. It is sent as wire.DocumentMetadata.Incomplete.
	Incomplete registry.Withheld

	LastEndpoints []registry.Endpoint // set for a deactivated organisation
	Watch         []string            // tokens under which the change feed reports a change; see resolver.Result.Watch
}

// Strand is a part of a person's data that one provider stores. Its Disclosure describes the strand in clear text. Its Acceptance
// comes from the provider's signed statement that the strand is in the provider's vault.
type Strand struct {
	registry.Disclosure
	Acceptance *registry.AcceptanceState // nil if the provider has no valid statement
	Withheld   registry.Withheld         // reason why Endpoints is empty
	// Endpoints are the provider's endpoints. The slice is shared, so it must not be modified. See registry.Strand.Endpoint.
	Endpoints []registry.Endpoint
}

// Organisation holds an organisation's current effective status, and its Record as of the view's version.
type Organisation struct {
	OrgStatus registry.OrgStatus
	// Epoch rises when the organisation's legal identity changes, for example in a sale. A new epoch ends the existing grants.
	Epoch  uint64
	Since  registry.Millis // when OrgStatus began
	Reason string
	Record *registry.Record
}
