// Package postgres keeps a gate's rows in PostgreSQL, where several gates of one provider can share them.
//
// The table dcann_gate_rows has the rows, and dcann_gate_format has their format version. The first gate creates both.
package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/dcann/dcann/apps/storage"
)

const (
	format = 1

	// These scripts begin a transaction. Each ends by selecting serverIdentity, so that the pool notices a failover.
	//
	// An update uses the isolation level "read committed", so that the reads after Lock see what the lock's previous owner has
	// committed. The idle timeout releases the locks of a frozen gate. An update also turns synchronous_commit on if it is off,
	// so that the commit is durable.
	beginUpdate = `begin isolation level read committed;
		set local idle_in_transaction_session_timeout = '30s';
		select set_config('synchronous_commit', 'on', true) where current_setting('synchronous_commit') = 'off';
		select ` + serverIdentity
	beginSnapshot = `begin isolation level repeatable read read only;
		set local idle_in_transaction_session_timeout = 0;
		select ` + serverIdentity  // the first query establishes the transaction's snapshot
)

// Store implements storage.Rows on PostgreSQL. Its errors wrap storage.ErrUnavailable while no primary is reachable.
type Store struct{ pool *pool }

// Open connects to a libpq URL, such as postgres://gate@db.example/gate. The URL may name a connection pooler in transaction
// mode. It may also name several hosts, in which case the store uses the primary. The parameter pool_max_conns defaults to 16.
//
// Open honours PGPASSWORD and PGPASSFILE. Each new connection rereads the password file and the certificates. Errors never
// contain the password.
func Open(ctx context.Context, url string) (*Store, error) {
	config, err := parse(url)
	if err != nil {
		return nil, err
	}

	pool, err := newPool(ctx, url, config)
	if err != nil {
		return nil, fmt.Errorf("open PostgreSQL: %w", err)
	}

	s := &Store{pool}
	if err := s.transact(ctx, beginUpdate, prepare); err != nil {
		pool.conns.Close()
		return nil, fmt.Errorf("open PostgreSQL: %w", err)
	}
	return s, nil
}

// prepare checks the format, or creates the tables. Once they exist, a gate needs no permission to create tables.
func prepare(s *session) error {
	// Several gates may start at once. The lock ensures that only one of them creates the tables.
	if err := s.Lock("\x00dcann_gate_format"); err != nil {
		return err
	}

	var exists bool
	const query = `select exists (select from pg_class where relname = 'dcann_gate_format' and pg_table_is_visible(oid))`
	if err := s.selectOne(query, &exists); err != nil {
		return err
	}
	if !exists {
		return s.script(s.ctx, fmt.Sprintf(`create table dcann_gate_rows (key bytea primary key, value bytea not null);
			create table dcann_gate_format (format integer primary key);
			insert into dcann_gate_format values (%d)`, format))
	}

	var found int
	if err := s.selectOne(`select max(format) from dcann_gate_format`, &found); err != nil {
		return fmt.Errorf("cannot read the table dcann_gate_format: %w", err)
	}
	if found > format {
		return storage.NewUnsupportedFormatError(found, format)
	}
	return nil
}

// View runs fn without a transaction: each read is a separate statement.
func (s *Store) View(ctx context.Context, fn func(storage.Reader) error) error {
	return fn(&session{ctx: ctx, pool: s.pool})
}

// Update runs fn in a transaction. If the connection breaks during the commit, Update fails but the writes may have been made.
func (s *Store) Update(ctx context.Context, fn func(storage.Tx) error) error {
	return s.transact(ctx, beginUpdate, func(s *session) error { return fn(s) })
}

// Snapshot runs fn in a read-only transaction that blocks no writer.
func (s *Store) Snapshot(ctx context.Context, fn func(storage.Reader) error) error {
	return s.transact(ctx, beginSnapshot, func(s *session) error { return fn(s) })
}

// transact starts a transaction with the given SQL script, runs fn, and commits if fn succeeds.
func (s *Store) transact(ctx context.Context, begin string, fn func(*session) error) error {
	c, err := s.pool.acquire(ctx, func(ctx context.Context, conn *pgx.Conn) error {
		row, err := lastRow(ctx, conn.PgConn(), begin)
		if err != nil {
			return err
		}
		return s.pool.observeServer(string(row[0]))
	})
	if err != nil {
		return wrapError("begin a transaction", err)
	}
	defer c.release() // closes the connection if the transaction is still open, causing a rollback

	tx := &session{ctx, s.pool, c}
	// Commit and rollback ignore the cancellation of ctx. Otherwise, if the gate's client disconnected during the commit, the
	// gate would not know whether the writes were made.
	uncancelled := context.WithoutCancel(ctx)
	if err := fn(tx); err != nil {
		_ = tx.script(uncancelled, "rollback")
		return err
	}

	err = c.run(uncancelled, statementTimeout, func(ctx context.Context, conn *pgx.Conn) error {
		tag, err := conn.Exec(ctx, "commit")
		if err == nil && tag.String() == "ROLLBACK" { // fn has ignored a failed statement
			return pgx.ErrTxCommitRollback
		}
		return err
	})
	return wrapError("commit", err)
}

// Generation implements storage.ReconnectingStore.
func (s *Store) Generation() uint64 { return s.pool.generation.Load() }

// Check implements storage.HealthChecker. It warns if all standbys are asynchronous, or if a synchronous standby is required but
// none is connected.
func (s *Store) Check(ctx context.Context) (warnings []string, _ error) {
	// Any database user may read these columns. The condition on datid excludes logical replication subscribers: unlike standbys,
	// they are connected to a particular database.
	const query = `select case
		when current_setting('synchronous_standby_names') <> '' and current_setting('synchronous_commit') <> 'local' then
			case when exists (select from pg_stat_replication) then '' else 'waiting' end
		when exists (select from pg_stat_replication r join pg_stat_activity a using (pid)
			where a.datid is null and r.application_name not in ('pg_basebackup', 'pg_receivewal')) then 'asynchronous'
		else '' end`
	var replication string
	if err := (&session{ctx: ctx, pool: s.pool}).selectOne(query, &replication); err != nil {
		return nil, wrapError("look for standbys", err)
	}

	switch replication {
	case "waiting":
		warnings = append(warnings, "PostgreSQL waits for a synchronous standby, but none is connected, so writes time out: "+
			"start the standby, or clear synchronous_standby_names")
	case "asynchronous":
		warnings = append(warnings, "PostgreSQL's standbys are asynchronous, so a failover can lose the latest files and revocations: "+
			"set synchronous_standby_names, and synchronous_commit to on")
	}
	return warnings, nil
}

// Close waits for running transactions, and closes the connections.
func (s *Store) Close() error {
	s.pool.conns.Close()
	return nil
}

// wrapError prefixes err with the operation that failed, and also wraps storage.ErrFull if the server's disk is full.
func wrapError(doing string, err error) error {
	if err == nil {
		return nil
	}
	const diskFull = "53100"
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == diskFull {
		return fmt.Errorf("%s: %w: %w", doing, storage.ErrFull, err)
	}
	return fmt.Errorf("%s: %w", doing, err)
}
