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

// Cache stores what a resolver has learned. It must be safe for concurrent use. It is trusted: whoever can
// write to it decides what the resolver answers.
type Cache interface {
	// Get returns a value, or nil if there is none.
	Get(Shelf, Key) ([]byte, error)

	// Update replaces a value by what change makes of it, in one atomic step. nil stands for no value. change
	// is fast, and does not use the Cache.
	Update(s Shelf, k Key, change func(old []byte) []byte) error
}

// Key is the name of a value on its shelf. It is a SHA-256 hash.
type Key = merkle.Key

func keyOf(name string) Key { return sha256.Sum256([]byte(name)) }

// Shelf is a sort of values. A Cache may drop Answers at any time. All other values must be kept, and should
// be durable when Update returns: with each that is lost, a registry can take something back unnoticed. An answer is
// written before its counts; if a crash keeps only those, no answer stands in for that record during an outage.
type Shelf string

// The shelves.
const (
	Answers  Shelf = "answers"  // results, of about 700 bytes each; useless after LongestStale
	Counts   Shelf = "counts"   // 45 bytes for each record and strand that was ever proved to exist
	Homes    Shelf = "homes"    // the country of each passport that was proved to have moved
	Logs     Shelf = "logs"     // the largest checkpoint of each log; of each country, the present log and removed keys
	Evidence Shelf = "evidence" // files for audit.Check: see EvidenceKey
	Unproved Shelf = "unproved" // of each log, the last two checkpoints that a node did not connect
)

// store is a Cache with what one process keeps beside it. All layers use it.
type store struct {
	cache       Cache
	absent      *Memory                     // answers about records that do not exist; a flood must not push out the others
	versions    [versionSlots]atomic.Uint32 // see Stamp
	writing     [1 << 12]sync.Mutex         // see shelves.lock
	swapping    sync.Map                    // by country: a channel of capacity 1; see shelves.swap
	forgettings forgettings
}

func newStore(c Cache) *store {
	s := &store{cache: c, absent: NewMemory(DefaultAnswers)}
	s.forgettings.seed = maphash.MakeSeed()
	return s
}

// shelves reads and writes the values of a Cache that are about one country.
type shelves struct {
	of      *store
	country registry.Country
	stamp   *Stamp // can be nil
}

func (s *store) shelves(country registry.Country, stamp *Stamp) shelves {
	return shelves{s, country, stamp}
}

// SubjectKey returns the key of a subject on the shelves Answers and Counts. It depends on the country: a
// passport may have entries in several logs, and no log may speak for another.
func SubjectKey(country registry.Country, subject merkle.Key) Key {
	return sha256.Sum256(append(subject[:], country...))
}

func cacheError(s Shelf, k Key, err error) error {
	if err == nil {
		return nil
	}
	return errorf(CacheFailed, "the resolver's cache, %s: %v", filepath.ToSlash(Dir("").Path(s, k)), err)
}

// read decodes a value of JSON into v, if there is one, and also returns its bytes.
func (s shelves) read(shelf Shelf, k Key, v any) ([]byte, error) {
	raw, err := s.Get(shelf, k)
	if err == nil && raw != nil {
		err = decodeStored(raw, v)
	}
	return raw, cacheError(shelf, k, err)
}

// swap stores v as JSON, if the value is still the one that read has returned. The swaps of a country take
// turns, so those that lose never call Update, which may wait for the disk and for all other countries.
func (s shelves) swap(ctx context.Context, shelf Shelf, k Key, before []byte, v any) (done bool, err error) {
	known, _ := s.of.swapping.LoadOrStore(s.country, make(chan struct{}, 1))
	busy := known.(chan struct{})
	select {
	case busy <- struct{}{}: // also after ctx has ended: what was proved is kept
	default:
		select {
		case busy <- struct{}{}:
		case <-ctx.Done():
			return false, errorf(Unreachable, "the resolver's cache is busy: "+
				"timed out waiting to store a verified answer from country %s", s.country)
		}
	}
	defer func() { <-busy }()
	if now, err := s.Get(shelf, k); err != nil || !bytes.Equal(now, before) {
		return false, cacheError(shelf, k, err)
	}
	raw, err := wire.Encode(v)
	if err != nil {
		return false, cacheError(shelf, k, err)
	}
	raw = withChecksum(raw)

	err = s.Update(shelf, k, func(old []byte) []byte {
		done = bytes.Equal(old, before)
		if done {
			return raw
		}
		return old
	})
	return done, cacheError(shelf, k, err)
}
