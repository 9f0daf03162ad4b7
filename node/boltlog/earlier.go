package boltlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/fxamacker/cbor/v2"
	"go.etcd.io/bbolt"
)

// Earlier releases use the same buckets and the same encoding of entries, and keep each value under its own
// key. They write no freelist. So Bolt's first pages, which have checksums, tell whether one of them wrote
// last, also if an operator went back to it for a while.

// earlierRecord makes the record of a file that an earlier release wrote last.
func earlierRecord(tx *bbolt.Tx) (*record, error) {
	logs := tx.Bucket(bucketLogs).Cursor()
	values := tx.Bucket(bucketValues).Cursor()
	first, _ := logs.First()
	last, _ := logs.Last()
	held := bounds{indexOf(first), indexOf(last)}
	r := &record{Sealed: held.last + 1, Values: make(map[cbor.ByteString][]byte)}

	// Collect the values, and compute their checksum as the summary defines it.
	var account []byte
	var sum uint32
	for key, value := values.First(); key != nil; key, value = values.Next() {
		if string(key) == keyAccount {
			account = value
			continue
		}
		for _, part := range [][]byte{binary.BigEndian.AppendUint32(nil, uint32(len(key))), key, value} {
			sum = crc32.Update(sum, castagnoli, part)
		}
		if string(key) != keyRecord {
			r.Values[cbor.ByteString(key)] = bytes.Clone(value)
		}
	}
	if account == nil {
		return r, nil
	}
	account, ok := withoutChecksum(account)
	if !ok || len(account) != accountSize {
		return nil, errors.New("the checksum of the Raft log file's metadata does not match")
	}
	transaction := binary.BigEndian.Uint64(account[0:])
	want := bounds{first: binary.BigEndian.Uint64(account[8:]), last: binary.BigEndian.Uint64(account[16:])}
	sealed := binary.BigEndian.Uint64(account[24:])
	wantSum := binary.BigEndian.Uint32(account[32:])

	if transaction != uint64(tx.ID()) { // the summary is stale: an even older release has written since
		return r, nil
	}
	if wantSum != sum {
		return nil, errValues
	}
	r.Sealed = sealed
	return r, held.expect(want)
}

// Release 2f6334b writes an account in each transaction, big-endian: the number of the transaction, the first
// and the last index, and record.Sealed (8 bytes each), then a checksum of the other values (4 bytes). The
// account's own checksum follows. Release 2bd6f12 writes no checksums at all.
const (
	keyAccount  = "Account"
	accountSize = 4*8 + 4
)

func indexOf(key []byte) uint64 {
	if len(key) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(key)
}

// takeOver writes the record r into a file that is new, or that an earlier release wrote last. It writes no
// freelist: after a crash before its commit, a freelist would make an outdated record count.
func takeOver(path string, o bbolt.Options, r *record) error {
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
		if err := values.Delete([]byte(keyAccount)); err != nil {
			return err
		}
		return values.Put([]byte(keyRecord), b)
	})
	return errors.Join(err, db.Close())
}
