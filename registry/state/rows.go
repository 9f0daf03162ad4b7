package state

import (
	"bytes"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The rows. Most are one byte of version and one of the structs below, as an array in core deterministic CBOR
// (RFC 8949, section 4.2). Journal rows have a layout of their own (journal.go). Replicated rows must be
// equal on all nodes, so a changed struct needs a new version and a new level.

const rowVersion = 1

// maxRow limits what is decoded. It is far above the largest legal row, which has 64 disclosures and the
// quota counts of a day.
const maxRow = 4 << 20

// recordRow is a decoded record, ready to be shown. A read needs only this row and the rows of the
// organisations that it names. An erased record has only Lineage and Position.
type recordRow struct {
	_        struct{} `cbor:",toarray"`
	Lineage  lineageRow
	Position uint64 // of the last operation, status, or acceptance of a public strand
	Rotation []jws.Multikey
	Keys     []keyRow
	Op       *operationRow // carries the record in force; its seq is Lineage.RecordSeq
	Strands  []strandRow   // disclosed strands, in the order of their digests
	Kept     uint64        // number of rows in spaceDisclosure
	Standing *standingRow  // only of an organisation
}

type lineageRow struct {
	_         struct{} `cbor:",toarray"`
	Kind      uint8
	Status    uint8
	Head      []byte // empty if the head is the create
	Seq       uint64
	Created   registry.Millis
	Updated   registry.Millis
	RecordSeq uint64
	Stack     []stackRow
	Recent    []recentRow
	Moves     []lineageMove `cbor:"-"` // see movedRow
}

// movedRow is how a recordRow with moves is stored. Its first byte is movedVersion.
type movedRow struct {
	_      struct{} `cbor:",toarray"`
	Record *recordRow
	Moves  []lineageMove
}

const movedVersion = 2

type lineageMove struct {
	_               struct{} `cbor:",toarray"`
	Seq             uint64
	To              registry.Country
	Closed, Arrived registry.Millis
}

type stackRow struct {
	_      struct{} `cbor:",toarray"`
	Op     []byte
	Act    uint8
	Seq    uint64
	Time   registry.Millis
	Signer jws.Multikey
	Base   uint64
	Strong bool
	First  jws.Multikey
}

type recentRow struct {
	_    struct{} `cbor:",toarray"`
	Time registry.Millis
	Act  uint8 // with undoneBit
}

// undoneBit marks an act that was undone, from level 7 on.
const undoneBit = 0x80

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

type operationRow struct {
	_        struct{} `cbor:",toarray"`
	Message  messageRow
	Position uint64
	Time     registry.Millis
	Record   [2]uint32 // start and end of the record in the payload; 0, 0 if there is none
	Undone   bool
}

// strandRow is a disclosure. Plain is the JSON text, and Strand is the same text decoded. Having both costs
// hardly any disk space, because compression finds the repetition.
type strandRow struct {
	_        struct{} `cbor:",toarray"`
	Plain    []byte
	Strand   strandValue
	Accepted *acceptedRow
}

type strandValue struct {
	_          struct{} `cbor:",toarray"`
	ID         string
	Provider   registry.ID
	Path       string
	Visibility registry.Visibility
	Class      []string
	Tags       []string
}

// acceptedRow has only Count if the last statement is of an earlier stay of the passport.
type acceptedRow struct {
	_        struct{} `cbor:",toarray"`
	Accepted bool
	Iat      int64
	Time     registry.Millis
	Count    uint64
}

// keptRow is a row of spaceDisclosure: a disclosure that is held until registry time is later than Until.
type keptRow struct {
	_      struct{} `cbor:",toarray"`
	Strand strandRow
	Until  registry.Millis
}

// standingRow is the accreditation of an organisation and the standing derived from it.
type standingRow struct {
	_        struct{}           `cbor:",toarray"`
	Status   registry.OrgStatus // of the statement in force; empty if there is none
	Epoch    uint64
	Iat      int64
	Reason   string
	Seq      uint64             // operation that the last active status named
	Standing registry.OrgStatus // derived from Status and the record in force
	Since    registry.Millis    // when Standing began
	Count    uint64             // number of journal entries of types 16 to 19
}

// statementRow is an accepted status or acceptance, or a policy that has a journal entry.
type statementRow struct {
	_        struct{} `cbor:",toarray"`
	Message  messageRow
	Position uint64
	Time     registry.Millis
}

// knownRow holds the first result of a statement, to return it if the statement is sent again.
type knownRow struct {
	_        struct{} `cbor:",toarray"`
	ID       ref
	Seq      uint64
	Position uint64
}

// countersRow has the values that each Raft entry continues from.
type countersRow struct {
	_            struct{} `cbor:",toarray"`
	NextPosition uint64
	LastTime     registry.Millis
	Level        uint32
	Policy       uint64 // version of the policy in force; 0 if there is none
}

// incarnationRow is an Incarnation without its number, which is in the key.
type incarnationRow struct {
	_        struct{} `cbor:",toarray"`
	Name     [16]byte
	Position uint64
	Index    uint64
	Began    uint64
}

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
	Chain   [32]byte
	Content [32]byte
	Erasure uint64 // index of the last entry that removed something for good
}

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
		panic(err) // the options above are invalid
	}
	return m
}()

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
	case rec != nil && readRecordRow(value[1:], rec):
		return nil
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
