package peer

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
)

// refusalLogInterval is the minimum interval between two log lines about the refused connections of one host.
const refusalLogInterval = time.Second

func newRefusalLimit() *limit.TokenBuckets[string] {
	return limit.NewTokenBuckets[string](1/refusalLogInterval.Seconds(), 1)
}

// logRefusal logs why a connection was refused, unless the mesh is closing.
func (m *Mesh) logRefusal(remote net.Addr, name string, reason error) {
	select {
	case <-m.done:
		return
	default:
	}

	host, _, err := net.SplitHostPort(remote.String())
	if err != nil {
		host = remote.String()
	}
	level := slog.LevelWarn
	if _, routine := errors.AsType[routineRefusal](reason); routine {
		level = slog.LevelInfo
		host += " routine" // use a separate rate limit, so that routine refusals cannot suppress a warning
	}

	if suppressed, ok := m.refusals.AllowLogLine(host, time.Now()); ok {
		m.log.Log(context.Background(), level, "connection refused",
			"remote", remote.String(), "peer", name, "reason", reason, "not_logged_before", suppressed)
	}
}

// outsiderGrace is how long a non-member with a valid certificate can keep calling before its rejections are logged as warnings.
// Until then, they are logged at INFO, because such calls are normal from a new node that has not joined yet, and from a removed
// node that is still running.
const outsiderGrace = 10 * time.Minute

// routineRefusal marks a rejection that is logged at INFO: a non-member's call within outsiderGrace, or a peer that hung up.
type routineRefusal struct{ error }

func (r routineRefusal) Unwrap() error { return r.error }

// refuseOutsider returns the error for a node that has a valid certificate but is not a member. Within outsiderGrace, the error
// for an RPC connection is a routineRefusal. The error for a Raft connection is routine only if the node was just removed,
// because a removed node keeps starting elections until it learns of its removal.
func (m *Mesh) refuseOutsider(name string, k kind) error {
	wasMember := m.wasLinked(name)
	advice := "if it is new, run dcann cluster join " + name + "=HOST:PORT on a member"
	if wasMember {
		advice = "if it was removed, stop it; " + advice
	}
	err := cause.NotMember.Errorf("node %s knows no member named %q: %s", m.config.Name, name, advice)

	first, _ := m.outsiders.LoadOrStore(name, time.Now())
	isExpected := k == kindCalls || wasMember
	if isExpected && time.Since(first.(time.Time)) < outsiderGrace {
		return routineRefusal{err}
	}
	return err
}

// removalMemory is how long a former member counts as recently removed. The time starts when the last connection that it opened
// as a member closes.
const removalMemory = 2 * time.Minute

// wasLinked reports whether a connection that the named node opened as a member is still open, or has closed within
// removalMemory.
func (m *Mesh) wasLinked(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	for l := range m.links {
		if l.member == name {
			return true
		}
	}
	return time.Since(m.unlinked[name]) < removalMemory
}
