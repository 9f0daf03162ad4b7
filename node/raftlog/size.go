package raftlog

import "sync"

// sizeEstimate tracks the approximate size of the Raft log's entries, so that the log can be truncated to a size in bytes. It
// keeps a running total of the bytes appended, and samples that total periodically. The size of the entries after a sample is the
// current total minus the sample's total.
//
// Entries that this process writes are sized with boltCost. The entries found at startup are assumed to share the file's size
// evenly.
type sizeEstimate struct {
	mu sync.Mutex
	// samples is in ascending order. The first sample lies just before the log's first entry.
	samples []sample
	last    uint64 // index of the last entry
	total   int64  // the total bytes ever appended, including those since deleted
}

// A sample holds the running total, in bytes, just after the entry at index was appended.
type sample struct {
	index uint64
	bytes int64
}

// sampleEvery is the distance between two samples, in bytes. The log is truncated only at a sample's index, so a truncated log
// may be up to sampleEvery bytes smaller than its size limit.
const sampleEvery = 256 << 10

// The method start resets the estimate for a log that holds the entries first..last. The size argument is the file's size in
// bytes.
func (s *sizeEstimate) start(first, last uint64, size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.samples = nil
	s.last = last
	s.total = 0
	if first == 0 { // the log is empty
		s.samples = []sample{{index: last}}
		return
	}

	// Divide the entries and the file's size into equal steps of about sampleEvery bytes, with a sample after each step.
	s.samples = []sample{{index: first - 1}}
	steps := max(size/sampleEvery, 1)
	for i := range steps {
		entries := uint64(float64(last-first+1) * float64(i+1) / float64(steps))
		s.samples = append(s.samples, sample{index: first - 1 + entries, bytes: size / steps * (i + 1)})
	}
	s.total = s.samples[len(s.samples)-1].bytes
}

// boltCost is how many bytes an entry with n bytes of data takes in Bolt's file. When entries are written in ascending order,
// Bolt splits a leaf at half a page, but keeps at least two entries in each leaf. The size of a leaf is rounded up to whole
// pages. Because pages are only partly filled, small entries take up to three times their size.
func boltCost(n int) int64 {
	const (
		page     = 4096 // bytes of a Bolt page
		header   = 16   // bytes of a page's header
		overhead = 100  // approximate bytes per entry for its key and its other fields
	)

	size := n + overhead
	entriesPerLeaf := max(2, (page/2-header)/size)
	pagesPerLeaf := (header + entriesPerLeaf*size + page - 1) / page // rounded up
	return int64(pagesPerLeaf * page / entriesPerLeaf)
}

// The method stored records an append, given the index of its last entry and its size.
func (s *sizeEstimate) stored(last uint64, bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = last
	s.total += bytes
	if s.total-s.samples[len(s.samples)-1].bytes >= sampleEvery {
		s.samples = append(s.samples, sample{last, s.total})
	}
}

// The method removed records the deletion of the entries up to and including index. Deleted suffixes are not subtracted: they are
// rare, and an estimate that is too high does no harm.
func (s *sizeEstimate) removed(index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.samples) > 1 && s.samples[1].index <= index {
		s.samples = s.samples[1:]
	}
}

// retained returns how many bytes the log holds.
func (s *sizeEstimate) retained() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total - s.samples[0].bytes
}

// The method after returns the size in bytes of the entries that follow index.
func (s *sizeEstimate) after(index uint64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	before := s.samples[0].bytes
	for _, m := range s.samples {
		if m.index <= index {
			before = m.bytes
		}
	}
	return s.total - before
}

// trailing returns how many of the last entries fit into limit bytes. The result is at least 1.
func (s *sizeEstimate) trailing(limit int64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.samples {
		if s.total-m.bytes <= limit {
			return max(s.last-min(m.index, s.last), 1)
		}
	}
	return 1
}
