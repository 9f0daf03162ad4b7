package cluster

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/raftlog"
)

// injectFaults injects random faults into the crash simulation for the duration d. A fault's weight is its relative
// frequency.
func (sim *simulation) injectFaults(d time.Duration) {
	faults := []struct {
		weight int
		do     func()
	}{
		{28, func() { sim.crashAndRestart(sim.anyServer()) }},
		{8, func() { sim.crashAndRestart(sim.others(sim.voter())...) }},
		{6, func() { sim.crashAndRestart(sim.servers...) }},
		{6, func() { sim.restart(sim.anyServer()) }},
		{26, sim.disturbLinks},
		{14, sim.net.clearFaults},
		{22, sim.cutSomeLogs},
		{10, sim.forceSnapshotInstall},
		{18, sim.transfer},
		{8, sim.replaceDisk},
		{8, sim.removeMember},
	}

	sum := 0
	for _, fault := range faults {
		sum += fault.weight
	}

	sim.injecting.Store(true)
	until := time.Now().Add(d)
	for time.Now().Before(until) && len(sim.violations()) == 0 {
		n := sim.rng.IntN(sum)
		for _, fault := range faults {
			n -= fault.weight
			if n < 0 {
				fault.do()
				break
			}
		}
		sim.pause([]int{1, 10, 50, 200}[sim.rng.IntN(4)])
	}

	sim.injecting.Store(false)
	synctest.Wait() // let onRPC finish, because it may be about to cut a link
	sim.log.note("the faults stop")
	sim.net.clearFaults()
}

// The method pause waits for a random time of up to the given number of milliseconds. Meanwhile it restarts the servers whose
// downtime is over. If hintCrash names a server during the wait, that server is crashed with a probability of 2/3.
func (sim *simulation) pause(milliseconds int) {
	after := time.After(time.Duration(sim.rng.IntN(1000*milliseconds)) * time.Microsecond)
	for {
		select {
		case <-after:
			return
		case s := <-sim.powered:
			s.start()
		case name := <-sim.crashHints:
			if sim.rng.IntN(3) > 0 {
				time.Sleep(time.Duration(sim.rng.IntN(4000)) * time.Microsecond)
				sim.crashAndRestart(sim.server(name))
			}
		}
	}
}

// hintCrash reports that a server is in a critical step, and so is worth crashing now. It does not block.
func (sim *simulation) hintCrash(name string) {
	select {
	case sim.crashHints <- name:
	default:
	}
}

// onRPC injects faults when a node sends a snapshot or transfers leadership. It does nothing unless injectFaults is running,
// because nodes also transfer leadership at their final shutdown.
func (sim *simulation) onRPC(from, to, rpc string) error {
	if !sim.injecting.Load() {
		return nil
	}
	switch rpc {
	case "InstallSnapshot":
		sim.hintCrash([]string{from, to}[rand.IntN(2)])
	case "TimeoutNow":
		switch rand.IntN(3) {
		case 0:
			sim.cutIncoming(from)
		case 1:
			// Block only the Raft messages to the old leader, so that it does not learn of its successor. Until the old leader's
			// lease expires, both nodes consider themselves the leader, and clients write through one of them.
			sim.net.holdRaft("*", from)
			sim.counts.cuts.Add(1)
		}
	}
	return nil
}

// cutIncoming stops all messages to a node. Messages that the node sends on open connections still arrive.
func (sim *simulation) cutIncoming(name string) {
	sim.net.cutOneWay("*", name)
	sim.counts.cuts.Add(1)
}

// anyServer returns the leader in half of the cases, and otherwise a random server.
func (sim *simulation) anyServer() *server {
	if n := sim.anyLeader(); n != nil && sim.rng.IntN(2) == 0 {
		return sim.server(n.cfg.Name)
	}
	return sim.servers[sim.rng.IntN(len(sim.servers))]
}

// voter returns a random voter. The last server is the replica.
func (sim *simulation) voter() *server { return sim.servers[sim.rng.IntN(len(sim.servers)-1)] }

// others returns the voters except srv.
func (sim *simulation) others(srv *server) (others []*server) {
	for _, o := range sim.servers[:len(sim.servers)-1] {
		if o != srv {
			others = append(others, o)
		}
	}
	return others
}

// The method crash cuts a server's power. A random share of the server's unsynced data survives.
func (sim *simulation) crash(srv *server) {
	unsynced := vfs.CrashCloneCfg{UnsyncedDataPercent: sim.rng.IntN(101), RNG: rand.New(rand.NewPCG(sim.rng.Uint64(), 0))}
	if !srv.crash(unsynced) {
		return
	}
	sim.counts.crashes.Add(1)
	if sim.bug.unsynced {
		sim.loseLastAppends(srv)
	}
}

// loseLastAppends deletes a stopped node's most recent Raft entries, as a power failure would if the log skipped fsync.
func (sim *simulation) loseLastAppends(srv *server) {
	log, err := openQuickLog(filepath.Join(srv.dir, "raft", raftlog.FileName))
	if err != nil {
		return // the node has not started yet
	}
	defer log.Close()
	var entry raft.Log
	for last, _ := log.LastIndex(); log.GetLog(last, &entry) == nil && time.Since(entry.AppendedAt) < 300*time.Millisecond; last-- {
		if err := log.DeleteRange(last, last); err != nil {
			sim.t.Error(err)
		}
	}
}

// crashAndRestart cuts the servers' power, and restores it after a random downtime.
func (sim *simulation) crashAndRestart(servers ...*server) {
	for _, srv := range servers {
		sim.crash(srv)
	}
	for _, srv := range servers {
		limit := []int{1, 30, 300}[sim.rng.IntN(3)]
		downtime := time.Duration(sim.rng.IntN(limit)) * time.Millisecond
		time.AfterFunc(downtime, func() { sim.powered <- srv })
	}
}

func (sim *simulation) restart(srv *server) {
	srv.halt()
	srv.start()
}

// disturbLinks cuts or slows links, or makes them lose messages.
func (sim *simulation) disturbLinks() {
	a, b := sim.anyServer().name, sim.anyServer().name
	sim.counts.cuts.Add(1)
	switch sim.rng.IntN(6) {
	case 0:
		sim.net.isolate(a)
	case 1:
		sim.net.cut(a, b)
	case 2:
		sim.net.cutOneWay(a, b)
	case 3:
		sim.cutIncoming(a)
	case 4:
		d := time.Duration(sim.rng.IntN(150)) * time.Millisecond
		sim.net.delay(a, "*", d)
	case 5:
		sim.net.lose(a, "*", sim.rng.Float64()/3)
	}
}

// cutSomeLogs makes some nodes flush their state, or take a snapshot and truncate the log to a few entries.
func (sim *simulation) cutSomeLogs() {
	for _, srv := range sim.servers {
		n := srv.node()
		if n == nil || sim.rng.IntN(2) == 0 {
			continue
		}

		keep := uint64(1 + sim.rng.IntN(8))
		flush := sim.rng.IntN(4) == 0
		sim.background.Go(func() {
			n.use(func() {
				if flush {
					_ = n.st.Flush() // Flush fails only on a disk error, and a later flush tries again
					return
				}
				_ = n.cutLog(keep) // fails if there is nothing to cut, or the node has just exited
			})
		})
	}
}

// forceSnapshotInstall keeps a node down until the others have compacted away the entries that it lacks, so that it needs a
// snapshot.
func (sim *simulation) forceSnapshotInstall() {
	srv := sim.anyServer()
	sim.crash(srv)
	sim.net.reconnect(srv.name, "*")
	time.Sleep(time.Duration(20+sim.rng.IntN(150)) * time.Millisecond)

	for range 2 {
		for _, o := range sim.servers {
			if n := o.node(); n != nil {
				n.use(func() {
					_ = n.cutLog(1)
				})
			}
		}
	}

	sim.log.note("%s was left behind", srv.name)
	srv.start()
	sim.pause(300)
}

// The method transfer hands leadership to a voter.
func (sim *simulation) transfer() {
	n, to := sim.anyLeader(), sim.voter()
	if n == nil {
		return
	}
	if sim.rng.IntN(3) > 0 {
		sim.net.clearFaults()
	}

	sim.log.note("%s hands over to %s", n.cfg.Name, to.name)
	sim.counts.transfers.Add(1)
	sim.background.Go(func() {
		n.use(func() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			// The cluster must survive whether or not the transfer succeeds.
			_ = n.TransferLeadership(ctx, to.name)
		})
	})
	sim.raceOldAndNewLeader(sim.server(n.cfg.Name), to)
	sim.pause(200)
}

// raceOldAndNewLeader adds two clients for a moment. One client writes through the next leader. The other client reads the same
// passport through the old leader.
func (sim *simulation) raceOldAndNewLeader(old, next *server) {
	s := sim.passportPool.pick(sim.rng)
	for id, srv := range []*server{old, next} {
		rng := rand.New(rand.NewPCG(sim.rng.Uint64(), 0))
		sim.background.Go(func() {
			for began := time.Now(); time.Since(began) < 200*time.Millisecond && !s.full(); {
				// The last argument is the percentage of writes: 0 through the old leader, 100 through the next.
				sim.act(clientCount+1+id, rng, srv, s, 100*id)
				time.Sleep(clientPause / 8)
			}
		})
	}
}

// hasThreeVoters reports whether three voters are up and each has three voters in its configuration. Only then is every
// acknowledged write on two nodes, which makes it safe to wipe one disk.
func (sim *simulation) hasThreeVoters() bool {
	for _, srv := range sim.others(nil) {
		n := srv.node()
		if n == nil || len(n.voters()) != len(sim.founders) {
			return false
		}
	}
	return true
}

// replaceDisk wipes a voter's disks, while a second voter lags and the third is unreachable. The wiped node's vote must not elect
// the lagging node.
func (sim *simulation) replaceDisk() {
	if sim.joining.Load() || !sim.hasThreeVoters() {
		return
	}
	srv := sim.voter()
	others := sim.others(srv)
	sim.rng.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	sim.net.clearFaults()
	sim.net.isolate(others[0].name)
	time.Sleep(time.Duration(sim.rng.IntN(150)) * time.Millisecond)
	if !sim.hasThreeVoters() {
		return
	}

	sim.log.note("%s gets a new disk, %s lags, %s is alone", srv.name, others[0].name, others[1].name)
	sim.counts.wipes.Add(1)
	sim.wipe(srv)
	sim.net.isolate(others[1].name)
	sim.net.reconnect(others[0].name, srv.name)
	srv.start()
	sim.pause(600)
	sim.net.reconnect(others[1].name, "*")
}

// The method wipe crashes a server and erases its disks.
func (sim *simulation) wipe(srv *server) {
	sim.crash(srv)
	srv.wipe()
}

// removeMember removes a node from the cluster, wipes its disks and adds it back.
func (sim *simulation) removeMember() {
	srv := sim.servers[sim.rng.IntN(len(sim.servers))]
	n := sim.anyLeader()
	if sim.joining.Load() || n == nil || n.cfg.Name == srv.name || !srv.replica && !sim.hasThreeVoters() {
		return
	}

	sim.log.note("%s is to be removed", srv.name)
	sim.net.clearFaults()
	var err error
	ran := n.use(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		err = n.RemoveMember(ctx, srv.name)
	})
	if !ran || err != nil {
		sim.log.note("%s is not removed: %v", srv.name, err)
		return
	}

	sim.log.note("%s is removed and gets a new disk", srv.name)
	sim.counts.removals.Add(1)
	sim.wipe(srv)
	srv.start()
	sim.joining.Store(true)
	late := time.Duration(sim.rng.IntN(300)) * time.Millisecond
	sim.background.Go(func() {
		defer sim.joining.Store(false)
		time.Sleep(late)
		for try := 0; try < 20 && sim.joinAll() != nil; try++ {
			time.Sleep(50 * time.Millisecond)
		}
	})
}
