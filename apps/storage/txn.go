package storage

import "errors"

// Codec converts between typed values and the bytes of rows.
type Codec interface {
	Encode(key string, v any) ([]byte, error)
	Decode(key string, value []byte, v any) error
}

// Txn reads and writes typed rows within one View or Update. Its first error is sticky: after that error, all methods do nothing.
// The transaction's callback must return Txn.Err.
type Txn struct {
	Reader Reader
	Tx     Tx // nil in a View
	Codec  Codec
	err    error
}

// Err returns the transaction's first error, or nil.
func (t *Txn) Err() error { return t.err }

// RecordError records err as the transaction's error, unless err is nil or the transaction has already failed.
func (t *Txn) RecordError(err error) {
	if t.err == nil {
		t.err = err
	}
}

// Lock takes the named lock until the transaction ends: see Tx.Lock.
func (t *Txn) Lock(lockName string) {
	if t.err == nil {
		t.err = t.Tx.Lock(lockName)
	}
}

// Get decodes a row into target, and reports whether the row exists.
func (t *Txn) Get(key string, target any) bool {
	value, ok := t.GetBytes(key)
	return ok && t.Decode(key, value, target)
}

// GetBytes returns a row without decoding it, and reports whether the row exists.
func (t *Txn) GetBytes(key string) ([]byte, bool) {
	if t.err != nil || len(key) > MaxKeyLength {
		return nil, false
	}
	value, err := t.Reader.Get(key)
	if !errors.Is(err, ErrNotFound) {
		t.err = err
	}
	return value, err == nil
}

// Decode decodes a row's value into target, and reports whether the transaction is still free of errors.
func (t *Txn) Decode(key string, encoded []byte, target any) bool {
	t.RecordError(t.Codec.Decode(key, encoded, target))
	return t.err == nil
}

func (t *Txn) Put(key string, v any) {
	value, err := t.Codec.Encode(key, v)
	t.RecordError(err)
	if t.err == nil {
		t.err = t.Tx.Put(key, value)
	}
}

// Delete removes a row, if it exists.
func (t *Txn) Delete(key string) {
	if t.err == nil {
		t.err = t.Tx.Delete(key)
	}
}

// KeyValue is a scanned row. Its key is relative to the scanned prefix.
type KeyValue[V any] struct {
	Key   string
	Value V
}

// ScanRows returns at most "limit" rows that have the prefix. Their keys are greater than prefix+afterKey. If beforeKey is not
// empty, their keys are also less than prefix+beforeKey.
func ScanRows[V any](t *Txn, prefix, afterKey, beforeKey string, limit int) (rows []KeyValue[V]) {
	if t.err != nil {
		return nil
	}
	if afterKey != "" {
		afterKey = prefix + afterKey
	}

	t.RecordError(t.Reader.Scan(prefix, afterKey, func(key string, value []byte) bool {
		if beforeKey != "" && key[len(prefix):] >= beforeKey {
			return false
		}
		rows = append(rows, KeyValue[V]{Key: key[len(prefix):]})
		return t.Decode(key, value, &rows[len(rows)-1].Value) && len(rows) < limit
	}))
	if t.err != nil {
		return nil
	}
	return rows
}
