package resolver

import (
	"sync"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// historyCache keeps in memory the verified log entries (histories) of countries' policies and of organisations. The proofs of
// many passports need the same ones, so each is fetched once, and later requests ask only for new entries.
type historyCache struct {
	mu       sync.RWMutex
	subjects map[merkle.Key]cachedHistory
	entries  uint64 // total over all histories
}

type cachedHistory struct {
	*proof.Subject              // its method From returns the number of entries
	epoch          uint64       // restore epoch of the log that proved the history
	signers        *proof.Trust // the keys that it was verified with
}

// maxCachedEntries limits the historyCache. An entry takes about 4 KB.
const maxCachedEntries = 20_000

func (h *historyCache) get(k merkle.Key) cachedHistory {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.subjects[k]
}

// put adds or replaces a history. If the cache is over its limit, put empties it first.
func (h *historyCache) put(s cachedHistory) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.entries -= h.subjects[s.Key].From()
	if h.subjects == nil || h.entries > maxCachedEntries {
		h.subjects = map[merkle.Key]cachedHistory{}
		h.entries = 0
	}

	h.subjects[s.Key] = s
	h.entries += s.From()
}
