// Package faultproxy is a test proxy that imitates common proxy failures: it responds instead of the server, or loses the
// server's response.
package faultproxy

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
)

// Fault describes how the proxy mishandles a request. The zero Fault forwards the request normally.
type Fault struct {
	Name   string `json:"name"`
	Status int    `json:"status"` // status of the proxy's own response; 0 closes the connection
	Type   string `json:"type"`
	Body   string `json:"body"`
	Lost   bool   `json:"lost"` // forward the request to the server first, and drop its response
}

// MaintenancePage is the HTML body that the proxy returns instead of the server's response.
const MaintenancePage = "<!doctype html><title>Maintenance</title><p>This site is down for maintenance.\n"

// Faults lists all faults. No client may mistake any of them for the server's response.
var Faults = []Fault{
	{Name: "404", Status: http.StatusNotFound, Type: "text/html", Body: MaintenancePage},
	{Name: "401", Status: http.StatusUnauthorized, Type: "text/html", Body: MaintenancePage},
	{Name: "page", Status: http.StatusOK, Type: "text/html", Body: MaintenancePage},
	{Name: "redirect", Status: http.StatusFound, Type: "text/html", Body: MaintenancePage},
	{Name: "empty", Status: http.StatusOK},
	{Name: "204", Status: http.StatusNoContent},
	{Name: "json", Status: http.StatusOK, Type: "application/json", Body: `{"message":"down for maintenance"}`},
	{Name: "lost", Status: http.StatusGatewayTimeout, Type: "text/html", Body: MaintenancePage, Lost: true},
	{Name: "cut", Lost: true},
}

// FaultByName returns the fault with this name. It panics if there is none.
func FaultByName(name string) Fault {
	for _, f := range Faults {
		if f.Name == name {
			return f
		}
	}
	panic("no fault has the name " + name)
}

// Rule selects the requests into which a fault is injected.
type Rule struct {
	Fault   Fault
	Match   func(*http.Request) bool // nil matches all
	Skip    int                      // number of matching requests to forward before the fault
	Lasting bool                     // once the fault is triggered, it applies even to requests that do not match
}

// Proxy applies one Rule to all its handlers. The zero Proxy forwards every request. It is safe for concurrent use.
type Proxy struct {
	mu   sync.Mutex
	rule Rule
	seen []string
	hit  bool
}

// SetRule replaces the rule, and clears the recorded requests.
func (p *Proxy) SetRule(rule Rule) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rule = rule
	p.seen = nil
	p.hit = false
}

// ClearRule removes the rule. It returns the requests that matched since the call to SetRule, as "METHOD path", and whether the
// fault was injected.
func (p *Proxy) ClearRule() (matchedRequests []string, faultInjected bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	matchedRequests = p.seen
	faultInjected = p.hit
	p.rule = Rule{}
	p.seen = nil
	p.hit = false
	return matchedRequests, faultInjected
}

// RecordAndSelectFault records a request, and reports whether to inject the rule's fault into it. CORS preflight requests are
// ignored.
func (p *Proxy) RecordAndSelectFault(r *http.Request) (_ Fault, shouldInject bool) {
	if r.Method == http.MethodOptions {
		return Fault{}, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	shouldInject = p.hit && p.rule.Lasting
	if p.rule.Match == nil || p.rule.Match(r) {
		shouldInject = shouldInject || len(p.seen) == p.rule.Skip && p.rule.Fault != Fault{}
		p.seen = append(p.seen, r.Method+" "+r.URL.Path)
	}
	p.hit = p.hit || shouldInject
	return p.rule.Fault, shouldInject
}

// WrapHandler puts the proxy in front of a server.
func (p *Proxy) WrapHandler(server http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f, met := p.RecordAndSelectFault(r)
		if !met {
			server.ServeHTTP(w, r)
			return
		}
		if f.Lost {
			server.ServeHTTP(httptest.NewRecorder(), r)
		}
		_, _ = io.Copy(io.Discard, r.Body)
		f.answer(w)
	})
}

func (f Fault) answer(w http.ResponseWriter) {
	if f.Status == 0 {
		panic(http.ErrAbortHandler)
	}
	w.Header().Set("Access-Control-Allow-Origin", "*")
	if f.Type != "" {
		w.Header().Set("Content-Type", f.Type)
	}
	if f.Status/100 == 3 {
		w.Header().Set("Location", "/maintenance")
	}
	w.WriteHeader(f.Status)
	_, _ = io.WriteString(w, f.Body)
}
