package clitest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"runtime"
	"strings"
	"sync"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry/vault"
)

// An action is a command line whose preconditions are set up, with a check of its effect.
type action struct {
	user *person
	args []string
	// tookEffect queries the gate, and reports whether the action is done. It is nil for a read-only command. Such a command must
	// print the same output with and without a fault.
	tookEffect func(stdout, stderr string) bool
	// alreadyDoneText is part of the error that a retry prints if the first attempt took effect. If this field is empty, a retry
	// must succeed.
	alreadyDoneText string
	needsNoGate     bool      // the command must succeed despite any fault
	retriesLong     bool      // the command retries for minutes, so even a lasting fault is injected only once
	browser         io.Writer // receives a live copy of standard output; may be nil
}

// actionTable maps each command to a function that prepares its action. A key is a command, or "command, variant".
type actionTable map[string]func(*proxyFixture) action

func isWrite(request string) bool {
	return !strings.HasPrefix(request, http.MethodGet) && !strings.HasSuffix(request, vault.PathToken)
}

// An actionTrial tracks and validates the attempts at one action.
type actionTrial struct {
	action
	fixture  *proxyFixture
	name     string
	baseline outcome  // the outcome without a fault
	failed   []string // the failed attempts so far; nil unless a retry is due
}

// reset prepares the action again, unless it is read-only.
func (tr *actionTrial) reset(prepare func(*proxyFixture) action) {
	if tr.tookEffect != nil {
		tr.action = prepare(tr.fixture)
	}
}

// The method "done" reports whether the action has taken effect. For a read-only action, that means printing the same output as
// without a fault.
func (tr *actionTrial) done(got outcome) bool {
	if tr.tookEffect == nil {
		return got.stdout == tr.baseline.stdout
	}
	return tr.tookEffect(got.stdout, got.stderr)
}

// The validate method accepts two outcomes: the action has taken effect, or an injected fault made the command exit with
// ExitUnavailable. Any other outcome fails the test.
func (tr *actionTrial) validate(got outcome) {
	already := tr.failed != nil && tr.alreadyDoneText != "" && strings.Contains(got.stderr, tr.alreadyDoneText)
	tries := append(tr.failed, got.String())
	wrong := ""
	tr.failed = nil

	switch {
	case got.code == program.ExitUnavailable && got.hit && !tr.needsNoGate:
		tr.failed = tries
	case got.code != program.ExitOK && !already:
		wrong = "the wrong exit code"

	// The command must not report success if it had no effect, or if the fault hit its only request.
	case !tr.done(got) || got.hit && len(got.requests) == 1 && !tr.needsNoGate:
		wrong = "a false success"
	}
	if wrong != "" {
		tr.fixture.t.Errorf("%s ends with %s:\n%s\n%q\n%s\n%s", tr.name, wrong, strings.Join(tries, "\n"),
			got.requests, got.stdout, got.stderr)
	}
}

// The finish method retries the action without a fault if the action's last attempt failed.
func (tr *actionTrial) finish() {
	if tr.failed != nil {
		tr.validate(tr.fixture.try(tr.action, faultproxy.Rule{}))
	}
}

// outcome is the result of one attempt.
type outcome struct {
	code           int
	stdout, stderr string
	requests       []string
	sites          []callSite // the call site of each request
	rule           faultproxy.Rule
	hit            bool // the fault was injected
}

func (o outcome) String() string {
	return fmt.Sprintf("fault %q (lasting: %v, met: %v): exit code %d after %d requests", o.rule.Fault.Name, o.rule.Lasting,
		o.hit, o.code, len(o.requests))
}

// A callSite is the call stack that sent a request. It identifies the same request in a retry, which may skip earlier requests.
type callSite [64]uintptr

// The try method runs an action once, with the given fault rule set on the proxy.
func (f *proxyFixture) try(a action, rule faultproxy.Rule) outcome { return f.tryAt(a, rule, nil) }

// tryAt is like proxyFixture.try. If a call site is given, the rule applies only to the requests from that site.
func (f *proxyFixture) tryAt(a action, rule faultproxy.Rule, only *callSite) outcome {
	var mu sync.Mutex
	var site callSite
	rule.Lasting = rule.Lasting && !a.retriesLong
	got := outcome{rule: rule}

	ctx := httptrace.WithClientTrace(f.t.Context(), &httptrace.ClientTrace{GetConn: func(string) {
		mu.Lock()
		defer mu.Unlock()
		site = currentSite()
	}})
	rule.Match = func(r *http.Request) bool {
		mu.Lock()
		defer mu.Unlock()
		got.requests = append(got.requests, r.Method+" "+r.URL.Path)
		got.sites = append(got.sites, site)
		return (only == nil || *only == site) && (got.rule.Match == nil || got.rule.Match(r))
	}

	f.proxy.SetRule(rule)
	a.user.stdoutCopy = a.browser
	got.code, got.stdout, got.stderr = a.user.run(ctx, a.args...)
	_, got.hit = f.proxy.ClearRule()
	return got
}

// currentSite returns the current call stack without the test's own frames, which differ between attempts.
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
