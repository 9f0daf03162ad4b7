package testkit

import (
	"flag"
	"strconv"
	"testing"
)

// SetDeterministicRapidFlags makes every rapid.Check in this test binary try the same few cases in every run. Call it in TestMain
// before m.Run, so that the flags -rapid.checks and -rapid.seed can override it.
func SetDeterministicRapidFlags(cases int) {
	must(0, flag.Set("rapid.seed", "1"))
	must(0, flag.Set("rapid.checks", strconv.Itoa(cases)))
}

// SetRapidCaseCount sets the number of cases that rapid.Check tries, until t ends. t must not be parallel, because rapid's flags
// are global.
func SetRapidCaseCount(t *testing.T, cases int) {
	before := flag.Lookup("rapid.checks").Value.String()
	t.Cleanup(func() { must(0, flag.Set("rapid.checks", before)) })
	must(0, flag.Set("rapid.checks", strconv.Itoa(cases)))
}
