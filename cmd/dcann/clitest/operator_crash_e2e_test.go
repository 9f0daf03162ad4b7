//go:build e2e

package clitest

import (
	"math/rand/v2"
	"os"
	"sync"
	"syscall"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// TestNodeKilledUnderLoadKeepsAcknowledgedWrites kills a node while many clients write, several times on the same data directory.
// After each restart, the node must have every operation that it acknowledged, and must accept writes again.
func TestNodeKilledUnderLoadKeepsAcknowledgedWrites(t *testing.T) {
	t.Parallel()
	const rounds, writers = 4, 16
	data := t.TempDir()
	var mu sync.Mutex
	var acks []acknowledged

	for round := range rounds {
		node := startNode(t, data)
		node.expectOperations(acks)

		// Kill the node after a random number of acknowledgements, while other writes are in flight.
		before := len(acks)
		limit := 40 + rand.IntN(200)
		var work sync.WaitGroup
		for range writers {
			work.Go(func() {
				for {
					// Each passport is created, and then changed three times.
					err := writePassport(t.Context(), node.client, 3, func(a acknowledged) {
						mu.Lock()
						defer mu.Unlock()
						acks = append(acks, a)
						if len(acks) == before+limit {
							node.Signal(os.Kill)
						}
					})
					if err != nil {
						return // the node is gone
					}
				}
			})
		}

		work.Wait()
		node.stop(syscall.SIGKILL)
		if n := len(acks) - before; n < limit {
			t.Fatalf("round %d: %d operations acknowledged before the writers gave up: expected %d", round, n, limit)
		}
	}

	last := startNode(t, data)
	last.expectOperations(acks)
	t.Logf("%d operations acknowledged in %d rounds", len(acks), rounds)

	// A graceful stop exits with 0, and also loses nothing.
	if code := last.stop(syscall.SIGTERM); code != program.ExitOK {
		t.Fatalf("exit code %d after SIGTERM: expected 0", code)
	}
	startNode(t, data).expectOperations(acks)
}
