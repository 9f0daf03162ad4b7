package cluster

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// faultyFleet is a fleet that signs checkpoints, and whose hosts can be given persistent faults.
type faultyFleet struct {
	*fleet
	rng   *rand.Rand
	hosts map[string]*host
	trust *proof.Trust
}

// startFaultyFleet starts a faultyFleet, and waits until it has published its first checkpoint. If the argument "witnessed" is
// true, the registry has one witness. The "change" callback may be nil.
func startFaultyFleet(t *testing.T, voters int, seed uint64, witnessed bool, change func(string, *Config)) *faultyFleet {
	f := &faultyFleet{rng: rand.New(rand.NewPCG(seed, 0)), hosts: map[string]*host{}}
	var witnesses *witnessGroup
	var key jws.Signer = testkit.Key()
	if witnessed {
		witnesses = newWitnessGroup(t, 1, 1)
		key, f.trust = witnesses.Signer, witnesses.trust
	} else {
		line := rogue.Must(proof.VerifierKey(proof.Origin("registry.example", "zz", 0), key.Public()))
		f.trust = rogue.Must(proof.ParseTrust([]byte("log " + line + "\nquorum none\n")))
	}

	f.fleet = newFleet(t, voters, newNet(), func(name string, c *Config) {
		f.hosts[name].configure(c)
		if change != nil {
			change(name, c)
		}
	})

	f.net.timeout = 5 * time.Second // as in package node
	for _, s := range f.servers {
		h := &host{key: key, otherKey: testkit.Key(), witnesses: witnesses, guard: filepath.Join(s.dir, "signed")}
		f.hosts[s.name] = h
		t.Cleanup(func() { h.stopping.Store(true) })
	}

	f.net.dropsEntries = func(from string) bool { return f.hosts[from].has(largeLost) }
	f.net.setAdmits(func(at, from string) bool { return !f.hosts[at].has(notCallable) && !f.hosts[from].has(cannotCall) })
	for _, s := range f.servers {
		s.start()
	}

	f.prepare()
	f.mustPublish()
	return f
}

// injectFault activates a fault on the named host.
func (f *faultyFleet) injectFault(name string, fault *persistentFault) {
	f.log.note("%s GETS A FAULT: %s", name, fault.name)
	h := f.hosts[name]
	h.fault.Store(fault)
	switch fault {
	case clockWrong:
		direction := 2*f.rng.Int64N(2) - 1 // -1 or 1
		h.clock.ahead.Store(int64(time.Hour) * direction)
	case keyMissing: // the key is read only at startup
		led := f.server(name).node().leadership.Leading() != nil
		f.restart(name, false)
		if led {
			f.forceLeader(name)
		}
	case guardDamaged:
		if err := os.WriteFile(h.guard, []byte("damaged"), 0o600); err != nil {
			f.t.Fatal(err)
		}
	case notCallable, cannotCall:
		f.net.mu.Lock()
		f.net.breakPipes(name)
		f.net.mu.Unlock()
	case packetsLost:
		ends, i := []string{name, "*"}, f.rng.IntN(2)
		f.net.cutOneWay(ends[i], ends[1-i])
	case oneLink:
		for _, other := range f.others(name)[1:] {
			f.net.cut(name, other)
		}
	}
}

// forceLeader transfers leadership to the named node regardless of its health, as a leader running an earlier release would.
func (f *faultyFleet) forceLeader(name string) {
	testkit.Eventually(f.t, name+" leads", func() bool {
		leader := f.waitSettled()
		if leader.cfg.Name != name {
			_ = leader.handover.TransferTo(name)
		}
		return leader.cfg.Name == name
	})
}

// others returns the names of all other servers, shuffled.
func (f *faultyFleet) others(name string) (names []string) {
	for _, i := range f.rng.Perm(len(f.servers)) {
		names = append(names, f.servers[i].name)
	}
	return slices.DeleteFunc(names, func(other string) bool { return other == name })
}

// The method restart stops a node, by a crash or gracefully, and starts it again. The host keeps its fault.
func (f *faultyFleet) restart(name string, crash bool) {
	s, h := f.server(name), f.hosts[name]
	h.stopping.Store(true)
	if crash {
		s.crash(vfs.CrashCloneCfg{})
	} else {
		s.halt()
	}
	h.stopping.Store(false)
	s.start()
}

// heal clears all faults, and restarts only the nodes that cannot recover without a restart.
func (f *faultyFleet) heal() {
	f.log.note("ALL FAULTS ARE REMOVED")
	f.net.clearFaults()
	var restart, mayEnd []string
	for _, s := range f.servers {
		h := f.hosts[s.name]
		h.clock.ahead.Store(0)
		switch fault := h.fault.Swap(nil); {
		case fault == guardDamaged:
			_ = os.Remove(h.guard)
		case fault != nil && fault.fatal:
			mayEnd = append(mayEnd, s.name)
		case fault == keyMissing:
			restart = append(restart, s.name)
		}
	}

	for _, name := range mayEnd {
		time.Sleep(health.SampleInterval) // a write that is still hung may yet make the node exit
		if f.server(name).node() == nil {
			restart = append(restart, name)
		}
	}

	for _, name := range restart {
		f.restart(name, false)
	}
}

// term returns the highest Raft term among the running nodes.
func (f *fleet) term() (term uint64) {
	for _, s := range f.servers {
		if n := s.node(); n != nil {
			term = max(term, n.raft.CurrentTerm())
		}
	}
	return term
}

// The method proves reports whether the named node has published the log entry at the given position, and serves a valid proof
// bundle for p.
func (f *faultyFleet) proves(name string, p *passport, position uint64) (proved bool) {
	if n := f.server(name).node(); n != nil {
		n.use(func() {
			if last := n.st.Log().CurrentPublication(); last == nil || uint64(last.Size) <= position {
				return
			}
			b, err := n.st.Log().BuildBundle(f.t.Context(), p.id, proof.Query{}, func() error { return nil })
			if err == nil {
				_, err = proof.Verify(b, f.trust, nil, time.Now())
			}
			proved = err == nil
		})
	}
	return proved
}
