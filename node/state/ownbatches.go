package state

import (
	"hash/crc32"
	"sync"
)

// maxOwnBatches is the capacity of ownBatches. By default, a leader has at most 20 Raft entries in flight. If a batch is evicted
// before it is applied, ApplyBatch decodes it from its Raft entry.
const maxOwnBatches = 32

// ownBatches caches the batches that this node has proposed and not yet applied. Their commands are parsed already, so the leader
// can apply its own Raft entries without decoding and verifying them. Followers always decode and verify.
type ownBatches struct {
	mu     sync.Mutex
	newest [maxOwnBatches]ownBatch // a ring buffer
	next   int                     // the slot to overwrite next
}

// ownBatch is a batch and its encoding.
type ownBatch struct {
	data  []byte
	sum   uint32 // checksum (CRC-32) of data, computed right after encoding
	batch *Batch
}

// EncodeAndCacheBatch is like Batch.Encode, but also caches b for ApplyBatch. Use it only for a batch that is proposed to Raft
// immediately. Neither b nor the result may be modified afterwards.
func (s *Store) EncodeAndCacheBatch(b *Batch) ([]byte, error) {
	data, err := b.Encode()
	if err != nil {
		return nil, err
	}

	sum := crc32.ChecksumIEEE(data)

	s.own.mu.Lock()
	defer s.own.mu.Unlock()
	s.own.newest[s.own.next] = ownBatch{data, sum, b}
	s.own.next = (s.own.next + 1) % maxOwnBatches
	return data, nil
}

// The method take removes and returns the cached batch that was encoded as the given bytes, or returns nil. If the bytes have
// changed since then, for example because of faulty memory, the second result is false. The cached batch then differs from what
// the other nodes apply.
func (o *ownBatches) take(data []byte) (b *Batch, intact bool) {
	own := o.remove(data)
	return own.batch, own.batch != nil && own.sum == crc32.ChecksumIEEE(data)
}

// remove deletes and returns the cache entry for the given bytes. It matches by memory address and not by content, so it cannot
// confuse two batches. A copy of the bytes is a cache miss.
func (o *ownBatches) remove(data []byte) ownBatch {
	o.mu.Lock()
	defer o.mu.Unlock()

	for i, own := range o.newest {
		if len(own.data) > 0 && len(own.data) == len(data) && &own.data[0] == &data[0] {
			o.newest[i] = ownBatch{}
			return own
		}
	}
	return ownBatch{}
}
