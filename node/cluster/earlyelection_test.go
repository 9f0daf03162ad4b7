package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// A failover is a test cluster that is about to lose its leader. The seed determines the network latency, which node leads, and
// when that leader fails. Raft's own timers differ from run to run.
type failover struct {
	*fleet
	random  *rand.Rand
	latency time.Duration
	old     *node    // the leader that is about to fail
	term    uint64   // the old leader's term
	others  []string // its followers, in random order

	mu       sync.Mutex
	preVotes map[string]time.Time // when each node first requested a pre-vote
}

// forSeeds runs the test function once for each seed, on a new cluster.
func forSeeds(t *testing.T, seeds, voters int, change func(name string, c *Config), test func(*testing.T, *failover)) {
	t.Parallel()
	for seed := range seeds {
		runInBubble(t, fmt.Sprint(seed), func(t *testing.T) {
			latencies := []time.Duration{0, time.Millisecond, 3 * time.Millisecond, 15 * time.Millisecond}
			f := &failover{random: rand.New(rand.NewPCG(uint64(seed), 0)), latency: latencies[seed%len(latencies)]}
			network := newNet()
			network.latency = f.latency
			network.onRPC = f.recordPreVote
			f.fleet = startClusterOn(t, voters, network, inMemory, change)

			f.waitSettled()
			f.settleOn(f.makeLeader(f.servers[f.random.IntN(voters)].name))
			test(t, f)
		})
	}
}

// settleOn waits for a random time, and then records the given node as the old leader, with its term and its followers.
func (f *failover) settleOn(leader *node) {
	time.Sleep(time.Duration(f.random.Int64N(int64(time.Second))))
	f.old = leader
	f.term = leader.raft.CurrentTerm()
	f.others = f.followers(leader)
	f.random.Shuffle(len(f.others), func(i, j int) { f.others[i], f.others[j] = f.others[j], f.others[i] })

	f.mu.Lock()
	defer f.mu.Unlock()
	f.preVotes = map[string]time.Time{}
}

func (f *failover) recordPreVote(from, _, rpc string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if rpc == "RequestPreVote" && f.preVotes != nil && f.preVotes[from].IsZero() {
		f.preVotes[from] = time.Now()
	}
	return nil
}

// firstPreVote returns when a node first requested a pre-vote, or the zero time.
func (f *failover) firstPreVote(name string) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.preVotes[name]
}

// leaveBehind commits a write that does not reach the named follower.
func (f *failover) leaveBehind(name string) {
	f.net.holdRaft(f.old.cfg.Name, name)
	f.createPassports(f.old.cfg.Name, 1)
}

// kill crashes the leader, and returns its successor and the time until the election was won.
func (f *failover) kill() (*node, time.Duration) {
	f.net.crash(f.old.cfg.Name)
	return f.awaitSuccessor()
}

func (f *failover) awaitSuccessor() (*node, time.Duration) {
	f.t.Helper()
	for start := time.Now(); time.Since(start) < 10*time.Second; time.Sleep(2 * time.Millisecond) {
		for _, name := range f.others {
			if n := f.server(name).node(); n.raft.IsLeader() {
				return n, time.Since(start)
			}
		}
	}
	f.t.Fatal("no successor was elected")
	return nil, 0
}

// electionTime is the longest time that an election may take, counted from a pre-vote that can succeed.
func (f *failover) electionTime() time.Duration { return 10*time.Millisecond + 14*f.latency }

// earlyLimit is the longest time from the leader's crash to the end of an early election. Followers hold an early election when
// the leader refuses their connections, without waiting for Raft's own timeout.
func (f *failover) earlyLimit() time.Duration {
	return DefaultLeaseTimeout + tickInterval + f.electionTime()
}

// mustWinFirstElection fails the test unless winner was elected in the very next term, without a split vote.
func (f *failover) mustWinFirstElection(winner *node) {
	f.t.Helper()
	if got := winner.raft.CurrentTerm(); got != f.term+1 {
		f.t.Errorf("%s leads in term %d, want %d", winner.cfg.Name, got, f.term+1)
	}
}

// mustNotAskBefore fails the test if the named follower requested a pre-vote before since.Add(wait).
func (f *failover) mustNotAskBefore(name string, since time.Time, wait time.Duration) {
	f.t.Helper()
	if at := f.firstPreVote(name); !at.IsZero() && at.Sub(since) < wait {
		f.t.Errorf("%s asked for a pre-vote after %s, want at least %s", name, at.Sub(since), wait)
	}
}

// lastContacts returns when each follower last heard from the leader.
func (f *failover) lastContacts() map[string]time.Time {
	contacts := map[string]time.Time{}
	for _, name := range f.others {
		contacts[name] = f.server(name).node().raft.LastContact()
	}
	return contacts
}

// When the leader's process dies, the followers elect a successor in a single election, right after the leader's lease expires.
// It must not matter which follower has the longer Raft log.
func TestCrashedLeaderIsReplacedWhenLeaseExpires(t *testing.T) {
	forSeeds(t, 32, 3, nil, func(t *testing.T, f *failover) {
		switch f.random.IntN(3) {
		case 0:
			f.leaveBehind(f.others[0])
		case 1:
			f.createPassports(f.old.cfg.Name, 1) // both followers hear from the leader at the same moment
		}

		contacts := f.lastContacts()
		winner, took := f.kill()
		if took > f.earlyLimit() {
			t.Errorf("the election ended after %s, want at most %s", took, f.earlyLimit())
		}
		f.mustWinFirstElection(winner)

		f.createPassports(winner.cfg.Name, 1)
		time.Sleep(tickInterval)
		for _, name := range f.others {
			f.mustNotAskBefore(name, contacts[name], DefaultLeaseTimeout)
			if got := f.server(name).node().raft.ReloadableConfig().HeartbeatTimeout; got != defaults.ElectionTimeout {
				t.Errorf("%s keeps a heartbeat timeout of %s, want %s", name, got, defaults.ElectionTimeout)
			}
		}
	})
}

// Four followers can split the vote, but then need only one more election timeout.
func TestFiveVotersElectLeaderPromptlyAfterLeaderCrash(t *testing.T) {
	forSeeds(t, 8, 5, nil, func(t *testing.T, f *failover) {
		f.leaveBehind(f.others[0])
		winner, took := f.kill()
		limit := f.earlyLimit()
		if terms := winner.raft.CurrentTerm() - f.term; terms > 1 {
			t.Logf("the vote was split")
			limit += time.Duration(terms-1) * (2*defaults.ElectionTimeout + f.electionTime())
		}
		if took > limit {
			t.Errorf("the election ended after %s, want at most %s", took, limit)
		}
	})
}

func TestPartitionedLeaderDoesNotTriggerEarlyElection(t *testing.T) {
	forSeeds(t, 8, 3, nil, func(t *testing.T, f *failover) {
		f.net.isolate(f.old.cfg.Name)
		contacts := f.lastContacts()
		f.awaitSuccessor()
		for _, name := range f.others {
			f.mustNotAskBefore(name, contacts[name], defaults.ElectionTimeout)
		}
	})
}

// Only one follower's connections to the leader are refused. The other follower denies its pre-vote, so the term does not change.
func TestEarlyElectionNeedsMajority(t *testing.T) {
	forSeeds(t, 4, 3, nil, func(t *testing.T, f *failover) {
		f.net.change(f.others[0], f.old.cfg.Name, func(l *link) { l.rejects = true })
		f.net.holdRaft(f.old.cfg.Name, f.others[0])
		time.Sleep(3 * time.Second)
		if f.firstPreVote(f.others[0]).IsZero() {
			t.Fatal("precondition not met: the follower has not given up on the leader")
		}

		f.net.clearFaults()
		if got := f.waitSettled().raft.CurrentTerm(); got != f.term {
			t.Errorf("the term is %d, want %d", got, f.term)
		}
	})
}

// A firewall resets and refuses the connections of a running leader, for outages of various lengths. Each outage may cause at
// most one leader change.
func TestLeaderChangesAtMostOncePerFirewallOutage(t *testing.T) {
	forSeeds(t, 8, 3, nil, func(t *testing.T, f *failover) {
		for _, least := range []time.Duration{0, 300 * time.Millisecond, time.Second} {
			outage := least + time.Duration(f.random.Int64N(int64(300*time.Millisecond)))
			witness := f.server(f.others[0]).node()
			changes := witness.follower.leaderChanges.Load()

			f.net.reject(f.old.cfg.Name)
			time.Sleep(outage)
			f.net.clearFaults()
			time.Sleep(2 * time.Second)

			leader := f.waitSettled()
			if got := witness.follower.leaderChanges.Load() - changes; got > 1 {
				t.Errorf("an outage of %s caused %d changes of leader, want at most 1", outage, got)
			}
			if outage > f.earlyLimit() {
				f.mustWinFirstElection(leader)
			}
			f.settleOn(leader)
		}
	})
}

// An early election may depose a leader before that leader notices. The deposed leader must not serve stale reads meanwhile. n1
// has a long lease, to simulate a leader that is slow to notice that its lease has expired.
func TestEarlyElectionDoesNotCauseStaleReads(t *testing.T) {
	longLease := func(name string, c *Config) {
		if name == "n1" {
			c.ElectionTimeout = MaxLeaseTimeout
			c.LeaseTimeout = MaxLeaseTimeout
		}
	}
	forSeeds(t, 8, 3, longLease, func(t *testing.T, f *failover) {
		f.settleOn(f.makeLeader("n1"))
		f.net.reject("n1")
		winner, _ := f.awaitSuccessor()
		p := f.createPassports(winner.cfg.Name, 1)[0]
		acknowledged := time.Now()
		if f.old.leadership.Leading() == nil {
			t.Fatal("precondition not met: n1 does not believe that it leads")
		}

		time.AfterFunc(time.Duration(f.random.Int64N(int64(time.Second))), f.net.clearFaults)
		for !f.old.hasPassport(p) {
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
			err := f.old.AwaitAcknowledgedWrites(ctx)
			cancel()
			if err == nil && !f.old.hasPassport(p) {
				t.Fatal("a linearizable read misses an acknowledged write")
			}

			age, _ := f.old.freshness.staleness()
			if age < time.Since(acknowledged) && !f.old.hasPassport(p) {
				t.Fatalf("the state counts as %s old, and misses a write of %s ago", age, time.Since(acknowledged))
			}
			time.Sleep(10 * time.Millisecond)
		}
	})
}

// An unhealthy follower votes in an early election. It becomes a candidate only after its usual delay, even if no other node can
// win.
func TestUnhealthyNodeDoesNotCampaignInEarlyElection(t *testing.T) {
	var hosts sync.Map // maps each node's directory to its *host
	onHost := func(_ string, c *Config) {
		h := new(host)
		hosts.Store(c.Dir, h)
		c.Disk = h
		c.MinFree = defaults.MinFree
	}
	forSeeds(t, 12, 3, onHost, func(t *testing.T, f *failover) {
		unhealthy, healthy := f.server(f.others[0]).node(), f.server(f.others[1]).node()
		h, _ := hosts.Load(unhealthy.cfg.Dir)
		h.(*host).fault.Store(diskLow)
		testkit.Eventually(t, "the fault is known", func() bool { return unhealthy.health.AssessHealth().AllFaults().OverallFitness() == wire.Unable })

		aloneCanWin := f.random.IntN(3) == 0
		if aloneCanWin {
			f.leaveBehind(healthy.cfg.Name)
		}
		killed := time.Now()
		winner, took := f.kill()
		f.mustNotAskBefore(unhealthy.cfg.Name, killed, 8*defaults.ElectionTimeout)

		limit := f.earlyLimit() + defaults.ElectionTimeout/4
		if !aloneCanWin && (winner != healthy || took > limit) {
			t.Errorf("%s won after %s, want %s within %s", winner.cfg.Name, took, healthy.cfg.Name, limit)
		}
	})
}

// A node of release 0.21.0 ignores refused connections, and grants no pre-vote before Raft's own timeout. With such a follower,
// no leader can be elected before that timeout. The election must then end within one round.
func TestEarlyElectionWorksInMixedVersionCluster(t *testing.T) {
	forSeeds(t, 24, 3, nil, func(t *testing.T, f *failover) {
		older := f.others[0]
		f.net.mu.Lock()
		f.net.hidesRefusal = func(from string) bool { return from == older }
		f.net.mu.Unlock()
		if behind := f.random.IntN(3); behind < len(f.others) {
			f.leaveBehind(f.others[behind])
		}

		contacts := f.lastContacts()
		winner, _ := f.kill()
		f.mustNotAskBefore(older, contacts[older], defaults.ElectionTimeout)
		if late := time.Since(f.firstPreVote(older)); late > f.electionTime() {
			t.Errorf("the election ended %s after the timeout of %s, want at most %s", late, older, f.electionTime())
		}
		f.mustWinFirstElection(winner)
	})
}
