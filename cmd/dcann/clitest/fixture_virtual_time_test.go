package clitest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/node/clock"
)

// waitTimeout is how long a test waits for a condition before it fails.
const waitTimeout = testkit.WaitTimeout

// steadyClocks simulates a machine whose wall clock never jumps.
type steadyClocks struct{ clock.Machine }

func (steadyClocks) SinceBoot() time.Duration { return time.Duration(time.Now().UnixNano()) }

// virtualStart is the time at which virtual time begins. It is far from any day or month boundary. It is also in the past, so
// that files with real modification times never look old.
var virtualStart = time.Date(2026, 6, 10, 12, 0, 0, 0, time.UTC)

// inVirtualTime runs a parallel test in a synctest bubble, on the in-memory network.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	inBubble(t, test)
}

// inBubble is like inVirtualTime, but does not call t.Parallel.
func inBubble(t *testing.T, test func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(virtualStart))
		t.Cleanup(func() { time.Sleep(time.Hour) }) // lets pending timeouts expire
		test(t)
	})
}

// isVirtual reports whether the caller runs in a synctest bubble. Inside a bubble, time.Now has no monotonic clock reading.
func isVirtual() bool { return !strings.Contains(time.Now().String(), " m=") }

// freeAddress returns an address that nobody listens on.
func freeAddress(t testing.TB) string {
	if isVirtual() {
		return "127.0.0.1:" + strconv.Itoa(inMemory.port())
	}
	return testkit.FreeAddress(t)
}

// newServer is like httptest.NewServer, but uses the in-memory network in virtual time.
func newServer(h http.Handler) *httptest.Server {
	s := unstartedServer(h)
	s.Start()
	return s
}

// newTLSServer is like httptest.NewTLSServer, but uses the in-memory network in virtual time.
func newTLSServer(h http.Handler) *httptest.Server {
	s := unstartedServer(h)
	s.StartTLS()
	return s
}

func unstartedServer(h http.Handler) *httptest.Server {
	l, err := httpservice.ListenTCP("127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	return &httptest.Server{Listener: l, Config: &http.Server{Handler: h}}
}

// backgroundCommand is a command that runs concurrently with its test: a *proc.Process, or a goroutine in virtual time.
type backgroundCommand interface {
	SignalAndWait(os.Signal) (code int)
	CapturedOutput() string
}

// inProcessCommand is a command that runs in a goroutine. Any signal stops it gracefully.
type inProcessCommand struct {
	interrupt func()
	done      chan struct{}
	code      int

	mu  sync.Mutex
	log strings.Builder
}

// startCommand runs dcann in the background until the test ends. env holds extra environment variables.
func startCommand(t testing.TB, env []string, args ...string) backgroundCommand {
	if !isVirtual() {
		cmd := exec.Command("dcann", args...)
		cmd.Env = append(os.Environ(), env...)
		return proc.Start(t, cmd)
	}

	env = append(slices.Clip(env), "GOGC=400") // stops a server from allocating a GC ballast in the test process
	env = append(env, "GOMAXPROCS=2")          // stops a node from changing the test process's GOMAXPROCS

	ctx, interrupt := context.WithCancel(context.Background())
	g := &inProcessCommand{interrupt: interrupt, done: make(chan struct{})}
	go func() {
		defer close(g.done)
		g.code = run(ctx, args, strings.NewReader(""), g, g, env)
	}()

	t.Cleanup(func() {
		g.SignalAndWait(os.Interrupt)
		if t.Failed() {
			t.Logf("dcann %s:\n%s", strings.Join(args, " "), g.CapturedOutput())
		}
	})
	return g
}

func (g *inProcessCommand) Write(p []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.log.Write(p)
}

func (g *inProcessCommand) CapturedOutput() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.log.String()
}

func (g *inProcessCommand) SignalAndWait(os.Signal) int {
	g.interrupt()
	<-g.done
	return g.code
}
