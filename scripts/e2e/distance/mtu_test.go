//go:build e2e && linux

package distance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// Three voters run at three sites. The leader's site then drops large packets, as a tunnel with a wrong MTU does, while
// heartbeats still pass. Another voter must take over.
func TestLeaderBehindSmallMTUIsReplaced(t *testing.T) {
	testkit.SkipIfShort(t)
	near := Link{RoundTrip: 30 * time.Millisecond}
	config := Config{Link: near, Nodes: 1}
	play(t, config, noLoad, func(r *run) {
		voters := r.startVoters(r.Site("company"), r.Site("laptop"), r.Site("wallet"))
		leader := r.awaitLeader(voters)
		others := slices.DeleteFunc(slices.Clone(voters), func(s *Server) bool { return s == leader })

		// This write needs large packets, because the operation that creates a passport exceeds the reduced MTU.
		write := func() error {
			_, err := others[0].Site.TryRun("wallet init --wallet %s --sheet %[1]s.txt --timeout 3s --proof-wait 0 --registry %s",
				fmt.Sprint("wallet-", time.Now().UnixNano()), others[0].URL)
			return err
		}
		r.Await("a write", write)

		leader.Site.SetLinks(Link{RoundTrip: near.RoundTrip, MTU: 1400})
		began := time.Now()
		r.awaitLeader(others)
		r.Await("a write under the new leader", write)
		if took := time.Since(began); took > 30*time.Second {
			t.Errorf("writes have paused for %v, want at most 30 s", took)
		}

		r.Await("the former leader to name its fault", func() error {
			page, err := leader.Site.Get(leader.URL + wire.PathReady)
			if said := fmt.Sprint(string(page), err); !strings.Contains(said, "not in touch with a majority") {
				return fmt.Errorf("it says %q", said)
			}
			return nil
		})
	})
}

// startVoters starts a registry outside the root zone, with one node at each site.
func (r *run) startVoters(sites ...*Site) (voters []*Server) {
	var members string
	for _, site := range sites {
		members += fmt.Sprintf(" --node %s=%s:%d,0.0.0.0:%d", site.name, site.address, raftPort, nodePort)
	}
	sites[0].Run("cluster init --dir xe --country xe --log-host xe.example %s"+tlsFlags, members)

	url := fmt.Sprintf("https://127.0.0.1:%d", nodePort)
	for _, site := range sites {
		voters = append(voters, site.serve("xe-"+site.name, url, "serve --config xe/%s/node.yaml", site.name))
	}
	for _, voter := range voters {
		voter.awaitReady()
	}
	return voters
}

func (r *run) awaitLeader(among []*Server) (leader *Server) {
	r.Await("a leader", func() error {
		for _, leader = range among {
			if leads, _ := leader.metric("dcann_raft_leader "); leads == 1 {
				return nil
			}
		}
		return fmt.Errorf("none of %d nodes leads", len(among))
	})
	return leader
}
