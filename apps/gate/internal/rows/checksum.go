package rows

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/fxamacker/cbor/v2"
)

// This file encodes and decodes rows as CBOR, and protects the rows that control access with a checksum.

// checksumMember is the encoded start of the last member in a checksummed row's CBOR map. The member is named "~crc". It holds
// the CRC-32C of the row's key and of all preceding bytes. A row without a checksum can be valid, because an earlier release
// ignores the member and drops it when rewriting the row.
//
// The member is found by its position at the end of the row, not by decoding. A flipped bit therefore has one of two effects. A
// flip in the data or the CRC fails the checksum. A flip in checksumMember itself makes the row look as if it had no checksum,
// but leaves the data intact. No text field can imitate the bytes of checksumMember, because they are not valid UTF-8.
const checksumMember = "\x64~crc\x81\x44" // CBOR for the name, then an array header and a 4-byte string header

// checksummed is implemented by the row types that get a checksum. Such a type must be a struct with fewer than 23 fields,
// so that the first byte of its encoding holds the number of members.
type checksummed interface {
	// validUnchecked reports whether a row without a checksum can be trusted.
	validUnchecked(value []byte) bool
}

// failsClosed is implemented by row types that decode without an error even if damaged, so that one damaged row does not block
// other work. FailClosed turns the partly decoded value into one that allows nothing.
type failsClosed interface{ FailClosed() }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func rowSum(key string, value []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte(key), castagnoli), castagnoli, value)
}

// HasChecksum reports whether an encoded row ends with a checksum. It does not verify the checksum.
func HasChecksum(rowValue []byte) bool {
	return len(rowValue) > crc32.Size && bytes.HasSuffix(rowValue[:len(rowValue)-crc32.Size], []byte(checksumMember))
}

// Decode implements storage.Codec. A damaged row is an error, unless v has a FailClosed method. FailClosed replaces v with a
// value that allows nothing, such as a revoked grant, and the transaction continues.
func (d *cachingCodec) Decode(key string, value []byte, v any) error {
	err := DecodeRow(key, value, v)
	if row, ok := v.(failsClosed); ok && err != nil {
		d.logDamaged(key, err)
		row.FailClosed()
	} else if err != nil {
		return fmt.Errorf("a row of the store with the key prefix %.2s is damaged: %w", key, err)
	}
	return nil
}

// Encode implements storage.Codec. It appends a checksum if v is checksummed.
func (*cachingCodec) Encode(key string, v any) ([]byte, error) {
	value, err := cbor.Marshal(v)
	if _, ok := v.(checksummed); !ok || err != nil {
		return value, err
	}

	value[0]++ // the first byte holds the number of the map's members
	value = append(value, checksumMember...)
	return binary.BigEndian.AppendUint32(value, rowSum(key, value)), nil
}

// DecodeRow decodes a row into the value that "into" points to. It returns an error if the row is damaged.
func DecodeRow(key string, value []byte, into any) error {
	if raw, ok := into.(*RawValue); ok {
		*raw = bytes.Clone(value)
		return nil
	}

	err := cbor.Unmarshal(value, into)
	row, ok := into.(checksummed)
	switch end := len(value) - crc32.Size; {
	case !ok || err != nil:
		return err
	case !HasChecksum(value):
		if !row.validUnchecked(value) {
			return errors.New("the stored row has no checksum, and a required field is missing")
		}
	case binary.BigEndian.Uint32(value[end:]) != rowSum(key, value[:end]):
		return errors.New("the stored row's checksum is wrong")
	}
	return nil
}
