package raftlog

import (
	"testing"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// sizeEstimate tracks the bytes in the log, with a precision of sampleEvery bytes. retained() returns the total, and
// trailing(limit) returns how many of the newest entries fit into the limit.
func TestSizeEstimateTracksStoredBytes(t *testing.T) {
	t.Parallel()
	var s sizeEstimate
	s.start(0, 0, 0) // an empty log
	const entryBytes = 1000
	for i := uint64(1); i <= 10_000; i++ {
		s.stored(i, entryBytes)
	}

	if got := s.retained(); got != 10_000*entryBytes {
		t.Fatalf("retained %d, want %d", got, 10_000*entryBytes)
	}
	for _, limit := range []int64{entryBytes, 2_000_000, 5_000_000, 20_000_000} {
		n := s.trailing(limit)
		if n < 1 || int64(n)*entryBytes > max(limit, entryBytes) {
			t.Errorf("trailing(%d) = %d entries of %d bytes, want at least one and no more than fit", limit, n, entryBytes)
		}
		if limit >= sampleEvery && limit < 10_000*entryBytes && int64(n)*entryBytes < limit-2*sampleEvery {
			t.Errorf("trailing(%d) = %d entries, want nearly as many as fit", limit, n)
		}
	}

	s.removed(8000)
	if got := s.retained(); got < 2000*entryBytes || got > 2000*entryBytes+sampleEvery+entryBytes {
		t.Errorf("after removing 8000, retained %d, want about %d", got, 2000*entryBytes)
	}
}

// At startup, only the index range (1001 to 2000) and the file size (10 MiB) are known. All entries are assumed to be equally
// large.
func TestSizeEstimateIsInitialisedFromFileSize(t *testing.T) {
	t.Parallel()
	var s sizeEstimate
	s.start(1001, 2000, 10<<20)
	if got := s.retained(); got < 9<<20 || got > 10<<20 {
		t.Errorf("retained %d, want about the file's size", got)
	}
	if n := s.trailing(5 << 20); n < 450 || n > 510 {
		t.Errorf("trailing half the size is %d entries, want about 500", n)
	}
}

func TestSizeEstimateMatchesBoltUsage(t *testing.T) {
	t.Parallel()
	for _, size := range []int{50, 700, 3000, 45_000} {
		s := newLog(t, 0, 0)
		n := min((4<<20)/size, 1500)
		var logs []*raft.Log
		for i := range n {
			logs = append(logs, &raft.Log{Index: uint64(i + 1), Term: 1, Data: make([]byte, size)})
			if len(logs) == 64 || i == n-1 {
				if err := s.StoreLogs(logs); err != nil {
					t.Fatal(err)
				}
				logs = nil
			}
		}

		used := usedBytes(t, s.Log)
		if got := s.SizeBytes(); got < used*3/4 || got > used*3/2 {
			t.Errorf("%d entries of %d bytes: the estimate is %d bytes, want 0.75 to 1.5 times the %d in use", n, size, got, used)
		}
	}
}

// usedBytes returns how many bytes Bolt has allocated for the log's entries. It closes the log.
func usedBytes(t *testing.T, l *Log) int64 {
	t.Helper()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	db, err := bbolt.Open(l.path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	var used int
	err = db.View(func(tx *bbolt.Tx) error {
		st := tx.Bucket([]byte("logs")).Stats()
		used = st.LeafAlloc + st.BranchAlloc
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return int64(used)
}
