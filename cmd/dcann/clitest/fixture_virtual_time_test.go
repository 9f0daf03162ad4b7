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
const waitTimeout = testkit.Patience

// steadyClocks are the clocks of a machine whose wall clock is never set.
type steadyClocks struct{ clock.Machine }

func (steadyClocks) SinceBoot() time.Duration { return time.Duration(time.Now().UnixNano()) }

// virtualStart is far from the end of a day and of a month. It lies in the past, so that no real file seems old.
var virtualStart = time.Date(2026, 6, 10, 12, 0, 0, 0, time.UTC)

// inVirtualTime runs a parallel test in a synctest bubble, on the in-memory network.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	inBubble(t, test)
}

// inBubble is inVirtualTime without t.Parallel.
func inBubble(t *testing.T, test func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(virtualStart))
		t.Cleanup(func() { time.Sleep(time.Hour) }) // lets pending timeouts expire
		test(t)
	})
}

// isVirtual reports whether the caller is in a bubble of synctest, where a time has no monotonic reading.
func isVirtual() bool { return !strings.Contains(time.Now().String(), " m=") }

// freeAddress returns an address that nobody listens on.
func freeAddress(t testing.TB) string {
	if isVirtual() {
		return "127.0.0.1:" + strconv.Itoa(inMemory.port())
	}
	return testkit.Address(t)
}

// newServer is httptest.NewServer on the caller's network.
func newServer(h http.Handler) *httptest.Server {
	s := unstartedServer(h)
	s.Start()
	return s
}

// newTLSServer is httptest.NewTLSServer on the caller's network.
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

// backgroundCommand is a command that runs beside its test: a *proc.Process, or a goroutine in virtual time.
type backgroundCommand interface {
	Stop(os.Signal) (code int)
	Log() string
}

// inProcessCommand is a command that runs in a goroutine. Any signal stops it gracefully.
type inProcessCommand struct {
	interrupt func()
	done      chan struct{}
	code      int

	mu  sync.Mutex
	log strings.Builder
}

// startCommand runs dcann until the test ends. env is added to the environment of a process.
func startCommand(t testing.TB, env []string, args ...string) backgroundCommand {
	if !isVirtual() {
		cmd := exec.Command("dcann", args...)
		cmd.Env = append(os.Environ(), env...)
		return proc.Start(t, cmd)
	}

	env = append(slices.Clip(env), "GOGC=400") // so that a server gets no ballast, which this process would have to clear
	env = append(env, "GOMAXPROCS=2")          // any value keeps a node from changing that of this process

	ctx, interrupt := context.WithCancel(context.Background())
	g := &inProcessCommand{interrupt: interrupt, done: make(chan struct{})}
	go func() {
		defer close(g.done)
		g.code = run(ctx, args, strings.NewReader(""), g, g, env)
	}()

	t.Cleanup(func() {
		g.Stop(os.Interrupt)
		if t.Failed() {
			t.Logf("dcann %s:\n%s", strings.Join(args, " "), g.Log())
		}
	})
	return g
}

func (g *inProcessCommand) Write(p []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.log.Write(p)
}

func (g *inProcessCommand) Log() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.log.String()
}

func (g *inProcessCommand) Stop(os.Signal) int {
	g.interrupt()
	<-g.done
	return g.code
}
