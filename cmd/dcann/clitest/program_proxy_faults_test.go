package clitest

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/faultproxy"
)

// These tests put a faulty proxy between each command and its gate. Exit code 0 must mean that the command has taken effect at
// the gate, and that its output is true. A command that fails must exit with code 3, and a retry must finish the job.

// withoutActions lists commands that have the flags for calling a gate, but are in no action table. Each entry gives the reason.
var withoutActions = map[string]string{
	"gate":              "the server",
	"connector":         "a server, whose routes have their own table",
	"coalition":         "a server, which reads with package company",
	"compare questions": "asks only the coalition",
	"offer find":        "asks only the wallet's host",
	"offer check":       "asks only the company's domain",
	"org accredit":      "asks only the applicant's domain",
	"org desk":          "asks only the applicant's domain",
	"org queue":         "asks only the applicant's domain",
	"org recheck":       "asks only the applicant's domain",
}

// Every command that can call a gate must be in an action table or in withoutActions. The test recognises such commands by their
// flags.
func TestEveryCommandThatCallsGateHasProxyFaultTest(t *testing.T) {
	t.Parallel()
	unused := map[string]bool{}
	for _, table := range []actionTable{holderActions, companyActions, coalitionActions, providerActions} {
		for name := range table {
			command, _, _ := strings.Cut(name, ",")
			unused[command] = true
		}
	}

	for command := range withoutActions {
		unused[command] = true
	}

	for _, c := range documentedCommands() {
		command := strings.TrimPrefix(c.CommandPath(), "dcann ")
		has := func(flag string) bool { return c.Flags().Lookup(flag) != nil }
		talks := has("allow-private") || strings.HasPrefix(command, "gate") && has("admin")
		if talks && !unused[command] && c.Name() != "systemd-unit" {
			t.Errorf("dcann %s can talk to a gate: give it an action in fixture_proxy_actions_test.go", command)
		}
		delete(unused, command)
	}

	if len(unused) > 0 {
		t.Errorf("these commands do not exist: %v", unused)
	}
}

// This test injects one fault into each command: at its first write, or else at its last request. The e2e version injects faults
// at every request.
func TestSingleProxyFaultNeverCausesFalseSuccess(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newProxyFixture(t, nil)
		turn := 0
		for _, table := range []actionTable{holderActions, companyActions, coalitionActions, providerActions} {
			for _, name := range slices.Sorted(maps.Keys(table)) {
				turn++
				fault := faultproxy.Faults[turn%len(faultproxy.Faults)]
				f.runWithOneFault(name, table[name], faultproxy.Rule{Fault: fault, Lasting: turn%2 == 0})
			}
		}
	})
}

// runWithOneFault injects the fault at the action's first write or, if it has none, at its last request.
func (f *proxyFixture) runWithOneFault(name string, prepare func(*proxyFixture) action, rule faultproxy.Rule) {
	tr := actionTrial{fixture: f, name: name, action: prepare(f)}
	atWrite := rule
	atWrite.Match = func(r *http.Request) bool { return tr.tookEffect != nil && isWrite(r.Method+" "+r.URL.Path) }
	got := f.try(tr.action, atWrite)
	if !got.hit {
		tr.baseline = got
		tr.validate(got)
		tr.reset(prepare)
		rule.Skip = len(got.requests) - 1
		got = f.try(tr.action, rule)
	}

	if !got.hit {
		f.t.Errorf("dcann %s: no fault was injected", name)
	}

	tr.validate(got)
	tr.finish()
}
