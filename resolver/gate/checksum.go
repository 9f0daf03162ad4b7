package gate

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/fxamacker/cbor/v2"
)

// A row that decides about access ends in a checksum: a last member "~crc" with the CRC-32C of the key and of all
// bytes before it. An earlier release ignores that member, and drops it when it writes the row.
//
// The member is found by its position and not by decoding. So a flipped bit either fails the checksum, or lies in
// checksumMember and leaves the other members as they were. No text can imitate it, because it is not UTF-8.
const checksumMember = "\x64~crc\x81\x44" // the name, and an array with one string of four bytes

// checksummed is the type of such a row. It must be a struct with fewer than 23 fields.
type checksummed interface {
	// validUnchecked reports whether a row without a checksum can be believed.
	validUnchecked(value []byte) bool
}

// failsClosed is the type of a row whose damage is no error, so that it stops nothing else. failClosed turns what
// could be decoded into a value that allows nothing.
type failsClosed interface{ failClosed() }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func rowSum(key string, value []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte(key), castagnoli), castagnoli, value)
}

func hasChecksum(value []byte) bool {
	return len(value) > 4 && bytes.HasSuffix(value[:len(value)-4], []byte(checksumMember))
}

func encodeRow(key string, v any) ([]byte, error) {
	value, err := cbor.Marshal(v)
	if _, ok := v.(checksummed); !ok || err != nil {
		return value, err
	}
	value[0]++ // the number of members
	value = append(value, checksumMember...)
	return binary.BigEndian.AppendUint32(value, rowSum(key, value)), nil
}

// decodeRow returns an error if the row is damaged.
func decodeRow(key string, value []byte, v any) error {
	if raw, ok := v.(*anyValue); ok {
		*raw = bytes.Clone(value)
		return nil
	}
	err := cbor.Unmarshal(value, v)
	row, ok := v.(checksummed)
	switch end := len(value) - 4; {
	case !ok || err != nil:
		return err
	case !hasChecksum(value):
		if !row.validUnchecked(value) {
			return errors.New("the stored row has no checksum, and a required field is missing")
		}
	case binary.BigEndian.Uint32(value[end:]) != rowSum(key, value[:end]):
		return errors.New("the stored row's checksum is wrong")
	}
	return nil
}
