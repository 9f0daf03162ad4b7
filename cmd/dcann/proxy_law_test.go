package main

import (
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry/vault"
)

// The law: "done" is the gate's word. Whatever a proxy does with one of a command's requests, exit code 0 means that the act
// holds at the gate and that the output is true. Any other result is exit code 3, and a repeat ends in what was meant.

// An act is a command line that is ready to be typed.
type act struct {
	by   *person
	args []string
	// holds asks the gate whether the act is done. It is nil for a command that only reads: that must print what it
	// prints without a fault.
	holds func(stdout, stderr string) bool
	// already is in the refusal that a repeat gets if the first try has taken effect. If it is empty, a repeat must succeed.
	already string
}

// acts has, for each command, a function that prepares an act. A comma in a key begins the name of a variant.
type acts map[string]func(*proxied) act

// withoutActs has the commands that seem to talk to a gate and have no act, with the reason.
var withoutActs = map[string]string{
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
	"link get":          "needs a login in a browser, and then does what link add does",
}

func TestEveryCommandAtAGateHasAnAct(t *testing.T) {
	t.Parallel()
	unused := map[string]bool{}
	for _, table := range []acts{holderActs, companyActs, coalitionActs, providerActs} {
		for name := range table {
			command, _, _ := strings.Cut(name, ",")
			unused[command] = true
		}
	}
	for command := range withoutActs {
		unused[command] = true
	}
	for _, c := range documented() {
		command, has := strings.TrimPrefix(c.CommandPath(), "dcann "), func(flag string) bool { return c.Flags().Lookup(flag) != nil }
		talks := has("allow-private") || strings.HasPrefix(command, "gate") && has("admin")
		if talks && !unused[command] && c.Name() != "systemd-unit" {
			t.Errorf("dcann %s can talk to a gate: give it an act in proxy_acts_test.go", command)
		}
		delete(unused, command)
	}
	if len(unused) > 0 {
		t.Errorf("these commands do not exist: %v", unused)
	}
}

// TestDoneIsTheGatesWord gives each command one fault. The second tier disturbs each request.
func TestDoneIsTheGatesWord(t *testing.T) {
	virtuallyAlone(t, func(t *testing.T) {
		newProxied(t, "", nil).play(oneFault(), holderActs, companyActs, coalitionActs, providerActs)
	})
}

// A schedule chooses the rules for a command, from the requests that it makes without a fault.
type schedule func(requests []string) []faultproxy.Rule

// oneFault takes the faults in turn, each for one of a command's writes, or else for its last request.
func oneFault() schedule {
	dice, turn := rand.New(rand.NewPCG(1, 2)), 0
	return func(requests []string) []faultproxy.Rule {
		turn++
		rule := faultproxy.Rule{Fault: faultproxy.Faults[turn%len(faultproxy.Faults)], Skip: len(requests) - 1, Lasting: turn%2 == 0}
		for _, i := range dice.Perm(len(requests)) {
			if isWrite(requests[i]) {
				rule.Skip = i
			}
		}
		return []faultproxy.Rule{rule}
	}
}

func isWrite(request string) bool {
	return !strings.HasPrefix(request, http.MethodGet) && !strings.HasSuffix(request, vault.PathToken)
}

func (w *proxied) play(choose schedule, tables ...acts) {
	for _, table := range tables {
		for _, name := range slices.Sorted(maps.Keys(table)) {
			w.playAct(name, table[name], choose)
		}
	}
}

func (w *proxied) playAct(name string, prepare func(*proxied) act, choose schedule) {
	a := prepare(w)
	clean := w.try(a, faultproxy.Rule{})
	done := func(got outcome) bool {
		if a.holds == nil {
			return got.stdout == clean.stdout
		}
		return a.holds(got.stdout, got.stderr)
	}
	if clean.code != cli.ExitOK || len(clean.requests) == 0 || !done(clean) {
		w.t.Errorf("%s fails without a fault: %+v", name, clean)
		return
	}
	rules, spent, hits := choose(clean.requests), true, 0
	for i, rule := range rules {
		if spent && a.holds != nil {
			a = prepare(w)
		}
		got := w.try(a, rule)
		if got.hit {
			hits++
		}
		fail := func(what string, last outcome) {
			w.t.Errorf("%s, with %q at request %d (lasting: %v) of %q: %s: exit code %d\n%s\n%s", name, rule.Fault.Name, rule.Skip,
				rule.Lasting, got.requests, what, last.code, last.stdout, last.stderr)
		}
		passed := slices.Clone(got.requests)
		if got.hit && !rule.Fault.Lost {
			passed = slices.Delete(passed, rule.Skip, rule.Skip+1)
		}
		// If no write has reached the gate, the act is ready for the next rule, which is then its repeat.
		spent = got.code != cli.ExitUnavailable || slices.ContainsFunc(passed, isWrite) || i == len(rules)-1
		switch {
		case got.code == cli.ExitOK && (!done(got) || got.hit && len(clean.requests) == 1):
			fail("a false success", got)
		case got.code != cli.ExitOK && got.code != cli.ExitUnavailable:
			fail("a refusal that is not the gate's", got)
		case got.code != cli.ExitOK && spent:
			again := w.try(a, faultproxy.Rule{})
			if again.code != cli.ExitOK && (a.already == "" || !strings.Contains(again.stderr, a.already)) || !done(again) {
				fail("the repeat does not end in what was meant", again)
			}
		}
	}
	if hits == 0 && isVirtual() { // in real time, the first run may have had to repeat a request
		w.t.Errorf("%s has met no fault", name)
	}
	w.t.Logf("%s: %d requests, %d faults", name, len(clean.requests), hits)
}

type outcome struct {
	code           int
	stdout, stderr string
	requests       []string
	hit            bool
}

func (w *proxied) try(a act, rule faultproxy.Rule) (got outcome) {
	w.proxy.Set(rule)
	got.code, got.stdout, got.stderr = a.by.types(w.t.Context(), a.args...)
	got.requests, got.hit = w.proxy.Clear()
	return got
}
