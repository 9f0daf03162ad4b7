package maintenance

import "sync"

// The Raft log is stored in a Bolt file. Truncating the log frees pages in that file, and Bolt writes its whole list of free pages
// with every append.
const (
	freeBytesPerListByte = 512 // a page of 4 KiB takes 8 bytes in the list

	harmlessFreeBytes = 4 << 20   // ordinary trimming leaves less
	maxFreeBytes      = 128 << 20 // a file with more is rewritten at once
)

// freelistCost adds up what a long freelist costs. It is safe for concurrent use.
type freelistCost struct {
	mu      sync.Mutex
	appends uint64 // at the previous call
	wasted  int64  // bytes of freelists that were written since the list became long
}

// isRewriteDue reports whether the freelist has cost as many written bytes as a new file would. Bulk writes use the free pages up
// before that, and single writes do not. appends counts all appends so far.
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
