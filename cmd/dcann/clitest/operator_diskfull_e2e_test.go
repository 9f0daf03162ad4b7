//go:build e2e && linux

package clitest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// A node with a full disk rejects writes, and says why. It still serves reads, and loses nothing that it acknowledged. It accepts
// writes again by itself once there is space.
func TestNodeOnFullDiskServesReadsAndResumesWrites(t *testing.T) {
	t.Parallel()
	const minFree = 16 << 20
	dir := smallDisk(t, 96)
	data := filepath.Join(dir, "d")
	node := startNode(t, data, "--min-free", fmt.Sprint(minFree))

	var acks []acknowledged
	ack := func(a acknowledged) { acks = append(acks, a) }
	writes := func(node *nodeProcess, n int) error {
		for range n {
			if err := writePassport(t.Context(), node.client, 3, ack); err != nil {
				return err
			}
		}
		return nil
	}

	if err := writes(node, 20); err != nil {
		t.Fatal(err)
	}

	// With only half of --min-free left, writes are refused and reads still work.
	filler := fillDisk(t, dir, minFree/2)
	refusal := awaitRefusal(t, func() error { return writes(node, 1) })
	if !errors.Is(refusal, registry.Unavailable) || cause.Of(refusal) != cause.DiskFull {
		t.Fatalf("got %v: expected unavailable, and why", refusal)
	}

	expectUnavailable(t, node)
	node.expectOperations(acks)

	// Other programs fill the disk completely, and the node is killed. The node then cannot start, and says why. With a little
	// free space, it serves reads again, but still rejects writes.
	fillDisk(t, dir, 0)
	node.expectOperations(acks)
	node.stop(syscall.SIGKILL)
	var stderr strings.Builder
	args := []string{"serve", "--dev", "--data", data, "--http", "127.0.0.1:0", "--min-free", fmt.Sprint(minFree)}
	code := run(t.Context(), args, strings.NewReader(""), io.Discard, &stderr, nil)
	if code != program.ExitUnavailable || !strings.Contains(stderr.String(), "make space") {
		t.Fatalf("started on a full disk: exit code %d, %s: expected %d, and advice to make space", code, &stderr, program.ExitUnavailable)
	}

	if err := os.Truncate(filler, 0); err != nil {
		t.Fatal(err)
	}
	fillDisk(t, dir, minFree*3/4)
	node = startNode(t, data, "--min-free", fmt.Sprint(minFree))
	node.expectOperations(acks)
	if err := writes(node, 1); !errors.Is(err, registry.Unavailable) {
		t.Fatalf("got %v: expected unavailable", err)
	}

	// Once there is space, writes succeed without a restart, and survive a kill.
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	testkit.RetryUntilOK(t, func() error { return writes(node, 1) })
	if err := writes(node, 20); err != nil {
		t.Fatalf("after the disk had space again: %v", err)
	}

	node.expectOperations(acks)
	node.stop(syscall.SIGKILL)
	startNode(t, data).expectOperations(acks)
}

// awaitRefusal calls the given function repeatedly until it fails, because a node checks its free disk space only periodically.
func awaitRefusal(t *testing.T, try func() error) (err error) {
	t.Helper()
	testkit.Eventually(t, "the node notices its full disk", func() bool {
		err = try()
		return err != nil
	})
	return err
}

// expectUnavailable checks that a write gets 503 with Retry-After. /readyz must still return 200, because reads work.
func expectUnavailable(t *testing.T, node *nodeProcess) {
	t.Helper()
	key := testkit.Key()
	content := registry.Content{Act: registry.Create, Country: "xz", Iat: time.Now().Unix(), Record: rogue.PassportWithKeys(key)}
	op, err := content.Sign(key)
	if err != nil {
		t.Fatal(err)
	}

	res, err := http.Post(node.client.Base()+"/v1/operations", "application/sd-jwt", strings.NewReader(string(op.Bytes())))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusServiceUnavailable || res.Header.Get("Retry-After") == "" {
		t.Errorf("a write is answered %s, Retry-After %q: expected 503 with Retry-After", res.Status, res.Header.Get("Retry-After"))
	}

	ready, err := http.Get(node.client.Base() + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	defer ready.Body.Close()
	if ready.StatusCode != http.StatusOK {
		t.Errorf("/readyz is answered %s: expected 200, since reads are answered", ready.Status)
	}
	if output, _ := io.ReadAll(ready.Body); !strings.Contains(string(output), "disk is nearly full") {
		t.Errorf("/readyz says %q: expected a warning of the disk", output)
	}
}
