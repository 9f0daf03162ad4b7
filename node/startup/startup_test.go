package startup

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/raftlog"
)

// If a founding member is unreachable, the timer that delays the bootstrap is reset. In the meantime, that member might have
// received a hello from an existing cluster, and then lost its data.
func TestUnreachableFounderResetsBootstrapTimer(t *testing.T) {
	t.Parallel()
	began := time.Now()
	var timer quietTimer

	for i, tt := range []struct {
		canBootstrap bool
		wantSeconds  int // the steps are one second apart
	}{{false, 0}, {true, 0}, {true, 1}, {true, 2}, {false, 0}, {false, 0}, {true, 0}, {true, 1}} {
		got := timer.observe(tt.canBootstrap, began.Add(time.Duration(i)*time.Second))
		if got != time.Duration(tt.wantSeconds)*time.Second {
			t.Errorf("after %d s: got %v, want %d s", i, got, tt.wantSeconds)
		}
	}
}

// A joining node receives a recovery record when it is admitted. It may already hold one from an earlier admission that did not
// complete. It keeps the newer record.
func TestJoiningNodeKeepsNewestRecoveryRecord(t *testing.T) {
	t.Parallel()
	early := &RecoveryRecord{FormerMembers: []string{"n3"}, Index: 7, Term: 1 << 30}
	late := &RecoveryRecord{FormerMembers: []string{"n1", "n4"}, Index: 9, Term: 1 << 31}
	for _, tt := range []struct {
		name                  string
		before, learned, want *RecoveryRecord
	}{
		{name: "none"},
		{name: "the first", learned: early, want: early},
		{name: "a leader that was not told", before: early, want: early},
		{name: "members were joined since", before: early, learned: &RecoveryRecord{Index: 7, Term: 1 << 30},
			want: &RecoveryRecord{Index: 7, Term: 1 << 30}},
		{name: "a second recovery", before: early, learned: late, want: late},
		{name: "a leader of before the second", before: late, learned: early, want: late},
	} {
		d := &NodeStorage{Log: openLog(t)}
		starting := newStartup(t.Context(), Config{}, d, 0)

		// The node is admitted twice, in the terms 5 and 6. The record with the higher recovery term is the newer one. At equal
		// terms, the record that was received last wins.
		for i, learned := range []*RecoveryRecord{tt.before, tt.learned} {
			if err := starting.storeAdmission(AdmitReply{Term: uint64(i + 5), Recovered: learned}); err != nil {
				t.Fatal(err)
			}
		}

		r, err := d.RecoveryRecord()
		if err != nil || !sameRecovery(r, tt.want) {
			t.Errorf("%s: got %+v, %v, want %+v", tt.name, r, err, tt.want)
		}
		if term, err := d.Log.GetUint64(raftlog.CurrentTermStoreKey); term != 6 {
			t.Errorf("%s: term %d, %v, want 6", tt.name, term, err)
		}
	}
}

// sameRecovery reports whether two records describe the same recovery, or are both nil.
func sameRecovery(x, y *RecoveryRecord) bool {
	if x == nil || y == nil {
		return x == y
	}
	return x.Index == y.Index && x.Term == y.Term && slices.Equal(x.FormerMembers, y.FormerMembers)
}

func openLog(t *testing.T) *raftlog.Log {
	t.Helper()
	open := func(path string) (raftlog.File, error) { return boltlog.Open(path, boltlog.NewBoltOptions(1<<20)) }
	l, err := raftlog.Open(filepath.Join(t.TempDir(), raftlog.FileName), open, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}
