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
	// tookEffect asks the gate whether the action is done. It is nil for a command that only reads: that must print what it
	// prints without a fault.
	tookEffect func(stdout, stderr string) bool
	// alreadyDoneText is in the refusal that a repeat gets if the first try has taken effect. If it is empty, a repeat must succeed.
	alreadyDoneText string
	needsNoGate     bool      // it must succeed despite any fault
	retriesLong     bool      // it retries for minutes, which is costly, so no fault lasts
	browser         io.Writer // gets standard output while the command runs; may be nil
}

// actionTable has, for each command, a function that prepares an action. A comma in a key begins the name of a variant.
type actionTable map[string]func(*proxyFixture) action

func isWrite(request string) bool {
	return !strings.HasPrefix(request, http.MethodGet) && !strings.HasSuffix(request, vault.PathToken)
}

// An actionTrial tracks and validates the attempts at one action.
type actionTrial struct {
	action
	fixture  *proxyFixture
	name     string
	baseline outcome  // of a try without a fault
	failed   []string // the tries since the action was prepared, while it awaits a repeat
}

// reset prepares the action anew, unless it only reads.
func (tr *actionTrial) reset(prepare func(*proxyFixture) action) {
	if tr.tookEffect != nil {
		tr.action = prepare(tr.fixture)
	}
}

// done reports whether the action has taken effect. A read must print the same as without a fault.
func (tr *actionTrial) done(got outcome) bool {
	if tr.tookEffect == nil {
		return got.stdout == tr.baseline.stdout
	}
	return tr.tookEffect(got.stdout, got.stderr)
}

// validate fails the test unless an attempt has truly succeeded, or has exited as unavailable because of a fault.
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

	// A success is false if it had no effect, or if the command's only request met the fault.
	case !tr.done(got) || got.hit && len(got.requests) == 1 && !tr.needsNoGate:
		wrong = "a false success"
	}
	if wrong != "" {
		tr.fixture.t.Errorf("%s ends with %s:\n%s\n%q\n%s\n%s", tr.name, wrong, strings.Join(tries, "\n"),
			got.requests, got.stdout, got.stderr)
	}
}

// finish repeats an action that has failed, without a fault.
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
	sites          []callSite // of the requests
	rule           faultproxy.Rule
	hit            bool // the fault was injected
}

func (o outcome) String() string {
	return fmt.Sprintf("fault %q (lasting: %v, met: %v): exit code %d after %d requests", o.rule.Fault.Name, o.rule.Lasting,
		o.hit, o.code, len(o.requests))
}

// A callSite is the stack that sends a request. It identifies the request in a repeat, which may skip earlier ones.
type callSite [64]uintptr

// try runs an action once, while the proxy follows rule.
func (f *proxyFixture) try(a action, rule faultproxy.Rule) outcome { return f.tryAt(a, rule, nil) }

// tryAt applies the rule only to the requests from one site, unless that is nil.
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

	f.proxy.Set(rule)
	a.user.stdoutCopy = a.browser
	got.code, got.stdout, got.stderr = a.user.run(ctx, a.args...)
	_, got.hit = f.proxy.Clear()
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
