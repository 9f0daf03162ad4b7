package cluster

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

var sickSeed = flag.Uint64("sick.seed", 1, "the seed of the histories with sick nodes")

// How long a country may pause, from the last thing that happens to it.
const (
	writesAfterError   = 10 * time.Second
	writesAfterSilence = 30 * time.Second
	proofsAfter        = 60 * time.Second
)

// While a majority of the voters is fit, writes and proofs go on, however long the others stay sick.
// This sample gives each fault to a leader, and plays one of its crossings in turn. The second tier plays them all.
func TestASickNodeStopsOnlyItself(t *testing.T) {
	t.Parallel()
	var histories []sickHistory
	turn := 0
	for ofFault := range slices.Chunk(sickHistories(*sickSeed, 1+allCrossings, 3*time.Second), 1+allCrossings) { // the last are mixes
		histories = append(histories, ofFault[0], ofFault[1+turn%allCrossings])
		turn++
	}
	playSick(t, histories)
}

// Heartbeats, pings and reports pass, so only the entries show the fault.
func TestALeaderWhoseEntriesAreLostGivesWay(t *testing.T) {
	t.Parallel()
	faults := []*lastingFault{largeLost}
	playSick(t, []sickHistory{
		{voters: 3, faults: faults, who: "leader"}, {voters: 5, faults: faults, who: "leader"}, {voters: 3, faults: faults, who: "all"},
	})
}

// A new finding of the judgement needs a lasting fault that shows it.
func TestEachAbilityHasALastingFault(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		for _, o := range start(t, t.TempDir(), nil).health.Results() {
			if !slices.ContainsFunc(lastingFaults, func(f *lastingFault) bool { return f.ability == o.Ability }) {
				t.Errorf("no lasting fault takes away the ability %q", o.Ability)
			}
		}
	})
}

// sickHistory says what happens to a fleet. The seed chooses the nodes, the moments, and how a node is restarted.
type sickHistory struct {
	seed      uint64
	voters    int
	faults    []*lastingFault // of one node each
	who       string          // has the first fault: "leader", "follower" or "all"
	meanwhile []string        // "restart" of a sick node, or "election" after a restart of the leader
	rest      time.Duration   // for how long the term must stay the same
}

func (h sickHistory) String() string {
	var names []string
	for _, f := range h.faults {
		names = append(names, f.name)
	}
	return fmt.Sprintf("%s,%s of %d,%s,seed %d", strings.Join(names, " and "), h.who, h.voters, strings.Join(h.meanwhile, " and "), h.seed)
}

// allCrossings counts the histories of one fault beside its plain one: shared by all, and by role, size and event.
const allCrossings = 1 + 2*2*2

// sickHistories gives each fault to a leader, plays all its crossings, and adds histories that mix faults.
func sickHistories(seed uint64, mixed int, rest time.Duration) (all []sickHistory) {
	rng, roles, events := rand.New(rand.NewPCG(seed, 1)), []string{"leader", "follower"}, []string{"restart", "election"}
	add := func(voters int, who string, meanwhile []string, faults ...*lastingFault) {
		all = append(all, sickHistory{rng.Uint64N(1e6), voters, faults, who, meanwhile, rest})
	}
	for _, fault := range lastingFaults {
		add(3, "leader", nil, fault)
		for i := range allCrossings {
			if i == allCrossings-1 {
				add(3, "all", nil, fault)
			} else {
				add(3+2*(i%2), roles[i/2%2], []string{events[i/4]}, fault)
			}
		}
	}
	for range mixed {
		two := rng.Perm(len(lastingFaults))
		meanwhile := []string{events[rng.IntN(2)], events[rng.IntN(2)]}[:rng.IntN(3)]
		add(5, roles[rng.IntN(4)/3], meanwhile, lastingFaults[two[0]], lastingFaults[two[1]])
	}
	return all
}

// playSick plays the histories, and logs the longest pauses for each fault.
func playSick(t *testing.T, histories []sickHistory) {
	var mu sync.Mutex
	writes, proofs := map[*lastingFault]time.Duration{}, map[*lastingFault]time.Duration{}
	mix := &lastingFault{name: "two at once"}
	t.Cleanup(func() {
		t.Logf("%d histories; the longest pauses:", len(histories))
		for _, f := range append(slices.Clone(lastingFaults), mix) {
			t.Logf("%-24s writes %4.1f s, proofs %4.1f s", f.name, writes[f].Seconds(), proofs[f].Seconds())
		}
	})
	for _, h := range histories {
		runInBubble(t, h.String(), func(t *testing.T) {
			j := &sickJudge{sickFleet: startSickFleet(t, h.voters, h.seed, slices.Contains(h.faults, noWitnesses), nil), sickHistory: h}
			if h.who == "all" {
				j.playShared()
				return
			}
			write, proof := j.play()
			f := h.faults[0]
			if len(h.faults) > 1 {
				f = mix
			}
			mu.Lock()
			defer mu.Unlock()
			writes[f], proofs[f] = max(writes[f], write), max(proofs[f], proof)
		})
	}
}

// sickJudge plays one history, and fails the test if the fleet does not do its duty.
type sickJudge struct {
	*sickFleet
	sickHistory
	asked        []string // the nodes that the client asks
	acknowledged []*passport
}

// play returns for how long writes and proofs have paused.
func (j *sickJudge) play() (writes, proofs time.Duration) {
	leader := j.leader().cfg.Name
	names := append(j.others(leader), leader)
	if j.who == "leader" {
		slices.Reverse(names)
	}
	sick, limit := names[:len(j.faults)], writesAfterError
	j.asked = names[len(sick):]
	for i, fault := range j.faults {
		if fault == keyMissing && i > 0 { // first, since it needs a fleet that works
			j.sicken(sick[i], fault)
		}
	}
	for i, fault := range j.faults {
		if !j.hosts[sick[i]].has(fault) {
			j.sicken(sick[i], fault)
		}
		if fault.silent {
			limit = writesAfterSilence
		}
	}
	for _, event := range j.meanwhile {
		j.tryCreate(sick[0])
		time.Sleep(time.Duration(j.rng.Int64N(int64(3 * time.Second))))
		name := sick[j.rng.IntN(len(sick))]
		if n := j.server(j.asked[0]).node(); event == "election" && n != nil && n.leader() != "" {
			name = n.leader()
		}
		j.restart(name, j.rng.IntN(3) > 0)
	}
	writes, proofs = j.mustWork(limit, true)
	term, worked := j.term(), time.Now()
	for _, name := range sick {
		j.mustBeKnownAsSick(name)
	}
	j.mustRest(term, worked, j.rest)
	if j.term() != term {
		j.mustWork(writesAfterError, true)
	}
	j.mustReturn()
	return writes, proofs
}

// playShared gives all nodes the same fault. It stops only what needs the missing thing.
func (j *sickJudge) playShared() {
	fault, term := j.faults[0], j.term()
	j.asked = j.others("")
	for _, name := range j.asked {
		j.sicken(name, fault)
		if fault == keyMissing {
			j.settled()
		}
	}
	if fault.ability == wire.AbilitySign || fault.ability == wire.AbilityPublish {
		j.mustWork(writesAfterError, false)
	} else {
		j.tryCreate(j.asked[0])
	}
	j.mustRest(term, time.Now(), 15*time.Second+j.rest)
	// These show only in a node that leads, or make Raft or the test itself change the leader.
	moves := []*lastingFault{guardDamaged, keyMissing, diskFull, diskReadOnly, diskHangs, oneLink, largeLost}
	if j.term() != term && !slices.Contains(moves, fault) {
		j.t.Errorf("a sickness that all share has moved the term from %d to %d", term, j.term())
	}
	j.mustReturn()
	j.mustWork(writesAfterError, true)
}

// await fails the test unless ok holds within limit after began.
func (j *sickJudge) await(what string, began time.Time, limit time.Duration, ok func() bool) {
	j.t.Helper()
	for !ok() && time.Since(began) <= limit {
		time.Sleep(200 * time.Millisecond)
	}
	if time.Since(began) > limit {
		j.t.Fatalf("not within %s: %s", limit, what)
	}
}

// tryCreate gives a node a second to create a passport. It returns nil if that is not acknowledged.
func (j *sickJudge) tryCreate(name string) (p *passport, position uint64) {
	n := j.server(name).node()
	if n == nil {
		return nil, 0
	}
	ctx, cancel := context.WithTimeout(j.t.Context(), time.Second)
	defer cancel()
	p, op := create()
	r, err := n.Submit(ctx, op)
	j.log.note("a write through %s: %v", name, err)
	if err != nil {
		if registry.KindOf(err) != registry.Unavailable {
			j.t.Errorf("%s refuses a good write: %v", name, err)
		}
		return nil, 0
	}
	j.acknowledged = append(j.acknowledged, p)
	return p, r.Position
}

// mustWork asks for a write and its proof, and returns how long each took. It first lets a second pass, in which a
// leader may not know of its sickness. That second counts unless the first try succeeds at once.
func (j *sickJudge) mustWork(limit time.Duration, proved bool) (writes, proofs time.Duration) {
	j.t.Helper()
	const grace = health.ProbeInterval + 100*time.Millisecond
	began, tries := time.Now(), 0
	time.Sleep(grace)
	var p *passport
	var position uint64
	j.await("a write", began, limit, func() bool {
		tries++
		p, position = j.tryCreate(j.asked[tries%len(j.asked)])
		return p != nil
	})
	if time.Since(began) < grace+report.Interval {
		began = began.Add(grace)
	}
	writes = time.Since(began)
	j.await("its proof", began, proofsAfter, func() bool {
		return !proved || slices.ContainsFunc(j.asked, func(name string) bool { return j.proves(name, p, position) })
	})
	return writes, time.Since(began)
}

// mustBeKnownAsSick requires that a node names what it lacks, and that the leader keeps it as an unhealthy voter.
func (j *sickJudge) mustBeKnownAsSick(name string) {
	fault := j.hosts[name].fault.Load()
	if fault.latent || fault == oneLink && j.voters == 3 { // two of three are a majority
		return
	}
	j.await(name+" is known as sick, and another leads", time.Now(), writesAfterSilence, func() bool {
		n := j.server(name).node()
		// A node that starts and reaches no majority waits for one, and Ready says so.
		if n == nil && !fault.fatal || n != nil && n.participation.HasStarted() && !n.health.Assess().Active.Has(fault.ability) {
			return false
		}
		return slices.ContainsFunc(j.leader().Known().Nodes, func(s wire.NodeStatus) bool {
			return s.Name == name && s.Voter && !s.Healthy && !s.Leader
		})
	})
}

// mustRest waits until one term has lasted for span. term was the newest at the time since.
func (j *sickJudge) mustRest(term uint64, since time.Time, span time.Duration) {
	j.await("leadership comes to rest", time.Now(), writesAfterSilence+span, func() bool {
		if now := j.term(); now != term {
			term, since = now, time.Now()
		}
		return time.Since(since) >= span
	})
}

// mustReturn heals all nodes, and requires that they become healthy and hold all that was acknowledged.
func (j *sickJudge) mustReturn() {
	j.heal()
	j.await("all nodes are healthy", time.Now(), 90*time.Second, func() bool {
		return !slices.ContainsFunc(j.leader().Known().Nodes, func(s wire.NodeStatus) bool {
			n := j.server(s.Name).node()
			return n == nil || n.Ready() != nil || !s.Healthy || !s.Voter || s.Fitness != wire.Fit
		})
	})
	for _, s := range j.servers {
		j.mustHold(s.name, j.acknowledged...)
	}
}
