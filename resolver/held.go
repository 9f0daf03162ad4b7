package resolver

import (
	"sync"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// held has the whole histories of policies and organisations. Many passports share them, so they are fetched
// once, and then only continued.
type held struct {
	mu       sync.RWMutex
	subjects map[merkle.Key]heldSubject
	entries  uint64 // of all of them
}

type heldSubject struct {
	*proof.Subject
	epoch   uint64 // of the log that has proved it
	signers *proof.Trust
}

// maxHeld is how many entries are held, of about 4 KB each.
const maxHeld = 20_000

func (h *held) get(k merkle.Key) heldSubject {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.subjects[k]
}

func (h *held) put(s heldSubject) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.entries -= h.subjects[s.Key].From()
	if h.subjects == nil || h.entries > maxHeld {
		h.subjects = map[merkle.Key]heldSubject{}
		h.entries = 0
	}
	h.subjects[s.Key] = s
	h.entries += s.From()
}
