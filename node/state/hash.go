package state

import (
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
	"sync"
)

// This file computes the state hash, which nodes compare to detect that their states have diverged. The state hash combines a
// content hash of the current rows with a hash chain over all writes, in their order.

// contentHash is the sum of rowHash over all replicated rows, modulo 2^256. The least significant word comes first. A sum does
// not depend on order, so a scan of the rows can recompute it. A write updates the sum by subtracting the old row's hash and
// adding the new row's hash.
type contentHash [4]uint64

func (c *contentHash) add(h [32]byte) {
	var carry uint64
	for i := range c {
		c[i], carry = bits.Add64(c[i], binary.LittleEndian.Uint64(h[8*i:]), carry)
	}
}

func (c *contentHash) sub(h [32]byte) {
	var borrow uint64
	for i := range c {
		c[i], borrow = bits.Sub64(c[i], binary.LittleEndian.Uint64(h[8*i:]), borrow)
	}
}

func (c contentHash) bytes() (b [32]byte) {
	for i, w := range c {
		binary.LittleEndian.PutUint64(b[8*i:], w)
	}
	return b
}

func contentHashOf(b [32]byte) (c contentHash) {
	for i := range c {
		c[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	return c
}

// rowHash returns SHA-256(length of key as 4 bytes ‖ key ‖ value). buf is scratch space, and is returned for reuse.
func rowHash(buf, key, value []byte) (hash [32]byte, scratch []byte) {
	buf = binary.BigEndian.AppendUint32(buf[:0], uint32(len(key)))
	buf = append(append(buf, key...), value...)
	return sha256.Sum256(buf), buf
}

// The kinds of write that the hash chain records.
const (
	wroteRow   = 1
	deletedRow = 0
)

// The function chained returns the hash chain extended by one write. The "what" argument is wroteRow or deletedRow, and row is
// the rowHash.
func chained(chain [32]byte, what byte, row [32]byte) [32]byte {
	var b [65]byte
	copy(b[:], chain[:])
	b[32] = what
	copy(b[33:], row[:])
	return sha256.Sum256(b[:])
}

// stateHash returns the hash that nodes compare. It covers every write so far (chain) and all present rows
// (content).
func stateHash(chain [32]byte, content contentHash) [32]byte {
	c := content.bytes()
	return sha256.Sum256(append(append([]byte("dcann-state-v1\n"), chain[:]...), c[:]...))
}

// hashedEntries is the number of recent indexes that StateHashAt remembers. That covers a few seconds under the heaviest load, which
// is enough for one node to query another. The ring buffer takes 300 KiB.
const hashedEntries = 4096

// hashedEntry holds the two parts of the state hash after the Raft entry at index.
type hashedEntry struct {
	known   bool // false in an unused slot of the ring
	index   uint64
	chain   [32]byte
	content contentHash
}

// hashRing is a ring buffer of the newest entries. An entry's slot is its Raft index modulo the ring's size. Raft's internal
// entries never reach the state machine, so their slots still hold older entries. A lookup must therefore check that the entry in
// the slot has the requested index.
type hashRing struct {
	mu      sync.Mutex
	entries [hashedEntries]hashedEntry
}

func (r *hashRing) add(entries ...hashedEntry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range entries {
		r.entries[e.index%hashedEntries] = e
	}
}

// The method at returns the entry with this index, if the ring still has it.
func (r *hashRing) at(index uint64) (hashedEntry, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[index%hashedEntries]
	return e, e.known && e.index == index
}

// The method hashed returns the hashes after the entry that was just applied.
func (w *writer) hashed() hashedEntry {
	return hashedEntry{known: true, index: w.applied.Index, chain: w.chain, content: w.content}
}

// StateHashAt returns the StateHash after the entry at raftIndex. Hashes are available for the newest 4096 indexes, back to the
// last entry that was applied before the store was opened. ok is false for any other index, and for Raft's internal entries.
func (s *Store) StateHashAt(raftIndex uint64) (hash [32]byte, ok bool) {
	e, ok := s.hashes.at(raftIndex)
	if !ok {
		return hash, false
	}
	return stateHash(e.chain, e.content), true
}
