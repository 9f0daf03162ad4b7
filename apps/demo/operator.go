package demo

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/wire"
)

// withoutSocket is a flag for "dcann cluster init". By default, the admin socket is a Unix socket in the node's data directory,
// but the demo's path may be too long for a Unix socket. setAdminAddresses gives each node a TCP port instead.
const withoutSocket = "--set=admin=off"

var adminSetting = regexp.MustCompile(`(?m)^admin: .*$`)

// setAdminAddresses sets the admin socket address in the config file of each node n1, n2, … in a cluster's directory.
func setAdminAddresses(dir string, addresses []string) error {
	for i, address := range addresses {
		file := filepath.Join(dir, fmt.Sprintf("n%d", i+1), nodeFile)
		settings, err := os.ReadFile(file)
		if err != nil {
			return err
		}

		settings = adminSetting.ReplaceAllLiteral(settings, []byte("admin: "+address))
		if err := os.WriteFile(file, settings, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// confirmClock runs "dcann cluster confirm-clock" whenever node n distrusts its clock, until ctx ends. On macOS and in virtual
// machines, uptime excludes sleep, so a node sees its clock jump when the machine wakes. The node then rejects writes until the
// clock is confirmed.
func (c *fleet) confirmClock(ctx context.Context, n *process) {
	for timeutil.Sleep(ctx, time.Second) {
		if n.suspectsClock(ctx) {
			_ = c.Dcann(ctx, io.Discard, "cluster", "confirm-clock", "--config", n.config) // the next round tries again
		}
	}
}

// suspectsClock reports whether the node's readiness check fails because of a suspect clock.
func (n *process) suspectsClock(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.url+wire.PathReady, nil)
	if err != nil {
		return false
	}

	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	defer answer.Body.Close()

	reason, err := io.ReadAll(io.LimitReader(answer.Body, maxResponse))
	return err == nil && cause.Of(wire.ReadProblem(answer.StatusCode, answer.Header, reason, time.Now())) == cause.ClockSuspect
}
