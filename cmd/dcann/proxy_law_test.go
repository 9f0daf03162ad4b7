package main

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"runtime"
	"slices"
	"strings"
	"sync"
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
	already     string
	needsNoGate bool      // it must succeed despite any fault
	patient     bool      // it retries for minutes, which is costly, so no fault lasts
	browser     io.Writer // gets standard output while the command runs; may be nil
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
}

func TestEveryGateCommandHasFaultCase(t *testing.T) {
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

// TestSuccessNeedsGateConfirmation gives each command one fault: at its first write, or else at its last request. The second tier
// disturbs each request.
func TestSuccessNeedsGateConfirmation(t *testing.T) {
	virtually(t, func(t *testing.T) {
		w, turn := newProxied(t, "", nil), 0
		for _, table := range []acts{holderActs, companyActs, coalitionActs, providerActs} {
			for _, name := range slices.Sorted(maps.Keys(table)) {
				turn++
				fault := faultproxy.Faults[turn%len(faultproxy.Faults)]
				w.sample(name, table[name], faultproxy.Rule{Fault: fault, Lasting: turn%2 == 0})
			}
		}
	})
}

func (w *proxied) sample(name string, prepare func(*proxied) act, rule faultproxy.Rule) {
	tr := actTrial{w: w, name: name, act: prepare(w)}
	atWrite := rule
	atWrite.Match = func(r *http.Request) bool { return tr.holds != nil && isWrite(r.Method+" "+r.URL.Path) }
	got := w.try(tr.act, atWrite)
	if !got.hit {
		tr.clean = got
		tr.judge(got)
		tr.reset(prepare)
		rule.Skip = len(got.requests) - 1
		got = w.try(tr.act, rule)
	}
	if !got.hit {
		w.t.Errorf("%s has met no fault", name)
	}
	tr.judge(got)
	tr.finish()
}

func isWrite(request string) bool {
	return !strings.HasPrefix(request, http.MethodGet) && !strings.HasSuffix(request, vault.PathToken)
}

// An actTrial judges the tries of one act.
type actTrial struct {
	act
	w      *proxied
	name   string
	clean  outcome  // of a try without a fault
	failed []string // the tries since the act was prepared, while it awaits a repeat
}

// reset prepares the act anew, unless it only reads.
func (tr *actTrial) reset(prepare func(*proxied) act) {
	if tr.holds != nil {
		tr.act = prepare(tr.w)
	}
}

func (tr *actTrial) done(got outcome) bool {
	if tr.holds == nil {
		return got.stdout == tr.clean.stdout
	}
	return tr.holds(got.stdout, got.stderr)
}

func (tr *actTrial) judge(got outcome) {
	already := tr.failed != nil && tr.already != "" && strings.Contains(got.stderr, tr.already)
	tries, wrong := append(tr.failed, got.String()), ""
	tr.failed = nil
	switch {
	case got.code == cli.ExitUnavailable && got.hit && !tr.needsNoGate:
		tr.failed = tries
	case got.code != cli.ExitOK && !already:
		wrong = "the wrong exit code"
	case !tr.done(got) || got.hit && len(got.requests) == 1 && !tr.needsNoGate:
		wrong = "a false success"
	}
	if wrong != "" {
		tr.w.t.Errorf("%s ends with %s:\n%s\n%q\n%s\n%s", tr.name, wrong, strings.Join(tries, "\n"),
			got.requests, got.stdout, got.stderr)
	}
}

// finish repeats an act that has failed, without a fault.
func (tr *actTrial) finish() {
	if tr.failed != nil {
		tr.judge(tr.w.try(tr.act, faultproxy.Rule{}))
	}
}

type outcome struct {
	code           int
	stdout, stderr string
	requests       []string
	sites          []callSite // of the requests
	rule           faultproxy.Rule
	hit            bool
}

func (o outcome) String() string {
	return fmt.Sprintf("fault %q (lasting: %v, met: %v): exit code %d after %d requests", o.rule.Fault.Name, o.rule.Lasting,
		o.hit, o.code, len(o.requests))
}

// A callSite is the stack that sends a request. It identifies the request in a repeat, which may skip earlier ones.
type callSite [64]uintptr

func (w *proxied) try(a act, rule faultproxy.Rule) outcome { return w.tryAt(a, rule, nil) }

// tryAt applies the rule only to the requests from one site, unless that is nil.
func (w *proxied) tryAt(a act, rule faultproxy.Rule, only *callSite) outcome {
	var mu sync.Mutex
	var site callSite
	rule.Lasting = rule.Lasting && !a.patient
	got := outcome{rule: rule}
	ctx := httptrace.WithClientTrace(w.t.Context(), &httptrace.ClientTrace{GetConn: func(string) {
		mu.Lock()
		defer mu.Unlock()
		site = currentSite()
	}})
	rule.Match = func(r *http.Request) bool {
		mu.Lock()
		defer mu.Unlock()
		got.requests, got.sites = append(got.requests, r.Method+" "+r.URL.Path), append(got.sites, site)
		return (only == nil || *only == site) && (got.rule.Match == nil || got.rule.Match(r))
	}
	w.proxy.Set(rule)
	a.by.watcher = a.browser
	got.code, got.stdout, got.stderr = a.by.types(ctx, a.args...)
	_, got.hit = w.proxy.Clear()
	return got
}

// currentSite leaves out the frames of the test, which differ between tries.
func currentSite() (site callSite) {
	n := runtime.Callers(0, site[:])
	for i, pc := range site[:n] {
		if strings.Contains(runtime.FuncForPC(pc).Name(), "cobra.") {
			clear(site[i:])
			break
		}
	}
	return site
}
