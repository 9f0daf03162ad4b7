package postgres

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

func get(t *testing.T, s *Store, key string) error {
	return s.View(t.Context(), func(r storage.Reader) error { _, err := r.Get(key); return err })
}

func TestFailover(t *testing.T) {
	pair := storagetest.PostgresPair(t)
	s := open(t, pair.URL)
	must(t, storagetest.Put(t.Context(), s, "kept", "v"))
	pair.Lag(t)
	must(t, storagetest.Put(t.Context(), s, "lost", "v"))
	before := s.Epoch()
	pair.Failover(t)
	must(t, testkit.Poll(t.Context(), time.Minute, func() error { return get(t, s, "kept") }))
	if err := get(t, s, "lost"); !errors.Is(err, storage.ErrNotFound) || s.Epoch() == before {
		t.Errorf("Get: %v, in epoch %d after %d", err, s.Epoch(), before)
	}
}
