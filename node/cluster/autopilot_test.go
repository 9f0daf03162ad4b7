package cluster

import (
	"testing"
	"time"

	autopilot "github.com/hashicorp/raft-autopilot"
)

// Former bug: after all nodes had stood still together, the leader took its own pause for the silence of the
// others, and removed a voter that was alive.
func TestALeadersPauseIsNobodysSilence(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, func(_ string, c *Config) { c.RemoveDeadAfter = time.Hour })
		f.allUp()
		leader := f.makeLeader("n1")
		f.server("n3").halt()
		began := time.Now()
		for name, tt := range map[string]struct {
			looksEvery time.Duration
			want       autopilot.NodeStatus
		}{
			"the leader listened all the time": {time.Minute, autopilot.NodeFailed},
			"the leader stood still":           {2 * time.Hour, autopilot.NodeAlive},
		} {
			p := &autopilotDelegate{core: leader.core, reports: leader.reports}
			var got autopilot.NodeStatus
			for passed := time.Duration(0); passed <= 2*time.Hour; passed += tt.looksEvery {
				got = p.serversAt(began.Add(passed))["n3"].NodeStatus
			}
			if got != tt.want {
				t.Errorf("%s: n3 is %s: expected %s", name, got, tt.want)
			}
		}
	})
}
