package state

import (
	"bytes"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file defines the values that are stored in Pebble. A value is one version byte followed by one of the structs below,
// encoded as an array in core deterministic CBOR (RFC 8949, section 4.2). Log entries have their own layout (logentry.go).
//
// These structs are a stored format, and must encode identically on all nodes. Changing one needs a new row version and a new
// cluster version.

const rowVersion = 1

// maxRow limits the size of a row to decode. It is far above the largest legal row, which is a passport that has 64 strands and a
// full day of operations recorded for the quotas.
const maxRow = 4 << 20

// recordRow is a row of spaceRecord. A lookup needs only this row and the rows of the organisations that it names. When a record
// is erased, or deleted after a move abroad, a tombstone remains that has only Lineage and Position.
type recordRow struct {
	_         struct{} `cbor:",toarray"`
	Lineage   lineageRow
	Position  uint64 // log position of the record's last public change
	Rotation  []jws.Multikey
	Keys      []keyRow
	Op        *operationRow // the operation that holds the current record (number Lineage.RecordSeq)
	Strands   []strandRow   // the strands whose disclosures are stored, in the order of their digests
	Kept      uint64        // number of removed strands whose disclosures are in spaceDisclosure
	OrgStatus *orgStatusRow // nil for a passport
}

// lineageRow is a stored registry.Lineage: the summary of a record's history that validation needs. The history is a list of
// signed changes, called operations, which are numbered by seq.
type lineageRow struct {
	_         struct{} `cbor:",toarray"`
	Kind      uint8
	Status    uint8
	Head      []byte // hash of the newest operation, or empty if that is the create operation
	Seq       uint64
	Created   registry.Millis
	Updated   registry.Millis
	RecordSeq uint64 // seq of the operation that holds the current record
	Stack     []stackRow
	Recent    []recentRow
	Moves     []lineageMove `cbor:"-"` // the passport's moves between countries, which are stored in movedRow
}

// movedRow is the stored form of a recordRow whose passport has moved between countries. Its version byte is movedVersion.
type movedRow struct {
	_      struct{} `cbor:",toarray"`
	Record *recordRow
	Moves  []lineageMove
}

const movedVersion = 2

// lineageMove is a stored registry.Move.
type lineageMove struct {
	_               struct{} `cbor:",toarray"`
	Seq             uint64
	To              registry.Country
	Closed, Arrived registry.Millis
}

// stackRow is a stored registry.EffectiveOperation: an operation that is in effect, but that the owner might still undo.
type stackRow struct {
	_      struct{} `cbor:",toarray"`
	Op     []byte
	Act    uint8 // the operation's type; see actCodes
	Seq    uint64
	Time   registry.Millis
	Signer jws.Multikey
	Base   uint64 // seq of the version that is restored if this operation is undone
	Strong bool
	First  jws.Multikey
}

// recentRow is a stored registry.Counted: a recent operation, for the quotas.
type recentRow struct {
	_    struct{} `cbor:",toarray"`
	Time registry.Millis
	Act  uint8 // a code from actCodes, possibly with undoneBit set
}

// undoneBit in recentRow.Act marks an operation that was undone, from cluster version 7 on.
const undoneBit = 0x80

// keyRow is a stored registry.Key.
type keyRow struct {
	_       struct{} `cbor:",toarray"`
	ID      string
	Key     jws.Multikey
	Use     []registry.Use
	Retired *int64
}

// messageRow is a signed object in decoded parts. Encoding them as base64url restores the exact text.
type messageRow struct {
	_         struct{} `cbor:",toarray"`
	Header    []byte
	Payload   []byte
	Signature []byte
}

// operationRow is an accepted operation, with its log position and the leader's time when it was accepted.
type operationRow struct {
	_        struct{} `cbor:",toarray"`
	Message  messageRow
	Position uint64
	Time     registry.Millis
	// Record holds the start and end offsets of the record in the payload. Both are 0 if the payload has no record.
	Record [2]uint32
	Undone bool
}

// strandRow is a stored strand. Plain is the JSON text of its disclosure, and Strand is the same text decoded. Storing both costs
// hardly any disk space, because compression removes the repetition.
type strandRow struct {
	_        struct{} `cbor:",toarray"`
	Plain    []byte
	Strand   strandValue
	Accepted *acceptedRow
}

// strandValue is a stored registry.Strand.
type strandValue struct {
	_          struct{} `cbor:",toarray"`
	ID         string
	Provider   registry.ID
	Path       string
	Visibility registry.Visibility
	Class      []string
	Tags       []string
}

// acceptedRow is a stored registry.AcceptanceState, which records whether a strand's provider has accepted the strand. If the
// provider's last statement dates from before the passport moved abroad and came back, only Count is set.
type acceptedRow struct {
	_        struct{} `cbor:",toarray"`
	Accepted bool
	Iat      int64
	Time     registry.Millis
	Count    uint64
}

// keptRow is a row of spaceDisclosure: a strand that only older record versions refer to. It expires after Until.
type keptRow struct {
	_      struct{} `cbor:",toarray"`
	Strand strandRow
	Until  registry.Millis
}

// orgStatusRow holds an organisation's accreditation and the resulting effective status.
type orgStatusRow struct {
	_         struct{}           `cbor:",toarray"`
	Status    registry.OrgStatus // the status in the latest status statement, or empty if there is none
	Epoch     uint64
	Iat       int64
	Reason    string
	Seq       uint64             // seq of the record version that the operator last accredited
	Effective registry.OrgStatus // derived from Status and the record in force
	Since     registry.Millis    // when Effective began
	Count     uint64             // number of log entries for changes of the effective status
}

// statementRow is a stored status statement or acceptance, or a policy that has a log entry.
type statementRow struct {
	_        struct{} `cbor:",toarray"`
	Message  messageRow
	Position uint64
	Time     registry.Millis
}

// knownRow is a row of spaceStatement. It holds a statement's result, which is returned if the statement is sent again.
type knownRow struct {
	_        struct{} `cbor:",toarray"`
	ID       ref
	Seq      uint64
	Position uint64
}

// countersRow has the counters that carry over from one Raft entry to the next.
type countersRow struct {
	_              struct{} `cbor:",toarray"`
	NextPosition   uint64
	LastTime       registry.Millis
	ClusterVersion uint32
	Policy         uint64 // version of the policy in force; 0 if there is none
}

// timelineRow is a stored Timeline without its number, which is in the key.
type timelineRow struct {
	_        struct{} `cbor:",toarray"`
	Name     [16]byte
	Position uint64
	Index    uint64
	Began    uint64
}

// policyRow is an accepted policy.
type policyRow struct {
	_      struct{} `cbor:",toarray"`
	Policy []byte   // compact JWS
	Time   registry.Millis
}

// appliedRow describes what this node has applied. Every commit writes it.
type appliedRow struct {
	_       struct{} `cbor:",toarray"`
	Index   uint64
	Term    uint64
	Chain   [32]byte // Chain and Content are the two parts of the state hash (see hash.go)
	Content [32]byte
	Erasure uint64 // index of the last entry that erased data permanently
}

// configurationRow is the newest Raft configuration and the index of its entry.
type configurationRow struct {
	_     struct{} `cbor:",toarray"`
	Index uint64
	Data  []byte
}

// cborModes encode and decode rows and batches. Each value has one encoding. Indefinite lengths and tags are
// forbidden.
type cborModes struct {
	enc cbor.UserBufferEncMode
	dec cbor.DecMode
}

func newModes() (cborModes, error) {
	enc, err := cbor.CoreDetEncOptions().UserBufferEncMode()
	if err != nil {
		return cborModes{}, err
	}
	dec, err := cbor.DecOptions{
		DupMapKey:         cbor.DupMapKeyEnforcedAPF,
		IndefLength:       cbor.IndefLengthForbidden,
		TagsMd:            cbor.TagsForbidden,
		MaxNestedLevels:   16,
		MaxArrayElements:  1 << 16,
		MaxMapPairs:       16,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
		UTF8:              cbor.UTF8RejectInvalid,
	}.DecMode()
	return cborModes{enc, dec}, err
}

var modes = func() cborModes {
	m, err := newModes()
	if err != nil {
		panic(err) // fails only if the constant options above are invalid
	}
	return m
}()

// encodeRow encodes a pointer to one of the structs above, or to a plain value.
func encodeRow(row any) ([]byte, error) {
	version := byte(rowVersion)
	if rec, ok := row.(*recordRow); ok && len(rec.Lineage.Moves) > 0 {
		version = movedVersion
		row = &movedRow{Record: rec, Moves: rec.Lineage.Moves}
	}

	var b bytes.Buffer
	b.Grow(2048)
	b.WriteByte(version)
	if err := modes.enc.MarshalToBuffer(row, &b); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// decodeRow is the inverse of encodeRow. The result does not share memory with value.
func decodeRow(value []byte, row any) error {
	rec, _ := row.(*recordRow)
	switch {
	case len(value) == 0 || len(value) > maxRow:
		return fmt.Errorf("a database row is damaged: the row has %d bytes: expected 1 to %d", len(value), maxRow)
	case value[0] == movedVersion && rec != nil:
		moved := movedRow{Record: rec}
		err := modes.dec.Unmarshal(value[1:], &moved)
		rec.Lineage.Moves = moved.Moves
		return err
	case value[0] > movedVersion:
		return &UnknownVersionError{"row version", uint64(value[0]), movedVersion}
	case value[0] != rowVersion:
		return fmt.Errorf("a database row has version %d: expected %d", value[0], rowVersion)
	}
	return modes.dec.Unmarshal(value[1:], row)
}

// mustRead reads a row that must exist.
func mustRead(r reader, key []byte, row any) error {
	found, err := r.view(key, func(v []byte) error { return decodeRow(v, row) })
	if err == nil && !found {
		err = fmt.Errorf("the database is inconsistent: a row with the key prefix %c is missing", key[0])
	}
	return err
}

func messageParts(m jws.Message) messageRow {
	header, payload, signature := m.Parts()
	return messageRow{Header: header, Payload: payload, Signature: signature}
}

func (m messageRow) message() jws.Message { return jws.FromParts(m.Header, m.Payload, m.Signature) }
