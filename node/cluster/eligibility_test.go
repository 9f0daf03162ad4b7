package cluster

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// A replica becomes a voter only if it has the right checkpoint key. A leader without that key could not sign checkpoints, so no
// record could be proved.
func TestReplicaCannotBecomeVoterWithoutCheckpointKey(t *testing.T) {
	// The map's keys are substrings of the error that each misconfiguration must cause.
	for wantError, misconfigure := range map[string]func(*Config){
		"lacks the checkpoint-key": func(c *Config) { c.LogSigner = nil },
		"would sign as":            func(c *Config) { c.LogSigner.Key = testkit.Key() },
	} {
		t.Run(wantError, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				var fixed atomic.Bool
				key := &keyModule{Signer: testkit.Key()}
				f := startCluster(t, 3, func(name string, c *Config) {
					key.configure(name, c)
					if name == "n4" && !fixed.Load() {
						misconfigure(c)
					}
				})

				// The argument true makes n4 join as a replica, which needs no key.
				f.makeLeader("n1")
				n4, peer, follower := f.add("n4", true), peerrpc.Peer{Name: "n4", Address: addressOf("n4")}, f.server("n2").node()
				n4.start()
				follower.mustJoin(t, peer, true)
				f.mustPublish()

				// n4 restarts as a voter, but its promotion is rejected.
				time.Sleep(2 * membership.StabilizationTime)
				n4.halt()
				n4.replica = false
				n4.start()

				err := follower.AddMember(timeoutContext(t), peer, false)
				if registry.KindOf(err) != registry.Conflict || !strings.Contains(err.Error(), wantError) {
					t.Fatalf("join: got %v, want a refusal with %q", err, wantError)
				}
				if f.leader().votes("n4") {
					t.Fatal("n4 votes after the refusal")
				}

				// With the right key, n4 becomes a voter, and publishes checkpoints once it is the leader.
				n4.halt()
				fixed.Store(true)
				n4.start()
				follower.mustJoin(t, peer, false)

				f.makeLeader("n4")
				f.createPassports("n4", 1)
				f.mustPublish()
			})
		})
	}
}
