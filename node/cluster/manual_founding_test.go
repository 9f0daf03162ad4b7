package cluster

import (
	"sync/atomic"
	"testing"
)

// With manual bootstrap, the nodes create a registry only while an operator requests it. In this test, the request is made at n1.
// Without a request, a single wiped node still rejoins by itself. If all three nodes are wiped, they wait instead of
// bootstrapping a second registry.
func TestManualBootstrapHappensOnlyOnRequest(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var requested atomic.Bool
		requested.Store(true)
		f := startCluster(t, 3, func(name string, c *Config) {
			c.FoundingRequested = func() bool { return name == "n1" && requested.Load() }
		})
		passports := f.createPassports("n1", 3)
		f.waitSettled()
		requested.Store(false)

		// One node loses its disk, and gets the data back from the others.
		n3 := f.server("n3")
		n3.halt()
		n3.wipe()
		n3.start()
		f.mustHavePassports("n3", passports...)

		// All nodes lose their disks.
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
