package postgres

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/dcann/dcann/resolver/gate/storage"
)

// The pages of a Scan begin small, since many scans want only a few rows.
const firstPage, largestPage = 16, 1024

// session is the Reader or Tx of one call, and lives no longer than that call's context.
type session struct {
	ctx context.Context
	db  interface { // the pool, or a transaction
		Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
		Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
		QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
	}
}

func (s *session) Get(key string) (value []byte, err error) {
	err = s.db.QueryRow(s.ctx, `select value from dcann_gate_rows where key = $1`, []byte(key)).Scan(&value)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, storage.ErrNotFound
	}
	return value, describe("read a row", err)
}

// Scan reads each page whole before it calls fn, so that fn can use the connection.
func (s *session) Scan(prefix, after string, fn func(string, []byte) bool) error {
	const query = `select key, value from dcann_gate_rows where key >= $1 and key < $2 order by key limit $3`
	from, end := []byte(max(prefix, after+"\x00")), endOf(prefix)
	for size := firstPage; ; size = min(4*size, largestPage) {
		rows, _ := s.db.Query(s.ctx, query, from, end, size) // CollectRows reports the error
		page, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ Key, Value []byte }])
		if err != nil {
			return describe("read rows", err)
		}
		for _, row := range page {
			if !fn(string(row.Key), row.Value) {
				return nil
			}
		}
		if len(page) < size {
			return nil
		}
		from = append(page[size-1].Key, 0)
	}
}

// endOf returns a bound that is above all keys with the prefix, and above no later key.
func endOf(prefix string) []byte {
	for end := []byte(prefix); len(end) > 0; end = end[:len(end)-1] {
		if last := &end[len(end)-1]; *last < 0xff {
			*last++
			return end
		}
	}
	return bytes.Repeat([]byte{0xff}, storage.MaxKey+1)
}

// Lock takes an advisory lock on 64 bits of the name's hash. Two names that share them only wait for each other.
func (s *session) Lock(name string) error {
	hash := sha256.Sum256([]byte(name))
	_, err := s.db.Exec(s.ctx, `select pg_advisory_xact_lock($1)`, int64(binary.BigEndian.Uint64(hash[:])))
	return describe("take a lock", err)
}

func (s *session) Put(key string, value []byte) error {
	if err := storage.CheckKey(key); err != nil {
		return err
	}
	if value == nil {
		value = []byte{} // nil would be NULL
	}
	return s.exec(`insert into dcann_gate_rows values ($1, $2) on conflict (key) do update set value = excluded.value`,
		[]byte(key), value)
}

func (s *session) Delete(key string) error {
	return s.exec(`delete from dcann_gate_rows where key = $1`, []byte(key))
}

func (s *session) exec(sql string, args ...any) error {
	_, err := s.db.Exec(s.ctx, sql, args...)
	return describe("write rows", err)
}
