//go:build e2e && linux

package distance

import (
	"fmt"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) {
	// The servers have real deadlines and are mostly idle, so give them CPU priority over other tests on the machine.
	_ = sitetest.SetNiceness(-20) // this fails without root; each test checks for root itself
	e2e.Main(m)
}

// TestUsersSucceedOverIntercontinentalLinks runs every user's jobs in each scenario, over links with 0.5% packet loss. With
// -short:
//   - TCP uses CUBIC instead of BBR.
//   - Each country has one node, and the load is lighter.
//   - The holder signs in only once.
//   - There is no idle minute, and the board adds no witness.
func TestUsersSucceedOverIntercontinentalLinks(t *testing.T) {
	config := Config{Link: LossyLink, Nodes: 3}
	load := wholeLoad
	congestion := BBR
	if testing.Short() {
		config.Nodes = 1
		load = lightLoad
		congestion = CUBIC
	}

	play(t, config, load, func(r *run) {
		r.SetCongestionControl(congestion)
		r.checkDistance()
		r.setUp(r.addResolver, r.addFollower, r.addCommand, r.addWalletHost, r.addGateAndConnector)

		r.firstContact()
		r.steadyLoad()
		r.coldBatch()
		r.heavyLoad()

		// Turn packet loss off. The next lookups have to open new connections and are not retried, so two lost packets would make
		// them miss their deadline.
		r.SetLinks(LosslessLink)
		if !testing.Short() {
			r.quietMinute()
		}
		r.restart()
		r.SetLinks(LossyLink)

		r.cachedChanges()
		if !testing.Short() {
			r.newWitness()
		}
	})
}

// The function play runs scenes in a world whose countries are under constant write load. The tests do not run in parallel,
// because the servers have real deadlines and several worlds would overload two cores.
func play(t *testing.T, config Config, load load, scenes func(*run)) {
	config.Seed = testkit.FaultSeed()
	config.Users = []string{"company", "laptop", "wallet", "vault", "shop", "holder", "xd"}

	Run(t, sitetest.BinaryPath(t), config, func(w *World) {
		for _, c := range w.Countries {
			stop := c.StartWriteLoad(WriteRate)
			defer stop()
		}
		scenes(newRun(t, w, load))
	})
}

// checkDistance tests the harness: a first request takes a round trip each for TCP, TLS and HTTP.
func (r *run) checkDistance() {
	began := time.Now()
	_, err := r.Site("laptop").Get(r.Countries[0].URL() + "/livez")
	r.Must(err)
	if took := time.Since(began); took < 3*RoundTrip {
		r.Must(fmt.Errorf("a request on a new connection took %v: expected three round trips of %v", took, RoundTrip))
	}
}
