package cluster

import (
	"errors"
	"net/http"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// persistentFault is a fault that a test injects into a host. Restarting the node does not clear it.
type persistentFault struct {
	name    string
	ability wire.Ability
	silent  bool // the fault causes no error, so detection is slower and writes may pause for longer
	fatal   bool // may make the node exit
	latent  bool // may go undetected on a follower
}

var (
	diskLow       = &persistentFault{name: "disk nearly full", ability: wire.AbilityStore}
	diskFull      = &persistentFault{name: "disk full", ability: wire.AbilityStore, fatal: true}
	diskReadOnly  = &persistentFault{name: "disk read-only", ability: wire.AbilityStore, fatal: true}
	diskSlow      = &persistentFault{name: "disk slow", ability: wire.AbilityStore, silent: true}
	diskHangs     = &persistentFault{name: "disk hangs", ability: wire.AbilityStore, silent: true, fatal: true}
	stateHangs    = &persistentFault{name: "state hangs", ability: wire.AbilityStore, silent: true}
	noDescriptors = &persistentFault{name: "no file descriptors", ability: wire.AbilityStore}
	clockWrong    = &persistentFault{name: "wrong clock", ability: wire.AbilityClock}
	keyMissing    = &persistentFault{name: "missing key", ability: wire.AbilitySign}
	keyWrong      = &persistentFault{name: "wrong key", ability: wire.AbilitySign}
	keyFails      = &persistentFault{name: "key module fails", ability: wire.AbilitySign}
	keyHangs      = &persistentFault{name: "key module hangs", ability: wire.AbilitySign, latent: true}
	guardDamaged  = &persistentFault{name: "damaged guard file", ability: wire.AbilitySign, latent: true}
	noWitnesses   = &persistentFault{name: "witnesses out of reach", ability: wire.AbilityPublish, latent: true}
	notCallable   = &persistentFault{name: "cannot be called", ability: wire.AbilityNetwork}
	cannotCall    = &persistentFault{name: "cannot call", ability: wire.AbilityNetwork}
	packetsLost   = &persistentFault{name: "packets pass one way", ability: wire.AbilityNetwork, silent: true}
	oneLink       = &persistentFault{name: "reaches only one node", ability: wire.AbilityNetwork, silent: true}
	largeLost     = &persistentFault{name: "large packets are lost", ability: wire.AbilityNetwork, silent: true, latent: true}

	persistentFaults = []*persistentFault{
		diskLow, diskFull, diskReadOnly, diskSlow, diskHangs, stateHangs, noDescriptors, clockWrong, keyMissing, keyWrong,
		keyFails, keyHangs, guardDamaged, noWitnesses, notCallable, cannotCall, packetsLost, oneLink,
	}
)

// A host simulates the machine of one server: its disk, clock, signing key and route to the witnesses. Each of them misbehaves
// according to the current fault.
type host struct {
	fault    atomic.Pointer[persistentFault]
	stopping atomic.Bool // when set, hung calls return, as they would if the process exited
	clock    fakeClock
	guard    string

	key, otherKey jws.Signer
	witnesses     *witnessGroup // may be nil
}

func (h *host) has(f *persistentFault) bool { return h.fault.Load() == f }

// hangIf blocks for as long as the host has the fault f.
func (h *host) hangIf(f *persistentFault) {
	for h.has(f) && !h.stopping.Load() {
		time.Sleep(250 * time.Millisecond)
	}
}

// configure makes a node run on this host.
func (h *host) configure(c *Config) {
	c.Disk = h
	c.Clock = &h.clock
	c.MinFree = defaults.MinFree
	c.OpenLog = func(path string) (raftlog.File, error) {
		if h.has(diskReadOnly) {
			return nil, syscall.EROFS
		}
		f, err := openQuickLog(path)
		return hostLog{f, h}, err
	}

	rewire(c, func(w *wiring) { w.machine = hostMachine{w.machine.(raft.BatchingFSM), h} })
	if !h.has(keyMissing) {
		c.LogSigner = &logsigner.Signer{Host: "registry.example", Key: hostKey{h.key, h}, GuardPath: h.guard}
	}
	if h.witnesses != nil {
		c.Witnesses = func(registry.Country) (*proof.Trust, http.RoundTripper) { return h.witnesses.trust, h }
	}
}

func (h *host) Free(string) (uint64, error) {
	switch h.fault.Load() {
	case diskLow:
		return defaults.MinFree / 2, nil
	case diskFull:
		return 0, nil
	}
	return 2 * defaults.MinFree, nil
}

func (h *host) Probe(string) error {
	if h.has(noDescriptors) {
		return syscall.EMFILE
	}
	return h.overwrite()
}

// overwrite simulates a disk write that needs no free space.
func (h *host) overwrite() error {
	switch h.fault.Load() {
	case diskReadOnly:
		return syscall.EROFS
	case diskSlow:
		time.Sleep(1500 * time.Millisecond)
	}
	h.hangIf(diskHangs)
	return nil
}

func (h *host) RoundTrip(r *http.Request) (*http.Response, error) {
	if h.has(noWitnesses) {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	return h.witnesses.RoundTrip(r)
}

// hostLog is a Raft log file with the host's disk faults.
type hostLog struct {
	raftlog.File
	host *host
}

func (f hostLog) StoreLogs(logs []*raft.Log) error {
	if f.host.has(diskFull) {
		return &os.PathError{Op: "write", Path: raftlog.FileName, Err: syscall.ENOSPC}
	}
	if err := f.host.overwrite(); err != nil {
		return err
	}
	return f.File.StoreLogs(logs)
}

func (f hostLog) Set(key, value []byte) error {
	if err := f.host.overwrite(); err != nil {
		return err
	}
	return f.File.Set(key, value)
}

// hostMachine is a state machine that hangs while the host has the fault stateHangs.
type hostMachine struct {
	raft.BatchingFSM
	host *host
}

func (m hostMachine) ApplyBatch(logs []*raft.Log) []any {
	m.host.hangIf(stateHangs)
	return m.BatchingFSM.ApplyBatch(logs)
}

// hostKey is a checkpoint key with the host's key faults.
type hostKey struct {
	jws.Signer
	host *host
}

func (k hostKey) present() jws.Signer {
	if k.host.has(keyWrong) {
		return k.host.otherKey
	}
	return k.Signer
}

func (k hostKey) Public() jws.PublicKey { return k.present().Public() }

func (k hostKey) Sign(text []byte) ([]byte, error) {
	if k.host.has(keyFails) || k.host.has(noDescriptors) {
		return nil, errors.New("no connection to the module")
	}
	k.host.hangIf(keyHangs)
	return k.present().Sign(text)
}
