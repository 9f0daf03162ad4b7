package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/dcann/dcann/apps/storage"
)

// Timeouts. A connection that exceeds one is treated as dead.
const (
	responseTimeout  = 5 * time.Second  // limits connecting, reading in a View, and starting a transaction
	statementTimeout = 15 * time.Second // limits the wait for a pooled connection, and each statement in a transaction
	// lockTimeout limits the wait for an advisory lock. It is longer than 30 s, because the server takes that long to abort a
	// frozen gate's transaction and release its locks.
	lockTimeout = 40 * time.Second
)

// serverIdentity is an SQL expression whose value differs between servers, and between two runs of one server. On a standby or a
// read-only server, the value is "standby" or "read-only". The pool rejects both, because they may lack the latest revocation.
//
// Every read query includes this expression, because a connection pooler can switch servers behind an open connection.
const serverIdentity = `case when pg_is_in_recovery() then 'standby'
	when current_setting('default_transaction_read_only')::bool then 'read-only'
	else extract(epoch from pg_postmaster_start_time())::text end`

var (
	errStandby  = errors.New("the server is a standby: name the primary in the URL, or promote this server")
	errReadOnly = fmt.Errorf("%w (default_transaction_read_only is on): a managed PostgreSQL does that when its disk is "+
		"nearly full, so check its free space, and then turn the setting off", storage.ErrReadOnly)
)

// A pool holds the connections to the primary. It drops them all when the primary fails or is demoted.
type pool struct {
	conns           *pgxpool.Pool
	credentials     *credentials
	responseTimeout time.Duration
	generation      atomic.Uint64 // increases whenever the server may have changed: see storage.ReconnectingStore
	behindPooler    atomic.Bool   // true if a connection pooler, such as PgBouncer, is in front of the server

	mu     sync.Mutex
	server string // the last value of serverIdentity
}

func newPool(ctx context.Context, url string, config *pgxpool.Config) (p *pool, err error) {
	p = &pool{responseTimeout: responseTimeout, credentials: &credentials{url: url, last: config.ConnConfig.Copy()}}
	config.BeforeConnect = p.credentials.apply
	config.ConnConfig.ValidateConnect = p.validate
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false } // pool.acquire retries, so no ping is needed
	p.conns, err = pgxpool.NewWithConfig(context.WithoutCancel(ctx), config)
	return p, err
}

// The validate method rejects a new connection to a standby or a read-only server. pgx then tries the next host in the URL.
func (p *pool) validate(ctx context.Context, conn *pgconn.PgConn) error {
	row, err := lastRow(ctx, conn, `select `+serverIdentity+`, pg_backend_pid()`)
	if err != nil {
		return err
	}

	// A server sends its process ID at login. A pooler sends a fake ID, which differs from pg_backend_pid.
	if string(row[1]) != strconv.FormatUint(uint64(conn.PID()), 10) {
		p.behindPooler.Store(true)
	}

	if err := p.observeServer(string(row[0])); err != nil {
		return err
	}
	p.generation.Add(1)
	return nil
}

// lastRow runs SQL statements in one round trip, and returns the row that the last statement selects. That row must exist.
func lastRow(ctx context.Context, conn *pgconn.PgConn, sql string) ([][]byte, error) {
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil {
		return nil, err
	}
	return results[len(results)-1].Rows[0], nil
}

// observeServer records a value of serverIdentity, and increments p.generation if the server has changed. It returns an error for
// a standby or a read-only server.
func (p *pool) observeServer(server string) error {
	switch server {
	case "standby":
		return errStandby
	case "read-only":
		return errReadOnly
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if server != p.server {
		p.server = server
		p.generation.Add(1)
	}
	return nil
}

// The arguments method returns a statement's arguments for pgx. Behind a pooler, it adds an option that turns off named prepared
// statements. A pooler may give each transaction a different server connection. On that connection, a statement's name may be
// unknown or already taken.
func (p *pool) arguments(args ...any) []any {
	if p.behindPooler.Load() {
		return append([]any{pgx.QueryExecModeExec}, args...)
	}
	return args
}

// statement is a function that uses a connection. Its context has a timeout.
type statement func(context.Context, *pgx.Conn) error

// A connection is checked out of the pool. The caller must call its release method.
type connection struct {
	*pool
	conn *pgxpool.Conn
	lost error // why the connection was dropped; nil while it works
}

// acquire takes a connection from the pool, and runs firstStatement on it. It returns the connection only if the statement
// succeeds. An idle connection may have died unnoticed, so acquire retries once with a new connection.
func (p *pool) acquire(ctx context.Context, firstStatement statement) (*connection, error) {
	for attempt := 1; ; attempt++ {
		waiting, cancel := context.WithTimeout(ctx, statementTimeout)
		conn, err := p.conns.Acquire(waiting)
		cancel()
		if err != nil && ctx.Err() == nil {
			err = fmt.Errorf("%w: %w", storage.ErrUnavailable, p.credentials.explain(err))
		}
		if err != nil {
			return nil, err
		}

		c := &connection{pool: p, conn: conn}
		err = c.run(ctx, p.responseTimeout, firstStatement)
		if err == nil {
			return c, nil
		}
		c.release()
		if c.lost == nil || attempt == 2 {
			return nil, err
		}
	}
}

// The run method runs a statement with a timeout. If the connection fails, the method drops all pooled connections, since they
// lead to the same server.
func (c *connection) run(ctx context.Context, timeout time.Duration, do statement) error {
	if c.lost != nil {
		return c.lost
	}

	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn := c.conn.Conn()
	wasClosed := conn.IsClosed() // pgx closes the connection if an earlier statement was cancelled
	err := do(limited, conn)
	if err == nil || ctx.Err() != nil || wasClosed {
		return err
	}
	if !conn.IsClosed() && !isOutage(err) { // an ordinary SQL error
		return err
	}

	// The server is gone. Remove the connection from the pool before closing it. If it stayed in the pool, it would occupy a slot
	// while pgx tries to cancel the statement on the dead server.
	_ = c.conn.Hijack().Close(limited)
	c.conns.Reset()
	c.lost = fmt.Errorf("%w: %w", storage.ErrUnavailable, err)
	return c.lost
}

func (c *connection) release() { c.conn.Release() }

// isOutage reports whether an error means that the server is gone, shutting down, or no longer the primary.
func isOutage(err error) bool {
	const connectionException, shutdown, readOnly = "08", "57P", "25006" // SQLSTATE prefixes and codes
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return strings.HasPrefix(e.Code, connectionException) || strings.HasPrefix(e.Code, shutdown) || e.Code == readOnly
	}
	return errors.Is(err, errStandby) || errors.Is(err, errReadOnly)
}
