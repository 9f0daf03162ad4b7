//go:build e2e

package main

import (
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/registry/vault"
)

var (
	allFaults   = flag.Bool("all-faults", false, "give each request of each command each fault of a proxy, which takes minutes")
	gateProgram = flag.String("gate-program", "", "the dcann that runs the gates behind nginx (default: this one)")
)

// everyFault gives each request each fault. Every other one begins an outage.
func everyFault(requests []string) (rules []faultproxy.Rule) {
	for skip := range requests {
		for i, fault := range faultproxy.Faults {
			rules = append(rules, faultproxy.Rule{Fault: fault, Skip: skip, Lasting: (skip+i)%2 == 0})
		}
	}
	return rules
}

// everyRequest is everyFault up to a command's first write. From then on each fault needs a new scene, so a request gets
// one of the proxy's own answers in turn, and a write also loses its answer.
func everyRequest(requests []string) []faultproxy.Rule {
	own := slices.DeleteFunc(slices.Clone(faultproxy.Faults), func(f faultproxy.Fault) bool { return f.Lost })
	return slices.DeleteFunc(everyFault(requests), func(r faultproxy.Rule) bool {
		chosen := r.Fault == own[(len(requests)+r.Skip)%len(own)] || r.Fault.Name == "lost" && isWrite(requests[r.Skip])
		return !*allFaults && !chosen && slices.ContainsFunc(requests[:r.Skip], isWrite)
	})
}

func TestDoneIsTheGatesWordAtEveryRequest(t *testing.T) {
	for _, table := range []acts{holderActs, companyActs, coalitionActs, providerActs} {
		for _, name := range slices.Sorted(maps.Keys(table)) {
			t.Run(strings.ReplaceAll(name, ",", ""), func(t *testing.T) { // the name is in paths, which some flags split at commas
				virtuallyAlone(t, func(t *testing.T) { newProxied(t, "", nil).playAct(name, table[name], everyRequest) })
			})
		}
	}
}

// Without the headers that tell a gate, the wallet goes by the form of an answer, and reads its writes back.
func TestDoneIsTheGatesWordWithoutItsHeaders(t *testing.T) {
	virtuallyAlone(t, func(t *testing.T) {
		w := newProxied(t, "", func(p *faultproxy.Proxy, gate http.Handler) string {
			s := newServer(p.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				answer := httptest.NewRecorder()
				gate.ServeHTTP(answer, r)
				answer.Header().Del(vault.HeaderGate)
				answer.Header().Del("Content-Security-Policy")
				passEdited(w, answer, answer.Body.Bytes())
			})))
			t.Cleanup(s.Close)
			return s.Listener.Addr().String()
		})
		for _, name := range []string{"vault put", "vault get", "vault ls", "vault rm", "vault rm, a strand", "vault undelete", "owed"} {
			w.playAct(name, holderActs[name], func(requests []string) []faultproxy.Rule {
				return slices.DeleteFunc(everyFault(requests), func(r faultproxy.Rule) bool {
					return r.Fault.Status/100 != 2 || r.Skip < len(requests)-3
				})
			})
		}
	})
}

// scripts/released also runs this test with a gate that has no mark.
func TestDoneIsTheGatesWordBehindNginx(t *testing.T) {
	t.Parallel()
	w := newProxied(t, *gateProgram, nginxFrontend(t))
	w.play(oneFault(), holderActs, companyActs)
	for _, name := range []string{"grant revoke", "vault put", "vault get", "vault rm"} {
		w.playAct(name, holderActs[name], everyFault)
	}
}

// nginxFrontend lets the commands talk to nginx. A handler between nginx and the gate tells it when to answer by itself.
func nginxFrontend(t *testing.T) frontend {
	return func(p *faultproxy.Proxy, gate http.Handler) string {
		between := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fault, met := p.Take(r)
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
		address, pages := "127.0.0.1:"+testkit.Port(t), t.TempDir()
		var locations strings.Builder
		for _, fault := range faultproxy.Faults {
			does := fmt.Sprint("return ", fault.Status)
			switch fault.Status {
			case 0:
				does = "return 444" // nginx hangs up
			case http.StatusFound:
				does += " /maintenance"
			case http.StatusOK: // a static file has an ETag, like a gate's
				writeText(t, filepath.Join(pages, fault.Name), fault.Body)
				does = fmt.Sprintf("default_type %q; alias %q", fault.Type, filepath.Join(pages, fault.Name))
			}
			fmt.Fprintf(&locations, "location = /fault/%s { internal; %s; }\n", fault.Name, does)
		}
		storagetest.NginxProxy(t, address,
			fmt.Sprintf("server { listen %s; %s location / { proxy_pass %s; } }", address, &locations, between.URL))
		return address
	}
}
