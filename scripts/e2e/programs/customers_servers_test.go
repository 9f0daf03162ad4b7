//go:build e2e && linux

package programs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/scripts/e2e"
)

// This file has the processes of BenchmarkCustomers.

var must = storagetest.Must

// callback is where the application's logins end. Nothing requests it.
const callback = "http://localhost:1/back"

// crowd is a registry, a gate, a connector with its application, and their customers.
type crowd struct {
	b         *testing.B
	dir       string
	binary    string
	env       []string
	transport *http.Transport

	gate, connector *server
	provider        registry.ID
	registry        *client.Client
	vault           *vault.Gate
	offer           *grant.Offer
	public, api     string // the connector's URLs
	secret          string // the application's

	template  *person
	people    []*person
	revocable chan revocable
	webhooks  sync.Map // by event type and permission: see arrival

	// Of the gate's start after a kill.
	crashStart  time.Duration
	crashMemory int64 // MiB
}

// newCrowd starts the servers with their default settings.
func newCrowd(b *testing.B, gateStore, connectorStore string) *crowd {
	c := &crowd{b: b, dir: testkit.SocketDir(b), binary: *program, transport: &http.Transport{MaxIdleConnsPerHost: 256}}
	if c.binary == "" {
		c.binary = proc.Binary(b)
	}
	c.binary = rogue.Must(filepath.Abs(c.binary))
	b.Cleanup(c.transport.CloseIdleConnections)

	address := testkit.Address(b)
	c.env = []string{"DCANN_REGISTRY=http://" + address, "DCANN_RETRY=1m", "DCANN_WALLET=" + filepath.Join(c.dir, "wallet")}
	node := &server{crowd: c, name: "registry", args: []string{"serve", "--dev", "--country", "xz", "--data", "registry", "--http", address}}
	node.start()
	c.registry = rogue.Must(client.New("http://"+address, client.Options{}))
	b.Cleanup(c.registry.Close)

	c.appendTo("trust.txt", c.run("trust"))
	c.env = append(c.env, "DCANN_TRUST="+filepath.Join(c.dir, "trust.txt"))
	c.startGate("http://"+address, gateStore)
	c.startConnector(connectorStore)
	return c
}

func (c *crowd) startGate(node, database string) {
	port := testkit.Port(c.b)
	endpoint := "http://localhost:" + port + "/"
	c.run("key new --out vault.pem")
	c.run("key new --out sign.pem")
	c.provider = registry.ID(c.run("org create --rotation vault.pem --sign-key sign.pem --name Vault --role provider --endpoint " + endpoint))
	c.accredit(c.provider)

	c.gate = &server{crowd: c, name: "gate", config: "gate.yaml", data: "gate", database: database}
	c.gate.args = []string{"gate", "--config", c.gate.config, "--http", "127.0.0.1:" + port}
	c.appendTo(c.gate.config, fmt.Sprintf("provider: %s\nsign-key: sign.pem\ntrust: trust.txt\nregistry: %s\ndata: gate\nstore: %q",
		c.provider, node, database))
	c.gate.start()

	record := &registry.Record{Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: endpoint}}}
	c.retry(func() (err error) {
		c.vault, err = vault.Discover(c.b.Context(), c.provider, record, c.transport)
		return err
	})
}

func (c *crowd) startConnector(database string) {
	application := httptest.NewServer(http.HandlerFunc(c.takeWebhook))
	c.b.Cleanup(application.Close)

	port := testkit.Port(c.b)
	api := testkit.Address(c.b)
	c.public = "http://localhost:" + port
	c.api = "http://" + api
	c.run(fmt.Sprintf("connector init --dir shop --name Shop --url %s --scope purchases --redirect-uri %s --webhook %s",
		c.public, callback, application.URL))
	c.secret = strings.TrimSpace(c.read("shop/app.secret"))

	c.connector = &server{crowd: c, name: "connector", config: "shop/connector.yaml", data: "shop/data", database: database}
	c.connector.args = []string{"connector", "--config", c.connector.config, "--http", "127.0.0.1:" + port, "--api", api}
	c.accredit(registry.ID(regexp.MustCompile(`(?m)^company: (\S+)`).FindStringSubmatch(c.read(c.connector.config))[1]))
	c.appendTo(c.connector.config, fmt.Sprintf("store: %q\noffers:\n"+
		"  tea: {title: Tea, tags: [tea], scopes: [purchases], application: app, redirect-uri: %q}", database, callback))
	c.connector.start()

	c.retry(func() error {
		_, text, err := c.send(c.b.Context(), nil, "GET", c.public+grant.PathOffers, nil)
		if err == nil {
			c.offer, err = grant.ParseOffer(strings.TrimSpace(text))
		}
		return err
	})
}

func (c *crowd) accredit(id registry.ID) {
	c.run("org status --accreditation-key registry/accreditation.pem --status active " + string(id))
	c.run("prove " + string(id))
}

func (c *crowd) command(args ...string) *exec.Cmd {
	return e2e.Command(c.dir, c.env, c.binary, args...)
}

// run runs a command whose words have no spaces, and returns its output.
func (c *crowd) run(line string) string {
	return strings.TrimSpace(proc.Output(c.b, c.command(strings.Fields(line)...)))
}

func (c *crowd) read(name string) string {
	return string(rogue.Must(os.ReadFile(filepath.Join(c.dir, name))))
}

func (c *crowd) appendTo(name, line string) {
	f := rogue.Must(os.OpenFile(filepath.Join(c.dir, name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600))
	_, err := fmt.Fprintln(f, line)
	must(c.b, errors.Join(err, f.Close()))
}

// retry repeats a step of the set-up, which may have to wait for a proof.
func (c *crowd) retry(try func() error) {
	c.b.Helper()
	testkit.Until(c.b, try)
}

// server is a process that can be stopped and started again.
type server struct {
	*crowd
	name         string
	args         []string
	config, data string // below the crowd's directory
	database     string // a URL, or empty for the embedded store

	seeded    int64 // the bytes of all rows that were cloned
	process   *proc.Process
	startTime time.Duration
}

func (s *server) start() {
	ready := filepath.Join(s.b.TempDir(), "ready")
	began := time.Now()
	s.process = proc.Start(s.b, s.command(append(s.args, "--ready-file", ready)...))
	must(s.b, s.process.Await(s.b.Context(), func() error {
		_, err := os.Stat(ready)
		return err
	}))
	s.startTime = time.Since(began)
}

func (s *server) stop() {
	if s.process.Stop(syscall.SIGTERM) != 0 {
		s.b.Fatal(s.process.Report())
	}
}

// operator returns a subcommand of the server, such as its backup.
func (s *server) operator(args ...string) *exec.Cmd {
	return s.command(append(append([]string{s.name}, args...), "--config", s.config)...)
}

func (s *server) file() string { return filepath.Join(s.dir, s.data, s.name+".db") }

// counter returns a number from a file of the process in /proc, or 0 if the process has ended.
func (s *server) counter(file, name string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.process.Pid(), file))
	_, rest, _ := strings.Cut(string(text), name+":")
	line, _, _ := strings.Cut(rest, "\n")
	n, _ := strconv.ParseInt(strings.Trim(line, " \tkB"), 10, 64)
	return n
}

// fileState describes an embedded store.
type fileState struct {
	size    int64 // up to its last page in use; the file itself grows in steps of 16 MiB
	commits int64
	written int64 // by the process, also to other files and sockets
}

// fileState reads the newer of the two meta pages that a file of bbolt begins with.
func (s *server) fileState() (state fileState) {
	if s.database != "" {
		return state
	}

	f := rogue.Must(os.Open(s.file()))
	defer f.Close()
	pageSize := int64(os.Getpagesize())
	for page := range int64(2) {
		var meta [72]byte
		rogue.Must(f.ReadAt(meta[:], page*pageSize))
		if commits := int64(binary.NativeEndian.Uint64(meta[64:])); commits > state.commits {
			state.commits = commits
			state.size = int64(binary.NativeEndian.Uint64(meta[56:])) * pageSize
		}
	}

	state.written = s.counter("io", "wchar")
	return state
}

func (s *server) storeSize() (size int64) {
	if s.database == "" {
		return s.fileState().size
	}

	conn := rogue.Must(pgx.Connect(s.b.Context(), s.database))
	defer conn.Close(s.b.Context())
	must(s.b, conn.QueryRow(s.b.Context(), "select pg_total_relation_size('dcann_gate_rows')").Scan(&size))
	return size
}

// otherFiles returns the number and the disk space of the files in the data directory, without the store and the customers'
// own files. It leaves out directories, whose number does not grow with the customers.
func (s *server) otherFiles() (files int, size int64) {
	data := filepath.Join(s.dir, s.data)
	must(s.b, filepath.WalkDir(data, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || path == s.file():
			return err
		case path == filepath.Join(data, "files"):
			return fs.SkipDir
		case entry.IsDir():
			return nil
		}

		if info, err := entry.Info(); err == nil { // a temporary file may be gone
			files++
			size += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return nil
	}))
	return files, size
}
