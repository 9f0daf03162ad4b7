package server

import (
	"log/slog"
	"math"
	"runtime/debug"

	"github.com/docker/go-units"

	"github.com/dcann/dcann/internal/memory"
)

// limitMemory makes the Go runtime stay within the memory limit of the process's cgroup, unless GOMEMLIMIT is set. It returns
// the runtime's limit in bytes, or 0 if there is none.
func (p *Process) limitMemory() int64 {
	cgroupLimit, err := memory.CgroupLimit()
	if p.Env["GOMEMLIMIT"] != "" {
		return explicitLimit(cgroupLimit, p.Log)
	}

	if err != nil {
		p.Log.Info("cannot read the cgroup's memory limit: if there is one, set GOMEMLIMIT to three quarters of it", "error", err)
	}
	if cgroupLimit == 0 {
		return 0
	}

	limit := memory.GoMemoryLimitFor(cgroupLimit)
	debug.SetMemoryLimit(limit)
	p.Log.Info("memory is limited", "cgroup", units.BytesSize(float64(cgroupLimit)), "gomemlimit", units.BytesSize(float64(limit)))
	return limit
}

// explicitLimit returns the limit set by GOMEMLIMIT, or 0 if it is "off". cgroupLimit is 0 if the cgroup has no limit.
func explicitLimit(cgroupLimit int64, log *slog.Logger) int64 {
	limit := debug.SetMemoryLimit(-1) // a negative value only reads the limit
	if cgroupLimit > 0 && limit > cgroupLimit {
		log.Warn("GOMEMLIMIT allows more memory than the cgroup, so this server may be killed under load: lower it, or unset it",
			"cgroup", units.BytesSize(float64(cgroupLimit)))
	}
	if limit == math.MaxInt64 {
		return 0
	}

	log.Info("memory is limited", "gomemlimit", units.BytesSize(float64(limit)))
	return limit
}

// tightGCPercent lets the heap grow to three times its live size.
const tightGCPercent = 200

// ballast allocates a large slice that makes garbage collections rarer. The caller keeps the slice but never touches it, so it
// uses no physical memory. Go collects garbage whenever the heap has doubled, and a server's live heap can be only a few
// megabytes. Without ballast, the collector would scan the stacks of all connections dozens of times a second.
//
// There is no ballast if the operator sets GOGC or GOMEMLIMIT. A server with little memory raises the GC percentage instead,
// because ballast counts against the memory limit, and so leaves less room for the live heap.
func (p *Process) ballast() []byte {
	if p.Env["GOGC"] != "" {
		return nil
	}
	if p.MemoryLimit > 0 && p.MemoryLimit < 16*int64(p.Ballast) {
		debug.SetGCPercent(tightGCPercent)
		return nil
	}
	if p.Env["GOMEMLIMIT"] != "" {
		return nil
	}
	return make([]byte, p.Ballast)
}
