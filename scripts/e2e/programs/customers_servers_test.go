//go:build e2e && linux

package programs

import (
	"encoding/binary"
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

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file starts the server processes of BenchmarkCustomers.

// callback is the application's OAuth redirect URI. It is never requested.
const callback = "http://localhost:1/back"

// crowd is a registry, a gate, a connector with its application, and their customers.
type crowd struct {
	*sitetest.Site
	transport *http.Transport

	gate, connector *server
	provider        registry.ID
	registry        *client.Client
	vault           *vault.Gate
	offer           *grant.Offer
	public, api     string // the connector's URLs
	secret          string // the application's client secret

	template  *person
	people    []*person
	revocable chan revocable
	webhooks  sync.Map // maps an event type and a grant to a channel; see the arrival method

	// Measurements of the gate's startup after a kill.
	crashStart  time.Duration
	crashMemory int64 // MiB
}

// newCrowd starts the servers with their default settings.
func newCrowd(b *testing.B, gateStore, connectorStore string) *crowd {
	c := &crowd{Site: sitetest.NewWithDefaultSettings(b, sitetest.BinaryPath(b)), transport: &http.Transport{MaxIdleConnsPerHost: 256}}
	c.Env = append(c.Env, "DCANN_RETRY=1m", "DCANN_PROOF_WAIT=0")
	b.Cleanup(c.transport.CloseIdleConnections)

	_, address := c.StartDevNode()
	c.registry = rogue.Must(client.New("http://"+address, client.Options{}))
	b.Cleanup(c.registry.Close)

	c.startGate("http://"+address, gateStore)
	c.startConnector(connectorStore)
	return c
}

func (c *crowd) startGate(node, database string) {
	port := testkit.FreePort(c.T)
	endpoint := "http://localhost:" + port + "/"
	c.provider = registry.ID(c.RegisterOrg("vault", "--name Vault --role provider --endpoint %s", endpoint))
	c.Run("prove %s", c.provider)

	c.gate = &server{crowd: c, name: "gate", config: "gate.yaml", data: "gate", database: database}
	c.gate.process = c.NewServer("gate", "gate --config %s --http 127.0.0.1:%s", c.gate.config, port)
	c.WriteFile(c.gate.config, fmt.Sprintf("provider: %s\nsign-key: vault-sign.pem\ntrust: trust.txt\nregistry: %s\n"+
		"data: gate\nstore: %q", c.provider, node, database))
	c.gate.start()

	record := &registry.Record{Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: endpoint}}}
	c.RetryUntilOK(func() (err error) {
		c.vault, err = vault.Discover(c.T.Context(), c.provider, record, c.transport)
		return err
	})
}

func (c *crowd) startConnector(database string) {
	application := httptest.NewServer(http.HandlerFunc(c.handleWebhook))
	c.T.Cleanup(application.Close)

	port := testkit.FreePort(c.T)
	api := testkit.FreeAddress(c.T)
	c.public = "http://localhost:" + port
	c.api = "http://" + api
	c.Run("connector init --dir shop --name Shop --url %s --scope purchases --redirect-uri %s --webhook %s",
		c.public, callback, application.URL)
	c.secret = c.ReadFile("shop/app.secret")

	c.connector = &server{crowd: c, name: "connector", config: "shop/connector.yaml", data: "shop/data", database: database}
	c.connector.process = c.NewServer("connector", "connector --config %s --http 127.0.0.1:%s --api %s",
		c.connector.config, port, api)
	settings := c.ReadFile(c.connector.config)
	company := regexp.MustCompile(`(?m)^company: (\S+)`).FindStringSubmatch(settings)[1]
	c.Accredit(company)
	c.Run("prove %s", company)
	c.WriteFile(c.connector.config, fmt.Sprintf("%s\nstore: %q\noffers:\n"+
		"  tea: {title: Tea, tags: [tea], scopes: [purchases], application: app, redirect-uri: %q}", settings, database, callback))
	c.connector.start()

	c.RetryUntilOK(func() error {
		_, text, err := c.send(c.T.Context(), nil, "GET", c.public+grant.PathOffers, nil)
		if err == nil {
			c.offer, err = grant.ParseOffer(strings.TrimSpace(text))
		}
		return err
	})
}

// server is a process that can be stopped and started again.
type server struct {
	*crowd
	name         string
	config, data string // paths relative to the crowd's directory
	database     string // a URL, or empty for the embedded store

	seeded    int64 // the total size in bytes of the cloned rows
	process   *sitetest.Process
	startTime time.Duration
}

func (s *server) start() {
	began := time.Now()
	s.process.StartAndAwaitReady()
	s.startTime = time.Since(began)
}

// operator returns the command for one of the server's admin subcommands, such as "backup".
func (s *server) operator(args ...string) *exec.Cmd {
	return s.CommandForProgram(s.Program, append(append([]string{s.name}, args...), "--config", s.config)...)
}

func (s *server) file() string { return filepath.Join(s.Dir, s.data, s.name+".db") }

// counter returns the number with the given name in the server's /proc/PID/FILE, or 0 if the process has exited.
func (s *server) counter(file, name string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.process.Pid(), file))
	_, rest, _ := strings.Cut(string(text), name+":")
	line, _, _ := strings.Cut(rest, "\n")
	n, _ := strconv.ParseInt(strings.Trim(line, " \tkB"), 10, 64)
	return n
}

// fileState holds the size and write counters of a server's embedded store.
type fileState struct {
	size    int64 // the size up to the last used page; the file grows in steps of 16 MiB
	commits int64
	written int64 // bytes that the process wrote, including to other files and sockets
}

// fileState reads the newer of the two meta pages at the start of the bbolt file.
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

	conn := rogue.Must(pgx.Connect(s.T.Context(), s.database))
	defer conn.Close(s.T.Context())
	s.Must(conn.QueryRow(s.T.Context(), "select pg_total_relation_size('dcann_gate_rows')").Scan(&size))
	return size
}

// otherFiles counts the files in the data directory, and returns their disk usage. It excludes the store and the customers' own
// files. It also excludes directories, because their number does not grow with the number of customers.
func (s *server) otherFiles() (files int, size int64) {
	data := filepath.Join(s.Dir, s.data)
	s.Must(filepath.WalkDir(data, func(path string, entry fs.DirEntry, err error) error {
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
