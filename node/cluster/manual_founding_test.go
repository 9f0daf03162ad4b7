package cluster

import (
	"sync/atomic"
	"testing"
)

// An operator's request at n1 founds the registry on all three nodes. After it has ended, one wiped node still joins by itself,
// but three wiped nodes wait.
func TestManualFoundingDoesNotRepeatAfterAllDisksAreLost(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var requested atomic.Bool
		requested.Store(true)
		f := startCluster(t, 3, func(name string, c *Config) {
			c.FoundingRequested = func() bool { return name == "n1" && requested.Load() }
		})
		passports := f.createPassports("n1", 3)
		f.waitSettled()
		requested.Store(false)

		n3 := f.server("n3")
		n3.halt()
		n3.wipe()
		n3.start()
		f.mustHavePassports("n3", passports...)

		f.halt()
		for _, name := range []string{"n1", "n2", "n3"} {
			f.server(name).wipe()
			f.server(name).start()
		}
		if f.startsRaftSoon("n1") {
			t.Fatal("the wiped nodes founded a second registry, want them to wait for an operator")
		}
	})
}
