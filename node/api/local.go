package api

import (
	"cmp"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// localState is this node's copy of the registry. It knows how current the copy is (asof.go, cursor.go), and when a
// read may use it (barrier.go). A resolver has none.
type localState struct {
	*frame
	cluster Cluster
	state   *state.Store
	index   atomic.Pointer[indexHeader]
	sealed  atomic.Pointer[sealedHeader]
}

func newLocalState(f *frame, cl Cluster, st *state.Store) *localState {
	s := &localState{frame: f, cluster: cl, state: st}
	s.index.Store(new(indexHeader))
	return s
}

// now returns the time for which answers are rendered. It is registry time, by which the next operation would
// be judged.
func (s *localState) now() registry.Millis {
	return max(registry.MillisOf(s.config.Clock.Now()), s.state.LastTime())
}

// noPolicy returns the reason why this node has no policy. A node that has not caught up may lack the policy
// that is in force. A node without free disk space cannot write the first policy.
func (s *localState) noPolicy() error {
	if err := cmp.Or(s.cluster.Ready(), s.cluster.Space()); err != nil {
		return notReady(err)
	}
	return registry.Errorf(registry.Unavailable, "not ready: the registry's first policy is being written")
}
