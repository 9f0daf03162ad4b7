package resolving

import (
	"errors"
	"log/slog"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/scripts/lies/rogue"
)

func TestOnlyOldAnswersAreSweptAndAFullDiskTakesNothing(t *testing.T) {
	t.Parallel()
	dir, now := t.TempDir(), time.Now()
	open := func(reserve uint64) *store {
		return rogue.Must(openStore(dir, reserve, func() time.Time { return now }, slog.New(slog.DiscardHandler)))
	}
	s, one := open(1), func([]byte) []byte { return []byte{1} }
	kept := map[resolver.Shelf]int{resolver.Answers: 1, resolver.Counts: 2, resolver.Homes: 2, resolver.Logs: 2}
	for i := range byte(2) {
		for shelf := range kept {
			rogue.Must(0, s.Update(shelf, resolver.Key{i}, one))
		}
		now = now.Add(time.Hour)
	}
	rogue.Must(0, errors.Join(s.sweep(t.Context(), 90*time.Minute), s.db.Close()))
	s = open(math.MaxUint64)
	defer s.db.Close()
	for shelf, want := range kept {
		if n := len(rogue.Must(s.Get(shelf, resolver.Key{0}))) + len(rogue.Must(s.Get(shelf, resolver.Key{1}))); n != want {
			t.Errorf("%d %s: expected %d", n, shelf, want)
		}
	}
	if err := s.Update(resolver.Counts, resolver.Key{2}, one); err == nil || !strings.Contains(err.Error(), "MiB free") {
		t.Errorf("on a full disk: %v", err)
	}
}
