package wire

import (
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/dcann/dcann/registry"
)

// Record is the response to GET /v1/records/{did}. For a deactivated, erased or moved record, the fields
// Record and Strands are absent.
type Record struct {
	ID       registry.ID         `json:"id"`
	Kind     registry.RecordKind `json:"kind"`
	Status   registry.Status     `json:"status"`
	To       registry.Country    `json:"to,omitzero"` // where a passport has moved, or is about to move
	Head     registry.OpID       `json:"head"`        // the newest operation; the next operation must name it as "prev"
	Seq      uint64              `json:"seq"`         // the head's seq
	Created  Time                `json:"created"`
	Updated  Time                `json:"updated"`          // registry time of the head
	FinalAt  Time                `json:"finalAt,omitzero"` // a stronger key can undo the head until this time
	Position uint64              `json:"position"`         // log position of the record's last change
	Record   jsontext.Value      `json:"record,omitzero"`  // as signed
	Strands  []Strand            `json:"strands,omitzero"` // a passport's public strands

	Organisation *AccreditationStatus `json:"organisation,omitzero"` // organisations only
	Proof        *Proof               `json:"proof,omitzero"`        // only a resolver sends Proof, and a resolver omits Position

	// AccreditedUses are the uses in Record that the accreditation covers. It is empty unless the organisation is active.
	AccreditedUses []registry.Purpose `json:"accreditedUses,omitempty"`

	// LastEndpoints are a deactivated organisation's last endpoints. If a company had a grant at that organisation's vault, it
	// can still ask these endpoints for the grant's successor. Only a resolver sends this field.
	LastEndpoints []registry.Endpoint `json:"lastEndpoints,omitempty"`
}

// Proof describes the checkpoint against which a resolver verified its response.
type Proof struct {
	Origin string `json:"origin"` // the log's origin
	Size   int64  `json:"size"`
	AsOf   Time   `json:"asOf"`   // the response is current as of this time
	Quorum string `json:"quorum"` // the witness or group that cosigned; "none" if the trust file requires none

	// Stale says that the response comes from the cache, because a country was unreachable. AsOf gives its age.
	Stale bool `json:"stale,omitzero"`

	// Restarted is set if the registry has been restored since this resolver saw one of its earlier logs. The value is the origin
	// of that earlier log. The restore may have lost changes that this resolver never saw.
	Restarted string `json:"restarted,omitzero"`

	// ZoneStale says that the root zone has not been confirmed for over a day. The board may have changed the zone since.
	ZoneStale bool `json:"zoneStale,omitzero"`
}

// Strand is a strand of a passport. Private strands appear only in responses to the holder. A strand has Endpoint or Withheld,
// never both. In JSON, Endpoint is the array "endpoints".
type Strand struct {
	ID         string              `json:"id"`
	Digest     registry.Digest     `json:"digest"`
	Provider   registry.ID         `json:"provider"`
	Path       string              `json:"path"`
	Visibility registry.Visibility `json:"visibility"`
	Class      []string            `json:"class,omitempty"`
	Tags       []string            `json:"tags,omitempty"`
	// Accepted reports whether the provider's latest statement is an acceptance. It is false if the provider has made no
	// statement.
	Accepted bool              `json:"accepted"`
	Endpoint Endpoints         `json:"endpoints,omitempty"`
	Withheld registry.Withheld `json:"withheld,omitzero"` // why there is no endpoint

	Disclosure string `json:"disclosure,omitzero"` // only in the response to the holder's own request (SuffixPrivate)
}

// MarshalJSONTo implements json.MarshalerTo. It writes "endpoints" as an array, even for one URL.
func (s Strand) MarshalJSONTo(enc *jsontext.Encoder) error {
	type fields Strand
	return json.MarshalEncode(enc, struct {
		fields
		Array []string `json:"endpoints,omitempty"`
	}{fields(s), s.Endpoint})
}

// Endpoints are URLs. One URL is written as a string, several as an array.
type Endpoints []string

// MarshalJSONTo implements json.MarshalerTo.
func (e Endpoints) MarshalJSONTo(enc *jsontext.Encoder) error {
	if len(e) == 1 {
		return enc.WriteToken(jsontext.String(e[0]))
	}
	return json.MarshalEncode(enc, []string(e))
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (e *Endpoints) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if dec.PeekKind() == '"' {
		*e = make(Endpoints, 1)
		return json.UnmarshalDecode(dec, &(*e)[0])
	}
	return json.UnmarshalDecode(dec, (*[]string)(e))
}

// AccreditationStatus says whether an organisation is accredited. Since is the registry time at which Status last
// changed. Epoch and Reason come from the last status statement.
type AccreditationStatus struct {
	Status registry.OrgStatus `json:"status"`
	Epoch  uint64             `json:"epoch"` // 0 if no status statement was ever issued
	Since  Time               `json:"since,omitzero"`
	Reason string             `json:"reason,omitzero"`
}

// History is a page of GET /v1/records/{did}/operations, oldest first. Next is the value of ParamAfter for
// the next page, or nil on the last page.
type History struct {
	Operations []HistoryEntry `json:"operations"`
	Next       *uint64        `json:"next,omitzero"`
}

// HistoryEntry is one operation of a record. Operation is the SD-JWT with only the disclosures of public
// strands that the registry still holds.
type HistoryEntry struct {
	Op        registry.OpID `json:"op"`
	Seq       uint64        `json:"seq"`
	Position  uint64        `json:"position"`
	Time      Time          `json:"time"`
	Undone    bool          `json:"undone"`
	Operation string        `json:"operation,omitzero"`

	// Closed, Arrived and Arrival are set only for a transfer that completed a move to another country. Closed is when the source
	// registry closed the passport, and Arrived is when the passport arrived at the destination. Closed uses the source's
	// registry time, and Arrived uses the destination's. Arrival is the holder's arrival statement.
	Closed  Time   `json:"closed,omitzero"`
	Arrived Time   `json:"arrived,omitzero"`
	Arrival string `json:"arrival,omitzero"`
}

// ResolveLine is one line of the response to POST /v1/resolve. The lines are in request order.
type ResolveLine struct {
	ID      string   `json:"id"` // the requested identifier, which may be truncated if it is invalid
	Status  int      `json:"status"`
	Record  *Record  `json:"record,omitzero"`  // if Status is 200
	Problem *Problem `json:"problem,omitzero"` // if Status is not 200

	// Watch lists the change feed tokens (see Changes) that Record depends on. Only a resolver sends it, and only if the request
	// has ParamAfter.
	Watch []string `json:"watch,omitzero"`
}

// OrganisationPage is a page of GET /v1/organisations. Next is the value of ParamAfter for the next page, or
// empty on the last page.
type OrganisationPage struct {
	Organisations []Record `json:"organisations"`
	Next          string   `json:"next,omitzero"`
}

// Submitted is the response to a submitted operation or statement. The status is 201, or 200 if the registry already had the
// object. Position is the position of the object's log entry. The Dcann-Index header holds a Raft index. The write is visible on
// every node that has reached that index.
type Submitted struct {
	ID       registry.ID   `json:"id"` // the affected record
	Op       registry.OpID `json:"op"` // the ID of the operation or statement
	Seq      uint64        `json:"seq"`
	Position uint64        `json:"position"`
}

// BatchLine is one line of the response to POST /v1/operations/batch. The lines are in request order. ID and Op are absent if the
// request's line could not be parsed as an operation. Index is a Raft index, and the operation is visible on every node that has
// reached it. That index belongs to the timeline in the response's Dcann-Index header.
type BatchLine struct {
	Status   int           `json:"status"` // 201, 200, or the status of Problem
	ID       registry.ID   `json:"id,omitzero"`
	Op       registry.OpID `json:"op,omitzero"`
	Seq      *uint64       `json:"seq,omitzero"`
	Position *uint64       `json:"position,omitzero"`
	Index    *uint64       `json:"index,omitzero"`
	Problem  *Problem      `json:"problem,omitzero"`
}

// Registry is the response to GET /.well-known/dcann-registry. It describes the registry.
type Registry struct {
	Country           registry.Country `json:"country"`
	Version           string           `json:"version"`                     // software version
	LogOrigin         string           `json:"logOrigin,omitzero"`          // absent while no log is published
	CheckpointKey     string           `json:"checkpointKey,omitzero"`      // note verifier key
	FormerCheckpoints []string         `json:"formerCheckpoints,omitempty"` // checkpoints of earlier logs, each ended by a restore
	AccreditationKeys []string         `json:"accreditationKeys"`
	ServiceKeys       []string         `json:"serviceKeys"`
	Timeline          *Timeline        `json:"incarnation,omitzero"` // absent at cluster version 1
	Federated         bool             `json:"federated,omitzero"`   // the registry accepts passports and providers from other countries
	Policy            registry.Policy  `json:"policy"`
	Limits            Limits           `json:"limits"`
	Withheld          []Withholding    `json:"withheld,omitempty"` // organisations that the responding node withholds

	// RestorePending is true if this node has been restored or recovered, and no leader has started the new log yet. Meanwhile,
	// LogOrigin and CheckpointKey describe the old log. The field is nil if the node cannot tell.
	RestorePending *bool `json:"restorePending,omitzero"`

	// NextCheckpointKey is the key with which this node would sign the new log after a restore or recovery. It is empty once that
	// log has a checkpoint, because CheckpointKey then names the key.
	NextCheckpointKey string `json:"nextCheckpointKey,omitzero"`

	// Witnesses defines the log's witnesses and their quorum, in the syntax of a trust file. The witnesses' URLs are left out.
	// The field is empty if the node has no witnesses or runs a release before 0.20.0.
	Witnesses string `json:"witnesses,omitzero"`

	// Contact is where organisations apply for accreditation, such as an e-mail address or a URL. It may be empty.
	Contact string `json:"contact,omitzero"`
}

// Timeline is a continuous history of a registry's log. A new timeline starts after a restore, or after a recovery that may have
// lost entries.
type Timeline struct {
	Epoch uint64 `json:"number"` // the timeline number, as in Cursor
	Name  string `json:"name"`   // random, 32 hexadecimal digits
	// Position is where the timeline begins. Earlier entries are shared with the previous timeline.
	Position uint64 `json:"position"`
}

// Limits are the limits of the HTTP interface. Sizes are in bytes.
type Limits struct {
	OperationBytes    int `json:"operationBytes"`
	StatementBytes    int `json:"statementBytes"`
	ResolveIDs        int `json:"resolveIds"`
	ResolveBytes      int `json:"resolveBytes"`
	BatchOperations   int `json:"batchOperations"`
	BatchBytes        int `json:"batchBytes"`
	Page              int `json:"page"`
	RequestsPerSecond int `json:"requestsPerSecond"` // per address; 0 means no limit
	CreationsPerHour  int `json:"creationsPerHour"`  // per address; 0 means no limit
	StreamsAtATime    int `json:"streamsAtATime"`    // concurrent event streams per address
	BatchesAtATime    int `json:"batchesAtATime"`    // concurrent operation batches per address
	ResolvesAtATime   int `json:"resolvesAtATime"`   // concurrent identifier batches per address
}
