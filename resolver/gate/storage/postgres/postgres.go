// Package postgres keeps a gate's rows in PostgreSQL, where several gates of one provider can share them.
//
// The table dcann_gate_rows has the rows, and dcann_gate_format has the number of their format. The first gate
// creates both.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/dcann/dcann/resolver/gate/storage"
)

const (
	format = 1
	// patience bounds a connect, a commit and a rollback.
	patience = 15 * time.Second

	// Under read committed, each statement sees all that was committed before it, which Lock relies on. The
	// timeout frees the locks of a gate that froze. A server that does not wait for its disk is told to.
	beginUpdate = `begin isolation level read committed;
		set local idle_in_transaction_session_timeout = '30s';
		select set_config('synchronous_commit', 'on', true) where current_setting('synchronous_commit') = 'off'`
	beginSnapshot = `begin isolation level repeatable read read only;
		set local idle_in_transaction_session_timeout = 0;
		select 1` // the first query fixes what the transaction sees
)

// Store is a storage.Rows.
type Store struct {
	pool  *pgxpool.Pool
	epoch atomic.Uint64
}

// Epoch implements storage.Reconnector.
func (s *Store) Epoch() uint64 { return s.epoch.Load() }

// Open connects to a URL such as postgres://gate@db.example/gate, with all that libpq allows in it and in the
// environment (PGPASSWORD, PGPASSFILE). The parameter pool_max_conns is 16 by default. No error shows the password.
func Open(ctx context.Context, url string) (*Store, error) {
	config, err := parse(url)
	if err != nil {
		return nil, err
	}
	s := new(Store)
	config.AfterConnect = func(context.Context, *pgx.Conn) error { s.epoch.Add(1); return nil }
	pool, err := pgxpool.NewWithConfig(context.WithoutCancel(ctx), config)
	if err != nil {
		return nil, fmt.Errorf("open PostgreSQL: %w", err)
	}
	s.pool = pool
	if err := s.transact(ctx, beginUpdate, prepare); err != nil {
		pool.Close()
		return nil, fmt.Errorf("open PostgreSQL: %w", err)
	}
	return s, nil
}

func parse(url string) (*pgxpool.Config, error) {
	url = strings.TrimSpace(url)
	config, err := pgxpool.ParseConfig(url)
	// The parser's error may quote the password. With an @ in the host or database, a part of it has landed there.
	if err != nil || strings.Contains(config.ConnConfig.Host+config.ConnConfig.Database, "@") {
		return nil, storage.SettingError("the URL of PostgreSQL cannot be used: write postgres://USER:PASSWORD@HOST:PORT/DATABASE, " +
			"percent-encode special characters in the password, and check its parameters and the files that they name")
	}
	if !strings.Contains(url, "pool_max_conns") {
		config.MaxConns = 16
	}
	if config.ConnConfig.ConnectTimeout == 0 {
		config.ConnConfig.ConnectTimeout = patience
	}
	// A standby may lack the latest revocation.
	config.ConnConfig.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsPrimary
	return config, nil
}

// prepare checks the format, or creates the tables. Once they exist, a gate needs no right to create any.
func prepare(s *session) error {
	if err := s.Lock("\x00dcann_gate_format"); err != nil {
		return err
	}
	var exists bool
	const query = `select exists (select from pg_class where relname = 'dcann_gate_format' and pg_table_is_visible(oid))`
	if err := s.db.QueryRow(s.ctx, query).Scan(&exists); err != nil {
		return err
	}
	if !exists {
		return s.exec(fmt.Sprintf(`create table dcann_gate_rows (key bytea primary key, value bytea not null);
			create table dcann_gate_format (format integer primary key);
			insert into dcann_gate_format values (%d)`, format))
	}
	var found int
	if err := s.db.QueryRow(s.ctx, `select max(format) from dcann_gate_format`).Scan(&found); err != nil {
		return fmt.Errorf("read the table dcann_gate_format: %w", err)
	}
	if found > format {
		return fmt.Errorf("it has format %d, from a newer release, and this release reads format %d: upgrade dcann", found, format)
	}
	return nil
}

// View runs each read as a statement of its own.
func (s *Store) View(ctx context.Context, fn func(storage.Reader) error) error {
	return fn(&session{ctx, s.pool})
}

// Update runs fn in a transaction. If the connection breaks during the commit, the writes may have been made
// although Update fails.
func (s *Store) Update(ctx context.Context, fn func(storage.Tx) error) error {
	return s.transact(ctx, beginUpdate, func(s *session) error { return fn(s) })
}

// Snapshot runs fn in a transaction that holds up no writer.
func (s *Store) Snapshot(ctx context.Context, fn func(storage.Reader) error) error {
	return s.transact(ctx, beginSnapshot, func(s *session) error { return fn(s) })
}

func (s *Store) transact(ctx context.Context, begin string, fn func(*session) error) error {
	tx, err := s.pool.BeginTx(ctx, pgx.TxOptions{BeginQuery: begin})
	if err != nil {
		return describe("begin a transaction", err)
	}
	// The end does not depend on ctx: a caller that hangs up must not leave the outcome open.
	end := func(how func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
		defer cancel()
		return how(ctx)
	}
	defer func() { _ = end(tx.Rollback) }() // if it fails, the connection is closed, which rolls back too
	if err := fn(&session{ctx, tx}); err != nil {
		return err
	}
	return describe("commit", end(tx.Commit))
}

// Close waits for the transactions under way.
func (s *Store) Close() error {
	s.pool.Close()
	return nil
}

func describe(doing string, err error) error {
	if err == nil {
		return nil
	}
	const diskFull = "53100"
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == diskFull {
		return fmt.Errorf("%s: %w: %w", doing, storage.ErrFull, err)
	}
	return fmt.Errorf("%s: %w", doing, err)
}
