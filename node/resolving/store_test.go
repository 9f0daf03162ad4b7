package resolving

import (
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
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

func TestDamageIsAnErrorAndIsRemembered(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := rogue.Must(openStore(dir, 1, time.Now, slog.New(slog.DiscardHandler)))
	defer s.db.Close()
	rogue.Must(0, errors.Join(s.Update(resolver.Counts, resolver.Key{}, func([]byte) []byte { return []byte{1} }), s.db.Flush()))
	f := rogue.Must(os.OpenFile(rogue.Must(filepath.Glob(filepath.Join(dir, "records", "*.sst")))[0], os.O_WRONLY, 0))
	defer f.Close()
	rogue.Must(f.WriteString("damage"))
	if _, err := s.Get(resolver.Counts, resolver.Key{}); err == nil || s.check() == nil {
		t.Errorf("%v; %v", err, s.check())
	}
}
