package state

import (
	"bytes"
	"math"
	"unicode/utf8"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Each look-up decodes a recordRow, and the CBOR library's reflection took a tenth of its time. This file reads that
// one row directly. It takes only what encodeRow writes, and leaves all else, and every error, to the library.

// readRecordRow reports whether it has set row to what the library would decode.
func readRecordRow(value []byte, row *recordRow) bool {
	c := &rowReader{raw: bytes.Clone(value), text: string(value)}
	c.fields(8)
	read := recordRow{Lineage: readLineage(c), Position: c.uint(), Rotation: readList(c, readText[jws.Multikey]),
		Keys: readList(c, readKey), Op: readOptional(c, readOperation), Strands: readList(c, readStrand), Kept: c.uint(),
		Standing: readOptional(c, readStanding)}
	if c.failed || c.at != len(value) {
		return false
	}
	*row = read
	return true
}

func readLineage(c *rowReader) lineageRow {
	c.fields(9)
	return lineageRow{Kind: c.uint8(), Status: c.uint8(), Head: c.bytes(), Seq: c.uint(), Created: c.time(), Updated: c.time(),
		RecordSeq: c.uint(), Stack: readList(c, readStack), Recent: readList(c, readRecent)}
}

func readStack(c *rowReader) stackRow {
	c.fields(8)
	return stackRow{Op: c.bytes(), Act: c.uint8(), Seq: c.uint(), Time: c.time(), Signer: readText[jws.Multikey](c),
		Base: c.uint(), Strong: c.bool(), First: readText[jws.Multikey](c)}
}

func readRecent(c *rowReader) recentRow {
	c.fields(2)
	return recentRow{Time: c.time(), Act: c.uint8()}
}

func readKey(c *rowReader) keyRow {
	c.fields(4)
	return keyRow{ID: readText[string](c), Key: readText[jws.Multikey](c), Use: readList(c, readText[registry.Use]),
		Retired: readOptional(c, (*rowReader).int)}
}

func readOperation(c *rowReader) (o operationRow) {
	c.fields(5)
	c.fields(3)
	o = operationRow{Message: messageRow{Header: c.bytes(), Payload: c.bytes(), Signature: c.bytes()},
		Position: c.uint(), Time: c.time()}
	c.fields(2)
	o.Record, o.Undone = [2]uint32{c.uint32(), c.uint32()}, c.bool()
	return o
}

func readStrand(c *rowReader) strandRow {
	c.fields(3)
	return strandRow{Plain: c.bytes(), Strand: readStrandValue(c), Accepted: readOptional(c, readAccepted)}
}

func readStrandValue(c *rowReader) strandValue {
	c.fields(6)
	return strandValue{ID: readText[string](c), Provider: readText[registry.ID](c), Path: readText[string](c),
		Visibility: readText[registry.Visibility](c), Class: readList(c, readText[string]), Tags: readList(c, readText[string])}
}

func readAccepted(c *rowReader) acceptedRow {
	c.fields(4)
	return acceptedRow{Accepted: c.bool(), Iat: c.int(), Time: c.time(), Count: c.uint()}
}

func readStanding(c *rowReader) standingRow {
	c.fields(8)
	return standingRow{Status: readText[registry.OrgStatus](c), Epoch: c.uint(), Iat: c.int(), Reason: readText[string](c),
		Seq: c.uint(), Standing: readText[registry.OrgStatus](c), Since: c.time(), Count: c.uint()}
}

// rowReader reads items of CBOR (RFC 8949). What it returns shares the memory of raw and text, which have the same
// content. Once it has failed, what it returns has no meaning.
type rowReader struct {
	raw    []byte
	text   string
	at     int
	failed bool
}

// The major types, and the simple values.
const (
	cborUint, cborBytes, cborText, cborArray = 0, 2, 3, 4
	cborFalse, cborTrue, cborNull            = 0xf4, 0xf5, 0xf6
)

func (c *rowReader) expect(ok bool) { c.failed = c.failed || !ok }

// skips takes the next byte if it is b.
func (c *rowReader) skips(b byte) bool {
	is := c.at < len(c.raw) && c.raw[c.at] == b
	if is {
		c.at++
	}
	return is
}

// take returns where the next n bytes begin and end.
func (c *rowReader) take(n uint64) (from, to int) {
	c.expect(n <= uint64(len(c.raw)-c.at))
	if c.failed {
		return 0, 0
	}
	c.at += int(n)
	return c.at - int(n), c.at
}

// head returns the argument of an item of this major type, which may be at most most.
func (c *rowReader) head(major byte, most uint64) (n uint64) {
	at, _ := c.take(1)
	if c.failed {
		return 0
	}
	n = uint64(c.raw[at] & 31)
	c.expect(c.raw[at]>>5 == major && n < 28)
	if n >= 24 {
		from, to := c.take(1 << (n - 24))
		n = 0
		for _, b := range c.raw[from:to] {
			n = n<<8 | uint64(b)
		}
	}
	c.expect(n <= most)
	if c.failed {
		return 0
	}
	return n
}

func (c *rowReader) fields(n uint64)       { c.expect(c.head(cborArray, n) == n) }
func (c *rowReader) uint() uint64          { return c.head(cborUint, math.MaxUint64) }
func (c *rowReader) uint8() uint8          { return uint8(c.head(cborUint, math.MaxUint8)) }
func (c *rowReader) uint32() uint32        { return uint32(c.head(cborUint, math.MaxUint32)) }
func (c *rowReader) int() int64            { return int64(c.head(cborUint, math.MaxInt64)) }
func (c *rowReader) time() registry.Millis { return registry.Millis(c.int()) }

func (c *rowReader) bool() bool {
	is := c.skips(cborTrue)
	c.expect(is || c.skips(cborFalse))
	return is
}

func (c *rowReader) bytes() []byte {
	if c.skips(cborNull) {
		return nil
	}
	from, to := c.take(c.head(cborBytes, maxRow))
	return c.raw[from:to:to]
}

func readText[T ~string](c *rowReader) T {
	from, to := c.take(c.head(cborText, maxRow))
	c.expect(utf8.ValidString(c.text[from:to]))
	return T(c.text[from:to])
}

// longestList is far above the lists of usual rows.
const longestList = 1 << 10

func readList[T any](c *rowReader, read func(*rowReader) T) []T {
	if c.skips(cborNull) {
		return nil
	}
	list := make([]T, c.head(cborArray, longestList))
	for i := range list {
		list[i] = read(c)
	}
	return list
}

func readOptional[T any](c *rowReader, read func(*rowReader) T) *T {
	if c.skips(cborNull) {
		return nil
	}
	return new(read(c))
}
