package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file converts between the stored rows of a record (rows.go) and the types of package registry.

// The numeric codes that rows use for a record's kind and status, and for an operation's type (its "act"). The meaning of a code
// must never change.
var (
	kindCodes   = []registry.RecordKind{1: registry.Passport, 2: registry.Organisation}
	statusCodes = []registry.Status{1: registry.Active, 2: registry.Deactivated, 3: registry.Erased, 4: registry.Moved}
	actCodes    = []registry.Act{
		1: registry.Create, 2: registry.Update, 3: registry.Recover, 4: registry.Deactivate, 5: registry.Erase,
		6: registry.Transfer,
	}
)

// codeOf returns the code of v, which is its index in codes, or 0 if it has none.
func codeOf[T comparable](codes []T, v T) uint8 { return uint8(max(0, slices.Index(codes[1:], v)+1)) }

// fromCode is the inverse of codeOf.
func fromCode[T comparable](codes []T, c uint8) (v T, err error) {
	if c == 0 || int(c) >= len(codes) {
		return v, fmt.Errorf("a database row is damaged: it has the unknown code %d for a value of type %T", c, v)
	}
	return codes[c], nil
}

func digestBytes(op registry.OpID) []byte {
	d := op.Digest()
	return d[:]
}

func opIDOf(b []byte) (registry.OpID, error) {
	if len(b) != 32 {
		return "", fmt.Errorf("a database row is damaged: a stored operation hash has %d bytes: expected 32", len(b))
	}
	return registry.OpIDOf([32]byte(b)), nil
}

// lineageToRow converts a lineage to its stored form. A lineage is a summary of a record's operations, and holds the data needed
// to validate the next operation. Its Head is the newest operation.
func lineageToRow(l registry.Lineage) lineageRow {
	row := lineageRow{
		Kind: codeOf(kindCodes, l.Kind), Status: codeOf(statusCodes, l.Status), Head: []byte{},
		Seq: l.Seq, Created: l.Created, Updated: l.Updated, RecordSeq: l.RecordSeq,
		Stack: make([]stackRow, len(l.Stack)), Recent: make([]recentRow, len(l.Recent)),
	}
	if l.Head != l.ID.Create() {
		row.Head = digestBytes(l.Head)
	}

	for i, s := range l.Stack {
		row.Stack[i] = stackRow{Op: digestBytes(s.Op), Act: codeOf(actCodes, s.Act), Seq: s.Seq, Time: s.Time,
			Signer: s.Signer, Base: s.Base, Strong: s.Strong, First: s.First}
	}
	for i, c := range l.Recent {
		row.Recent[i] = recentRow{Time: c.Time, Act: codeOf(actCodes, c.Act)}
		if c.Undone {
			row.Recent[i].Act |= undoneBit
		}
	}

	for _, m := range l.Moves {
		row.Moves = append(row.Moves, lineageMove{Seq: m.Seq, To: m.To, Closed: m.Closed, Arrived: m.Arrived})
	}
	return row
}

// lineage is the inverse of lineageToRow. The row omits the identifier, which is in its key.
func (row *lineageRow) lineage(id registry.ID) (*registry.Lineage, error) {
	l := &registry.Lineage{
		ID: id, Head: id.Create(), Seq: row.Seq, Created: row.Created, Updated: row.Updated, RecordSeq: row.RecordSeq,
	}

	var err error
	l.Kind, err = fromCode(kindCodes, row.Kind)
	if err != nil {
		return nil, err
	}
	l.Status, err = fromCode(statusCodes, row.Status)
	if err != nil {
		return nil, err
	}
	if len(row.Head) > 0 {
		l.Head, err = opIDOf(row.Head)
		if err != nil {
			return nil, err
		}
	}

	for _, s := range row.Stack {
		op := registry.EffectiveOperation{Seq: s.Seq, Time: s.Time, Signer: s.Signer, Base: s.Base, Strong: s.Strong, First: s.First}
		op.Op, err = opIDOf(s.Op)
		if err != nil {
			return nil, err
		}
		op.Act, err = fromCode(actCodes, s.Act)
		if err != nil {
			return nil, err
		}
		l.Stack = append(l.Stack, op)
	}

	for _, c := range row.Recent {
		counted := registry.Counted{Time: c.Time, Undone: c.Act&undoneBit != 0}
		counted.Act, err = fromCode(actCodes, c.Act&^undoneBit)
		if err != nil {
			return nil, err
		}
		l.Recent = append(l.Recent, counted)
	}

	for _, m := range row.Moves {
		l.Moves = append(l.Moves, registry.Move{Seq: m.Seq, To: m.To, Closed: m.Closed, Arrived: m.Arrived})
	}
	return l, nil
}

// The type record is a row of spaceRecord with its lineage decoded.
type record struct {
	recordRow
	ref     ref
	id      registry.ID
	lineage *registry.Lineage
	digests []registry.Digest // cache of the digests of Strands; filled on first use
}

// decodeRecord decodes and checks a row of spaceRecord.
func decodeRecord(r ref, value []byte) (*record, error) {
	rec := &record{ref: r, id: r.id()}
	err := decodeRow(value, &rec.recordRow)
	if err == nil {
		rec.lineage, err = rec.Lineage.lineage(rec.id)
	}
	if err == nil {
		err = rec.check()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the stored record of %s: %w", rec.id, err)
	}
	return rec, nil
}

// checkHome returns a Misdirected error unless the record is currently registered in the given country. rec is nil if the record
// has no row.
func (rec *record) checkHome(id registry.ID, here registry.Country) error {
	if rec == nil {
		return checkIssuedIn(id, here)
	}
	err := registry.Home(nil).After(rec.lineage).Check(id, here)
	if err != nil && rec.lineage.Status == registry.Moved {
		err = fmt.Errorf("%w; the passport can be changed in its new country once its holder has finished the move", err)
	}
	return err
}

// checkIssuedIn returns a Misdirected error unless id was created in the given country. Unlike checkHome, it ignores moves.
func checkIssuedIn(id registry.ID, here registry.Country) error {
	return registry.Home(nil).Check(id, here)
}

// The method check returns an error if the row lacks a field that other code relies on, which means that it is damaged.
func (rec *record) check() error {
	l := rec.lineage
	switch {
	case l.Status == registry.Erased, l.Status == registry.Moved && rec.Op == nil: // a tombstone
		return nil
	case rec.Op == nil:
		return fmt.Errorf("the stored record is damaged: it has no operation")
	case (l.Kind == registry.Organisation) != (rec.OrgStatus != nil):
		return fmt.Errorf("the stored record is damaged: the accreditation data does not match the record's kind, %s", l.Kind)
	case rec.Op.Record[1] == 0: // the end offset of the record's JSON in the payload
		return fmt.Errorf("the stored record is damaged: its content is missing from its current operation")
	}
	return rec.Op.check()
}

// The method check detects a damaged row whose offsets lie outside its payload.
func (o *operationRow) check() error {
	from := o.Record[0]
	to := o.Record[1]
	if from > to || int(to) > len(o.Message.Payload) {
		return fmt.Errorf("the stored operation is damaged: "+
			"it places the record at the invalid offsets %d to %d of a payload of %d bytes",
			from, to, len(o.Message.Payload))
	}
	return nil
}

// recordJSON returns the record as signed, or nil if the operation carries none.
func (o *operationRow) recordJSON() []byte {
	if o.Record[1] == 0 {
		return nil
	}
	return o.Message.Payload[o.Record[0]:o.Record[1]]
}

// newOperationRow converts an operation to its stored form. It saves the offsets of the record within the payload, so
// that a lookup can return the record's JSON without parsing.
func newOperationRow(op *registry.Operation, position uint64, t registry.Millis) *operationRow {
	row := &operationRow{Message: messageParts(op.Message()), Position: position, Time: t}
	if raw := op.RecordJSON(); len(raw) > 0 {
		at := bytes.Index(row.Message.Payload, raw)
		if at >= 0 { // always true, because the record was decoded from this payload
			row.Record = [2]uint32{uint32(at), uint32(at + len(raw))}
		}
	}
	return row
}

// The method operation parses the stored operation.
func (o *operationRow) operation() (*registry.Operation, error) {
	op, err := registry.ParseStored(o.Message.Header, o.Message.Payload, o.Message.Signature)
	if err != nil {
		// %w is not used, because the parser's error kind would make this look like a rejected request.
		return nil, fmt.Errorf("stored operation: %v", err)
	}
	return op, nil
}

// opName returns the ID of the operation that holds the current record. It computes that hash only if the operation is neither
// the first nor the newest, whose IDs are already known.
func (rec *record) opName() registry.OpID {
	switch rec.lineage.RecordSeq {
	case 0:
		return rec.id.Create()
	case rec.lineage.Seq:
		return rec.lineage.Head
	}
	return registry.OpID(rec.Op.Message.message().Name())
}

// inForce returns the current version of the record, or nil if rec is nil or a tombstone. For a passport it fills in
// only what the rules need: the kind, the rotation keys and the other keys.
func (rec *record) inForce() (*registry.Record, error) {
	if rec == nil || rec.Op == nil {
		return nil, nil
	}

	if rec.lineage.Kind == registry.Organisation {
		op, err := rec.Op.operation()
		if err != nil {
			return nil, err
		}
		return op.Record, nil
	}
	return &registry.Record{Kind: rec.lineage.Kind, Rotation: rec.Rotation, Keys: keysOf(rec.Keys)}, nil
}

func keysOf(rows []keyRow) []registry.Key {
	keys := make([]registry.Key, len(rows))
	for i, k := range rows {
		keys[i] = registry.Key{ID: k.ID, Key: k.Key, Use: k.Use, Retired: k.Retired}
	}
	return keys
}

func keyRows(keys []registry.Key) []keyRow {
	rows := make([]keyRow, len(keys))
	for i, k := range keys {
		rows[i] = keyRow{ID: k.ID, Key: k.Key, Use: k.Use, Retired: k.Retired}
	}
	return rows
}

// newStrandRow converts a strand's disclosure to its stored form.
func newStrandRow(d registry.Disclosure) (strandRow, error) {
	plain, err := jws.DecodeBase64(d.Text)
	if err != nil {
		return strandRow{}, err
	}
	s := d.Strand
	return strandRow{Plain: plain, Strand: strandValue{ID: s.ID, Provider: s.Provider, Path: s.Path,
		Visibility: s.Visibility, Class: s.Class, Tags: s.Tags}}, nil
}

func (s *strandRow) disclosure() registry.Disclosure {
	text := s.appendText(make([]byte, 0, typicalDisclosureBytes))
	return registry.Disclosure{Text: string(text), Digest: digestOf(text), Strand: *s.Strand.strand()}
}

// typicalDisclosureBytes is a buffer size that fits most disclosures. A buffer of constant size stays on the stack, which avoids
// a heap allocation.
const typicalDisclosureBytes = 512

func (s *strandRow) appendText(dst []byte) []byte {
	return base64.RawURLEncoding.AppendEncode(dst, s.Plain)
}

func (v *strandValue) strand() *registry.Strand {
	return &registry.Strand{ID: v.ID, Provider: v.Provider, Path: v.Path, Visibility: v.Visibility, Class: v.Class, Tags: v.Tags}
}

func (s *strandRow) public() bool { return s.Strand.Visibility == registry.Public }

// digestOf returns the digest of a disclosure (RFC 9901, section 4.2.3).
func digestOf(text []byte) registry.Digest { return registry.DigestOf(sha256.Sum256(text)) }

func (a *acceptedRow) state() *registry.AcceptanceState {
	if a == nil {
		return nil
	}
	return &registry.AcceptanceState{Accepted: a.Accepted, Iat: a.Iat, Time: a.Time, Count: a.Count}
}

// fromEarlierStay reports whether the provider's last statement about a strand was made before the passport moved abroad and
// returned. In such a row, only Count is set. The receiver may be nil.
func (a *acceptedRow) fromEarlierStay() bool { return a != nil && a.Time == 0 }

func newAcceptedRow(s registry.AcceptanceState) *acceptedRow {
	return &acceptedRow{Accepted: s.Accepted, Iat: s.Iat, Time: s.Time, Count: s.Count}
}

func (s *orgStatusRow) accreditation() registry.Accreditation {
	return registry.Accreditation{Status: s.Status, Epoch: s.Epoch, Iat: s.Iat, Reason: s.Reason, Seq: s.Seq}
}

// accredit stores an accreditation in the row. It is the inverse of the accreditation method.
func (s *orgStatusRow) accredit(a registry.Accreditation) {
	s.Status = a.Status
	s.Epoch = a.Epoch
	s.Iat = a.Iat
	s.Reason = a.Reason
	s.Seq = a.Seq
}
