package postgres

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"

	"github.com/jackc/pgx/v5"

	"github.com/dcann/dcann/apps/storage"
)

// The number of rows that Scan fetches per query. It starts small, since many scans need only a few rows.
const firstPage, largestPage = 16, 1024

// session implements storage.Reader and storage.Tx for one call of View, Update or Snapshot. It stores that call's context.
type session struct {
	ctx  context.Context
	pool *pool
	tx   *connection // nil in a View
}

// The read method runs a statement in the session's transaction or, in a View, on any connection.
func (s *session) read(do statement) error {
	if s.tx != nil {
		return s.tx.run(s.ctx, statementTimeout, do)
	}
	c, err := s.pool.acquire(s.ctx, do)
	if err == nil {
		c.release()
	}
	return err
}

func (s *session) selectOne(query string, result any) error {
	return s.read(func(ctx context.Context, conn *pgx.Conn) error {
		return conn.QueryRow(ctx, query, s.pool.arguments()...).Scan(result)
	})
}

func (s *session) Get(key string) ([]byte, error) {
	const query = `select (select value from dcann_gate_rows where key = $1), ` + serverIdentity
	var value *[]byte
	err := s.read(func(ctx context.Context, conn *pgx.Conn) error {
		var server string
		if err := conn.QueryRow(ctx, query, s.pool.arguments([]byte(key))...).Scan(&value, &server); err != nil {
			return err
		}
		return s.pool.observeServer(server)
	})
	if err != nil {
		return nil, wrapError("read a row", err)
	}

	if value == nil {
		return nil, storage.ErrNotFound
	}
	return *value, nil
}

type row struct{ key, value []byte }

// The page method returns the rows whose keys satisfy from <= key < end, in order. The "size" argument limits their number.
func (s *session) page(from, end []byte, size int) (page []row, _ error) {
	// The query also selects serverIdentity, so that the pool notices a failover. Because of the left join, even an empty page
	// returns one row. That row has a NULL key, and carries the server's identity.
	const query = `select key, value, server from (select ` + serverIdentity + ` as server offset 0) one
		left join (select key, value from dcann_gate_rows where key >= $1 and key < $2 order by key limit $3) page on true
		order by key`

	err := s.read(func(ctx context.Context, conn *pgx.Conn) error {
		var r row
		var server string
		page = nil                                                              // s.read may run this function twice
		rows, _ := conn.Query(ctx, query, s.pool.arguments(from, end, size)...) // ForEachRow reports the error
		_, err := pgx.ForEachRow(rows, []any{&r.key, &r.value, &server}, func() error {
			if r.key != nil {
				page = append(page, r)
			}
			return nil
		})
		if err != nil {
			return err
		}
		return s.pool.observeServer(server)
	})
	return page, err
}

// Scan reads each page completely before it calls fn, so that fn can use the connection.
func (s *session) Scan(prefix, after string, fn func(string, []byte) bool) error {
	from := []byte(max(prefix, after+"\x00")) // appending a zero byte gives the next possible key
	end := endOf(prefix)
	for size := firstPage; ; size = min(4*size, largestPage) {
		page, err := s.page(from, end, size)
		if err != nil {
			return wrapError("read rows", err)
		}

		for _, row := range page {
			if !fn(string(row.key), row.value) {
				return nil
			}
		}
		if len(page) < size {
			return nil
		}
		from = append(page[size-1].key, 0)
	}
}

// endOf returns the exclusive upper bound of the keys with this prefix: "ac" for "ab". If the prefix is empty or all 0xff,
// the result is greater than every key.
func endOf(prefix string) []byte {
	for end := []byte(prefix); len(end) > 0; end = end[:len(end)-1] {
		if last := &end[len(end)-1]; *last < 0xff {
			*last++
			return end
		}
	}
	return bytes.Repeat([]byte{0xff}, storage.MaxKeyLength+1)
}

// Lock takes an advisory lock on 64 bits of the name's hash. A collision only makes two transactions wait for each other.
func (s *session) Lock(name string) error {
	hash := sha256.Sum256([]byte(name))
	id := int64(binary.BigEndian.Uint64(hash[:]))
	err := s.tx.run(s.ctx, lockTimeout, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, `select pg_advisory_xact_lock($1)`, s.pool.arguments(id)...)
		return err
	})
	return wrapError("take a lock", err)
}

func (s *session) Put(key string, value []byte) error {
	if err := storage.CheckKeyLength(key); err != nil {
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
	err := s.tx.run(s.ctx, statementTimeout, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, sql, s.pool.arguments(args...)...)
		return err
	})
	return wrapError("write rows", err)
}

// The script method runs statements that have no arguments.
func (s *session) script(ctx context.Context, sql string) error {
	err := s.tx.run(ctx, statementTimeout, func(ctx context.Context, conn *pgx.Conn) error {
		return conn.PgConn().Exec(ctx, sql).Close()
	})
	return wrapError("write rows", err)
}
