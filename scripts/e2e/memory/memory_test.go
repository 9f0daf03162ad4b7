//go:build e2e

// Package memory runs real servers in cgroups with little memory. The temporary directory must be on a disk: files in a tmpfs
// count as memory.
package memory

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/cgroup"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }

const tooLittle = "too little memory"

// A node whose state is larger than its memory limit must survive reads, writes and a backup at once, and lose no write.
func TestNoWriteIsLostWhenStateExceedsMemory(t *testing.T) {
	const (
		limit   = 384 << 20
		creates = 40_000
	)

	s := newSite(t)
	growRegistry(t, s, limit)
	node := serve(s, limit, "")

	// The readers run until the create operations and the backup are done. To favour single lookups, a busy node pauses a batch
	// for up to a second after every 32 identifiers. The batches must be small enough to finish within the client's timeout
	// despite those pauses.
	var readers, jobs sync.WaitGroup
	var done atomic.Bool
	for _, load := range [][]string{{"resolve", "--conns", "32"}, {"batch", "--conns", "4", "--size", "200"}} {
		readers.Go(func() { node.readUntil(t, &done, load) })
	}

	jobs.Go(func() {
		node.dcann(t, "bench", "fill", "-n", strconv.Itoa(creates), "--seed", "load", "--ids", "created", "--conns", "8")
	})
	jobs.Go(func() { node.dcann(t, "backup", "--admin", "unix:data/admin.sock", "--to", "backup") })
	jobs.Wait()
	done.Store(true)
	readers.Wait()

	select {
	case <-node.Done():
		t.Fatalf("the node did not survive: %s", node.Describe())
	default:
	}
	if strings.Contains(node.CapturedOutput(), tooLittle) {
		t.Error("the node warns of too little memory, although it has enough")
	}
	node.dcann(t, "backup", "show", "backup")

	node.SignalAndWait(syscall.SIGKILL)
	node = serve(s, limit, "")
	if found := node.countFound(t, "created"); found != creates {
		t.Errorf("%d of %d acknowledged passports are there", found, creates)
	}
}

// With 160 MiB, a node warns that it needs over 300 MiB, but still works.
func TestNodeServesRequestsDespiteLowMemory(t *testing.T) {
	node := serve(newSite(t), 160<<20, "--limit-loopback")
	e2e.AwaitLog(t, node.Process, tooLittle+`.*needs_memory\W+3\d\dMiB`)

	// The results of the largest batch must still fit in the memory budget of one client address.
	body := strings.Repeat("\"no operation\"\n", wire.MaxBatch)
	response, err := http.Post(node.url+wire.PathBatch, wire.TypeNDJSON, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	if lines := strings.Count(string(answer), "\n"); err != nil || lines != wire.MaxBatch {
		t.Errorf("%s with %d lines, %v, want a result for each of %d lines", response.Status, lines, err, wire.MaxBatch)
	}
}

// The cgroup allows 1 GiB, which is enough memory, but GOMEMLIMIT allows only 100 MiB. If the node warns of too little memory, it
// has therefore taken its limit from GOMEMLIMIT.
func TestGOMEMLIMITOverridesCgroupLimit(t *testing.T) {
	node := serve(newSite(t).WithEnv("GOMEMLIMIT=100MiB"), 1<<30, "")
	e2e.AwaitLog(t, node.Process, tooLittle+`.*\Wgomemlimit\W+100MiB`)
}

func TestNodeWarnsIfGOMEMLIMITExceedsCgroupLimit(t *testing.T) {
	for _, limit := range []string{"2GiB", "off"} {
		node := serve(newSite(t).WithEnv("GOMEMLIMIT="+limit), 512<<20, "")
		e2e.AwaitLog(t, node.Process, `GOMEMLIMIT allows more memory than the cgroup.*512MiB`)
	}
}

// Like a node, a resolver derives the Go runtime's memory limit from its cgroup. With 512 MiB, the limit is 416 MiB, and the rest
// is a reserve.
func TestResolverReadsCgroupLimit(t *testing.T) {
	s := newSite(t)
	node := serve(s, 1<<30, "")
	s.WriteFile("trust", s.Run("--registry %s --retry 1m trust", node.url))

	resolver := start(s, 512<<20, "resolver --trust trust --data cache --registry "+node.url)
	e2e.AwaitLog(t, resolver.Process, `memory is limited.*gomemlimit\W+416MiB`)
}

// growRegistry creates a registry in the directory "data", with a state of at least minBytes. It writes the passports'
// identifiers to the file "ids".
func growRegistry(t *testing.T, s *sitetest.Site, minBytes int64) {
	t.Helper()
	node := serve(s, 1<<30, "")
	filled := node.dcann(t, "bench", "fill", "-n", "10", "--ids", "first", "--accreditation-key", "data/accreditation.pem")
	node.SignalAndWait(syscall.SIGTERM)

	data := s.Path("data")
	ids := e2e.Run(t, "", nil, "go", "run", "./scripts/bench/grow", "-data", data, "-provider", filled.Provider, "-n", "390000")
	s.WriteFile("ids", strings.TrimSpace(ids))

	tables, _ := filepath.Glob(filepath.Join(data, "state", "*.sst"))
	var size int64
	for _, table := range tables {
		info, err := os.Stat(table)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}

	if size < minBytes {
		t.Fatalf("the state has %d bytes, want at least %d", size, minBytes)
	}

	if err := cgroup.DropPageCache(data); err != nil {
		t.Fatal(err)
	}
}

// newSite skips the test under -short, as the suite has no short form.
func newSite(t *testing.T) *sitetest.Site {
	testkit.SkipIfShort(t)
	return sitetest.NewWithDefaultSettings(t, sitetest.BinaryPath(t))
}

type server struct {
	*proc.Process
	site *sitetest.Site // runs commands without the memory limit
	url  string
}

// serve starts a single node with a memory limit in bytes.
func serve(s *sitetest.Site, limit int64, flags string) *server {
	s.T.Helper()
	return start(s, limit, "serve --dev --data data "+flags)
}

// start runs a server in a cgroup of its own, and waits until it is ready.
func start(s *sitetest.Site, limit int64, line string) *server {
	s.T.Helper()
	limited, err := s.WithMemoryLimit(limit)
	s.Must(err)

	p := limited.NewServer("server", "%s --http 127.0.0.1:0", line)
	url := p.StartAndAwaitReady()
	return &server{p.Process, s, url}
}

// report holds the fields of the "dcann bench" output that the tests use.
type report struct {
	Provider string
	Items    int
	Errors   map[string]int
}

// The method dcann runs a command against the server. Any goroutine may call the method.
func (s *server) dcann(t *testing.T, args ...string) (r report) {
	cmd := s.site.WithEnv("DCANN_REGISTRY="+s.url).CommandForProgram(s.site.Program, append([]string{"-o", "json"}, args...)...)
	out, err := proc.ExecOutput(t.Context(), cmd)
	if err == nil && args[0] == "bench" {
		err = json.Unmarshal([]byte(out), &r)
	}
	if err != nil {
		t.Errorf("dcann %s: %v", strings.Join(args, " "), err)
	}
	return r
}

// readUntil runs "dcann bench" with the given arguments until the "done" flag is set. The node may reject a request because it is
// busy, but for no other reason.
func (s *server) readUntil(t *testing.T, done *atomic.Bool, load []string) {
	answered := 0
	for !done.Load() && !t.Failed() {
		r := s.dcann(t, append([]string{"bench", load[0], "--ids", "ids", "--duration", "5s"}, load[1:]...)...)
		answered += r.Items
		for kind, count := range r.Errors {
			if !strings.HasPrefix(kind, "429") && !strings.HasPrefix(kind, "503") {
				t.Errorf("bench %s: %d times %s, want only 429 or 503", load[0], count, kind)
			}
		}
	}

	t.Logf("bench %s resolved %d passports", load[0], answered)
	if answered == 0 {
		t.Errorf("bench %s got no answer", load[0])
	}
}

// countFound returns how many of the passports listed in file the node can resolve.
func (s *server) countFound(t *testing.T, file string) (found int) {
	t.Helper()
	var ids []registry.ID
	for id := range strings.FieldsSeq(s.site.ReadFile(file)) {
		ids = append(ids, registry.ID(id))
	}

	c, err := client.New(s.url, client.Options{Retry: e2e.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	if err := c.Resolve(t.Context(), ids, func(line wire.ResolveLine) error {
		if line.Status == http.StatusOK {
			found++
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return found
}
