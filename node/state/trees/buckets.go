package trees

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// This file loads the Merkle map at startup. Only the top of the map is kept in memory. The subtrees below the top are called
// buckets, and the top is rebuilt from their stored hashes.

// A bucket holds the name and the root hash of a small subtree at the bottom of the Merkle map.
type bucket struct {
	name []byte
	hash merkle.Hash
}

// bucketBatchSize is the number of buckets in one message from the reading goroutine to the hashing goroutine.
const bucketBatchSize = 1024

// loadMap builds the top of the map from the stored buckets. Reading and hashing take about equally long, so they run
// in separate goroutines.
func loadMap(r pebble.Reader, size int64) (m merkle.Map, err error) {
	read := make(chan []bucket, 8)
	hashed := make(chan error, 1)
	go func() {
		var err error
		m, err = merkle.LoadMap(size, bucketIterator(read))
		for range read { // if LoadMap failed early, drain the channel so that the sender can finish
		}
		hashed <- err
	}()

	err = readBuckets(r, read)
	hashErr := <-hashed
	if err != nil {
		return m, err
	}
	return m, hashErr
}

// readBuckets sends all buckets in the order of their names, and closes the channel.
func readBuckets(r pebble.Reader, to chan<- []bucket) (err error) {
	defer close(to)
	it, err := r.NewIter(bounds(spaceBucket))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()

	for it.First(); it.Valid(); {
		batch := make([]bucket, 0, bucketBatchSize)
		names := make([]byte, 0, 4*bucketBatchSize) // one allocation for the names of the whole batch
		for ; it.Valid() && len(batch) < bucketBatchSize; it.Next() {
			name := it.Key()[2:] // skip the two-byte key prefix
			hash := it.Value()
			if len(hash) != len(merkle.Hash{}) {
				return fmt.Errorf("the stored Merkle map is invalid: bucket %x has a hash of %d bytes", name, len(hash))
			}
			names = append(names, name...)
			batch = append(batch, bucket{names[len(names)-len(name):], merkle.Hash(hash)})
		}
		to <- batch
	}
	return nil
}

// bucketIterator adapts the channel to the iterator that merkle.LoadMap expects. A nil name marks the end.
func bucketIterator(from <-chan []bucket) func() ([]byte, merkle.Hash, error) {
	var left []bucket
	return func() ([]byte, merkle.Hash, error) {
		if len(left) == 0 {
			left = <-from
			if left == nil {
				return nil, merkle.Hash{}, nil
			}
		}
		b := left[0]
		left = left[1:]
		return b.name, b.hash, nil
	}
}
