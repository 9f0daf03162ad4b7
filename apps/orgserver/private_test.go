//go:build unix

package orgserver

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"testing"

	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
)

func expectStatus(url string, want int) error {
	answer, err := http.Get(url)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	if answer.StatusCode != want {
		return fmt.Errorf("%s: status %d, want %d", url, answer.StatusCode, want)
	}
	return nil
}

// While a server opens its data, its probes report that it is alive but not ready.
func TestHealthProbesAreServedDuringSlowStartup(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	s := &Server{HTTP: &server.HTTP{Process: &server.Process{Log: slog.New(slog.DiscardHandler)}}, MonitorAddress: testkit.FreeAddress(t)}
	_, err := s.openWithProbes(t.Context(), func(context.Context, *Server) (*AppHooks, error) {
		testkit.RetryUntilOK(t, func() error { return expectStatus("http://"+s.MonitorAddress+"/livez", http.StatusOK) })
		return new(AppHooks), expectStatus("http://"+s.MonitorAddress+"/readyz", http.StatusServiceUnavailable)
	})
	check(err)

	// The address can be bound again only if the temporary probe listener has closed.
	again, err := net.Listen("tcp", s.MonitorAddress)
	check(err)
	check(again.Close())
}
