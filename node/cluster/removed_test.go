package cluster

import (
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
)

// A removed node logs its removal once per start, and mentions the removal in its responses to requests. That holds even if the
// node was down when it was removed. Once the node has rejoined, it stops reporting the removal.
func TestRemovedNodeReportsItsRemoval(t *testing.T) {
	t.Parallel()
	for name, down := range map[string]bool{"while it runs": false, "while it is down": true} {
		runInBubble(t, name, func(t *testing.T) {
			var mu sync.Mutex
			reports := 0
			f := startCluster(t, 3, func(name string, c *Config) {
				c.onEvent = func(what string) {
					mu.Lock()
					defer mu.Unlock()
					if name == "n3" && strings.Contains(what, "node n3 was removed") {
						reports++
					}
				}
			})

			leader := f.makeLeader("n1")
			f.waitSettled()
			n3 := f.server("n3")
			if down {
				n3.halt()
			}
			leader.mustRemove(t, "n3")
			if down {
				n3.start()
			}

			// expectRemovalReported waits until n3 has logged its removal the given number of times in total, and checks that its
			// responses mention the removal.
			expectRemovalReported := func(times int) {
				t.Helper()
				testkit.Eventually(t, "n3 knows that it was removed", func() bool {
					mu.Lock()
					defer mu.Unlock()
					n := n3.node()
					return reports == times && n != nil && n.self.IsRemoved()
				})

				_, backupErr := n3.node().Backup(timeoutContext(t), false)
				for what, err := range map[string]error{
					"ready":    n3.node().CheckReady(),
					"backup":   backupErr,
					"transfer": n3.node().TransferLeadership(timeoutContext(t), ""),
				} {
					if err == nil || !strings.Contains(err.Error(), RemovalMessage("n3")) {
						t.Errorf("%s: got %v, want it to say that n3 was removed", what, err)
					}
				}

				if o, err := n3.node().Overview(timeoutContext(t)); err != nil || !o.Removed {
					t.Errorf("overview: got %+v, %v, want it to say that n3 was removed", o, err)
				}
			}
			expectRemovalReported(1)

			n3.halt()
			n3.start()
			expectRemovalReported(2)

			// Once n3 has rejoined as a voter, it stops reporting a removal.
			leader.mustJoin(t, peerrpc.Peer{Name: "n3", Address: addressOf("n3")}, false)
			testkit.Eventually(t, "n3 is ready", func() bool {
				n := n3.node()
				return n != nil && n.CheckReady() == nil
			})

			mu.Lock()
			defer mu.Unlock()
			if reports != 2 {
				t.Errorf("n3 said %d times that it was removed, want once after each start", reports)
			}
		})
	}
}
