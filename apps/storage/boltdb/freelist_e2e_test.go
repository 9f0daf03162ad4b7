//go:build e2e && linux

package boltdb

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/internal/testkit/cgroup"
)

// BenchmarkOpenAfterCrash opens a store without its freelist, with a cold page cache. The baseline is plain bbolt without the
// preload.
func BenchmarkOpenAfterCrash(b *testing.B) {
	commits := 100
	if testing.Short() {
		commits = 1
	}

	dir := b.TempDir()
	path := filepath.Join(dir, "gate.db")
	db := open(b, dir).db
	db.NoFreelistSync = true
	db.NoSync = true

	random := rand.New(rand.NewPCG(1, 1)) // random keys scatter the pages over the file
	value := make([]byte, 900)
	for range commits {
		must(b, db.Update(func(tx *bolt.Tx) error {
			for range 3000 {
				must(b, tx.Bucket(rowsBucket).Put(fmt.Append(nil, random.Uint64()), value))
			}
			return nil
		}))
	}
	must(b, db.View(func(tx *bolt.Tx) error {
		b.Logf("the store has %d MiB", tx.Size()>>20)
		return nil
	}))
	must(b, db.Close())

	for _, preload := range []bool{true, false} {
		b.Run(fmt.Sprint("preload=", preload), func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				must(b, cgroup.DropPageCache(dir))
				b.StartTimer()

				if preload {
					must(b, open(b, dir).db.Close()) // Store.Close would write the freelist
					continue
				}
				db, err := bolt.Open(path, 0o600, &bolt.Options{NoFreelistSync: true})
				must(b, err)
				must(b, db.Close())
			}
		})
	}
}
