package raftlog

import (
	"fmt"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/boltlog"
)

// termsOf returns the term of each entry, by index.
func termsOf(t *testing.T, s raft.LogStore) map[uint64]uint64 {
	t.Helper()
	terms := make(map[uint64]uint64)
	first, last := bounds(t, s)
	for i := first; i <= last && last > 0; i++ {
		var l raft.Log
		if err := s.GetLog(i, &l); err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
		terms[i] = l.Term
	}
	return terms
}

// mustHaveTerms checks that the log's entries have the given terms, both now and after reopening the file. It closes the log.
func (l *Log) mustHaveTerms(t *testing.T, want map[uint64]uint64) {
	t.Helper()
	if got := termsOf(t, l); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the log has entries of terms %v, want %v", got, want)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	db, err := boltlog.Open(l.path, boltlog.NewBoltOptions(0))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if got := termsOf(t, db); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the file has entries of terms %v, want %v", got, want)
	}
}

// A rewrite copies the log to a new file while writes go on (copyAhead), and then swaps the files (Log.replace). Each case starts
// with the entries 1 to 300, and changes the log between these steps. The new file must have the change. The numbers passed to
// store() are the first index, the last index and the term.
func TestRewriteIncludesChangesMadeDuringCopy(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(t *testing.T, s *GuardedLog) error
	}{
		{"nothing", func(*testing.T, *GuardedLog) error { return nil }},
		{"appended", func(t *testing.T, s *GuardedLog) error {
			store(t, s, 301, 350, 2)
			return nil
		}},
		{"prefix deleted", func(t *testing.T, s *GuardedLog) error { return s.DeleteRange(1, 200) }},
		{"all deleted", func(t *testing.T, s *GuardedLog) error { return s.DeleteRange(1, 300) }},
		{"tail deleted", func(t *testing.T, s *GuardedLog) error { return s.DeleteRange(250, 300) }},
		{"tail overwritten", func(t *testing.T, s *GuardedLog) error {
			err := s.DeleteRange(250, 300)
			store(t, s, 250, 320, 2)
			return err
		}},
		{"tail overwritten twice", func(t *testing.T, s *GuardedLog) error {
			err := s.DeleteRange(290, 300)
			store(t, s, 290, 320, 2)
			if err == nil {
				err = s.DeleteRange(280, 320)
			}
			store(t, s, 280, 290, 3)
			return err
		}},
		{"a failed write is cut off", func(t *testing.T, s *GuardedLog) error {
			s.lastStoreFailed = true
			store(t, s, 280, 305, 2)
			return nil
		}},
		{"term changed", func(t *testing.T, s *GuardedLog) error { return s.Set(CurrentTermStoreKey, bigEndian(9)) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := newLog(t, 300, 300)
			if err := s.Set(CurrentTermStoreKey, bigEndian(7)); err != nil {
				t.Fatal(err)
			}

			path := s.path + vfsutil.TemporarySuffix
			db, err := boltlog.Open(path, boltlog.NewBoltOptions(1<<20))
			if err != nil {
				t.Fatal(err)
			}
			if err := s.copyAhead(t.Context(), db); err != nil {
				t.Fatal(err)
			}
			if got, _ := db.LastIndex(); got != 300 {
				t.Fatalf("copied up to %d ahead, want all, 300", got)
			}
			if err := tt.change(t, s); err != nil {
				t.Fatal(err)
			}

			want := termsOf(t, s)
			term, err := s.GetUint64(CurrentTermStoreKey)
			if err != nil {
				t.Fatal(err)
			}
			if err := s.RunExclusively(func() error { return s.replace(db, path) }); err != nil {
				t.Fatal(err)
			}
			if got, err := s.GetUint64(CurrentTermStoreKey); got != term {
				t.Errorf("the term is %d, %v, want %d", got, err, term)
			}
			s.mustHaveTerms(t, want)
		})
	}
}

// Entries are appended, overwritten and deleted while the log's file is rewritten, again and again.
func TestRewriteDoesNotLoseConcurrentWrites(t *testing.T) {
	t.Parallel()
	s := newLog(t, 500, 1<<40) // store 500 entries, with a durable index so high that any prefix may be deleted
	want := termsOf(t, s)
	stop := make(chan struct{})
	var writer sync.WaitGroup
	writer.Go(func() {
		first, last := uint64(1), uint64(500)
		for term := uint64(2); ; term++ {
			select {
			case <-stop:
				return
			default:
			}

			// In each term, drop the last 0, 5 or 10 entries and append 20. If the log has more than 600 entries, also drop the
			// first 100.
			from := last - 5*(term%3)
			if from < last {
				if err := s.DeleteRange(from+1, last); err != nil {
					t.Error(err)
					return
				}
			}

			var logs []*raft.Log
			for last = from; last < from+20; {
				last++
				logs = append(logs, &raft.Log{Index: last, Term: term, Data: make([]byte, 2000)})
				want[last] = term
			}

			err := s.StoreLogs(logs)
			if last-first > 600 && err == nil {
				err = s.DeleteRange(first, first+99)
				for range 100 {
					delete(want, first)
					first++
				}
			}
			if err != nil {
				t.Error(err)
				return
			}
		}
	})

	for range 4 {
		if err := s.RewriteFile(t.Context()); err != nil {
			t.Error(err)
		}
	}

	close(stop)
	writer.Wait()
	s.mustHaveTerms(t, want)
}

func TestLogIsReadableDuringRewrite(t *testing.T) {
	t.Parallel()
	s := newLog(t, 300, 300)
	db, err := boltlog.Open(s.path+vfsutil.TemporarySuffix, boltlog.NewBoltOptions(1<<20))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	s.mu.RLock() // simulate a concurrent reader
	defer s.mu.RUnlock()
	if _, left, err := s.copySome(db); err != nil || left != 0 {
		t.Errorf("copySome: %d entries are left, %v, want 0", left, err)
	}
}

func TestStallDurationIncludesWaitForLock(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(*GuardedLog) error{
		"an append":        func(s *GuardedLog) error { return s.StoreLog(&raft.Log{Index: 4, Term: 1}) },
		"a vote":           func(s *GuardedLog) error { return s.Set([]byte("LastVoteTerm"), bigEndian(7)) },
		"a rewrite's turn": func(s *GuardedLog) error { return s.RunExclusively(func() error { return nil }) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newLog(t, 3, 0)
			s.mu.Lock() // simulate another writer
			release := sync.OnceFunc(s.mu.Unlock)
			t.Cleanup(release)

			done := make(chan error, 1)
			go func() { done <- write(s) }()
			testkit.Eventually(t, "the write stalls", func() bool { return s.CurrentStallDuration() != 0 })
			release()
			if err := <-done; err != nil {
				t.Error(err)
			}
			if d := s.CurrentStallDuration(); d != 0 {
				t.Errorf("Stalled = %s after the write, want 0", d)
			}
		})
	}
}
