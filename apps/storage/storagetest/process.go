//go:build e2e

package storagetest

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// The start function runs a server until the test ends, and returns once the readiness check passes. At cleanup it sends the
// given stop signal, so that the server can stop its workers and free their shared resources.
func start(t testing.TB, cmd *exec.Cmd, stop os.Signal, ready func(context.Context) error) *proc.Process {
	t.Helper()
	p := proc.Start(t, cmd)
	t.Cleanup(func() { p.SignalAndWait(stop) })
	Must(t, p.AwaitCondition(t.Context(), func() error {
		attempt, cancel := context.WithTimeout(t.Context(), testkit.WaitTimeout)
		defer cancel()
		return ready(attempt)
	}))
	return p
}

// The function "answers" returns a readiness check for start(). The check succeeds on any HTTP response, whatever its status.
func answers(method, url string) func(context.Context) error {
	return func(ctx context.Context) error {
		req, err := http.NewRequestWithContext(ctx, method, url, nil)
		if err != nil {
			return err
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		return resp.Body.Close()
	}
}

// sharedDir returns a temporary directory that a server can use even if it runs as another user. t.TempDir is closed to other
// users.
func sharedDir(t testing.TB) string {
	dir, err := os.MkdirTemp("", "dcann-server")
	Must(t, err)
	t.Cleanup(func() { Must(t, os.RemoveAll(dir)) })
	return dir
}
