package gate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/resolver/gate/storage"
)

// stamps remembers what a gate has seen committed. Each update that writes also raises a stamp in the store. A store
// with a lower stamp than the gate remembers has gone back.
//
// One stamp would make all updates wait for one row. So there is a stamp for each update that runs at the same time,
// in numbered slots. Slot 0 belongs to the guard.
//
// A file beside the journal keeps the stamps across restarts. It is one line, which is overwritten and not synced:
// an old line only detects less.
//
//	1 <journal's id> <store's id> <the last restore that the gate knows of> <stamp>... <CRC-32 of that>
type stamps struct {
	store   store  // unguarded
	journal string // its id
	storeID string // a hash of the store's secret, which a restore renews
	now     func() time.Time
	file    *os.File      // nil if there is none
	changed chan struct{} // tells keepSaved

	mu       sync.Mutex
	seen     []int64 // by slot
	free     []int   // slots
	restored int64
}

// seenSuffix makes the name of the file of stamps from that of the journal.
const seenSuffix = ".seen"

var errOtherStore = errors.New("the stamps are those of another store")

// load opens the file of stamps. It reports whether that had the stamps of this journal and this store.
func (s *stamps) load(path string) (found bool, err error) {
	if s.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return false, err
	}
	text, err := io.ReadAll(io.LimitReader(s.file, 1<<20))
	line, _, _ := strings.Cut(string(text), "\n")
	f := strings.Fields(line)
	end := len(f) - 1
	if end < 5 || f[0] != "1" || f[1] != s.journal || f[end] != checksum(strings.Join(f[:end], " ")) {
		return false, err
	}
	if f[2] != s.storeID {
		return false, errOtherStore
	}
	s.restored, _ = strconv.ParseInt(f[3], 10, 64)
	s.seen = make([]int64, end-4)
	for slot := range s.seen {
		if s.seen[slot], _ = strconv.ParseInt(f[4+slot], 10, 64); slot > 0 {
			s.free = append(s.free, slot)
		}
	}
	return true, nil
}

func (s *stamps) save() error {
	if s.file == nil {
		return nil
	}
	seen, restored := s.snapshot()
	line := fmt.Sprintf("1 %s %s %d %s", s.journal, s.storeID, restored, strings.Trim(fmt.Sprint(seen), "[]"))
	_, err := s.file.WriteAt([]byte(line+" "+checksum(line)+"\n"), 0)
	return err
}

// keepSaved writes the file after each change, so that no request waits for the journal's disk.
func (s *stamps) keepSaved(ctx context.Context) {
	for {
		select {
		case <-s.changed:
			_ = s.save() // the next change tries again
		case <-ctx.Done():
			return
		}
	}
}

func (s *stamps) close() error {
	if s.file == nil {
		return nil
	}
	return errors.Join(s.save(), s.file.Close())
}

func (s *stamps) snapshot() (seen []int64, restored int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.seen), s.restored
}

// change runs fn under the mutex, and has the result saved.
func (s *stamps) change(fn func()) {
	s.mu.Lock()
	fn()
	s.mu.Unlock()
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// take returns a slot that no other update uses, until release.
func (s *stamps) take() (slot int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := len(s.free) - 1; last >= 0 {
		slot, s.free = s.free[last], s.free[:last]
		return slot
	}
	s.seen = append(s.seen, 0)
	return len(s.seen) - 1
}

func (s *stamps) release(slot int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.free = append(s.free, slot)
}

func (s *stamps) prefix() string { return reached + s.journal + "/" }

// behind reports whether the store lacks one of the stamps. Take the snapshot before the view begins.
func (s *stamps) behind(t *rows, seen []int64) bool {
	stored := map[string]int64{}
	for _, e := range scan[int64](t, s.prefix(), "", 1<<30) {
		stored[e.key] = e.value
	}
	for slot, stamp := range seen {
		if stored[strconv.Itoa(slot)] < stamp {
			return t.err == nil
		}
	}
	return false
}

// forget drops the stamps of a snapshot, once the store has noted that it went back.
func (s *stamps) forget(seen []int64, restored int64) {
	s.change(func() {
		for slot, stamp := range seen {
			if s.seen[slot] == stamp {
				s.seen[slot] = 0
			}
		}
		s.restored = restored
	})
}

// errWentBack says that an update found a lower stamp. It has not run.
var errWentBack = errors.New("the store has gone back")

// update runs fn, and raises the stamp of a slot if fn writes.
func (s *stamps) update(ctx context.Context, slot int, fn func(*stampedTx) error) error {
	s.mu.Lock()
	seen := s.seen[slot]
	s.mu.Unlock()
	key, stamp := s.prefix()+strconv.Itoa(slot), int64(0)
	err := s.store.Update(ctx, func(inner storage.Tx) error {
		return (&rows{reader: inner, tx: inner}).run(func(t *rows) error {
			if t.get(key, &stamp); t.err != nil || stamp < seen {
				return errWentBack
			}
			tx := &stampedTx{Tx: inner}
			if err := fn(tx); err != nil || !tx.wrote {
				stamp = seen
				return err
			}
			stamp = max(stamp+1, s.now().UnixMicro())
			t.put(key, stamp)
			return nil
		})
	})
	if err == nil && stamp != seen {
		s.change(func() { s.seen[slot] = stamp })
	}
	return err
}

// stampedTx is the transaction of an update at a gate with a journal.
type stampedTx struct {
	storage.Tx
	wrote bool
	acts  []string // to append after the commit
	work  []string // the rows that make Sweep append them
}

func (tx *stampedTx) Put(key string, value []byte) error {
	tx.wrote = true
	return tx.Tx.Put(key, value)
}

func (tx *stampedTx) Delete(key string) error {
	tx.wrote = true
	return tx.Tx.Delete(key)
}
