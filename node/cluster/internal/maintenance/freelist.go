package maintenance

import "sync"

// The Raft log is stored in a Bolt file. Truncating the log frees pages in that file, and Bolt writes its whole list of free pages
// with every append.
const (
	freeBytesPerListByte = 512 // each free 4 KiB page takes 8 bytes in the freelist

	harmlessFreeBytes = 4 << 20   // ordinary trimming frees less than this
	maxFreeBytes      = 128 << 20 // a file with more free bytes is rewritten at once
)

// freelistCost accumulates the extra bytes written because of a long freelist. It is safe for concurrent use.
type freelistCost struct {
	mu      sync.Mutex
	appends uint64 // total number of appends at the previous call of isRewriteDue
	wasted  int64  // freelist bytes written since the list became long
}

// isRewriteDue reports whether writing the freelist has cost as many bytes as rewriting the file would. That happens only under
// light load: under heavy load, Bolt reuses the free pages before the cost gets that high. The first argument is the total number
// of appends so far.
func (f *freelistCost) isRewriteDue(appends uint64, freeBytes, logBytes int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.wasted += int64(appends-f.appends) * (freeBytes / freeBytesPerListByte)
	f.appends = appends
	if freeBytes <= harmlessFreeBytes {
		f.wasted = 0
	}

	due := f.wasted > logBytes || freeBytes > maxFreeBytes
	if due {
		f.wasted = 0
	}
	return due
}
