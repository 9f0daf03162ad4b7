package state

import "sync"

// maxOwnBatches is the capacity of ownBatches. By default, a leader has at most 20 Raft entries in flight. A batch that was
// evicted is decoded again.
const maxOwnBatches = 32

// ownBatches caches the batches that this node has proposed and not yet applied. Their commands are parsed already,
// so the leader can apply its own Raft entries without decoding them. Followers always decode.
type ownBatches struct {
	mu     sync.Mutex
	newest [maxOwnBatches]ownBatch // a ring buffer
	next   int                     // the slot to overwrite next
}

// ownBatch is a batch and its encoding.
type ownBatch struct {
	data  []byte
	batch *Batch
}

// Encode is like Batch.Encode, but also caches b for ApplyBatch. Use it only for a batch that is proposed to Raft
// immediately. Neither b nor the result may be modified afterwards.
func (s *Store) Encode(b *Batch) ([]byte, error) {
	data, err := b.Encode()
	if err != nil {
		return nil, err
	}

	s.own.mu.Lock()
	defer s.own.mu.Unlock()
	s.own.newest[s.own.next] = ownBatch{data, b}
	s.own.next = (s.own.next + 1) % maxOwnBatches
	return data, nil
}

// decode returns the batch that data encodes, from the cache if possible.
func (o *ownBatches) decode(data []byte) (*Batch, error) {
	if b := o.take(data); b != nil {
		return b, nil
	}
	return DecodeBatch(data)
}

// take removes and returns the cached batch for data, or returns nil. It compares the address of data and not its
// content, so it cannot confuse two batches. A copy of the data is a cache miss.
func (o *ownBatches) take(data []byte) *Batch {
	o.mu.Lock()
	defer o.mu.Unlock()

	for i := range o.newest {
		own := &o.newest[i]
		if len(own.data) > 0 && len(own.data) == len(data) && &own.data[0] == &data[0] {
			b := own.batch
			*own = ownBatch{}
			return b
		}
	}
	return nil
}
