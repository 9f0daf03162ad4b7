//go:build e2e && linux

package distance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }

// TestDistance has all users do their jobs in each scene, over lines that lose one packet in 200. With -short, TCP uses
// CUBIC and not BBR, each country has one node, the load is lighter, the holder signs in only once, and the board adds no witness.
func TestDistance(t *testing.T) {
	config := Config{RegistryProgram: program(t), UserProgram: program(t), Line: Lossy, Nodes: 3}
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

		// These lookups must open their connections too, and get no retry. Two lost packets would take the rest of their deadline.
		r.SetLines(Clean)
		r.quietMinute()
		r.restart()
		r.SetLines(Lossy)

		r.cachedChanges()
		if !testing.Short() {
			r.newWitness()
		}
	})
}

// play runs scenes in a world whose countries take writes all the time. Its servers have real deadlines, and several worlds
// would overload two processors, so the tests do not run in parallel.
func play(t *testing.T, config Config, load load, scenes func(*run)) {
	testkit.NeedRoot(t)
	config.Seed = testkit.FaultSeed()
	config.Users = []string{"company", "laptop", "wallet", "vault", "shop", "holder", "xd"}

	err := Run(t.Context(), config, func(w *World) {
		for _, c := range w.Countries {
			stop := c.KeepBusy(WriteRate)
			defer stop()
		}
		scenes(newRun(t, w, load))
		if t.Failed() {
			w.Must(errors.New("requests have failed"))
		}
	})
	if err != nil {
		t.Fatal(err)
	}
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

// program returns the dcann of the variable DCANN, or else that of this tree.
func program(t *testing.T) string {
	if path := os.Getenv("DCANN"); path != "" {
		return absolute(t, path)
	}
	return proc.Binary(t)
}

func absolute(t *testing.T, path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}
