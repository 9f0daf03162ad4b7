//go:build e2e && linux

// Package chaos runs a registry of three voting nodes and a read replica as real processes. Clients write to and read from all of
// them. Meanwhile the tests kill, freeze and partition nodes, and fill their disks. Then they check the clients' histories:
//
//   - Was every passport's history linearizable?
//   - Was any acknowledged write lost?
//   - Was any valid operation rejected?
//   - Did any client fail to read its own write?
//
// The harness has these parts. Each uses only the parts above it:
//
//	testkit/history  checks histories; does no I/O
//	load             the clients
//	fleet            the processes, their network links and disks
//	nemesis          the faults
//	chaos            one run (run_test.go), and its report (report_test.go)
//
// The nodes run a binary that is built with the tag chaos, in which the clock can be skewed and the registry's safety checks can
// be disabled. A harness that finds nothing may itself be broken, so mutants_test.go disables a safety check and expects a
// violation.
package chaos

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e/chaos/nemesis"
)

var (
	seed  = flag.Uint64("seed", testkit.FaultSeed(), "the same seed gives the same plan of faults")
	rate  = flag.Float64("rate", 400, "calls of all clients a second")
	desks = flag.Int("desks", 32, "passports that are worked on at a time, each by three clients")
	goOn  = flag.Bool("go-on", false, "go on after the first violation")

	duration  = flag.Duration("d", 90*time.Second, "how long TestChaos injects faults; up to 3m more while a kind is missing")
	netns     = flag.Bool("netns", true, "in TestChaos, give each node a network namespace and a file system; needs root")
	faults    = flag.String("faults", "", "the faults of TestChaos, by commas; all if empty. There are: "+kindNames())
	minFaults = flag.Int("min-faults", 1, "faults of each kind below which TestChaos proves nothing")

	unhealthyFaults = flag.String("sick", "", "the faults of TestUnhealthyNode, by commas: all, "+busyScene+
		", or some of these, alone or with /leader or /follower: "+healthFaultNames())
	hold = flag.Duration("hold", 20*time.Second, "how long each fault of -sick lasts at least")
)

func TestMain(m *testing.M) {
	proc.ReexecInNamespaces()
	defer proc.RemoveBinaries()
	m.Run()
}

// TestChaos injects faults at random. With -short, it stops after 30 seconds, even if some kinds of fault have not been injected.
func TestChaos(t *testing.T) {
	kinds, err := parseKinds(*faults)
	if err != nil {
		t.Fatal(err)
	}

	o := options{duration: *duration, netns: *netns, rate: *rate, kinds: kinds, minFaults: *minFaults}
	if testing.Short() {
		o.duration = 30 * time.Second
		o.minFaults = 0
	}
	play(t, o).judge()
}

// TestUnhealthyNode runs the scenarios that the -sick flag lists, each of which injects one fault into a node. By default it runs
// three short scenarios against the leader.
func TestUnhealthyNode(t *testing.T) {
	testkit.SkipIfShort(t)
	list := *unhealthyFaults
	o := options{netns: true, rate: *rate, hold: *hold, kinds: []nemesis.Kind{}}
	if list == "" {
		list = "low-disk/leader,wrong-key/leader,frozen/leader"
		o.rate = 100
		o.hold = 3 * time.Second
		// Raise the election timeout. While one voter is unhealthy, the leader depends on the only other healthy voter. With the
		// normal timeout, the leader would step down whenever the busy machine delays that voter.
		o.env = []string{"DCANN_ELECTION_TIMEOUT=1s"}
	}

	var err error
	if o.scenes, err = parseScenes(list); err != nil {
		t.Fatal(err)
	}
	play(t, o).judge()
}

// parseKinds parses the value of -faults.
func parseKinds(list string) (kinds []nemesis.Kind, _ error) {
	for name := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		i := slices.IndexFunc(nemesis.FaultKinds(), func(k nemesis.Kind) bool { return kindName(k) == name })
		if i < 0 {
			return nil, fmt.Errorf("-faults %q: expected some of %s", name, kindNames())
		}
		kinds = append(kinds, nemesis.FaultKinds()[i])
	}
	return kinds, nil
}

func kindName(k nemesis.Kind) string { return strings.ReplaceAll(string(k), " ", "-") }

func kindNames() string {
	var names []string
	for _, k := range nemesis.FaultKinds() {
		names = append(names, kindName(k))
	}
	return strings.Join(names, ", ")
}

// A mistyped fault name must be an error. Otherwise the run would pass without that fault.
func TestUnknownFaultNameIsRejected(t *testing.T) {
	if _, err := parseKinds("lightning"); err == nil || !strings.Contains(err.Error(), "expected some of kill-leader") {
		t.Errorf("-faults lightning: got %v, want a list of the faults", err)
	}
	if _, err := parseScenes("flu"); err == nil || !strings.Contains(err.Error(), "expected all, busy, or some of low-disk") {
		t.Errorf("-sick flu: got %v, want a list of the faults", err)
	}
}

// A run fails if it finds a violation, and also if it did too little to prove anything.
func TestChaosRunFailsWithTooFewOperationsOrFaults(t *testing.T) {
	// A one-minute run needs 300 acknowledged operations. The check may time out for at most 1% of the passports.
	tests := []struct {
		violations, acknowledged, subjects, undecided int
		transfers, minFaults                          int
		want                                          string // a substring of the expected error; empty for success
	}{
		{acknowledged: 300, subjects: 100, transfers: 1, minFaults: 1, want: ""},
		{acknowledged: 299, subjects: 100, want: "too little to tell: 299 operations"},
		{acknowledged: 300, subjects: 100, minFaults: 1, want: `too little to tell: 0 faults of kind "transfer"`},
		{acknowledged: 300, subjects: 100, transfers: 299, minFaults: 300, want: "too little to tell: 299 faults"},
		{acknowledged: 300, subjects: 100, undecided: 2, want: "2 of 100 passports are not checked"},
		{violations: 1, acknowledged: 300, subjects: 100, want: "1 violations"},
	}

	for _, tc := range tests {
		run := &trial{options: options{duration: time.Minute, kinds: []nemesis.Kind{nemesis.TransferLeadership}, minFaults: tc.minFaults}}
		done := map[nemesis.Kind]int{nemesis.TransferLeadership: tc.transfers}
		err := run.verdict(tc.violations, tc.acknowledged, tc.subjects, tc.undecided, done)
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("verdict for %+v: got %v, want the error %q", tc, err, tc.want)
		}
	}
}
