package cluster

import (
	"errors"
	"math"
	"testing"

	"github.com/dcann/dcann/registry"
)

// Below its reserve a node refuses writes, and answers reads.
func TestNoWriteIsAcceptedBelowTheReserve(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		n.restart(t, func(c *Config) { c.MinFree = math.MaxUint64 })
		_, op := create()
		_, err := n.Submit(t.Context(), op)
		if e, ok := errors.AsType[*registry.Error](err); !ok || e.Kind != registry.Unavailable || e.RetryAfter == 0 || n.Space() == nil {
			t.Errorf("got %v: expected unavailable, with a time to come again", err)
		}
		if err := n.Ready(); err != nil {
			t.Errorf("ready: %v", err)
		}
	})
}
