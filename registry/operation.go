package registry

import (
	"bytes"
	"encoding/base64"
	"encoding/json/jsontext"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/jws"
)

// Act is the type of an operation, such as create or update.
type Act string

// The types of operation.
const (
	Create     Act = "create"
	Update     Act = "update"
	Recover    Act = "recover"
	Deactivate Act = "deactivate"
	Erase      Act = "erase"
	Transfer   Act = "transfer"
)

// TypOperation is the JWS typ of an operation (FORMAT.md, "Signed text").
const TypOperation = "dcann-op+sd-jwt"

// Content is the payload of an operation. If Act is Create, Prev and Seq are zero. Only Create uses Country, only Recover uses
// Undo, and only Transfer uses To. Record is nil for Deactivate and Erase.
type Content struct {
	Act     Act
	Country Country
	ID      ID // in a create operation: the identifier of the new record
	Prev    OpID
	Seq     uint64
	Iat     int64 // unix seconds
	Undo    OpID
	To      Country
	Record  *Record
}

// Operation is a parsed, well-formed operation. Lineage.Check decides whether its signer is authorised. An Operation is immutable
// and safe for concurrent use.
type Operation struct {
	Content
	Name        OpID
	Signer      jws.Multikey
	Disclosures []Disclosure
	message     jws.Message
	record      []byte // the part of the payload that holds the record, exactly as signed
	signature   error  // nil if the signature is good, or was not checked
}

// ParseOperation checks the size, form and signature of an SD-JWT <JWS>~<disclosure>~…~ (RFC 9901). This is the expensive part of
// a write, so call it before taking any lock. It does no I/O. The error's kind is TooLarge or Invalid.
//
// ParseOperation returns no error for a bad signature. Lineage.Check reports the bad signature later, because registry/FORMAT.md
// gives other errors precedence.
func ParseOperation(signedOp []byte) (*Operation, error) {
	return parseOperation(signedOp, parseMultikey)
}

// parseOperation is like ParseOperation, but uses the given function to parse public keys.
func parseOperation(raw []byte, keys parseKey) (*Operation, error) {
	op, err := parse(raw)
	if err != nil {
		return nil, err
	}
	key, err := op.checkForm(keys)
	if err != nil {
		return nil, err
	}
	op.signature = op.message.Verify(key)
	return op, nil
}

type parseKey func(jws.Multikey) (jws.PublicKey, error)

func parseMultikey(k jws.Multikey) (jws.PublicKey, error) { return jws.ParseMultikey(string(k)) }

// ReplayOperation parses an operation without checking its signature, its keys, or most values in its record and strands. Use it
// for operations that were already checked, such as those in the Raft log or the state. With untrusted input, use it only to find
// the record's ID, and then call ParseOperation. The error's kind is TooLarge or Invalid.
func ReplayOperation(checkedOp []byte) (*Operation, error) { return parse(checkedOp) }

func parse(raw []byte) (*Operation, error) {
	if len(raw) > MaxOperation {
		return nil, Errorf(TooLarge, "operation has %d bytes: expected at most %d", len(raw), MaxOperation)
	}

	jwsText, rest, ok := bytes.Cut(raw, []byte("~"))
	if n := payloadSize(jwsText); n > MaxPayload {
		return nil, Errorf(TooLarge, "payload has %d bytes: expected at most %d", n, MaxPayload)
	}
	if !ok || len(rest) > 0 && rest[len(rest)-1] != '~' {
		return nil, invalid("operation: expected <JWS>~<disclosure>~…~, ending in ~")
	}

	msg, err := jws.Parse(jwsText, MaxOperation)
	if err != nil {
		return nil, err
	}
	return build(msg, rest)
}

// payloadSize returns the size of the decoded payload of a compact JWS, without decoding it.
func payloadSize(compact []byte) int {
	_, rest, _ := bytes.Cut(compact, []byte("."))
	payload, _, _ := bytes.Cut(rest, []byte("."))
	return base64.RawURLEncoding.DecodedLen(len(payload))
}

func build(msg jws.Message, disclosures []byte) (*Operation, error) {
	if typ := msg.Header().Typ; typ != TypOperation {
		return nil, invalid("the request has the wrong JWT type in header.typ %.40q: expected %s", typ, TypOperation)
	}

	op := &Operation{message: msg, Name: OpID(msg.Name()), Signer: jws.Multikey(msg.Header().Kid)}
	if err := op.decodePayload(); err != nil {
		return nil, err
	}
	if op.Act == Create {
		op.ID = NewID(op.Country, op.Name)
	}
	if err := op.ReplayDisclosures(disclosures); err != nil {
		return nil, err
	}
	return op, nil
}

// ReplayDisclosures sets op.Disclosures from their SD-JWT text, in which each disclosure ends in "~". The record must list their
// digests. Like ReplayOperation, it does not validate the strands.
func (op *Operation) ReplayDisclosures(encodedDisclosures []byte) error {
	if len(encodedDisclosures) == 0 {
		return nil
	}

	texts := strings.Split(string(encodedDisclosures[:len(encodedDisclosures)-1]), "~")
	if op.Record == nil || op.Record.Kind != Passport || len(texts) > len(op.Record.Strands) {
		return invalid("operation has %d strand descriptions (disclosures): more than its record has strand digests", len(texts))
	}

	op.Disclosures = make([]Disclosure, 0, len(texts))
	for i, text := range texts {
		d, err := ReplayDisclosure(text)
		if err != nil {
			return err
		}
		if !slices.Contains(op.Record.Strands, d.Digest) {
			return invalid("disclosures[%d]: its digest %s is not in record.strands", i, d.Digest)
		}
		op.Disclosures = append(op.Disclosures, d)
	}
	return nil
}

// checkForm runs the checks that ReplayOperation omits, except for verifying the signature. It returns the signer's key.
func (op *Operation) checkForm(keys parseKey) (signer jws.PublicKey, err error) {
	if signer, err = keys(op.Signer); err != nil {
		return signer, invalid("header.kid: %v", err)
	}
	if op.Record == nil {
		return signer, nil
	}

	if err := op.Record.check(); err != nil {
		return signer, err
	}
	if c := op.ID.Country(); op.Record.OnLocalhost() && !c.UserAssigned() {
		return signer, invalid("record.domain or record.endpoints uses localhost:PORT or plain http, "+
			"which is not allowed in country %s: only test countries, such as xa, may use them", c)
	}
	if err := op.Record.checkKeyPoints(op.Signer, keys); err != nil {
		return signer, err
	}

	ids := make(map[string]bool, len(op.Record.Keys)+len(op.Disclosures))
	for _, k := range op.Record.Keys {
		ids[k.ID] = true
	}
	for i, d := range op.Disclosures {
		if err := d.Strand.check(); err != nil {
			return signer, invalid("disclosures[%d]: %v", i, err)
		}
		if ids[d.Strand.ID] {
			return signer, invalid("disclosures[%d]: strand id %q is also that of a key or another strand", i, d.Strand.ID)
		}
		ids[d.Strand.ID] = true
	}
	return signer, nil
}

// checkKeyPoints checks that every key in the record is a valid public key, except for one that the caller has already checked.
func (r *Record) checkKeyPoints(good jws.Multikey, keys parseKey) error {
	for i, k := range r.Rotation {
		if k == good {
			continue
		}
		if _, err := keys(k); err != nil {
			return invalid("record.rotation[%d]: %v", i, err)
		}
	}

	for i, k := range r.Keys {
		if k.Key == good {
			continue
		}
		if _, err := keys(k.Key); err != nil {
			return invalid("record.keys[%d].key: %v", i, err)
		}
	}
	return nil
}

// Bytes returns the operation as an SD-JWT with its Disclosures.
func (op *Operation) Bytes() []byte {
	return AppendOperation(nil, op.message, op.Disclosures)
}

// AppendOperation appends the SD-JWT of message and disclosures to dst.
func AppendOperation(dst []byte, message jws.Message, disclosures []Disclosure) []byte {
	input, signature := message.SigningInput(), message.Signature() // avoids the extra copy in message.Compact
	size := len(input) + base64.RawURLEncoding.EncodedLen(len(signature)) + 2
	for _, d := range disclosures {
		size += len(d.Text) + 1
	}

	dst = slices.Grow(dst, size)
	dst = append(dst, input...)
	if len(input) > 0 {
		dst = append(dst, '.')
		dst = base64.RawURLEncoding.AppendEncode(dst, signature)
	}
	dst = append(dst, '~')
	for _, d := range disclosures {
		dst = append(dst, d.Text...)
		dst = append(dst, '~')
	}
	return dst
}

// Message returns the JWS without disclosures.
func (op *Operation) Message() jws.Message { return op.message }

// RecordJSON returns the record as signed, or nil if the operation carries none. It must not be modified.
func (op *Operation) RecordJSON() jsontext.Value { return op.record }

// ParseStored rebuilds an operation from the decoded parts of its JWS, as the state stores them. Like ReplayOperation, it does
// not validate them again. The result has no disclosures.
func ParseStored(jwsHeader, jwsPayload, jwsSignature []byte) (*Operation, error) {
	return build(jws.FromParts(jwsHeader, jwsPayload, jwsSignature), nil)
}
