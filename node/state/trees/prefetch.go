package trees

import (
	"bytes"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/registry/merkle"
)

// This file prefetches the rows that a map update needs: every bucket that contains a changed subject. Seeking to a bucket loads
// a block from each Pebble level, which means waiting for the disk if the state is larger than memory. Each bucket is therefore
// read only once, and buckets are read in parallel.

// These constants limit how many goroutines prefetch starts. Each one reads at least minBucketsPerReader buckets.
const (
	maxReaders          = 32
	minBucketsPerReader = 32
)

// keyRange is an inclusive range of map keys.
type keyRange struct{ first, last merkle.Key }

type keyedRow struct {
	key merkle.Key
	row merkle.Row
}

// prefetchedRows holds the rows of some buckets in key order. It implements merkle.Rows, but only for those buckets.
type prefetchedRows struct {
	rows []keyedRow
	next int
}

// prefetch reads each bucket of m that contains the subject of a leaf in bySubject. The leaves must be sorted by subject.
func prefetch(r pebble.Reader, m merkle.Map, bySubject []merkle.Leaf) (*prefetchedRows, error) {
	buckets := make([]keyRange, len(bySubject))
	for i, leaf := range bySubject {
		buckets[i].first, buckets[i].last = m.BucketKeyRange(leaf.Subject())
	}
	buckets = slices.Compact(buckets)

	perReader := max(minBucketsPerReader, len(buckets)/maxReaders+1)
	shares := slices.Collect(slices.Chunk(buckets, perReader))
	found := make([][]keyedRow, len(shares))

	var readers errgroup.Group
	for i, share := range shares {
		readers.Go(func() (err error) {
			found[i], err = readRanges(r, share)
			return err
		})
	}
	if err := readers.Wait(); err != nil {
		return nil, err
	}
	return &prefetchedRows{rows: slices.Concat(found...)}, nil
}

// readRanges returns copies of all rows in the ranges.
func readRanges(r pebble.Reader, ranges []keyRange) ([]keyedRow, error) {
	rows, err := openRows(r)
	if err != nil {
		return nil, err
	}

	const usualBucket = 12 // rows per bucket
	found := make([]keyedRow, 0, usualBucket*len(ranges))
	for _, keys := range ranges {
		key, row, err := rows.Seek(keys.first)
		for err == nil && row != nil && bytes.Compare(key[:], keys.last[:]) <= 0 {
			found = append(found, keyedRow{key, slices.Clone(row)})
			key, row, err = rows.Next()
		}
		if err != nil {
			_ = rows.close() // ignore the result, which is the same error as err
			return nil, err
		}
	}
	return found, rows.close()
}

// The method row returns the row of a subject, or nil if the subject has none.
func (p *prefetchedRows) row(subject merkle.Key) merkle.Row {
	i, found := p.search(subject)
	if !found {
		return nil
	}
	return p.rows[i].row
}

func (p *prefetchedRows) Seek(k merkle.Key) (merkle.Key, merkle.Row, error) {
	p.next, _ = p.search(k)
	return p.Next()
}

func (p *prefetchedRows) Next() (merkle.Key, merkle.Row, error) {
	if p.next == len(p.rows) {
		return merkle.Key{}, nil, nil
	}
	current := p.rows[p.next]
	p.next++
	return current.key, current.row, nil
}

func (p *prefetchedRows) search(k merkle.Key) (index int, found bool) {
	return slices.BinarySearchFunc(p.rows, k, func(r keyedRow, k merkle.Key) int { return bytes.Compare(r.key[:], k[:]) })
}
