//go:build unix

package settings

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
)

// slowRole opens once meanwhile has returned.
type slowRole struct {
	Role
	meanwhile func()
}

func (r slowRole) Open(context.Context, *Env) (*Parts, error) {
	r.meanwhile()
	return new(Parts), nil
}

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

// While a server opens its data, it asks systemd for more time, and answers that it is alive but not ready.
func TestSlowStartupExtendsTimeoutAndServesProbes(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	dir := testkit.SocketDir(t)
	manager, err := net.ListenPacket("unixgram", filepath.Join(dir, "notify"))
	check(err)
	defer manager.Close()
	check(manager.SetDeadline(time.Now().Add(testkit.Patience)))

	// This server has a monitoring address, and the socket above as its systemd.
	f := &openServer{Env: &Env{Settings: &Settings{kind: Kind{Name: "gate", Organisation: "provider"}}, Log: slog.New(slog.DiscardHandler)}}
	f.org.monitor = testkit.Address(t)
	session := new(program.Session)
	f.Session = session
	session.Env = map[string]string{"NOTIFY_SOCKET": manager.LocalAddr().String()}
	f.manager, err = NewNotifier(session)
	check(err)
	defer f.manager.Close()

	// These checks run in the middle of f.open.
	f.Role = slowRole{meanwhile: func() {
		message := make([]byte, 100)
		n, _, err := manager.ReadFrom(message)
		if !strings.HasPrefix(string(message[:n]), "EXTEND_TIMEOUT_USEC=") {
			t.Errorf("the service manager got %q, %v: want a request for more time", message[:n], err)
		}
		testkit.Until(t, func() error { return expectStatus("http://"+f.org.monitor+"/livez", http.StatusOK) })
		check(expectStatus("http://"+f.org.monitor+"/readyz", http.StatusServiceUnavailable))
	}}
	_, err = f.open(t.Context())
	check(err)

	// The temporary listener for the probes must have released its address.
	again, err := net.Listen("tcp", f.org.monitor)
	check(err)
	check(again.Close())
}
