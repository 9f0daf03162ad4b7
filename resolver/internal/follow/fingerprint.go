package follow

import (
	"encoding/binary"
	"math"

	"github.com/dcann/dcann/registry/merkle"
)

// Fingerprint stands for the content of a log up to some size. It tells a log from the branch that a rollback has left behind.
// It is too short to expose a registry that forks on purpose: witnesses do that.
//
// Callers store it inside their cursors. It has the sign bit, 31 bits of the log's root, and the time of the last leaf in Unix
// seconds. Cursors of 0.21.0 have a positive number in its place: the time of their checkpoint's proof, in milliseconds.
type Fingerprint int64

func fingerprintOf(log merkle.Log, last merkle.Leaf) Fingerprint {
	root := log.Root()
	return math.MinInt64 | Fingerprint(binary.BigEndian.Uint32(root[:]))<<32 | Fingerprint(uint32(last.Time()/1000))
}

// Second returns the time of the last leaf, in Unix seconds.
func (f Fingerprint) Second() int64 {
	if f >= 0 {
		return int64(f) / 1000
	}
	return int64(uint32(f))
}

// Matches reports whether a caller's fingerprint agrees with the one that a Table has for the same size.
func (f Fingerprint) Matches(known Fingerprint) bool {
	if f < 0 {
		return f == known
	}

	// The time of a proof is that of the last leaf, or the slightly earlier one of a witness.
	later := known.Second() - f.Second()
	return later == 0 || later == 1
}
