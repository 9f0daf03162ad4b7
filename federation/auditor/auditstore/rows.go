package auditstore

// This file defines the row format. The number after a field is its size in bytes. Integers are big-endian.
//
//	key                          value
//	b ‖ name of a bucket         hash of the bucket (see merkle.SaveBucketFunc)
//	h                            the head: version 1 ‖ fixedHead ‖ commitments of the policies, 32 bytes each
//	r                            LeafCheckProgress
//	s ‖ subject 32               opening 41 ‖ audit.SubjectState 14
//	t ‖ level 1 ‖ index 8        hashes of a tile of the log, from level 1 on
//
// Except for bucket hashes, each value ends in a CRC-32C of key and value. Pebble's own checksums cover only its files, and no
// Merkle hash covers a SubjectState. The buckets are checked against the root in the head.

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
)

const (
	bucketPrefix  = 'b'
	subjectPrefix = 's'
	tilePrefix    = 't'

	// formatVersion must be incremented whenever the row format or audit.SubjectState changes. A release with a different version
	// then rebuilds the state.
	formatVersion = 1
)

var (
	headKey    = []byte{'h'}
	recheckKey = []byte{'r'}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

func subjectKey(k merkle.Key) []byte { return append([]byte{subjectPrefix}, k[:]...) }

func tileKey(level int, index int64) []byte {
	return binary.BigEndian.AppendUint64([]byte{tilePrefix, byte(level)}, uint64(index))
}

// rowsWith returns iterator options that select all keys with the given prefix.
func rowsWith(prefix byte) *pebble.IterOptions {
	return &pebble.IterOptions{LowerBound: []byte{prefix}, UpperBound: []byte{prefix + 1}}
}

func checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, value)
}

// The function put adds a row and its checksum to the batch. It appends the checksum to the "value" slice, and so may write to
// that slice's backing array.
func put(batch *pebble.Batch, key, value []byte) {
	value = binary.BigEndian.AppendUint32(value, checksum(key, value))
	_ = batch.Set(key, value, nil) // only an indexed batch can fail
}

// The function verified checks the checksum of a stored row, and returns the value without the checksum.
func verified(key, stored []byte) ([]byte, error) {
	end := len(stored) - crc32.Size
	if end < 0 || binary.BigEndian.Uint32(stored[end:]) != checksum(key, stored[:end]) {
		return nil, damaged("the row %x has a wrong checksum", key)
	}
	return stored[:end], nil
}

// get returns the value of a checksummed row, or nil if the row does not exist.
func (d *database) get(key []byte) ([]byte, error) {
	if err := d.open(); err != nil {
		return nil, err
	}
	stored, closer, err := d.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, d.classify(err)
	}
	defer closer.Close()

	value, err := verified(key, stored)
	return bytes.Clone(value), err
}

// fixedHead is the part of the head that has a fixed size.
type fixedHead struct {
	Size, Subjects   int64
	LogRoot, MapRoot merkle.Hash
	Purpose          [32]byte
	Last, Seal       [merkle.LeafSize]byte // zeros if there is no such leaf
}

func encodeHead(h LogPosition) []byte {
	fixed := fixedHead{
		Size: h.Size, Subjects: h.Subjects, LogRoot: h.LogRoot, MapRoot: h.mapRoot, Purpose: h.Purpose,
		Last: [merkle.LeafSize]byte(h.Last.Bytes()), Seal: [merkle.LeafSize]byte(h.Seal.Bytes()),
	}
	value, _ := binary.Append([]byte{formatVersion}, binary.BigEndian, fixed) // fails only for a type without a fixed size
	for _, commitment := range h.Policies {
		value = append(value, commitment[:]...)
	}
	return value
}

func decodeHead(value []byte) (LogPosition, error) {
	if len(value) == 0 || value[0] != formatVersion {
		return LogPosition{}, damaged("it has the format of another release")
	}
	var fixed fixedHead
	n, err := binary.Decode(value[1:], binary.BigEndian, &fixed)
	if err != nil {
		return LogPosition{}, damaged("its head is truncated")
	}

	at := audit.Position{Size: fixed.Size}
	at.Last, _ = merkle.ParseLeaf(fixed.Last[:]) // zeros give the zero Leaf
	at.Seal, _ = merkle.ParseLeaf(fixed.Seal[:])
	for rest := value[1+n:]; len(rest) >= 32; rest = rest[32:] {
		at.Policies = append(at.Policies, [32]byte(rest))
	}
	return LogPosition{Position: at, LogRoot: fixed.LogRoot, Purpose: fixed.Purpose, Subjects: fixed.Subjects, mapRoot: fixed.MapRoot}, nil
}
