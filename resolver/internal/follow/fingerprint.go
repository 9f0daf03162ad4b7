package follow

import (
	"encoding/binary"
	"math"

	"github.com/dcann/dcann/registry/merkle"
)

// LogFingerprint is a short digest of a log's content up to some size. It distinguishes the log from a branch that a rollback has
// abandoned. It is too short to detect a deliberate fork; witnesses detect those.
//
// Callers store a LogFingerprint inside their cursors. A fingerprint consists of the sign bit (always set), 31 bits of the log's
// root hash, and the time of the last leaf in Unix seconds. A cursor from release 0.21.0 holds a positive number instead. That
// number is the time of the checkpoint's proof, in milliseconds.
type LogFingerprint int64

func fingerprintOf(log merkle.Log, last merkle.Leaf) LogFingerprint {
	root := log.Root()
	return math.MinInt64 | LogFingerprint(binary.BigEndian.Uint32(root[:]))<<32 | LogFingerprint(uint32(last.Time()/1000))
}

// LastLeafUnixSeconds returns the time of the last leaf, in Unix seconds.
func (f LogFingerprint) LastLeafUnixSeconds() int64 {
	if f >= 0 {
		return int64(f) / 1000
	}
	return int64(uint32(f))
}

// Matches reports whether f, from a caller's cursor, agrees with a LastChangeTable's fingerprint for the same log size.
func (f LogFingerprint) Matches(known LogFingerprint) bool {
	if f < 0 {
		return f == known
	}

	// f comes from a cursor of release 0.21.0, and holds the time of a proof. That time is either the last leaf's timestamp or a
	// witness's slightly earlier one, so allow a difference of one second.
	later := known.LastLeafUnixSeconds() - f.LastLeafUnixSeconds()
	return later == 0 || later == 1
}
