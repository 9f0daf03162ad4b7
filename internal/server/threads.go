package server

import "runtime"

// minProcs is the minimum GOMAXPROCS for a server that sets Process.WaitsForDisk.
const minProcs = 8

// overlapDiskWaits raises GOMAXPROCS on a machine with few cores, unless the operator has set it.
//
// An SSD read usually completes before Go's scheduler notices that the thread is blocked, so the thread keeps occupying one of
// the GOMAXPROCS slots. With two slots, two such reads stall the whole server although its cores are idle.
func (p *Process) overlapDiskWaits() {
	if p.WaitsForDisk && needsMoreProcs(p.Env["GOMAXPROCS"], runtime.GOMAXPROCS(0), runtime.NumCPU()) {
		runtime.GOMAXPROCS(minProcs)
	}
}

// needsMoreProcs reports whether to raise GOMAXPROCS. It returns false if Go has lowered GOMAXPROCS for a cgroup's CPU limit.
// More threads would use up the cgroup's CPU quota early in each scheduling period, and the kernel would then throttle them all.
func needsMoreProcs(setting string, procs, processors int) bool {
	limited := procs < processors
	return setting == "" && !limited && procs < minProcs
}
