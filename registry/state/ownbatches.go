package state

import "sync"

// maxOwnBatches is how many of its own batches a node keeps in decoded form until it applies them. By default, a
// leader has fewer under way. A batch that is no longer kept is decoded again.
const maxOwnBatches = 16

// ownBatches holds the newest batches that this node encoded and has not applied. Their commands are parsed
// already, so the node that proposes a batch need not decode it again to apply it. The others do.
type ownBatches struct {
	mu     sync.Mutex
	newest [maxOwnBatches]ownBatch
	next   int // the place of the oldest
}

type ownBatch struct {
	data  []byte
	batch *Batch
}

// Encode is like Batch.Encode, but only for a batch that is proposed to Raft at once. Nothing may change b or
// the result afterwards.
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

// decode returns the batch that data encodes. It recognises a batch of this node by the memory that data is
// in, not by its content. So it cannot take one batch for another, and a copy is decoded like any other
// entry.
func (o *ownBatches) decode(data []byte) (*Batch, error) {
	if b := o.take(data); b != nil {
		return b, nil
	}
	return DecodeBatch(data)
}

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
