//go:build e2e

package clitest

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry/vault"
)

var allFaults = flag.Bool("all-faults", false, "give each request of each command all nine faults of a proxy")

// A schedule chooses the faults to inject into a command, given the requests of a fault-free run.
type schedule func(requests []string) []faultproxy.Rule

// oneFault returns a schedule that injects one fault per command, cycling through the faults. It picks a random write request, or
// the last request if the command makes no write.
func oneFault() schedule {
	random := rand.New(rand.NewPCG(1, 2))
	turn := 0
	return func(requests []string) []faultproxy.Rule {
		turn++
		rule := faultproxy.Rule{Fault: faultproxy.Faults[turn%len(faultproxy.Faults)], Skip: len(requests) - 1, Lasting: turn%2 == 0}
		for _, i := range random.Perm(len(requests)) {
			if isWrite(requests[i]) {
				rule.Skip = i
			}
		}
		return []faultproxy.Rule{rule}
	}
}

// everyFault injects every fault at every request. To simulate an outage, half of the faults also hit all later requests.
func everyFault(requests []string) (rules []faultproxy.Rule) {
	for skip := range requests {
		for i, fault := range faultproxy.Faults {
			rules = append(rules, faultproxy.Rule{Fault: fault, Skip: skip, Lasting: (skip+i)%2 == 0})
		}
	}
	return rules
}

// everyRequest is a shorter version of everyFault. It injects six of the nine faults at every request, and the other three take
// turns. With the test flag -all-faults, it is the same as everyFault.
func everyRequest(requests []string) []faultproxy.Rule {
	others := []string{"204", "json", "cut"}
	return slices.DeleteFunc(everyFault(requests), func(r faultproxy.Rule) bool {
		return !*allFaults && slices.Contains(others, r.Fault.Name) && r.Fault.Name != others[(len(requests)+r.Skip)%len(others)]
	})
}

// runActions runs all actions of the tables, in the order of their names.
func (f *proxyFixture) runActions(choose schedule, tables ...actionTable) {
	for _, table := range tables {
		for _, name := range slices.Sorted(maps.Keys(table)) {
			f.runAction(name, table[name], choose)
		}
	}
}

// runAction runs an action once without a fault, and then once for each rule of the schedule. Set-up is expensive, so a failed
// attempt is simply retried with the next fault. The action is set up afresh in only three cases: it succeeded, a write lost its
// response, or the retry skipped the targeted request.
func (f *proxyFixture) runAction(name string, prepare func(*proxyFixture) action, choose schedule) {
	tr := actionTrial{fixture: f, name: name, action: prepare(f)}
	tr.baseline = f.try(tr.action, faultproxy.Rule{})
	tr.validate(tr.baseline)
	if len(tr.baseline.requests) == 0 {
		f.t.Errorf("%s sent no request to a gate: expected at least one", name)
		return
	}

	rules := choose(tr.baseline.requests)
	setups := 0
	for _, rule := range rules {
		var got outcome
		if tr.failed != nil {
			got = tr.repeatWith(rule)
			tr.validate(got)
		}
		if !got.hit {
			setups++
			tr.reset(prepare)
			got = f.try(tr.action, rule)
			tr.validate(got)
		}

		// In real time, the fault-free run may include a chance retry that later runs lack. So check only in virtual time.
		if !got.hit && isVirtual() {
			f.t.Errorf("%s has not made request %d of %q, only %q", name, rule.Skip, tr.baseline.requests, got.requests)
		}
		if rule.Fault.Lost && isWrite(tr.baseline.requests[rule.Skip]) {
			tr.finish()
		}
	}

	tr.finish()
	f.t.Logf("%s: %d requests, %d faults, %d set-ups", name, len(tr.baseline.requests), len(rules), setups)
}

// repeatWith retries the action with a fault. rule.Skip is the index of the targeted request in the fault-free run. A retry may
// omit some of that run's requests, so repeatWith identifies the target by its call site.
func (tr *actionTrial) repeatWith(rule faultproxy.Rule) outcome {
	site := tr.baseline.sites[rule.Skip]
	earlier := tr.baseline.sites[:rule.Skip]
	rule.Skip = 0
	for _, other := range earlier {
		if other == site {
			rule.Skip++
		}
	}
	return tr.fixture.tryAt(tr.action, rule, &site)
}

// Whichever request the proxy disrupts, a command must either really succeed, or exit as unavailable and succeed on a retry. This
// rule is checked by actionTrial.validate in fixture_proxy_trial_test.go.
func TestFailedRequestNeverCausesFalseSuccess(t *testing.T) {
	for _, table := range []actionTable{holderActions, companyActions, coalitionActions, providerActions} {
		for _, name := range slices.Sorted(maps.Keys(table)) {
			// Remove commas, because the test's name appears in paths, and some flags split their values at commas.
			t.Run(strings.ReplaceAll(name, ",", ""), func(t *testing.T) {
				inBubble(t, func(t *testing.T) { newProxyFixture(t, nil).runAction(name, table[name], everyRequest) })
			})
		}
	}
}

// If a proxy strips the headers that identify a gate, the wallet must check the form of each response, and read back whatever it
// has written.
func TestStrippedHeadersNeverCauseFalseSuccess(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newProxyFixture(t, func(p *faultproxy.Proxy, gate http.Handler) string {
			s := newServer(p.WrapHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				answer := httptest.NewRecorder()
				gate.ServeHTTP(answer, r)
				answer.Header().Del(vault.HeaderGate)
				answer.Header().Del("Content-Security-Policy")
				sendWithBody(w, answer, answer.Body.Bytes())
			})))
			t.Cleanup(s.Close)
			return s.Listener.Addr().String()
		})

		for _, name := range []string{"vault put", "vault get", "vault ls", "vault rm", "vault rm, a strand", "vault undelete", "owed"} {
			f.runAction(name, holderActions[name], func(requests []string) []faultproxy.Rule {
				// Keep only the faults that look like a success (2xx), and only at the command's last three requests.
				return slices.DeleteFunc(everyFault(requests), func(r faultproxy.Rule) bool {
					return r.Fault.Status/100 != 2 || r.Skip < len(requests)-3
				})
			})
		}
	})
}

func TestFaultyNginxNeverCausesFalseSuccess(t *testing.T) {
	t.Parallel()
	f := newProxyFixture(t, nginxFrontend(t))
	f.runActions(oneFault(), holderActions, companyActions)
	for _, name := range []string{"grant revoke", "vault put", "vault get", "vault rm"} {
		f.runAction(name, holderActions[name], everyFault)
	}
}

// nginxFrontend puts nginx between the commands and the gate. To inject a fault, a handler behind nginx sets X-Accel-Redirect, so
// that nginx generates the response itself.
func nginxFrontend(t *testing.T) frontend {
	return func(p *faultproxy.Proxy, gate http.Handler) string {
		between := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fault, met := p.RecordAndSelectFault(r)
			if !met {
				gate.ServeHTTP(w, r)
				return
			}
			if fault.Lost {
				gate.ServeHTTP(httptest.NewRecorder(), r)
			}
			w.Header().Set("X-Accel-Redirect", "/fault/"+fault.Name)
		}))
		t.Cleanup(between.Close)

		address := "127.0.0.1:" + testkit.FreePort(t)
		pages := t.TempDir()
		var locations strings.Builder
		for _, fault := range faultproxy.Faults {
			handle := fmt.Sprint("return ", fault.Status)
			switch fault.Status {
			case 0:
				handle = "return 444" // nginx hangs up
			case http.StatusFound:
				handle += " /maintenance"
			case http.StatusOK: // serve a static file, so that the response has an ETag, like a gate's response
				writeText(t, filepath.Join(pages, fault.Name), fault.Body)
				handle = fmt.Sprintf("default_type %q; alias %q", fault.Type, filepath.Join(pages, fault.Name))
			}
			fmt.Fprintf(&locations, "location = /fault/%s { internal; %s; }\n", fault.Name, handle)
		}

		storagetest.StartNginxProxy(t, address,
			fmt.Sprintf("server { listen %s; %s location / { proxy_pass %s; } }", address, &locations, between.URL))
		return address
	}
}
