package boltdb

import (
	"bytes"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/resolver/gate/storage"
)

type reader struct {
	rows  *bolt.Bucket
	ended func() error // the Err of the caller's context
}

func (r *reader) Get(key string) ([]byte, error) {
	value := r.rows.Get([]byte(key))
	if value == nil {
		return nil, storage.ErrNotFound
	}
	return value, nil
}

func (r *reader) Scan(prefix, after string, fn func(string, []byte) bool) error {
	c := r.rows.Cursor()
	wanted := []byte(prefix)
	key, value := c.Seek([]byte(max(prefix, after+"\x00")))
	for ; key != nil && bytes.HasPrefix(key, wanted); key, value = c.Next() {
		if err := r.ended(); err != nil {
			return err
		}
		if !fn(string(key), value) {
			break
		}
	}
	return nil
}

// writer is one Update's part of a group's transaction.
type writer struct {
	reader
	undo []row // what the rows were before each write
}

// row has a nil value if it is absent.
type row struct{ key, value []byte }

// Lock has nothing to do, since Updates run one at a time.
func (w *writer) Lock(string) error { return nil }

func (w *writer) Put(key string, value []byte) error {
	if err := storage.CheckKey(key); err != nil {
		return err
	}
	return w.write(row{[]byte(key), append([]byte{}, value...)})
}

func (w *writer) Delete(key string) error { return w.write(row{key: []byte(key)}) }

func (w *writer) write(r row) error {
	before := w.rows.Get(r.key)
	if before == nil && r.value == nil {
		return nil
	}
	w.undo = append(w.undo, row{r.key, before})
	return w.set(r)
}

func (w *writer) set(r row) error {
	if r.value == nil {
		return w.rows.Delete(r.key)
	}
	return w.rows.Put(r.key, r.value)
}

func (w *writer) rollBack() error {
	for _, r := range slices.Backward(w.undo) {
		if err := w.set(row{r.key, bytes.Clone(r.value)}); err != nil {
			return err
		}
	}
	return nil
}
