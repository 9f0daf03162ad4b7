package state

import (
	"bytes"
	"math"
	"unicode/utf8"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file is a hand-written CBOR decoder for recordRow. Every lookup decodes one, and the reflection in the CBOR
// library took a tenth of a lookup's time. The decoder handles only what encodeRow writes. For anything else it gives
// up, and decodeRow falls back to the library, which also produces the error messages.
//
// Each struct is a CBOR array of its fields. Go evaluates the calls in a composite literal from left to right, so the
// fields below must be listed in their order in rows.go.

// readRecordRow decodes value into row. If it returns false, row is unchanged and the caller must use the library.
func readRecordRow(value []byte, row *recordRow) bool {
	r := &rowReader{raw: value}
	r.fields(8)
	read := recordRow{
		Lineage:  readLineage(r),
		Position: r.uint(),
		Rotation: readList(r, readText[jws.Multikey]),
		Keys:     readList(r, readKey),
		Op:       readOptional(r, readOperation),
		Strands:  readList(r, readStrand),
		Kept:     r.uint(),
		Standing: readOptional(r, readStanding),
	}

	if r.failed || r.at != len(value) {
		return false
	}
	*row = read
	return true
}

func readLineage(r *rowReader) lineageRow {
	r.fields(9)
	return lineageRow{
		Kind:      r.uint8(),
		Status:    r.uint8(),
		Head:      r.bytes(),
		Seq:       r.uint(),
		Created:   r.time(),
		Updated:   r.time(),
		RecordSeq: r.uint(),
		Stack:     readList(r, readStack),
		Recent:    readList(r, readRecent),
	}
}

func readStack(r *rowReader) stackRow {
	r.fields(8)
	return stackRow{
		Op:     r.bytes(),
		Act:    r.uint8(),
		Seq:    r.uint(),
		Time:   r.time(),
		Signer: readText[jws.Multikey](r),
		Base:   r.uint(),
		Strong: r.bool(),
		First:  readText[jws.Multikey](r),
	}
}

func readRecent(r *rowReader) recentRow {
	r.fields(2)
	return recentRow{Time: r.time(), Act: r.uint8()}
}

func readKey(r *rowReader) keyRow {
	r.fields(4)
	return keyRow{
		ID:      readText[string](r),
		Key:     readText[jws.Multikey](r),
		Use:     readList(r, readText[registry.Use]),
		Retired: readOptional(r, (*rowReader).int),
	}
}

func readOperation(r *rowReader) (o operationRow) {
	r.fields(5)

	r.fields(3)
	o.Message = messageRow{Header: r.bytes(), Payload: r.bytes(), Signature: r.bytes()}
	o.Position = r.uint()
	o.Time = r.time()

	r.fields(2)
	o.Record = [2]uint32{r.uint32(), r.uint32()}
	o.Undone = r.bool()
	return o
}

func readStrand(r *rowReader) strandRow {
	r.fields(3)
	return strandRow{Plain: r.bytes(), Strand: readStrandValue(r), Accepted: readOptional(r, readAccepted)}
}

func readStrandValue(r *rowReader) strandValue {
	r.fields(6)
	return strandValue{
		ID:         readText[string](r),
		Provider:   readText[registry.ID](r),
		Path:       readText[string](r),
		Visibility: readText[registry.Visibility](r),
		Class:      readList(r, readText[string]),
		Tags:       readList(r, readText[string]),
	}
}

func readAccepted(r *rowReader) acceptedRow {
	r.fields(4)
	return acceptedRow{Accepted: r.bool(), Iat: r.int(), Time: r.time(), Count: r.uint()}
}

func readStanding(r *rowReader) standingRow {
	r.fields(8)
	return standingRow{
		Status:   readText[registry.OrgStatus](r),
		Epoch:    r.uint(),
		Iat:      r.int(),
		Reason:   readText[string](r),
		Seq:      r.uint(),
		Standing: readText[registry.OrgStatus](r),
		Since:    r.time(),
		Count:    r.uint(),
	}
}

// rowReader reads CBOR data items (RFC 8949). Errors are sticky: once failed is set, all results are meaningless.
type rowReader struct {
	raw    []byte // the input; Pebble owns it, so each result is a copy
	at     int    // offset of the next byte
	failed bool
}

// CBOR's major types, and the encodings of its simple values.
const (
	cborUint  = 0
	cborBytes = 2
	cborText  = 3
	cborArray = 4

	cborFalse = 0xf4
	cborTrue  = 0xf5
	cborNull  = 0xf6
)

// expect marks the reader as failed unless ok is true.
func (r *rowReader) expect(ok bool) { r.failed = r.failed || !ok }

// consume skips the next byte if it is b, and reports whether it did.
func (r *rowReader) consume(b byte) bool {
	is := r.at < len(r.raw) && r.raw[r.at] == b
	if is {
		r.at++
	}
	return is
}

// take advances by n bytes, and returns their offsets.
func (r *rowReader) take(n uint64) (from, to int) {
	r.expect(n <= uint64(len(r.raw)-r.at))
	if r.failed {
		return 0, 0
	}
	r.at += int(n)
	return r.at - int(n), r.at
}

// head reads the head of a data item (RFC 8949, section 3) and returns its argument: a value or a length. It fails if
// the item has a different major type, or if the argument exceeds limit.
func (r *rowReader) head(major byte, limit uint64) (n uint64) {
	at, _ := r.take(1)
	if r.failed {
		return 0
	}

	// The low 5 bits are the argument itself if below 24. From 24 to 27, it follows in 1, 2, 4 or 8 bytes.
	n = uint64(r.raw[at] & 31)
	r.expect(r.raw[at]>>5 == major && n < 28)
	if n >= 24 {
		from, to := r.take(1 << (n - 24))
		n = 0
		for _, b := range r.raw[from:to] {
			n = n<<8 | uint64(b)
		}
	}

	r.expect(n <= limit)
	if r.failed {
		return 0
	}
	return n
}

// fields reads the head of an array that must have exactly n elements.
func (r *rowReader) fields(n uint64) { r.expect(r.head(cborArray, n) == n) }

func (r *rowReader) uint() uint64          { return r.head(cborUint, math.MaxUint64) }
func (r *rowReader) uint8() uint8          { return uint8(r.head(cborUint, math.MaxUint8)) }
func (r *rowReader) uint32() uint32        { return uint32(r.head(cborUint, math.MaxUint32)) }
func (r *rowReader) int() int64            { return int64(r.head(cborUint, math.MaxInt64)) }
func (r *rowReader) time() registry.Millis { return registry.Millis(r.int()) }

func (r *rowReader) bool() bool {
	is := r.consume(cborTrue)
	r.expect(is || r.consume(cborFalse))
	return is
}

func (r *rowReader) bytes() []byte {
	if r.consume(cborNull) {
		return nil
	}
	from, to := r.take(r.head(cborBytes, maxRow))
	return bytes.Clone(r.raw[from:to])
}

func readText[T ~string](r *rowReader) T {
	from, to := r.take(r.head(cborText, maxRow))
	r.expect(utf8.Valid(r.raw[from:to]))
	return T(r.raw[from:to])
}

// longestList limits the length of a list, and so the allocation for it. Longer lists are left to the library.
const longestList = 1 << 10

// readList reads a slice field, which is null if the slice is nil.
func readList[T any](r *rowReader, read func(*rowReader) T) []T {
	if r.consume(cborNull) {
		return nil
	}
	list := make([]T, r.head(cborArray, longestList))
	for i := range list {
		list[i] = read(r)
	}
	return list
}

// readOptional reads a pointer field, which is null if the pointer is nil.
func readOptional[T any](r *rowReader, read func(*rowReader) T) *T {
	if r.consume(cborNull) {
		return nil
	}
	return new(read(r))
}
