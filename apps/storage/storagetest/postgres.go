//go:build e2e

package storagetest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// StartPostgres starts a PostgreSQL server on loopback for the rest of the test. Each call of the returned function creates an empty
// database and returns its URL.
func StartPostgres(t testing.TB) (createDatabase func(testing.TB) string) {
	t.Helper()
	s := newPrimary(t)
	return func(t testing.TB) string {
		name := NewBlobName()
		Must(t, ExecSQL(t.Context(), s.URL(), `create database "`+name+`"`))
		return postgresURL(name, s.port)
	}
}

// CopyDatabase copies one database into another, empty one, with pg_dump and psql.
func CopyDatabase(t testing.TB, sourceURL, targetURL string) {
	t.Helper()
	client := newServer(t) // this server is never started, and serves only to run the client programs
	client.run(t, "pg_dump", "--no-sync", "--file", "dump", sourceURL)
	client.run(t, "psql", "--no-psqlrc", "--set", "ON_ERROR_STOP=1", "--file", "dump", targetURL)
}

// PostgresServer is a PostgreSQL server on loopback.
type PostgresServer struct {
	programs, dir, port string
	process             *proc.Process
}

// URL returns the connection URL of the server's default database, "postgres".
func (s *PostgresServer) URL() string { return postgresURL("postgres", s.port) }

// Crash stops the server immediately, without a checkpoint and without waiting for a standby.
func (s *PostgresServer) Crash() { s.process.SignalAndWait(syscall.SIGQUIT) }

func postgresURL(database string, ports ...string) string {
	return "postgres://gate:" + ServerPassword + "@127.0.0.1:" + strings.Join(ports, ",127.0.0.1:") + "/" + database + "?sslmode=disable"
}

func newServer(t testing.TB) *PostgresServer {
	t.Helper()
	initdb, err := exec.LookPath("initdb")
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb"); len(found) > 0 {
		initdb = found[len(found)-1]
		err = nil
	}
	testkit.FailIfToolMissing(t, "PostgreSQL", err)
	return &PostgresServer{programs: filepath.Dir(initdb), dir: sharedDir(t), port: testkit.FreePort(t)}
}

func newPrimary(t testing.TB) *PostgresServer {
	t.Helper()
	s := newServer(t)
	Must(t, os.WriteFile(filepath.Join(s.dir, "password"), []byte(ServerPassword), 0o644))
	s.run(t, "initdb", "-D", "data", "-U", "gate", "-A", "scram-sha-256", "--pwfile", "password", "--no-sync", "--no-locale",
		"--wal-segsize=1")
	s.start(t)
	return s
}

func (s *PostgresServer) command(t testing.TB, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.programs, name), args...)
	cmd.Dir = s.dir
	Must(t, dropRoot(cmd))
	return cmd
}

func (s *PostgresServer) run(t testing.TB, name string, args ...string) {
	t.Helper()
	proc.Output(t, s.command(t, name, args...))
}

func (s *PostgresServer) start(t testing.TB) {
	t.Helper()
	cmd := s.command(t, "postgres", "-D", "data", "-h", "127.0.0.1", "-p", s.port, "-k", "", "-c", "shared_buffers=16MB",
		"-c", "fsync=off") // safe, since no test simulates a power failure
	s.process = start(t, cmd, os.Interrupt, func(ctx context.Context) error { return ExecSQL(ctx, s.URL(), "select 1") })
}

// PrimaryAndStandby is a PostgreSQL primary with an asynchronous standby.
type PrimaryAndStandby struct {
	Primary, Standby *PostgresServer
	// URL names both servers, so a client finds whichever is the primary.
	URL string

	failedOver bool
}

// StartPrimaryAndStandby starts a primary and a standby for the rest of the test.
func StartPrimaryAndStandby(t testing.TB) *PrimaryAndStandby {
	t.Helper()
	p := &PrimaryAndStandby{Primary: newPrimary(t), Standby: newServer(t)}
	p.URL = postgresURL("postgres", p.Primary.port, p.Standby.port)
	p.startStandby(t)
	return p
}

func (p *PrimaryAndStandby) startStandby(t testing.TB) {
	t.Helper()
	p.Standby.run(t, "pg_basebackup", "-D", "data", "-d", p.Primary.URL(), "--write-recovery-conf", "--checkpoint=fast", "--no-sync")
	p.Standby.start(t)
	p.WaitUntilStandbyCatchesUp(t)
}

// RebuildOldPrimary rebuilds the old primary as a standby of the new primary. It does nothing unless Failover was called.
func (p *PrimaryAndStandby) RebuildOldPrimary(t testing.TB) {
	t.Helper()
	if !p.failedOver {
		return
	}
	p.Primary, p.Standby, p.failedOver = p.Standby, p.Primary, false
	Must(t, os.RemoveAll(filepath.Join(p.Standby.dir, "data")))
	p.startStandby(t)
}

// WaitUntilStandbyCatchesUp waits until the standby has replayed everything that the primary has committed. Do not call it after
// StopReplication.
func (p *PrimaryAndStandby) WaitUntilStandbyCatchesUp(t testing.TB) {
	t.Helper()
	var position string
	Must(t, query(t.Context(), p.Primary.URL(), "select pg_current_wal_flush_lsn()::text", &position))
	AwaitSQLCondition(t, p.Primary.URL(), "exists (select from pg_stat_replication where state = 'streaming')")
	AwaitSQLCondition(t, p.Standby.URL(), "pg_last_wal_replay_lsn() >= '"+position+"'")
}

// StopReplication waits for the standby to catch up, and then disconnects it, so that it misses all later commits.
func (p *PrimaryAndStandby) StopReplication(t testing.TB) {
	t.Helper()
	p.WaitUntilStandbyCatchesUp(t)
	SetPostgresParameter(t, p.Standby.URL(), "primary_conninfo", "")
	AwaitSQLCondition(t, p.Standby.URL(), "not exists (select from pg_stat_wal_receiver)")
}

// PromoteStandby promotes the standby to a primary. It does not stop the old primary.
func (p *PrimaryAndStandby) PromoteStandby(t testing.TB) {
	t.Helper()
	Must(t, ExecSQL(t.Context(), p.Standby.URL(), "select pg_promote(false)"))
	AwaitSQLCondition(t, p.Standby.URL(), "not pg_is_in_recovery()")
}

// Failover crashes the primary, and promotes the standby.
func (p *PrimaryAndStandby) Failover(t testing.TB) {
	t.Helper()
	p.Primary.Crash()
	p.PromoteStandby(t)
	p.failedOver = true
}

// StartPgBouncer starts PgBouncer in transaction mode in front of the database at the given URL, and returns the pooler's URL.
func StartPgBouncer(t testing.TB, databaseURL string) (poolerURL string) {
	t.Helper()
	server, err := pgx.ParseConfig(databaseURL)
	Must(t, err)
	target := fmt.Sprintf("gate = host=%s port=%d dbname=%s", server.Host, server.Port, server.Database)

	dir := sharedDir(t)
	port := testkit.FreePort(t)
	Must(t, os.WriteFile(filepath.Join(dir, "users"), []byte(`"gate" "`+ServerPassword+`"`+"\n"), 0o644))
	Must(t, os.WriteFile(filepath.Join(dir, "ini"), []byte("[databases]\n"+target+`
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = `+port+`
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = transaction
server_round_robin = 1
server_login_retry = 0
`), 0o644))

	cmd := exec.Command(testkit.ToolPath(t, "pgbouncer"), "ini")
	cmd.Dir = dir
	poolerURL = postgresURL("gate", port)
	Must(t, dropRoot(cmd))
	start(t, cmd, os.Kill, func(ctx context.Context) error { return ExecSQL(ctx, poolerURL, "select 1") })
	return poolerURL
}

// SetPostgresParameter changes a configuration parameter of a running PostgreSQL server, and waits until it takes effect.
func SetPostgresParameter(t testing.TB, databaseURL, name, value string) {
	t.Helper()
	Must(t, ExecSQL(t.Context(), databaseURL, "alter system set "+name+" = '"+value+"'"))
	Must(t, ExecSQL(t.Context(), databaseURL, "select pg_reload_conf()"))
	AwaitSQLCondition(t, databaseURL, "current_setting('"+name+"') = '"+value+"'")
}

// AwaitSQLCondition polls a PostgreSQL server until the given SQL expression is true.
func AwaitSQLCondition(t testing.TB, databaseURL, condition string) {
	t.Helper()
	Must(t, testkit.PollUntilOK(t.Context(), testkit.WaitTimeout, func() error {
		var is bool
		if err := query(t.Context(), databaseURL, "select "+condition, &is); err != nil || is {
			return err
		}
		return errors.New("still false: " + condition)
	}))
}

func query(ctx context.Context, url, sql string, result any) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	return errors.Join(conn.QueryRow(ctx, sql, pgx.QueryExecModeExec).Scan(result), conn.Close(ctx))
}

// ExecSQL runs SQL statements on a new connection.
func ExecSQL(ctx context.Context, databaseURL, sql string) error {
	conn, err := pgx.Connect(ctx, databaseURL)
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, sql)
	return errors.Join(err, conn.Close(ctx))
}
