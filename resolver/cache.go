package resolver

import (
	"bytes"
	"context"
	"crypto/sha256"
	"hash/maphash"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
)

// This file defines the resolver's storage. The storage holds answers, and also facts that were proved earlier, so that the
// resolver notices if a registry rolls back or forks its log. A subject is an item in that log: a record, or a strand (a
// passport's pointer to a vault). A subject's count is the highest number of log entries that has been proved for the subject.

// Cache is the key-value storage of a resolver. It must be safe for concurrent use. The resolver trusts the content, so anybody
// who can write to the Cache controls the resolver's answers.
type Cache interface {
	// Get returns a value, or nil if there is none.
	Get(Shelf, Key) ([]byte, error)

	// Update atomically replaces a value with the result of the function "change". A nil slice means no value. That function is
	// fast, and does not call the Cache.
	Update(s Shelf, k Key, change func(old []byte) []byte) error
}

// Key identifies a value within a Shelf. It is a SHA-256 hash.
type Key = merkle.Key

func keyOf(name string) Key { return sha256.Sum256([]byte(name)) }

// Shelf is a namespace of a Cache, like a bucket in bbolt. A Cache may evict Answers at any time. It must keep all other values,
// and should make them durable before Update returns. If such a value is lost, a registry could roll back a change unnoticed.
//
// Losing an answer does little harm, because the record is fetched again. The only cost is that no stale answer is available
// while the record's country is unreachable. The resolver writes an answer before it writes the counts that the answer proves.
type Shelf string

// The namespaces of a Cache.
const (
	Answers Shelf = "answers" // lookup results of about 700 bytes each, which are useless after LongestStale
	// Counts takes 45 bytes for each record or strand that was ever proved to exist. A record that has changed takes 111 bytes
	// more.
	Counts   Shelf = "counts"
	Homes    Shelf = "homes"    // the country of each passport that was proved to have moved
	Logs     Shelf = "logs"     // each log's largest checkpoint, and each country's current log and removed keys
	Evidence Shelf = "evidence" // proofs of a log's misbehaviour, for audit.Check: see EvidenceKey
	Unproved Shelf = "unproved" // for each log, the last two checkpoints that came without a valid consistency proof
)

// The type store wraps the Cache with this process's locks and version counters. All layers share one store.
type store struct {
	cache     Cache
	exclusive bool // see Options.ExclusiveCache
	// The field "absent" is the negative cache. It is separate, so that a flood of unknown identifiers cannot evict real answers.
	absent *Memory
	// The field "versions" holds counters, indexed by the hash of a key. Each write increments the key's counter, so that readers
	// can detect changes.
	versions [versionSlots]atomic.Uint32
	writing  [1 << 12]sync.Mutex // striped record locks: see countryStore.lock
	// The field "swapping" maps each country to a chan struct{}. compareAndSwap uses the channel as a lock, so that a wait for
	// the lock can be cancelled.
	swapping    sync.Map
	generations generations // detects a call of Forget during a fetch
}

func newStore(c Cache, exclusive bool) *store {
	s := &store{cache: c, exclusive: exclusive, absent: NewMemory(DefaultAnswers)}
	s.generations.seed = maphash.MakeSeed()
	return s
}

// countryStore is a view of the store for the values of one country.
type countryStore struct {
	of      *store
	country registry.Country
	stamp   *Stamp // collects the versions of the values that are read; may be nil
}

func (s *store) forCountry(country registry.Country, stamp *Stamp) countryStore {
	return countryStore{s, country, stamp}
}

// SubjectKey returns the key of a subject in Answers and Counts. The key includes the country, because a passport may have
// entries in several countries' logs. One log must not affect what is stored for another.
func SubjectKey(country registry.Country, subject merkle.Key) Key {
	return sha256.Sum256(append(subject[:], country...))
}

func cacheError(s Shelf, k Key, err error) error {
	if err == nil {
		return nil
	}
	return errorf(CacheFailed, "the resolver's cache, %s: %v", filepath.ToSlash(Dir("").Path(s, k)), err)
}

// read decodes a stored JSON value into v, and also returns its bytes. If there is no value, v is unchanged.
func (s countryStore) read(shelf Shelf, k Key, v any) ([]byte, error) {
	raw, err := s.Get(shelf, k)
	if err == nil && raw != nil {
		err = decodeStored(raw, v)
	}
	return raw, cacheError(shelf, k, err)
}

// compareAndSwap writes v as JSON if the current value still equals the argument "before". Calls for one country are serialised,
// so a call that loses the race never reaches Cache.Update. That saves time, because Cache.Update may wait for the disk or for
// other countries' writes.
func (s countryStore) compareAndSwap(ctx context.Context, shelf Shelf, k Key, before []byte, v any) (done bool, err error) {
	// Take the country's lock.
	known, _ := s.of.swapping.LoadOrStore(s.country, make(chan struct{}, 1))
	busy := known.(chan struct{})
	select {
	case busy <- struct{}{}: // tried first, so that a verified value is stored even if ctx has ended
	default:
		select {
		case busy <- struct{}{}:
		case <-ctx.Done():
			return false, errorf(Unreachable, "the resolver's cache is busy: "+
				"timed out waiting to store a verified answer from country %s", s.country)
		}
	}
	defer func() { <-busy }()

	if current, err := s.Get(shelf, k); err != nil || !bytes.Equal(current, before) {
		return false, cacheError(shelf, k, err)
	}

	raw, err := wire.Encode(v)
	if err != nil {
		return false, cacheError(shelf, k, err)
	}
	raw = withChecksum(raw)

	// Compare again within Update, since another process may share the Cache.
	err = s.Update(shelf, k, func(old []byte) []byte {
		done = bytes.Equal(old, before)
		if done {
			return raw
		}
		return old
	})
	return done, cacheError(shelf, k, err)
}
