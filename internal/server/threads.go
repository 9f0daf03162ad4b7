package server

import "runtime"

// minProcs is the least GOMAXPROCS of a server that waits for its disk.
const minProcs = 8

// overlapDiskWaits raises GOMAXPROCS on a machine with few processors, unless the operator has set it.
//
// A read from an SSD usually ends before Go's scheduler notices that the thread is waiting. So the thread keeps its place among
// the GOMAXPROCS that may run. With two places, two such reads stop the whole server, although its processors are idle.
func (p *Process) overlapDiskWaits() {
	if p.WaitsForDisk && needsMoreProcs(p.Env["GOMAXPROCS"], runtime.GOMAXPROCS(0), runtime.NumCPU()) {
		runtime.GOMAXPROCS(minProcs)
	}
}

// needsMoreProcs is false if Go has lowered GOMAXPROCS for a cgroup's CPU limit. More threads would use up that quota early in each
// period, and the kernel would then pause them all.
func needsMoreProcs(setting string, procs, processors int) bool {
	limited := procs < processors
	return setting == "" && !limited && procs < minProcs
}
