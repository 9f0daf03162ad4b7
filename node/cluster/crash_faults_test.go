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
func (w *simulation) injectFaults(d time.Duration) {
	faults := []struct {
		weight int
		do     func()
	}{
		{28, func() { w.crashAndRestart(w.anyServer()) }},
		{8, func() { w.crashAndRestart(w.others(w.voter())...) }},
		{6, func() { w.crashAndRestart(w.servers...) }},
		{6, func() { w.restart(w.anyServer()) }},
		{26, w.disturbLinks},
		{14, w.net.clearFaults},
		{22, w.cutSomeLogs},
		{10, w.forceSnapshotInstall},
		{18, w.transfer},
		{8, w.replaceDisk},
		{8, w.removeMember},
	}

	sum := 0
	for _, h := range faults {
		sum += h.weight
	}

	w.injecting.Store(true)
	until := time.Now().Add(d)
	for time.Now().Before(until) && len(w.violations()) == 0 {
		n := w.rng.IntN(sum)
		for _, h := range faults {
			n -= h.weight
			if n < 0 {
				h.do()
				break
			}
		}
		w.pause([]int{1, 10, 50, 200}[w.rng.IntN(4)])
	}

	w.injecting.Store(false)
	synctest.Wait() // onRPC may be about to harm a link
	w.log.note("the faults stop")
	w.net.clearFaults()
}

// pause waits for a random time of up to the given number of milliseconds. A server that calls hintCrash meanwhile loses its
// power in two of three cases.
func (w *simulation) pause(milliseconds int) {
	after := time.After(time.Duration(w.rng.IntN(1000*milliseconds)) * time.Microsecond)
	for {
		select {
		case <-after:
			return
		case s := <-w.powered:
			s.start()
		case name := <-w.crashHints:
			if w.rng.IntN(3) > 0 {
				time.Sleep(time.Duration(w.rng.IntN(4000)) * time.Microsecond)
				w.crashAndRestart(w.server(name))
			}
		}
	}
}

// hintCrash reports that a server is in a critical step, so that a crash now would be a good test. It does not block.
func (w *simulation) hintCrash(name string) {
	select {
	case w.crashHints <- name:
	default:
	}
}

// onRPC causes faults when a node sends its snapshot or hands over leadership. It does nothing after injectFaults,
// when nodes that are stopped hand over too.
func (w *simulation) onRPC(from, to, rpc string) error {
	if !w.injecting.Load() {
		return nil
	}
	switch rpc {
	case "InstallSnapshot":
		w.hintCrash([]string{from, to}[rand.IntN(2)])
	case "TimeoutNow":
		switch rand.IntN(3) {
		case 0:
			w.cutIncoming(from)
		case 1:
			// The node does not learn of the new leader, but the others do not wait for it. While its lease
			// lasts, two nodes believe that they lead, and clients write through one of them.
			w.net.holdRaft("*", from)
			w.counts.cuts.Add(1)
		}
	}
	return nil
}

// cutIncoming stops all messages to a node. What the node sends on open connections still arrives.
func (w *simulation) cutIncoming(name string) {
	w.net.cutOneWay("*", name)
	w.counts.cuts.Add(1)
}

// anyServer returns the leader in half of the cases, and otherwise a random server.
func (w *simulation) anyServer() *server {
	if n := w.anyLeader(); n != nil && w.rng.IntN(2) == 0 {
		return w.server(n.cfg.Name)
	}
	return w.servers[w.rng.IntN(len(w.servers))]
}

// voter returns a random voter. The last server is the replica.
func (w *simulation) voter() *server { return w.servers[w.rng.IntN(len(w.servers)-1)] }

// others returns the voters except h.
func (w *simulation) others(h *server) (others []*server) {
	for _, o := range w.servers[:len(w.servers)-1] {
		if o != h {
			others = append(others, o)
		}
	}
	return others
}

// crash cuts a server's power. A random share of its unsynced data survives.
func (w *simulation) crash(h *server) {
	unsynced := vfs.CrashCloneCfg{UnsyncedDataPercent: w.rng.IntN(101), RNG: rand.New(rand.NewPCG(w.rng.Uint64(), 0))}
	if !h.crash(unsynced) {
		return
	}
	w.counts.crashes.Add(1)
	if w.bug.unsynced {
		w.loseLastAppends(h)
	}
}

// loseLastAppends deletes from the log of a stopped node what a kernel had not yet written back.
func (w *simulation) loseLastAppends(h *server) {
	log, err := openQuickLog(filepath.Join(h.dir, "raft", raftlog.FileName))
	if err != nil {
		return // the node has not begun yet
	}
	defer log.Close()
	var entry raft.Log
	for last, _ := log.LastIndex(); log.GetLog(last, &entry) == nil && time.Since(entry.AppendedAt) < 300*time.Millisecond; last-- {
		if err := log.DeleteRange(last, last); err != nil {
			w.t.Error(err)
		}
	}
}

// crashAndRestart takes the power of servers, and gives it back after a while.
func (w *simulation) crashAndRestart(servers ...*server) {
	for _, h := range servers {
		w.crash(h)
	}
	for _, h := range servers {
		limit := []int{1, 30, 300}[w.rng.IntN(3)]
		downtime := time.Duration(w.rng.IntN(limit)) * time.Millisecond
		time.AfterFunc(downtime, func() { w.powered <- h })
	}
}

func (w *simulation) restart(h *server) {
	h.halt()
	h.start()
}

// disturbLinks cuts or slows links, or makes them lose messages.
func (w *simulation) disturbLinks() {
	a, b := w.anyServer().name, w.anyServer().name
	w.counts.cuts.Add(1)
	switch w.rng.IntN(6) {
	case 0:
		w.net.isolate(a)
	case 1:
		w.net.cut(a, b)
	case 2:
		w.net.cutOneWay(a, b)
	case 3:
		w.cutIncoming(a)
	case 4:
		d := time.Duration(w.rng.IntN(150)) * time.Millisecond
		w.net.delay(a, "*", d)
	case 5:
		w.net.lose(a, "*", w.rng.Float64()/3)
	}
}

// cutSomeLogs makes some nodes flush their state, or take a snapshot and truncate the log to a few entries.
func (w *simulation) cutSomeLogs() {
	for _, h := range w.servers {
		n := h.node()
		if n == nil || w.rng.IntN(2) == 0 {
			continue
		}

		keep := uint64(1 + w.rng.IntN(8))
		flush := w.rng.IntN(4) == 0
		w.background.Go(func() {
			n.use(func() {
				if flush {
					_ = n.st.Flush() // fails only if the disk does, and is then tried again
					return
				}
				_ = n.cutLog(keep) // fails if there is nothing new, or the node has just ended
			})
		})
	}
}

// forceSnapshotInstall keeps a node down until the others have deleted the entries that it lacks. It then needs a whole
// state.
func (w *simulation) forceSnapshotInstall() {
	h := w.anyServer()
	w.crash(h)
	w.net.reconnect(h.name, "*")
	time.Sleep(time.Duration(20+w.rng.IntN(150)) * time.Millisecond)

	for range 2 {
		for _, o := range w.servers {
			if n := o.node(); n != nil {
				n.use(func() {
					_ = n.cutLog(1)
				})
			}
		}
	}

	w.log.note("%s was left behind", h.name)
	h.start()
	w.pause(300)
}

// transfer hands leadership to a voter.
func (w *simulation) transfer() {
	n, to := w.anyLeader(), w.voter()
	if n == nil {
		return
	}
	if w.rng.IntN(3) > 0 {
		w.net.clearFaults()
	}

	w.log.note("%s hands over to %s", n.cfg.Name, to.name)
	w.counts.transfers.Add(1)
	w.background.Go(func() {
		n.use(func() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			_ = n.TransferLeadership(ctx, to.name) // may fail: the cluster must survive both
		})
	})
	w.raceOldAndNewLeader(w.server(n.cfg.Name), to)
	w.pause(200)
}

// raceOldAndNewLeader adds two clients for a moment. One writes through the next leader, the other reads the same passport
// through the old one.
func (w *simulation) raceOldAndNewLeader(old, next *server) {
	s := w.passportPool.pick(w.rng)
	for id, h := range []*server{old, next} {
		rng := rand.New(rand.NewPCG(w.rng.Uint64(), 0))
		w.background.Go(func() {
			for began := time.Now(); time.Since(began) < 200*time.Millisecond && !s.full(); {
				w.act(clientCount+1+id, rng, h, s, 100*id)
				time.Sleep(clientPause / 8)
			}
		})
	}
}

// hasThreeVoters reports whether three voters are up and each of them knows of three voters. Then a disk may be
// lost, since two nodes hold every acknowledged write.
func (w *simulation) hasThreeVoters() bool {
	for _, h := range w.others(nil) {
		n := h.node()
		if n == nil || len(n.voters()) != len(w.founders) {
			return false
		}
	}
	return true
}

// replaceDisk gives a voter empty disks, while one of the others lags and the third cannot be reached. The
// node that lags must not be elected by the vote of the node that has lost everything.
func (w *simulation) replaceDisk() {
	if w.joining.Load() || !w.hasThreeVoters() {
		return
	}
	h := w.voter()
	others := w.others(h)
	w.rng.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	w.net.clearFaults()
	w.net.isolate(others[0].name)
	time.Sleep(time.Duration(w.rng.IntN(150)) * time.Millisecond)
	if !w.hasThreeVoters() {
		return
	}

	w.log.note("%s gets a new disk, %s lags, %s is alone", h.name, others[0].name, others[1].name)
	w.counts.wipes.Add(1)
	w.wipe(h)
	w.net.isolate(others[1].name)
	w.net.reconnect(others[0].name, h.name)
	h.start()
	w.pause(600)
	w.net.reconnect(others[1].name, "*")
}

// wipe takes the power of a server and gives it empty disks.
func (w *simulation) wipe(h *server) {
	w.crash(h)
	h.wipe()
}

// removeMember removes a node from the cluster, gives it empty disks and lets it join again.
func (w *simulation) removeMember() {
	h := w.servers[w.rng.IntN(len(w.servers))]
	n := w.anyLeader()
	if w.joining.Load() || n == nil || n.cfg.Name == h.name || !h.replica && !w.hasThreeVoters() {
		return
	}

	w.log.note("%s is to be removed", h.name)
	w.net.clearFaults()
	var err error
	ran := n.use(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		err = n.Remove(ctx, h.name)
	})
	if !ran || err != nil {
		w.log.note("%s is not removed: %v", h.name, err)
		return
	}

	w.log.note("%s is removed and gets a new disk", h.name)
	w.counts.removals.Add(1)
	w.wipe(h)
	h.start()
	w.joining.Store(true)
	late := time.Duration(w.rng.IntN(300)) * time.Millisecond
	w.background.Go(func() {
		defer w.joining.Store(false)
		time.Sleep(late)
		for try := 0; try < 20 && w.joinAll() != nil; try++ {
			time.Sleep(50 * time.Millisecond)
		}
	})
}
