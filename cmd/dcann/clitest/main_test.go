package clitest

import (
	"flag"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/outbound"
)

// Test files are named after their audience, and shared code is in the fixture files (see cmd/README.md). Most tests run real
// servers and commands in this process, in virtual time (fixture_virtual_time_test.go). The main fixtures are:
//
//   - person (fixture_person_test.go): a user who runs commands; fixture_expect_test.go has the assertions on their results
//   - deployment (fixture_deployment_test.go): a registry, a shop and vaults
//   - twoDevices (fixture_two_devices_test.go): a deployment with one holder on a laptop and a phone
//   - gateFixture (fixture_gate_test.go): dcann gate, for the tests of a provider's commands
//   - interceptor (fixture_interceptors_test.go): faults between a command and a server

// TestMain makes the test binary act as dcann when a test or script starts it under that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "dcann" {
		prepareTests()
	}
	testscript.Main(m, map[string]func(){"dcann": func() { root.Main("") }})
}

// prepareTests tunes the process, and routes all connections made in virtual time through the in-memory network.
func prepareTests() {
	syscall.Umask(0o022)    // a node warns if its data directory is group-writable
	debug.SetGCPercent(400) // each command produces megabytes of garbage
	// The tests mostly wait for disks and processes, so run three per core unless -parallel is given.
	_ = flag.Set("test.parallel", strconv.Itoa(3*runtime.GOMAXPROCS(0)))

	outbound.Dial = inMemory.dial
	httpservice.Listen = inMemory.listen
	skipDNSInVirtualTime()
	settings.SetDefaultLogger = func(*slog.Logger) {}
	nodeconfig.ClockOverride = steadyClocks{}
	http.DefaultTransport = unpooledTransport{}
	// The first call to signal.Notify creates the runtime's signal channels, which must not belong to a synctest bubble.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGWINCH)
}

// unpooledTransport shares no connections between requests, and therefore none between synctest bubbles.
type unpooledTransport struct{}

func (unpooledTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	t := outbound.NewTransport(nil)
	t.DisableKeepAlives = true
	return t.RoundTrip(r)
}
