//go:build e2e && linux

package runbook

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// backupTarget is a production server to back up. Its "command" field is the subcommand before "backup" or "restore". That field
// is empty for a node.
type backupTarget struct{ name, command, settings, data string }

var backupTargets = []backupTarget{
	{"connector", "connector", "connector/connector.yaml", "connector/data"},
	{"gate", "gate", "gate.yaml", "gate"},
	{"xa/n1", "", "xa/n1/node.yaml", "xa/n1/data"},
}

// production is a registry, a gate on PostgreSQL and MinIO, and a connector on PostgreSQL with an undelivered webhook.
type production struct {
	*sitetest.Site
	sitetest.Gate
	connector sitetest.Connector
	customers []any // the connector's initial customer list
	endpoint  string
	databases []string
}

func startProduction(t *testing.T) *production {
	database := storagetest.StartPostgres(t)
	p := &production{Site: newSite(t), endpoint: storagetest.StartMinIO(t), databases: []string{database(t), database(t)}}
	p.Env = append(p.Env, "AWS_ACCESS_KEY_ID=gate", "AWS_SECRET_ACCESS_KEY="+storagetest.ServerPassword)

	p.WriteFile("gate.yaml", "data: gate\nrevocations: revocations\nbucket: s3://vault/files\nbucket-endpoint: "+p.endpoint+
		"\nstore: "+p.databases[0])
	p.Gate = p.StartGate("--config gate.yaml")

	p.connector = p.StartConnector()
	p.customers = p.FetchCustomers(p.connector.API)
	p.Run("connector backup --config connector/connector.yaml --to connector.backup")

	// Move the connector from its file to PostgreSQL, by restoring its backup there.
	line := p.StopServer("connector", syscall.SIGKILL)
	p.Must(os.Remove(p.Path("connector/data/connector.db")))
	p.WriteFile("connector/connector.yaml", p.ReadFile("connector/connector.yaml")+"\nstore: "+p.databases[1])

	restored := proc.Run(t, p.Command("connector restore --config connector/connector.yaml connector.backup"))
	p.Must(restored.Err())
	for _, want := range []string{sitetest.ReplaceIPWithLocalhost(p.connector.Application) + "; events that wait: 1", "call the vault " + p.Vault} {
		if !strings.Contains(restored.Stderr, want) {
			t.Errorf("the connector's restore says %q, want %q", restored.Stderr, want)
		}
	}

	p.StartServer("connector", "%s", line)
	return p
}

// contents returns a fingerprint of each file, database and object. A fingerprint changes even if the same bytes are written
// again.
func (p *production) contents() map[string]string {
	ctx := p.T.Context()
	all := map[string]string{}
	p.Must(filepath.Walk(p.Dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			content, _ := os.ReadFile(path) // a directory or a socket has no content
			all[path] = fmt.Sprintf("%x %s %s", sha256.Sum256(content), info.Mode(), info.ModTime())
		}
		return err
	}))

	for i, url := range p.databases {
		conn, err := pgx.Connect(ctx, url)
		p.Must(err)
		var sum string
		const query = "select md5(string_agg(xmin::text || md5(key) || md5(value), '' order by key)) from dcann_gate_rows"
		p.Must(conn.QueryRow(ctx, query).Scan(&sum))
		p.Must(conn.Close(ctx))
		all[fmt.Sprint("database ", i)] = sum
	}

	client, err := minio.New(strings.TrimPrefix(p.endpoint, "http://"),
		&minio.Options{Creds: credentials.NewStaticV4("gate", storagetest.ServerPassword, "")})
	p.Must(err)
	for object := range client.ListObjectsIter(ctx, "vault", minio.ListObjectsOptions{Recursive: true}) {
		p.Must(object.Err)
		all["object "+object.Key] = fmt.Sprint(object.ETag, object.LastModified)
	}
	return all
}

// pause suspends the servers, waits for their writes in flight to finish, and returns p.contents(). The servers keep their locks,
// listeners and connections.
func (p *production) pause() (contents map[string]string) {
	p.signalAll(syscall.SIGSTOP)
	p.RetryUntilOK(testkit.ConditionAsErrorFunc("production to rest", func() bool {
		earlier := contents
		contents = p.contents()
		return maps.Equal(earlier, contents)
	}))
	return contents
}

func (p *production) signalAll(signal syscall.Signal) {
	for _, server := range p.Running {
		server.Signal(signal)
	}
}

// The method traced runs a command under strace, and returns the command's output and its "connect" and "send" system calls. The
// command must succeed.
func (p *production) traced(format string, args ...any) (out string, calls []string) {
	log := filepath.Join(p.T.TempDir(), "calls")
	cmd := p.Command(fmt.Sprintf(format, args...))
	cmd.Path = testkit.ToolPath(p.T, "strace")
	cmd.Args = slices.Concat([]string{"strace", "-f", "-o", log, "-e", "trace=network"}, cmd.Args)
	out = proc.Output(p.T, cmd)

	text, err := os.ReadFile(log)
	p.Must(err)
	return out, regexp.MustCompile(`(connect|send\w*)\(.*`).FindAllString(string(text), -1)
}

// A test restore ("restore --rehearse") runs with the production settings. It must change no file, database or bucket, and must
// open no connection.
func TestRehearsingRestoreDoesNotAffectProduction(t *testing.T) {
	testkit.SkipIfShort(t)
	p := startProduction(t)

	// Back up each server. A backup opens connections, so this step also shows that strace detects them.
	for _, b := range backupTargets {
		if _, calls := p.traced("%s backup --config %s --to last%s", b.command, b.settings, b.command); len(calls) == 0 {
			t.Fatalf("strace sees no call in the backup of %s", b.name)
		}
	}

	// Make changes that the backups lack.
	p.WriteFile("later", "the file later")
	p.Run("vault put purchases later")
	p.Run("grant revoke %s", p.Revocable)

	before := p.pause()

	// Each test restore reports what startProduction created: two holders, the vault, the shop and the connector's company.
	findings := map[string]string{
		"connector": "customers: 1; permissions: 1",
		"gate":      p.Vault,
		"xa/n1":     "passports: 2; organisations: 3",
	}

	for _, b := range backupTargets {
		out, calls := p.traced("%s restore --config %s --rehearse %s last%s", b.command, b.settings, t.TempDir(), b.command)
		if !strings.Contains(out, "the test restore passed after") || !strings.Contains(out, findings[b.name]) || len(calls) > 0 {
			t.Errorf("the rehearsal of %s prints %q, and calls %q, want %q, and no call", b.name, out, calls, findings[b.name])
		}
	}

	after := p.contents()
	for name := range before {
		if after[name] != before[name] {
			t.Errorf("the rehearsals have changed %s", name)
		}
		delete(after, name)
	}

	for name := range after {
		t.Errorf("the rehearsals have created %s", name)
	}

	// Production resumes with all its data.
	p.signalAll(syscall.SIGCONT)
	p.AwaitResponseContaining(p.Readyz, "")
	p.ExpectOutput("the file later", "vault get purchases/later")
	p.ExpectJSONSuperset("customers", p.customers, p.FetchCustomers(p.connector.API))
}
