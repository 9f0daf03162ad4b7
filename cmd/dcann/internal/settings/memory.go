package settings

import (
	"log/slog"
	"math"
	"runtime/debug"

	"github.com/docker/go-units"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/memory"
)

// LimitMemory makes the Go runtime stay within the memory limit of the process's cgroup, unless GOMEMLIMIT is set. It returns
// the runtime's limit in bytes, or 0 if there is none.
func LimitMemory(a *program.Session, log *slog.Logger) int64 {
	cgroupLimit, err := memory.CgroupLimit()
	if a.Env["GOMEMLIMIT"] != "" {
		return operatorsLimit(cgroupLimit, log)
	}

	if err != nil {
		log.Info("cannot read the cgroup's memory limit: if there is one, set GOMEMLIMIT to three quarters of it", "error", err)
	}
	if cgroupLimit == 0 {
		return 0
	}

	limit := memory.RuntimeLimit(cgroupLimit)
	debug.SetMemoryLimit(limit)
	log.Info("memory is limited", "cgroup", units.BytesSize(float64(cgroupLimit)), "gomemlimit", units.BytesSize(float64(limit)))
	return limit
}

// operatorsLimit returns the limit that GOMEMLIMIT has set, or 0 if it is "off". cgroupLimit is 0 if there is none.
func operatorsLimit(cgroupLimit int64, log *slog.Logger) int64 {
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

// Ballast returns memory that the caller keeps and never touches, so the system does not provide it. Go's
// collector runs whenever the heap has doubled. The live heap of a server can be a few megabytes, and the collector
// would then scan the stacks of all connections dozens of times a second. An operator who tunes it gets no ballast.
//
// limit is the result of LimitMemory. Ballast counts against it, so a server with little memory gets none either.
func Ballast(a *program.Session, bytes int, limit int64) []byte {
	tuned := a.Env["GOGC"] != "" || a.Env["GOMEMLIMIT"] != ""
	if tuned || tooTightForBallast(bytes, limit) {
		return nil
	}
	return make([]byte, bytes)
}

// tightGCPercent lets the heap grow to three times its live size.
const tightGCPercent = 200

// CollectLessOften takes the place of a Ballast of these bytes, if the limit is too tight for one. A collection occupies a small
// machine, and so causes its slowest answers. Unlike ballast, this setting gives way when the live heap needs the memory: the
// runtime still keeps to the limit.
func CollectLessOften(a *program.Session, ballastBytes int, limit int64) {
	if a.Env["GOGC"] == "" && tooTightForBallast(ballastBytes, limit) {
		debug.SetGCPercent(tightGCPercent)
	}
}

func tooTightForBallast(bytes int, limit int64) bool { return limit > 0 && limit < 16*int64(bytes) }
