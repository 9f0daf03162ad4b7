package handover

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// An unhealthy node delays its campaign so that a healthy node can win. An impaired node waits five election timeouts, and a node
// that is unable to lead waits eight. The election timeout here is 2 s.
func TestElectionDelayGrowsAsHealthWorsens(t *testing.T) {
	t.Parallel()
	for grade, want := range map[wire.Fitness]time.Duration{
		wire.Fit:      0,
		wire.Impaired: 10 * time.Second,
		wire.Unable:   16 * time.Second,
	} {
		if got := electionDelay(grade, 2*time.Second); got != want {
			t.Errorf("%v: got %s, want %s", grade, got, want)
		}
	}
}
