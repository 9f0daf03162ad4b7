package api

import (
	"cmp"
	"errors"
	"sync/atomic"

	"github.com/maypok86/otter/v2"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// localState gives a node's handlers access to its replica and to Raft. Its methods report how fresh the replica is (asof.go),
// validate cursors (cursor.go), and implement the read barrier (freshness.go). A resolver has no localState.
type localState struct {
	*sharedState
	cluster Cluster
	state   *state.Store
	index   atomic.Pointer[indexHeader]  // caches the header Dcann-Index: the applied Raft index
	sealed  atomic.Pointer[sealedHeader] // caches the header Dcann-Sealed: the size of the published transparency log

	consistencyProofs *otter.Cache[logGrowth, string] // caches the header Dcann-Growth
}

func newLocalState(shared *sharedState, cl Cluster, st *state.Store) *localState {
	s := &localState{sharedState: shared, cluster: cl, state: st, consistencyProofs: newConsistencyProofs()}
	s.index.Store(new(indexHeader))
	return s
}

// now returns the time for which responses are rendered: this node's clock, or the time of the newest entry if that is later.
// The next write would be validated against the same time, because the times of entries never go back.
func (s *localState) now() registry.Millis {
	return max(registry.MillisOf(s.config.Clock.Now()), s.state.LastTime())
}

// ErrNoPolicy is why a node that can serve and write is not ready yet.
var ErrNoPolicy = errors.New("the registry's first policy is being written")

// noPolicy returns the error for a request that needs a policy before there is one. It says what the node waits for.
func (s *localState) noPolicy() error { return notReady(cmp.Or(s.config.Checks().Err(), ErrNoPolicy)) }
