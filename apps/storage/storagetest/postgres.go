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

// Postgres starts a PostgreSQL server on loopback for the rest of the test. Each call of the result creates an
// empty database and returns its URL.
func Postgres(t testing.TB) (database func(testing.TB) string) {
	t.Helper()
	s := newPrimary(t)
	return func(t testing.TB) string {
		name := Name()
		Must(t, SQL(t.Context(), s.URL(), `create database "`+name+`"`))
		return postgresURL(name, s.port)
	}
}

// CopyDatabase fills an empty database from another, with pg_dump and psql. Both are given by their URLs.
func CopyDatabase(t testing.TB, from, to string) {
	t.Helper()
	client := newServer(t) // never started
	client.run(t, "pg_dump", "--no-sync", "--file", "dump", from)
	client.run(t, "psql", "--no-psqlrc", "--set", "ON_ERROR_STOP=1", "--file", "dump", to)
}

// Server is a PostgreSQL server on loopback.
type Server struct {
	programs, dir, port string
	process             *proc.Process
}

// URL is that of the database "postgres".
func (s *Server) URL() string { return postgresURL("postgres", s.port) }

// Crash ends the server without a checkpoint, and without waiting for a standby.
func (s *Server) Crash() { s.process.Stop(syscall.SIGQUIT) }

func postgresURL(database string, ports ...string) string {
	return "postgres://gate:" + Password + "@127.0.0.1:" + strings.Join(ports, ",127.0.0.1:") + "/" + database + "?sslmode=disable"
}

func newServer(t testing.TB) *Server {
	t.Helper()
	initdb, err := exec.LookPath("initdb")
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb"); len(found) > 0 {
		initdb = found[len(found)-1]
		err = nil
	}
	testkit.Need(t, "PostgreSQL", err)
	return &Server{programs: filepath.Dir(initdb), dir: sharedDir(t), port: testkit.Port(t)}
}

func newPrimary(t testing.TB) *Server {
	t.Helper()
	s := newServer(t)
	Must(t, os.WriteFile(filepath.Join(s.dir, "password"), []byte(Password), 0o644))
	s.run(t, "initdb", "-D", "data", "-U", "gate", "-A", "scram-sha-256", "--pwfile", "password", "--no-sync", "--no-locale",
		"--wal-segsize=1")
	s.start(t)
	return s
}

func (s *Server) command(t testing.TB, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.programs, name), args...)
	cmd.Dir = s.dir
	Must(t, dropRoot(cmd))
	return cmd
}

func (s *Server) run(t testing.TB, name string, args ...string) {
	t.Helper()
	proc.Output(t, s.command(t, name, args...))
}

func (s *Server) start(t testing.TB) {
	t.Helper()
	cmd := s.command(t, "postgres", "-D", "data", "-h", "127.0.0.1", "-p", s.port, "-k", "", "-c", "shared_buffers=16MB",
		"-c", "fsync=off") // no test cuts the power
	s.process = start(t, cmd, os.Interrupt, func(ctx context.Context) error { return SQL(ctx, s.URL(), "select 1") })
}

// Pair is a primary with an asynchronous standby.
type Pair struct {
	Primary, Standby *Server
	// URL names both servers, so a client finds whichever is the primary.
	URL string

	failedOver bool
}

// PostgresPair starts a pair for the rest of the test.
func PostgresPair(t testing.TB) *Pair {
	t.Helper()
	p := &Pair{Primary: newPrimary(t), Standby: newServer(t)}
	p.URL = postgresURL("postgres", p.Primary.port, p.Standby.port)
	p.startStandby(t)
	return p
}

func (p *Pair) startStandby(t testing.TB) {
	t.Helper()
	p.Standby.run(t, "pg_basebackup", "-D", "data", "-d", p.Primary.URL(), "--write-recovery-conf", "--checkpoint=fast", "--no-sync")
	p.Standby.start(t)
	p.CatchUp(t)
}

// Rejoin makes the old primary a standby of the new one, if there was a failover.
func (p *Pair) Rejoin(t testing.TB) {
	t.Helper()
	if !p.failedOver {
		return
	}
	p.Primary, p.Standby, p.failedOver = p.Standby, p.Primary, false
	Must(t, os.RemoveAll(filepath.Join(p.Standby.dir, "data")))
	p.startStandby(t)
}

// CatchUp waits until the standby has all that the primary has committed. It cannot follow Lag.
func (p *Pair) CatchUp(t testing.TB) {
	t.Helper()
	var position string
	Must(t, query(t.Context(), p.Primary.URL(), "select pg_current_wal_flush_lsn()::text", &position))
	Await(t, p.Primary.URL(), "exists (select from pg_stat_replication where state = 'streaming')")
	Await(t, p.Standby.URL(), "pg_last_wal_replay_lsn() >= '"+position+"'")
}

// Lag lets the standby catch up, and then cuts it off. It never gets what the primary commits afterwards.
func (p *Pair) Lag(t testing.TB) {
	t.Helper()
	p.CatchUp(t)
	Set(t, p.Standby.URL(), "primary_conninfo", "")
	Await(t, p.Standby.URL(), "not exists (select from pg_stat_wal_receiver)")
}

// Promote makes the standby a primary. The old primary runs on, unless it has crashed.
func (p *Pair) Promote(t testing.TB) {
	t.Helper()
	Must(t, SQL(t.Context(), p.Standby.URL(), "select pg_promote(false)"))
	Await(t, p.Standby.URL(), "not pg_is_in_recovery()")
}

// Failover crashes the primary, and promotes the standby.
func (p *Pair) Failover(t testing.TB) {
	t.Helper()
	p.Primary.Crash()
	p.Promote(t)
	p.failedOver = true
}

// PgBouncer starts that pooler in transaction mode before a database, and returns the URL that leads through it.
func PgBouncer(t testing.TB, database string) (url string) {
	t.Helper()
	server, err := pgx.ParseConfig(database)
	Must(t, err)
	target := fmt.Sprintf("gate = host=%s port=%d dbname=%s", server.Host, server.Port, server.Database)

	dir := sharedDir(t)
	port := testkit.Port(t)
	Must(t, os.WriteFile(filepath.Join(dir, "users"), []byte(`"gate" "`+Password+`"`+"\n"), 0o644))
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

	cmd := exec.Command(testkit.Tool(t, "pgbouncer"), "ini")
	cmd.Dir = dir
	url = postgresURL("gate", port)
	Must(t, dropRoot(cmd))
	start(t, cmd, os.Kill, func(ctx context.Context) error { return SQL(ctx, url, "select 1") })
	return url
}

// Set changes a setting of a running server.
func Set(t testing.TB, url, name, value string) {
	t.Helper()
	Must(t, SQL(t.Context(), url, "alter system set "+name+" = '"+value+"'"))
	Must(t, SQL(t.Context(), url, "select pg_reload_conf()"))
	Await(t, url, "current_setting('"+name+"') = '"+value+"'")
}

// Await waits until a condition in SQL is true.
func Await(t testing.TB, url, condition string) {
	t.Helper()
	Must(t, testkit.Poll(t.Context(), testkit.Patience, func() error {
		var is bool
		if err := query(t.Context(), url, "select "+condition, &is); err != nil || is {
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

// SQL runs statements on a connection of their own.
func SQL(ctx context.Context, url, sql string) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, sql)
	return errors.Join(err, conn.Close(ctx))
}
