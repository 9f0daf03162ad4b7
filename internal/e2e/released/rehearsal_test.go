//go:build e2e && linux

package released_test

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

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/storagetest"
)

// production is a registry, a gate on PostgreSQL and MinIO, and a connector on PostgreSQL with a webhook that waits.
type production struct {
	*site
	grants
	endpoint  string
	databases []string
}

func startProduction(t *testing.T) *production {
	database := storagetest.Postgres(t)
	p := &production{site: newSite(t), endpoint: storagetest.MinIO(t), databases: []string{database(t), database(t)}}
	p.env = append(p.env, "AWS_ACCESS_KEY_ID=gate", "AWS_SECRET_ACCESS_KEY="+storagetest.Password)

	p.save("gate.yaml", "data: gate\nrevocations: revocations\nbucket: s3://vault/files\nbucket-endpoint: "+p.endpoint+
		"\nstore: "+p.databases[0])
	p.grants = p.startGate("--config gate.yaml")
	p.run("gate upgrade --config gate.yaml") // a shared store needs it for the connector's grants

	p.storeConnector()

	// Move the connector from its file to PostgreSQL, by restoring its backup there.
	line := p.stopServer("connector", syscall.SIGKILL)
	p.must(os.Remove(p.path("connector/data/connector.db")))
	p.save("connector/connector.yaml", p.read("connector/connector.yaml")+"\nstore: "+p.databases[1])

	restored := proc.Run(t, p.command("connector restore --config connector/connector.yaml connector.backup"))
	p.must(restored.Err())
	for _, want := range []string{localhost(p.text("application")) + "; events that wait: 1", "call the vault " + p.vault} {
		if !strings.Contains(restored.Stderr, want) {
			t.Errorf("the connector's restore says %q, want %q", restored.Stderr, want)
		}
	}

	p.start("connector", "%s", line)
	return p
}

// contents returns a digest of each file, database and object. It changes also if the same bytes are written again.
func (p *production) contents() map[string]string {
	ctx := p.t.Context()
	all := map[string]string{}
	p.must(filepath.Walk(p.dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			content, _ := os.ReadFile(path) // a directory or a socket has none
			all[path] = fmt.Sprintf("%x %s %s", sha256.Sum256(content), info.Mode(), info.ModTime())
		}
		return err
	}))

	for i, url := range p.databases {
		conn, err := pgx.Connect(ctx, url)
		p.must(err)
		var sum string
		const query = "select md5(string_agg(xmin::text || md5(key) || md5(value), '' order by key)) from dcann_gate_rows"
		p.must(conn.QueryRow(ctx, query).Scan(&sum))
		p.must(conn.Close(ctx))
		all[fmt.Sprint("database ", i)] = sum
	}

	client, err := minio.New(strings.TrimPrefix(p.endpoint, "http://"),
		&minio.Options{Creds: credentials.NewStaticV4("gate", storagetest.Password, "")})
	p.must(err)
	for object := range client.ListObjectsIter(ctx, "vault", minio.ListObjectsOptions{Recursive: true}) {
		p.must(object.Err)
		all["object "+object.Key] = fmt.Sprint(object.ETag, object.LastModified)
	}
	return all
}

// pause stops the servers' own writes, and returns the contents once the last of them has arrived. They keep their locks,
// listeners and connections.
func (p *production) pause() (contents map[string]string) {
	p.signalAll(syscall.SIGSTOP)
	p.await(testkit.Condition("production to rest", func() bool {
		earlier := contents
		contents = p.contents()
		return maps.Equal(earlier, contents)
	}))
	return contents
}

func (p *production) signalAll(signal syscall.Signal) {
	for _, server := range p.running {
		server.Signal(signal)
	}
}

// traced runs a command that must succeed, and returns its output and the sockets that it has connected or sent to.
func (p *production) traced(format string, args ...any) (out string, calls []string) {
	log := filepath.Join(p.t.TempDir(), "calls")
	cmd := p.command(fmt.Sprintf(format, args...))
	cmd.Path = testkit.Tool(p.t, "strace")
	cmd.Args = slices.Concat([]string{"strace", "-f", "-o", log, "-e", "trace=network"}, cmd.Args)
	out = proc.Output(p.t, cmd)

	text, err := os.ReadFile(log)
	p.must(err)
	return out, regexp.MustCompile(`(connect|send\w*)\(.*`).FindAllString(string(text), -1)
}

// restore --rehearse tries a backup out with the production settings. It must change no file, database or bucket, and must
// connect to nothing.
func TestRehearsalsLeaveProductionAlone(t *testing.T) {
	p := startProduction(t)

	// Back up each server. That needs connections, so it also shows that the tracing works.
	for _, b := range backupTargets {
		if _, calls := p.traced("%s backup --config %s --to last%s", b.command, b.settings, b.command); len(calls) == 0 {
			t.Fatalf("strace sees no call in the backup of %s", b.name)
		}
	}

	// Make changes that the backups lack.
	p.save("later", "the file later")
	p.run("vault put purchases later")
	p.run("grant revoke %s", p.revocable)

	before := p.pause()

	// Each rehearsal reports what startProduction has made: two holders, the vault, the shop and the connector's company.
	findings := map[string]string{
		"connector": "customers: 1; permissions: 1",
		"gate":      p.vault,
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

	// Production goes on with all its data.
	p.signalAll(syscall.SIGCONT)
	p.awaitText(p.readyz, "")
	p.expectOutput("the file later", "vault get purchases/later")
	p.expectPreserved("customers", p.notes.Shown["customers"], p.customers(p.text("api")))
}
