// Package storagetest provides the conformance tests that every gate store must pass. With the build tag e2e, it can also start
// real PostgreSQL, S3, Solid and WebDAV servers.
package storagetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/apps/storage"
)

// RunRowsConformanceTests runs the conformance tests for storage.Rows. openTwoHandles must return two handles to one empty
// store, to simulate two gates. For a store that cannot be shared, it returns the same handle twice.
func RunRowsConformanceTests(t *testing.T, openTwoHandles func(*testing.T) (a, b storage.Rows)) {
	for name, test := range map[string]func(*testing.T, storage.Rows, storage.Rows){
		"agrees with a map": agreesWithMap, "limits": limits, "long scan": longScan, "lock": lock,
		"panic": survivesPanic, "snapshot": snapshot, "ended context": endedContext,
	} {
		t.Run(name, func(t *testing.T) {
			a, b := openTwoHandles(t)
			test(t, a, b)
		})
	}
}

var errRefused = errors.New("refused by the test")

// Must ends the test if there is an error.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// PutRow writes one row.
func PutRow(ctx context.Context, rows storage.Rows, key, value string) error {
	return rows.Update(ctx, func(tx storage.Tx) error { return tx.Put(key, []byte(value)) })
}

// GetRow reads one row.
func GetRow(ctx context.Context, rows storage.Rows, key string) (value string, err error) {
	err = rows.View(ctx, func(r storage.Reader) error {
		found, err := r.Get(key)
		value = string(found)
		return err
	})
	return value, err
}

// randomKey returns a short key from an alphabet of four special bytes, so that keys are often prefixes of each other.
func randomKey(rng *rand.Rand, least int) string {
	key := make([]byte, least+rng.IntN(3))
	for i := range key {
		key[i] = "\x00a%\xff"[rng.IntN(4)]
	}
	return string(key)
}

func agreesWithMap(t *testing.T, a, b storage.Rows) {
	rng := rand.New(rand.NewPCG(1, 2))
	model := map[string]string{}
	for round := range 60 {
		next := maps.Clone(model)
		runs := 0
		want := []error{nil, nil, errRefused}[round%3]
		err := a.Update(t.Context(), func(tx storage.Tx) error {
			runs++
			for range 6 {
				key := randomKey(rng, 1)
				value := []byte(randomKey(rng, 0))
				if rng.IntN(3) == 0 {
					delete(next, key)
					Must(t, tx.Delete(key))
					continue
				}
				next[key] = string(value)
				Must(t, tx.Put(key, value))
				clear(value)
			}
			compare(t, rng, tx, next)
			return want
		})
		if err != want || runs != 1 {
			t.Fatalf("Update ran fn %d times and returned %v, want once and %v", runs, err, want)
		}

		if want == nil {
			model = next
		}
		Must(t, b.View(t.Context(), func(r storage.Reader) error {
			compare(t, rng, r, model)
			return nil
		}))
	}
}

func compare(t *testing.T, rng *rand.Rand, r storage.Reader, model map[string]string) {
	for _, prefix := range []string{"", randomKey(rng, 0), randomKey(rng, 1)} {
		after := randomKey(rng, 0)
		limit := 1 + rng.IntN(30)
		var got, want []string
		for _, key := range slices.Sorted(maps.Keys(model)) {
			if strings.HasPrefix(key, prefix) && key > after && len(want) < limit {
				want = append(want, key+"="+model[key])
			}
		}

		Must(t, r.Scan(prefix, after, func(key string, value []byte) bool {
			got = append(got, key+"="+string(value))
			return len(got) < limit
		}))
		if !slices.Equal(got, want) {
			t.Fatalf("Scan(%q, %q) = %q, want %q", prefix, after, got, want)
		}

		value, err := r.Get(after)
		is, ok := model[after]
		right := errors.Is(err, storage.ErrNotFound)
		if ok {
			right = err == nil && string(value) == is
		}
		if !right {
			t.Fatalf("Get(%q) = %q, %v; want %q, present %v", after, value, err, is, ok)
		}
	}
}

func limits(t *testing.T, a, b storage.Rows) {
	longest := make([]byte, storage.MaxKeyLength)
	_, _ = rand.NewChaCha8([32]byte{}).Read(longest) // random, so that no store can compress it
	large := strings.Repeat(string(longest), 128)
	Must(t, PutRow(t.Context(), a, string(longest), large))
	if got, err := GetRow(t.Context(), b, string(longest)); err != nil || got != large {
		t.Errorf("the longest key: %d bytes, %v", len(got), err)
	}

	Must(t, a.Update(t.Context(), func(tx storage.Tx) error { return tx.Put("nil", nil) }))
	if got, err := GetRow(t.Context(), b, "nil"); err != nil || got != "" {
		t.Errorf("a nil value: %q, %v", got, err)
	}

	for _, key := range []string{"", string(longest) + "x"} {
		if PutRow(t.Context(), a, key, "v") == nil {
			t.Errorf("a key of %d bytes was written", len(key))
		}
		if _, err := GetRow(t.Context(), b, key); !errors.Is(err, storage.ErrNotFound) {
			t.Errorf("Get of a key of %d bytes: %v", len(key), err)
		}
	}
}

func longScan(t *testing.T, a, b storage.Rows) {
	const n = 1200
	key := func(i int) string { return fmt.Sprintf("r/%04d", i) }
	Must(t, a.Update(t.Context(), func(tx storage.Tx) (err error) {
		for i := range n {
			err = errors.Join(err, tx.Put(key(i), []byte(key(i))))
		}
		return err
	}))

	scan := func(r storage.Reader) error {
		var values [][]byte
		Must(t, r.Scan("r/", "", func(k string, value []byte) bool {
			if len(values)%100 == 0 {
				_, err := r.Get(k)
				Must(t, err)
			}
			values = append(values, value)
			return true
		}))
		for i := range n {
			if len(values) != n || string(values[i]) != key(i) {
				return fmt.Errorf("row %d of %d is wrong", i, len(values))
			}
		}
		return nil
	}

	Must(t, b.View(t.Context(), scan))
	Must(t, b.Snapshot(t.Context(), scan))
	Must(t, b.Update(t.Context(), func(tx storage.Tx) error { return scan(tx) }))
}

// The lock function checks that Tx.Lock serialises Updates. Many goroutines increment one counter through both handles, and every
// third Update fails after it has written.
func lock(t *testing.T, a, b storage.Rows) {
	Must(t, PutRow(t.Context(), a, "n", "0"))
	var wg sync.WaitGroup
	for client := range 16 {
		wg.Go(func() {
			for i := range 9 {
				want := []error{nil, nil, errRefused}[(client+i)%3]
				err := []storage.Rows{a, b}[client%2].Update(t.Context(), func(tx storage.Tx) error {
					if err := increment(tx); err != nil {
						return err
					}
					return want
				})
				if err != want {
					t.Errorf("Update: %v, want %v", err, want)
				}
			}
		})
	}
	wg.Wait()

	if got, err := GetRow(t.Context(), b, "n"); err != nil || got != "96" {
		t.Errorf("counted to %s (%v), want 96", got, err)
	}
}

func increment(tx storage.Tx) error {
	_, _ = tx.Get("n") // a read before Lock must not pin a snapshot for the later reads
	if err := errors.Join(tx.Lock("n\x00\xff"), tx.Lock("n\x00\xff")); err != nil {
		return err
	}
	value, err := tx.Get("n")
	n, _ := strconv.Atoi(string(value))
	return errors.Join(err, tx.Put("n", []byte(strconv.Itoa(n+1))))
}

func survivesPanic(t *testing.T, a, b storage.Rows) {
	Must(t, PutRow(t.Context(), a, "n", "0"))
	func() {
		defer func() {
			if got := recover(); got != errRefused {
				t.Errorf("recovered %v", got)
			}
		}()
		_ = a.Update(t.Context(), func(tx storage.Tx) error {
			Must(t, increment(tx))
			panic(errRefused)
		})
	}()

	Must(t, b.Update(t.Context(), increment))
	if got, err := GetRow(t.Context(), a, "n"); err != nil || got != "1" {
		t.Errorf("counted to %s (%v), want 1", got, err)
	}
}

// The snapshot function checks that a Snapshot neither sees nor blocks concurrent writes, even if they grow the store by
// megabytes.
func snapshot(t *testing.T, a, b storage.Rows) {
	Must(t, PutRow(t.Context(), a, "k", "before"))
	Must(t, a.Snapshot(t.Context(), func(r storage.Reader) error {
		done := make(chan error)
		go func() {
			done <- errors.Join(PutRow(t.Context(), b, "k", "after"), PutRow(t.Context(), b, "new", strings.Repeat("x", 4<<20)))
		}()
		Must(t, <-done)
		return r.Scan("", "", func(key string, value []byte) bool {
			if key != "k" || string(value) != "before" {
				t.Errorf("the snapshot shows %s=%.10s", key, value)
			}
			return true
		})
	}))
}

func endedContext(t *testing.T, a, b storage.Rows) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := PutRow(ctx, a, "k", "v"); !errors.Is(err, context.Canceled) {
		t.Errorf("Update: %v", err)
	}
	if _, err := GetRow(ctx, a, "k"); !errors.Is(err, context.Canceled) {
		t.Errorf("View: %v", err)
	}
	if _, err := GetRow(t.Context(), b, "k"); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("after an Update with an ended context: %v", err)
	}
}
