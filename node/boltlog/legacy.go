package boltlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/fxamacker/cbor/v2"
	"go.etcd.io/bbolt"
)

// This file migrates Raft log files from earlier releases. This release keeps Raft's stable-store values (term and vote) together
// in one checksummed metadata record. Earlier releases use the same buckets and the same encoding of entries, but store each
// value only under its own key. Some of those releases also store a summary, which is described at keySummary.
//
// If an operator downgrades and upgrades again, the record in the file is stale. Bolt's freelist reveals that case: this release
// always writes a freelist, and earlier releases never do. A file without a freelist is therefore migrated, even if it has a
// record.

// legacyRecord builds the metadata record for a file that was last written by an earlier release. If the file has an up-to-date
// summary, legacyRecord verifies the log's bounds and the values against that summary.
func legacyRecord(tx *bbolt.Tx) (*record, error) {
	logs := tx.Bucket(bucketLogs).Cursor()
	values := tx.Bucket(bucketValues).Cursor()
	first, _ := logs.First()
	last, _ := logs.Last()
	actual := bounds{indexOf(first), indexOf(last)}
	r := &record{
		ChecksumsFrom: actual.last + 1, // unless the summary says otherwise, no existing entry needs a checksum
		Values:        make(map[cbor.ByteString][]byte),
	}

	// Collect the values, and compute their checksum as the summary defines it.
	var summary []byte
	var sum uint32
	for key, value := values.First(); key != nil; key, value = values.Next() {
		if string(key) == keySummary {
			summary = value
			continue
		}
		for _, part := range [][]byte{binary.BigEndian.AppendUint32(nil, uint32(len(key))), key, value} {
			sum = crc32.Update(sum, castagnoli, part)
		}
		if string(key) != keyRecord {
			r.Values[cbor.ByteString(key)] = bytes.Clone(value)
		}
	}
	if summary == nil {
		return r, nil
	}

	summary, ok := withoutChecksum(summary)
	if !ok || len(summary) != summarySize {
		return nil, errors.New("the checksum of the Raft log file's metadata does not match")
	}
	transaction := binary.BigEndian.Uint64(summary[0:])
	want := bounds{first: binary.BigEndian.Uint64(summary[8:]), last: binary.BigEndian.Uint64(summary[16:])}
	checksumsFrom := binary.BigEndian.Uint64(summary[24:])
	wantSum := binary.BigEndian.Uint32(summary[32:])

	// The summary is stale if the file was last written by a release that keeps no summaries.
	if transaction != uint64(tx.ID()) {
		return r, nil
	}
	if wantSum != sum {
		return nil, errValues
	}
	r.ChecksumsFrom = checksumsFrom
	return r, actual.expect(want)
}

// Release 0.2.0 writes a summary of the file in each transaction. The summary begins with four big-endian numbers of 8 bytes
// each: the transaction ID, the first index, the last index and record.ChecksumsFrom. A 4-byte checksum of the other stable-store
// values follows, and then the summary's own checksum. Release 0.1.0 writes no checksums at all.
const (
	keySummary  = "Account"
	summarySize = 4*8 + 4
)

// indexOf decodes the key of a log entry. It returns 0 for a nil key, which an empty bucket yields.
func indexOf(key []byte) uint64 {
	if len(key) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(key)
}

// migrate writes the record r into a file that is new, or was last written by an earlier release. It must not write a freelist.
// If the process crashed after writing a freelist but before committing r, the file's old record would look current.
func migrate(path string, o bbolt.Options, r *record) error {
	b, err := r.encode()
	if err != nil {
		return err
	}

	o.NoFreelistSync = true
	db, err := bbolt.Open(path, 0o600, &o)
	if err != nil {
		return err
	}

	err = db.Update(func(tx *bbolt.Tx) error {
		if _, err := tx.CreateBucketIfNotExists(bucketLogs); err != nil {
			return err
		}
		values, err := tx.CreateBucketIfNotExists(bucketValues)
		if err != nil {
			return err
		}
		if err := values.Delete([]byte(keySummary)); err != nil {
			return err
		}
		return values.Put([]byte(keyRecord), b)
	})
	return errors.Join(err, db.Close())
}
