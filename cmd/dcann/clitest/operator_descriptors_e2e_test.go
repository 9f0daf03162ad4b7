//go:build e2e

package clitest

import (
	"io"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/proc"
)

func TestNodeRefusesToStartWithTooFewDescriptors(t *testing.T) {
	t.Parallel()
	const command = `ulimit -n 300 && exec dcann serve --dev --admin off --http 127.0.0.1:0 --data "$1"`
	r := proc.Run(t, exec.Command("sh", "-c", command, "sh", t.TempDir()))
	if r.Code != program.ExitUsage || !strings.Contains(r.Stderr, "expected at least 512; raise the hard limit") {
		t.Errorf("exit code %d, %s: expected a usage error that advises a higher limit", r.Code, r.Stderr)
	}
}

// A node with few file descriptors keeps accepting connections and writes, however many idle clients it has. If clients
// could take every descriptor, the node could not write its files.
func TestIdleClientsDoNotExhaustDescriptors(t *testing.T) {
	t.Parallel()
	node := startNodeWith(t, []string{"sh", "-c", `ulimit -n 512 && exec dcann "$@"`, "sh"}, t.TempDir())

	// Open more idle connections than the node has descriptors.
	for i := range 700 {
		client := http.Client{Transport: &http.Transport{}, Timeout: waitTimeout} // each client keeps its connection
		defer client.CloseIdleConnections()
		res, err := client.Get(node.client.Base() + "/livez")
		if err != nil {
			t.Fatalf("client %d: %v", i, err)
		}
		_, _ = io.Copy(io.Discard, res.Body)
		res.Body.Close()
	}

	// The node must still accept writes: 20 passports, with three changes each.
	var acks []acknowledged
	for range 20 {
		err := writePassport(t.Context(), node.client, 3, func(a acknowledged) { acks = append(acks, a) })
		if err != nil {
			t.Fatal(err)
		}
	}
	node.expectOperations(acks)

	if code := node.stop(syscall.SIGTERM); code != 0 || strings.Contains(node.CapturedOutput(), "too many open files") {
		t.Errorf("exit code %d\n%s\nexpected 0, and no lack of descriptors in the log", code, node.CapturedOutput())
	}
}
