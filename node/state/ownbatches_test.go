package state

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
)

// A store caches the batches that it has encoded, so that the leader need not decode them again. A lookup must pass the same
// slice, not a copy. The cache returns each batch only once, and its size is bounded.
func TestCacheReturnsEachEncodedBatchOnlyOnce(t *testing.T) {
	t.Parallel()
	s := openMem(t, vfs.NewMem())
	encode := func(time registry.Millis) (*Batch, []byte) {
		b := &Batch{Time: time, Commands: []Command{TickProposal().Command()}}
		data, err := s.EncodeAndCacheBatch(b)
		must(t, err)
		return b, data
	}

	b, data := encode(1)
	_, other := encode(2)
	if s.own.remove(bytes.Clone(data)).batch != nil || s.own.remove(data[:len(data)-1]).batch != nil {
		t.Error("take returned a batch for a copy or a prefix of its bytes, want nil")
	}
	if got, intact := s.own.take(data); got != b || !intact {
		t.Errorf("first take = %p, want the encoded batch %p", got, b)
	}
	if got, _ := s.own.take(data); got != nil {
		t.Errorf("second take = %v, want nil", got)
	}

	// Newer batches evict the second batch from the cache, so it must be decoded from its bytes.
	for range maxOwnBatches {
		encode(3)
	}

	if s.own.remove(other).batch != nil {
		t.Errorf("a batch is still cached after %d newer ones", maxOwnBatches)
	}
	if b := s.decodeEntries([]Entry{{Index: 1, Data: other}})[0]; b == nil || b.Time != 2 {
		t.Errorf("decode of an evicted batch = %v, want the batch with time 2", b)
	}
}

// bloomReader must return the same results as a plain read, for both existing and missing rows.
func TestBloomReaderReturnsSameRowsAsPlainRead(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	var ids []registry.ID
	for i := range 60 {
		ids = append(ids, fx.createPassport().id)

		// Move the first half of the passports to table files. The rest stays in memory.
		if i == 30 {
			must(t, fx.store.Flush())
			must(t, fx.store.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
		}
	}

	p := &bloomReader{db: fx.store.db}
	defer p.close()
	for _, id := range ids {
		r, _ := refOf(id)

		// Read four keys: the record's key, the key of a missing row, a truncated record key, and the record's key with an extra
		// byte.
		for _, key := range [][]byte{r.key(), r.operation(7), r.key()[:20], append(r.key(), 0)} {
			var got, want []byte
			found, err := p.view(key, func(v []byte) error {
				got = bytes.Clone(v)
				return nil
			})
			must(t, err)

			there, err := committed{fx.store.db}.view(key, func(v []byte) error {
				want = bytes.Clone(v)
				return nil
			})
			must(t, err)
			if found != there || !bytes.Equal(got, want) {
				t.Fatalf("row %x: found %t with %d bytes, want %t with %d", key, found, len(got), there, len(want))
			}
		}
	}
}
